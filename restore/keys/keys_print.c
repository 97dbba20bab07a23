/* keys_print.c - show plain keys as text or JSON. */
#include "restore/keys/keys_print.h"

#include "restore/history/log_print.h"
#include "restore/history/object_diff.h"
#include "util/base/base64.h"
#include "util/base/shown.h"
#include "util/cli/cli_json.h"
#include "util/files/file.h"

enum { LIST_MAX = 50 };                 /* keys shown for each action */

static const struct {
	const char *word, *heading;
} actions[KEYS_PLAN_ACTIONS] = {
	[KEYS_PLAN_CREATE] = { "create", "keys to create" },
	[KEYS_PLAN_UPDATE] = { "update", "keys to overwrite" },
	[KEYS_PLAN_DELETE] = { "delete", "keys to delete" },
	[KEYS_PLAN_LEASED] = { "leased", "skipped, because they have a lease" },
	[KEYS_PLAN_NEWER] = {
		"newer", "created since, and kept unless you add --prune",
	},
	[KEYS_PLAN_DIFFERS] = {
		"differs", "left unchanged, because they exist with another "
		"value",
	},
	[KEYS_PLAN_CONFLICT] = {
		"conflict", "conflicts, because they were changed again later",
	},
};

/* ---- text ---- */

#define SHOWN_KEY(r) escape_key(r, (char[ESCAPE_MAX]){})
static const char *escape_key(const struct record *r, char out[ESCAPE_MAX])
{
	char text[ESCAPE_MAX];
	size_t len = 0;

	for (size_t i = 0; i < r->key_len && len + 5 < sizeof(text); i++)
		if (r->key[i] != '\0')
			text[len++] = (char)r->key[i];
		else
			len += (size_t)snprintf(text + len, 5, "\\x00");
	text[len] = '\0';
	return escape_name(text, out);
}

static void print_step(const struct keys_plan_step *s, FILE *to)
{
	const char *old = SHOWN_BYTES(s->live.value_len);
	const char *new = SHOWN_BYTES(s->wanted.value_len);

	(void)fprintf(to, "  %s", SHOWN_KEY(&s->wanted));
	if (s->action == KEYS_PLAN_UPDATE)
		(void)fprintf(to, " (%s -> %s)", old, new);
	else if (keys_plan_is_write(s))
		(void)fprintf(to, " (%s)",
		              s->action == KEYS_PLAN_CREATE ? new : old);
	(void)fputc('\n', to);
}

/* No selected value is encrypted, so the diff needs no keys. */
static int print_values(const struct keys_plan_step *s, struct err *e)
{
	AUTO(object_diff_close) struct object_diff d = { .show_secrets = true };

	return object_diff_show(
		&d, s->live.mod_revision != 0 ? &s->live : NULL,
		s->wanted.mod_revision != 0 ? &s->wanted : NULL, NULL, e);
}

static int print_list(const struct keys_plan *p, enum keys_plan_action action,
                      bool with_values, FILE *to, struct err *e)
{
	size_t shown = 0;

	if (p->counts[action] > 0)
		(void)fprintf(to, "%s (%zu):\n", actions[action].heading,
		              p->counts[action]);
	for (size_t i = 0; i < p->count && shown < LIST_MAX; i++) {
		if (p->steps[i].action != action)
			continue;
		print_step(&p->steps[i], to);
		if (with_values && print_values(&p->steps[i], e) < 0)
			return -1;
		shown++;
	}
	if (shown < p->counts[action])
		(void)fprintf(to, "  and %zu more; --json lists all keys\n",
		              p->counts[action] - shown);
	return 0;
}

void keys_print_action(const struct keys_plan *p, enum keys_plan_action action,
                       FILE *to)
{
	struct err unused = ERR_INIT;   /* only values can fail */

	(void)print_list(p, action, false, to, &unused);
}

int keys_print_plan(const struct keys_plan *p, FILE *to, struct err *e)
{
	const bool shows = p->args->q.s.show_secrets && to == stdout;

	for (enum keys_plan_action a = 0; a < KEYS_PLAN_ACTIONS; a++)
		if (print_list(p, a, shows && (a <= KEYS_PLAN_DELETE ||
		                               a == KEYS_PLAN_CONFLICT),
		               to, e) < 0)
			return -1;
	return 0;
}

void keys_print_neighbours(const struct keys_plan *p)
{
	const char *prefix = p->args->prefix;
	const size_t len = strlen(prefix);

	for (size_t i = 0; prefix[len - 1] != '/' && i < p->count; i++) {
		const struct record *r = &p->steps[i].wanted;

		if (!keys_plan_is_write(&p->steps[i]) || r->key_len == len ||
		    r->key[len] == '/')
			continue;
		(void)fprintf(stderr, "warning: the prefix %s also selects %s; "
		              "end it with a slash, or add --exact for one "
		              "key\n", SHOWN_NAME(prefix), SHOWN_KEY(r));
		return;
	}
}

/* ---- JSON ---- */

void keys_print_base64(struct jsonout *o, const char *name, const void *data,
                       size_t len)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_STATE);

	base64_encode(&text, data, len, false);
	jsonout_str(o, name, text.len > 0 ? text.data : "");
	o->b->failed |= text.failed;
}

void keys_print_json_key(struct jsonout *o, const struct record *r)
{
	jsonout_text(o, "key", r->key, r->key_len);
	keys_print_base64(o, "keyBase64", r->key, r->key_len);
}

static void put_step(struct jsonout *o, const struct keys_plan_step *s)
{
	keys_print_json_key(o, &s->wanted);
	jsonout_str(o, "action", actions[s->action].word);
	jsonout_bool(o, "done", s->is_done);
	jsonout_i64(o, "modRevision", s->wanted.mod_revision);
	jsonout_i64(o, "liveModRevision", s->live.mod_revision);
}

static void put_result(struct jsonout *o, const struct keys_write *w,
                       const char *saved, const char *undo,
                       const struct err *error)
{
	const size_t transactions = w->committed > w->planned ? w->committed
	                                                      : w->planned;

	jsonout_str(o, "result", err_word(error != NULL ? error->kind
	                                                : ERR_NONE));
	jsonout_str(o, "error", error != NULL ? ERR_TEXT(error) : NULL);
	jsonout_object(o, "actions");
	for (size_t i = 0; i < KEYS_PLAN_ACTIONS; i++)
		jsonout_u64(o, actions[i].word, w->plan->counts[i]);
	jsonout_end(o);
	jsonout_u64(o, "revision", w->plan->before->revision);
	jsonout_u64(o, "liveRevision", (uint64_t)w->plan_revision);
	jsonout_u64(o, "transactions", transactions);
	jsonout_bool(o, "atomic", transactions <= 1);
	jsonout_u64(o, "written", w->written);
	jsonout_str(o, "savedFile", saved);
	jsonout_str(o, "undo", undo);
}

int keys_print_json(const struct keys_write *w, const char *saved,
                    const char *undo, const struct err *error, struct err *e)
{
	for (size_t i = 0; i <= w->plan->count; i++) {
		struct buf line;
		struct jsonout o = cli_json_begin(&line);

		if (i < w->plan->count)
			put_step(&o, &w->plan->steps[i]);
		else
			put_result(&o, w, saved, undo, error);
		if (cli_json_print(&o, e) < 0)
			return -1;
	}
	return 0;
}

/* ---- the recorded versions ---- */

enum { KEYS_MAX = 20, VERSIONS_MAX = 20 };      /* in text */

static struct record record_of(const struct keys_history_row *row)
{
	struct record r = { .key = row->key, .key_len = row->key_len };

	if (row->record != NULL)        /* it was parsed when it was added */
		(void)record_parse(&r, row->record, row->len);
	return r;
}

static const char *change_of(const struct keys_history *h,
                             const struct record *r)
{
	if (r->version != 0 && (uint64_t)r->mod_revision < h->after)
		return "exists";
	if (r->version == 0)
		return "delete";
	return r->version == 1 ? "create" : "update";
}

/* An older revision may be outside the recovery window. */
static uint64_t revision_of(const struct keys_history *h,
                            const struct keys_history_row *row)
{
	if (row->revision <= h->after)
		return h->after;
	return row->revision > h->oldest ? row->revision : h->oldest;
}

static int print_json(const struct keys_history *h,
                      const struct keys_history_row *row, struct err *e)
{
	const struct record r = record_of(row);
	struct buf line;
	struct jsonout o = cli_json_begin(&line);

	keys_print_json_key(&o, &r);
	jsonout_str(&o, "change", change_of(h, &r));
	jsonout_u64(&o, "revision", revision_of(h, row));
	if (row->time_ms != 0)
		log_print_time(&o, "time", row->time_ms);
	jsonout_u64(&o, "bytes", r.value_len);
	return cli_json_print(&o, e);
}

static void print_key(const struct keys_history *h, size_t first, size_t end)
{
	struct record r = record_of(&h->rows[first]);

	(void)printf("%s\n", SHOWN_KEY(&r));
	if (end - first > VERSIONS_MAX) {
		(void)printf("  %zu earlier versions; --json lists them\n",
		             end - first - VERSIONS_MAX);
		first = end - VERSIONS_MAX;
	}
	for (size_t i = first; i < end; i++) {
		const struct keys_history_row *row = &h->rows[i];
		char size[UNITS_TEXT] = "-";

		r = record_of(row);
		if (row->record != NULL)
			(void)units_format_bytes(r.value_len, size);
		(void)printf("  revision %-10" PRIu64 "  %s  %9s  %s%s\n",
		             revision_of(h, row), change_of(h, &r),
		             size, row->time_ms != 0
		             ? SHOWN_TIME_MS(row->time_ms) : "-",
		             row->is_inferred ? " (or earlier)" : "");
	}
}

static bool is_leased(const struct keys_history *h, size_t first, size_t end)
{
	for (size_t i = first; i < end; i++)
		if (h->rows[i].record != NULL && !h->rows[i].has_lease)
			return false;
	return true;
}

/* The keys that changed in the period come first.  Returns the number of keys
 * that could be listed. */
static size_t print_text(const struct keys_history *h)
{
	size_t keys = 0;

	for (int changed = 1; changed >= 0; changed--)
		for (size_t i = 0, end; i < h->count; i = end) {
			end = keys_history_key_end(h, i);
			if (is_leased(h, i, end) ||
			    (h->rows[end - 1].revision > h->after) != changed)
				continue;
			if (keys++ < KEYS_MAX)
				print_key(h, i, end);
		}
	if (keys > KEYS_MAX)
		(void)printf("and %zu more keys; --json lists them\n",
		             keys - KEYS_MAX);
	return keys;
}

static int print_all_json(const struct keys_history *h, struct err *e)
{
	for (size_t i = 0, end; i < h->count; i = end) {
		end = keys_history_key_end(h, i);
		if (is_leased(h, i, end))
			continue;
		for (size_t k = i; k < end; k++)
			if (print_json(h, &h->rows[k], e) < 0)
				return -1;
	}
	return 0;
}

int keys_print_versions(const struct keys_history *h, struct err *e)
{
	if (h->args->q.s.json)
		return print_all_json(h, e);
	if (print_text(h) == 0)
		print_notice("all of these keys have a lease, so none can be "
		             "reverted");
	(void)fflush(stdout);
	notice_send(print_notice, "the list covers revisions %" PRIu64 " to %"
	            PRIu64 "%s; to return to a version, add --revision N",
	            h->after, h->last, h->is_logged ? "" : ", except for "
	            "compacted ones");
	return 0;
}
