/* rescue_summary.c - format the report of a rescue as text. */
#include "restore/cmd/rescue_summary.h"

enum { SHOWN_RANGES = 8, SHOWN_KEYS = 20 };

/* Append up to `max` lines, with `label` before the first. */
static void format_lines(struct buf *b, const char *label,
                         const struct buf *lines, size_t max)
{
	const char *at = lines->len > 0 ? lines->data : "", *end;

	for (size_t n = 0; (end = strchr(at, '\n')) != NULL; at = end + 1) {
		if (n++ == max) {
			buf_printf(b, "%-12s ... ('lifeboat rescue --json' "
			           "lists more)\n", "");
			return;
		}
		buf_printf(b, "%-12s %.*s\n", n == 1 ? label : "",
		           (int)(end - at), at);
	}
}

static void format_logs(const struct rescue_report *r, struct buf *b)
{
	buf_printf(b, "raft index   %" PRIu64 " (entries replayed after the "
	           "newest database: %" PRIu64, r->index, r->replayed);
	if (r->uncommitted > 0)
		buf_printf(b, "; not recorded as committed: %" PRIu64,
		           r->uncommitted);
	buf_printf(b, ")\nintact WALs  %u", r->intact_logs);
	if (r->voters > 0)
		buf_printf(b, " of %u", r->voters);
	if (rescue_has_quorum(r))
		buf_puts(b, ", which is a quorum\n");
	else
		buf_printf(b, ", which %s a quorum\n",
		           r->voters > 0 || r->intact_logs == 0 ? "is not"
		                                                : "may not be");
}

static void format_doubtful(const struct rescue_report *r, struct buf *b)
{
	if (r->doubtful_count == 0)
		return;
	buf_puts(b, "doubtful     ");
	rescue_format_doubtful(r, b);
	buf_puts(b, ":\n");
	format_lines(b, "", &r->doubtful_keys, SHOWN_KEYS);
}

static bool has_line(const struct buf *lines, const char *line, size_t len)
{
	for (size_t at = 0; at < lines->len;
	     at += strcspn(lines->data + at, "\n") + 1)
		if (strncmp(lines->data + at, line, len) == 0)
			return true;
	return false;
}

/* The doubtful keys have been listed already. */
static void format_lost(const struct rescue_report *r, struct buf *b)
{
	const struct buf *all = &r->named_keys;
	AUTO(buf_close) struct buf rest = BUF_INIT(BUF_MAX_RPC);

	for (size_t at = 0, len; at < all->len; at += len) {
		len = strcspn(all->data + at, "\n") + 1;
		if (!has_line(&r->doubtful_keys, all->data + at, len))
			buf_append(&rest, all->data + at, len);
	}
	if (rest.len > 0)
		buf_puts(b,
		         "lost keys    probably these, and possibly others:\n");
	format_lines(b, "", &rest, SHOWN_KEYS);
	b->failed |= rest.failed;
}

void rescue_summary_format(const struct rescue_report *r, struct buf *b)
{
	format_lines(b, "sources", &r->sources, SIZE_MAX);
	format_logs(r, b);
	buf_printf(b, "revision     %" PRIu64 "\nkeys         %" PRIu64 "\n",
	           r->revision, r->keys);
	buf_printf(b, "verdict      %s: %s\n", rescue_verdict_word(r->verdict),
	           rescue_verdict_text(r));
	format_lines(b, "cause", &r->losses, SIZE_MAX);
	if (r->lost.count > 0) {
		buf_puts(b, "lost         revisions ");
		rescue_format_ranges(r, SHOWN_RANGES, b);
		buf_puts(b, "\n");
	}
	if (r->affected > 0)
		buf_printf(b, "affected     about %" PRIu64 " key%s%s\n",
		           r->affected, r->affected == 1 ? "" : "s",
		           r->unknown_end != NULL ? ", and any later writes"
		                                  : "");
	format_doubtful(r, b);
	format_lost(r, b);
	buf_printf(b, "end          %s%s\n",
	           r->unknown_end == NULL ? "known" : "unknown: ",
	           r->unknown_end == NULL ? "" : r->unknown_end);
}

int rescue_summary_fail(const struct rescue *r, const struct err *e)
{
	if (r != NULL && e->kind == ERR_CORRUPT &&
	    rescue_result(r)->sources.len > 0)
		(void)fputs(rescue_result(r)->sources.data, stderr);
	return -1;
}
