/* keys_versions.c - print the recorded versions of plain keys. */
#include "restore/keys/keys_versions.h"

#include <inttypes.h>

#include "restore/history/log_print.h"
#include "restore/keys/keys_print.h"
#include "util/base/clock.h"
#include "util/base/units.h"
#include "util/cli/cli_json.h"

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
	char key[ESCAPE_MAX];

	(void)printf("%s\n", keys_print_key(&r, key));
	if (end - first > VERSIONS_MAX) {
		(void)printf("  %zu earlier versions; --json lists them\n",
		             end - first - VERSIONS_MAX);
		first = end - VERSIONS_MAX;
	}
	for (size_t i = first; i < end; i++) {
		const struct keys_history_row *row = &h->rows[i];
		char time[CLOCK_TEXT] = "-", size[UNITS_TEXT] = "-";

		r = record_of(row);
		if (row->time_ms != 0)
			clock_format_ms(row->time_ms, time);
		if (row->record != NULL)
			(void)units_format_bytes(r.value_len, size);
		(void)printf("  revision %-10" PRIu64 "  %s  %9s  %s%s\n",
		             revision_of(h, row), change_of(h, &r), size,
		             time, row->is_inferred ? " (or earlier)" : "");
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

int keys_versions_print(const struct keys_history *h, struct err *e)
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
