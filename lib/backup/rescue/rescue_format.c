/* rescue_format.c - formats the report of a rescue. */

#include "backup/rescue/rescue_run.h"
#include "util/formats/jsonout.h"

enum { JSON_RANGES_MAX = 1000 };

static uint64_t last_of(const struct revision_set_range *range)
{
	return range->to.main - (range->to.sub == 0);
}

void rescue_format_ranges(const struct rescue_report *r, size_t max,
                          struct buf *out)
{
	for (size_t i = 0; i < r->lost.count; i++) {
		const struct revision_set_range *range = &r->lost.ranges[i];

		/* The last range matters most, so it is always shown. */
		if (i + 1 == max && i + 1 < r->lost.count)
			buf_printf(out, ", ... (%zu more)",
			           r->lost.count - max);
		if (i + 1 >= max && i + 1 < r->lost.count)
			continue;
		buf_printf(out, "%s%" PRIu64, i > 0 ? ", " : "",
		           range->from.main);
		if (range->to.main == REVISION_SET_END)
			buf_puts(out, " and later");
		else if (last_of(range) > range->from.main)
			buf_printf(out, "-%" PRIu64, last_of(range));
	}
}

void rescue_format_doubtful(const struct rescue_report *r, struct buf *out)
{
	buf_printf(out, "%" PRIu64 " key%s that may be stale or deleted",
	           r->doubtful_count, r->doubtful_count == 1 ? "" : "s");
	if (r->doubtful_omitted == 0)
		buf_puts(out, ", included in the result");
	else if (r->doubtful_omitted == r->doubtful_count)
		buf_puts(out, ", left out unless you pass --include-doubtful");
	else
		buf_printf(out, ", of which %" PRIu64 " left out unless you "
		           "pass --include-doubtful", r->doubtful_omitted);
}

static void list_lines(struct jsonout *out, const char *key,
                       const struct buf *lines)
{
	const char *at = lines->len > 0 ? lines->data : "", *end;

	jsonout_list(out, key);
	for (; (end = strchr(at, '\n')) != NULL; at = end + 1)
		jsonout_text(out, NULL, at, (size_t)(end - at));
	jsonout_end(out);
}

/* Beyond the limit, the last item spans all remaining ranges. */
static void list_ranges(struct jsonout *out, const struct revision_set *lost)
{
	jsonout_list(out, "lostRevisions");
	for (size_t i = 0; i < lost->count && i < JSON_RANGES_MAX; i++) {
		const struct revision_set_range *last =
			&lost->ranges[i + 1 < JSON_RANGES_MAX
		                              ? i
		                              : lost->count - 1];

		jsonout_object(out, NULL);
		jsonout_u64(out, "first", lost->ranges[i].from.main);
		if (last->to.main == REVISION_SET_END)
			jsonout_str(out, "last", NULL);
		else
			jsonout_u64(out, "last", last_of(last));
		jsonout_end(out);
	}
	jsonout_end(out);
}

void rescue_format_json(const struct rescue_report *r, struct jsonout *out)
{
	jsonout_str(out, "verdict", rescue_verdict_word(r->verdict));
	jsonout_bool(out, "lostData", rescue_has_loss(r));
	jsonout_bool(out, "lostOnlyEnd", r->lost_only_end);
	jsonout_u64(out, "revision", r->revision);
	jsonout_u64(out, "keys", r->keys);
	jsonout_u64(out, "raftIndex", r->index);
	jsonout_u64(out, "replayedEntries", r->replayed);
	jsonout_u64(out, "uncommittedEntries", r->uncommitted);
	jsonout_bool(out, "quorumOfLogs", rescue_has_quorum(r));
	jsonout_str(out, "end", r->unknown_end == NULL ? "known" : "unknown");
	jsonout_str(out, "endReason", r->unknown_end);
	jsonout_u64(out, "affectedKeys", r->affected);
	jsonout_u64(out, "doubtfulKeyCount", r->doubtful_count);
	jsonout_u64(out, "doubtfulKeysOmitted", r->doubtful_omitted);
	list_lines(out, "doubtfulKeys", &r->doubtful_keys);
	list_lines(out, "unconfirmedKeys", &r->unconfirmed_keys);
	list_ranges(out, &r->lost);
	list_lines(out, "lostKeys", &r->named_keys);
	list_lines(out, "losses", &r->losses);
	list_lines(out, "sources", &r->sources);
	list_lines(out, "warnings", &r->warnings);
}
