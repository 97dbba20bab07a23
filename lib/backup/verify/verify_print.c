/* verify_print.c - print a verification report as text or JSON. */
#include "backup/verify/verify_print.h"

#include "util/base/colour.h"
#include "util/base/doc_hint.h"
#include "util/base/escape.h"
#include "util/base/progress.h"

int verify_print_progress(int fd, const struct verify_options *o,
                          struct verify_report *out, struct err *e)
{
	struct progress bar;
	struct verify_options with = *o;
	int rc;

	with.progress = progress_report;
	with.arg = &bar;
	progress_start_brief(&bar, 2, "verify", 0, false);
	rc = verify_file(fd, &with, out, e);
	progress_end(&bar);
	return rc;
}

static const char *const words[] = {
	[MANIFEST_SKIPPED] = "skipped", [MANIFEST_OK] = "ok",
	[MANIFEST_FAILED] = "FAILED",
};

static void print_check(struct buf *out, const char *name,
                        const struct verify_result *r)
{
	enum colour colour = r->result == MANIFEST_FAILED ? COLOUR_BAD
	                 : COLOUR_NONE;
	char shown[ESCAPE_LINES_MAX];

	buf_printf(out, "  %-9s %s%-8s%s%s%s\n", name, colour_begin(colour),
	           words[r->result], colour_end(colour),
	           r->note[0] == '\0' ? "" : " ", escape_lines(r->note, shown));
}

void verify_print(struct buf *out, const char *name,
                  const struct verify_report *r)
{
	const struct db_check_summary *s = &r->sum;
	enum colour colour = verdict_colour(r->verdict);
	char shown[ESCAPE_LINES_MAX], path[PATH_MAX];

	buf_printf(out, "%s: %s, %s%s%s: %s\n", escape_name(name, shown),
	           file_type_text(r->form), colour_begin(colour),
	           verdict_word(r->verdict), colour_end(colour),
	           verdict_text(r->verdict));
	for (enum verify_check c = 0; c < VERIFY_N; c++)
		print_check(out, verify_name(c), &r->checks[c]);
	if (r->changes.result != MANIFEST_SKIPPED)
		print_check(out, "changes", &r->changes);
	if (r->keys.note[0] != '\0')
		print_check(out, "keys", &r->keys);
	if (r->findings.count > 1)
		buf_printf(out, "  all findings (%llu):\n%s",
		             (unsigned long long)r->findings.count,
		             escape_lines(r->findings.text.data, shown));
	if (r->has_database && r->ok)
		buf_printf(out, "  revision %llu, %llu live keys, hash %08x, "
		             "hash_kv %u\n", (unsigned long long)s->revision,
		             (unsigned long long)s->rows.live_keys,
		             s->status_hash, r->hash_kv);
	if (r->manifest.rescue_verdict != NULL)
		buf_printf(out, "  written by 'lifeboat rescue', with the "
		           "verdict '%s'\n",
		           escape_name(r->manifest.rescue_verdict, shown));
	if (r->form == FILE_TYPE_DB_BARE)
		buf_printf(out, "  this is a member's own database file; to "
		           "recover from it, see %s\n",
		           doc_hint_path(path));
}

static void print_check_json(struct jsonout *o, const char *key,
                             const char *name, const struct verify_result *r)
{
	jsonout_object(o, key);
	jsonout_str(o, "name", name);
	jsonout_str(o, "result", manifest_result_word(r->result));
	jsonout_str(o, "note", r->note);
	jsonout_end(o);
}

void verify_print_json(struct jsonout *o, const char *name,
                       const struct verify_report *r)
{
	jsonout_object(o, NULL);
	jsonout_str(o, "file", name);
	jsonout_str(o, "form", file_type_text(r->form));
	jsonout_bool(o, "ok", r->ok);
	jsonout_str(o, "verdict", verdict_word(r->verdict));
	jsonout_list(o, "checks");
	for (enum verify_check c = 0; c < VERIFY_N; c++)
		print_check_json(o, NULL, verify_name(c), &r->checks[c]);
	jsonout_end(o);
	if (r->changes.result != MANIFEST_SKIPPED)
		print_check_json(o, "changes", "changes", &r->changes);
	if (r->keys.note[0] != '\0')
		print_check_json(o, "keys", "keys", &r->keys);
	jsonout_u64(o, "revision", r->sum.revision);
	jsonout_u64(o, "liveKeys", r->sum.rows.live_keys);
	jsonout_fmt(o, "hash", "%08x", r->sum.status_hash);
	jsonout_u64(o, "hashKv", r->hash_kv);
	jsonout_u64(o, "findings", r->findings.count);
	jsonout_end(o);
}

enum err_kind verify_print_kind(const struct verify_report *r)
{
	if (r->keys.result == MANIFEST_FAILED)
		return ERR_REFUSED;
	if (r->ok)
		return ERR_NONE;
	if (r->verdict == VERDICT_NOT_UNDERSTOOD)
		return ERR_FORM;
	return r->verdict == VERDICT_NOT_CHECKED ? ERR_LIMIT : ERR_CORRUPT;
}
