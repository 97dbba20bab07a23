/* data_dir_report.c - format the result of `restore data-dir`. */
#include "restore/cmd/data_dir_report.h"

#include <err.h>

#include "restore/cmd/data_dir_steps.h"
#include "util/base/shown.h"
#include "util/base/str.h"
#include "util/cli/cli_hint.h"

/* A single member on localhost is a new, standalone etcd. Any other member
 * already has options that it must keep. */
static void print_next(const struct data_dir_options *o,
                       const struct data_dir_report *r, struct buf *b)
{
	bool alone = r->members == 1 && strstr(o->peer_urls, "//localhost:");

	buf_puts(b, "next        ");
	if (r->members > 1)
		buf_printf(b, " when all %" PRIu64 " members are restored and "
		           "show the same cluster ID,", r->members);
	buf_puts(b, alone ? " etcd"
	                  : " start etcd with its previous options and");
	cli_hint_option(b, "name", o->name);
	cli_hint_option(b, "data-dir", o->data_dir);
	cli_hint_option(b, "wal-dir", o->wal_dir);
	buf_puts(b, "\n");
}

static void print_cluster(const struct data_dir_report *r, struct buf *b)
{
	buf_printf(b, "cluster      %" PRIx64 ", %" PRIu64 " member%s\n",
	           r->cluster_id, r->members, r->members == 1 ? "" : "s");
}

void data_dir_report_brief(const struct data_dir_options *o,
                           const struct data_dir_report *r, struct buf *b)
{
	buf_puts(b, "to undo      do not move old data back; see "
	         "restore-etcd.md in the manual\n");
	print_cluster(r, b);
	buf_printf(b, "restored     %" PRIu64 " key%s at revision %" PRIu64,
	           r->keys, r->keys == 1 ? "" : "s", r->old_revision);
	if (r->revision != r->old_revision)
		buf_printf(b, ", bumped to %" PRIu64 ",", r->revision);
	buf_printf(b, " into %s\n", o->data_dir);
	print_next(o, r, b);
}

void data_dir_report_text(const struct data_dir_options *o,
                          const struct data_dir_report *r, struct buf *b)
{
	buf_printf(b, "directory    %s\n", o->data_dir);
	if (o->wal_dir != NULL)
		buf_printf(b, "WAL          %s\n", o->wal_dir);
	buf_printf(b, "member       %s %" PRIx64 "\n", o->name, r->member_id);
	print_cluster(r, b);
	buf_printf(b, "token        %s\n", r->token);
	buf_printf(b, "revision     %" PRIu64, r->revision);
	if (r->revision != r->old_revision)
		buf_printf(b, ", bumped from the snapshot's %" PRIu64 ", which "
		           "is marked compacted", r->old_revision);
	buf_printf(b, "\nkeys         %" PRIu64 "\n", r->keys);
	buf_printf(b, "hash-kv      %" PRIu32 "\n", r->hash_kv);
	buf_printf(b, "database     %" PRIu64 " bytes\n", r->size_bytes);
	buf_printf(b, "from         %s%s\n", r->form,
	           r->had_digest ? ", digest verified" : "");
	buf_printf(b, "time         %" PRIu64 ".%03" PRIu64 " s\n",
	           r->time_ms / 1000, r->time_ms % 1000);
	print_next(o, r, b);
	buf_puts(b, "\nTo undo this restore after etcd has started:\n");
	data_dir_steps_undo(o, b);
}

void data_dir_report_warnings(const struct buf *warnings)
{
	const char *at = warnings->len > 0 ? warnings->data : "", *end;
	char line[BUF_MAX_LINE];

	for (; (end = strchr(at, '\n')) != NULL; at = end + 1) {
		str_copy_upto(line, sizeof(line), at, (size_t)(end - at));
		warnx("warning: %s", SHOWN_LINES(line));
	}
}

void data_dir_report_warnings_json(struct jsonout *j,
                                   const struct buf *warnings)
{
	const char *at = warnings->len > 0 ? warnings->data : "", *end;

	jsonout_list(j, "warnings");
	for (; (end = strchr(at, '\n')) != NULL; at = end + 1)
		jsonout_fmt(j, NULL, "%.*s", (int)(end - at), at);
	jsonout_end(j);
}

void data_dir_report_json(const struct data_dir_options *o,
                          const struct data_dir_report *r, struct buf *b)
{
	struct jsonout j = JSONOUT_INIT(b, 1);

	jsonout_object(&j, NULL);
	jsonout_str(&j, "data_dir", o->data_dir);
	jsonout_str(&j, "wal_dir", o->wal_dir);
	jsonout_str(&j, "name", o->name);
	jsonout_hex(&j, "member_id", r->member_id);
	jsonout_hex(&j, "cluster_id", r->cluster_id);
	jsonout_u64(&j, "members", r->members);
	jsonout_str(&j, "initial_cluster_token", r->token);
	jsonout_u64(&j, "snapshot_revision", r->old_revision);
	jsonout_u64(&j, "revision", r->revision);
	jsonout_i64(&j, "compact_revision", r->compact_revision);
	jsonout_u64(&j, "hash_kv", r->hash_kv);
	jsonout_u64(&j, "keys", r->keys);
	jsonout_u64(&j, "leases", r->leases);
	jsonout_u64(&j, "size_bytes", r->size_bytes);
	jsonout_str(&j, "form", r->form);
	jsonout_bool(&j, "digest_verified", r->had_digest);
	jsonout_str(&j, "storage_version", r->storage_version);
	jsonout_str(&j, "cluster_version", r->cluster_version);
	jsonout_u64(&j, "time_ms", r->time_ms);
	data_dir_report_warnings_json(&j, &r->warnings);
	jsonout_end(&j);
	buf_puts(b, "\n");
}
