/* status.c - render the daemon's status as text and as an HTML page. */
#include "snapshotd/monitor/status.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "snapshotd/monitor/health.h"
#include "util/base/escape.h"
#include "util/base/units.h"
#include "util/base/version.h"

enum { TIME_TEXT = 48 };

/* ---- the lines that both forms show ---- */

enum state { NEUTRAL, GOOD, WARNING, FAILING };

struct lines {
	struct buf *b;
	/* `text` may contain untrusted input, and must be escaped. */
	void (*print)(struct buf *b, enum state state, const char *title,
	              const char *text);
};

__attribute__((format(printf, 4, 5)))
static void line(const struct lines *l, enum state state, const char *title,
                 const char *fmt, ...)
{
	char text[DATABASE_STATUS_TEXT];
	va_list ap;

	va_start(ap, fmt);
	(void)vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	l->print(l->b, state, title, text);
}

static enum state failing_if(_Bool failed)
{
	return failed ? FAILING : NEUTRAL;
}

/* The zone is always shown, since the reader may be in another one. */
static const char *format_time(int64_t wall, char out[TIME_TEXT])
{
	time_t t = (time_t)wall;
	struct tm tm;

	if (localtime_r(&t, &tm) == NULL ||
	    strftime(out, TIME_TEXT, "%Y-%m-%d %H:%M:%S %Z", &tm) == 0)
		(void)snprintf(out, TIME_TEXT, "%" PRId64, wall);
	return out;
}

static const char *format_failures(uint64_t count, char out[64])
{
	if (count == 1)
		return "the last attempt failed";
	(void)snprintf(out, 64, "the last %" PRIu64 " attempts failed", count);
	return out;
}

static void print_snapshots(const struct metrics *m, const struct lines *l)
{
	char time[TIME_TEXT], bytes[UNITS_TEXT], wait[UNITS_TEXT], failures[64];

	if (m->verified.wall > 0)
		line(l, NEUTRAL, "snapshot", "%s, taken %s, %s",
		     m->verified_name, format_time(m->verified.wall, time),
		     units_format_bytes(m->verified_bytes, bytes));
	if (m->consecutive_failures > 0)
		line(l, FAILING, "snapshot", "%s: %s",
		     format_failures(m->consecutive_failures, failures),
		     m->last_error);
	if (m->next_at <= 0)
		return;
	units_format_ms((m->next_at > m->now.wall
	                 ? m->next_at - m->now.wall : 0) * 1000, wait);
	line(l, NEUTRAL, "next", "%s, in %s", format_time(m->next_at, time),
	     wait);
}

static void print_database(const struct database_status *s,
                           const struct lines *l)
{
	enum state state = database_status_warns(s) ? WARNING : NEUTRAL;
	char text[DATABASE_STATUS_TEXT];

	if (s->known || s->why[0] != '\0')
		line(l, s->no_space ? FAILING : state, "database", "%s",
		     database_status_format(s, text));
}

static void print_dir(const struct metrics *m, const struct lines *l)
{
	char counts[300] = "", used[UNITS_TEXT], available[UNITS_TEXT];
	uint64_t sum = 0;
	size_t len = 0;

	for (enum verdict v = 0; v < VERDICT_N; v++) {
		sum += m->archive_bytes[v];
		if (m->archives[v] > 0 && len < sizeof(counts))
			len += (size_t)snprintf(counts + len,
			                        sizeof(counts) - len,
			                        "%s%" PRIu64 " %s",
			                        len > 0 ? ", " : "",
			                        m->archives[v],
			                        verdict_word(v));
	}
	line(l, failing_if(m->archives[VERDICT_DAMAGED] > 0 ||
	                   m->archives[VERDICT_DIVERGED] > 0),
	     "directory", "%s: %s, %s; %s free", m->dir,
	     len > 0 ? counts : "no snapshots",
	     units_format_bytes(sum, used),
	     units_format_bytes(m->free_bytes, available));
	if (m->space_warning[0] != '\0')
		line(l, WARNING, "directory", "%s", m->space_warning);
}

static void print_copies(const struct metrics *m, const struct lines *l)
{
	char time[TIME_TEXT], failures[64];

	for (size_t i = 0; i < m->destination_count; i++) {
		const struct metrics_destination *d = &m->dests[i];
		_Bool any = d->verified != 0, failed = d->failures > 0;

		line(l, failing_if(failed), "copies", "%s: %s%s%s%s", d->name,
		     any ? "the newest was taken " : "none yet",
		     any ? format_time(d->verified, time) : "",
		     failed ? "; " : "",
		     failed ? format_failures(d->failures, failures) : "");
	}
}

static void print_drill(const struct metrics *m, const struct lines *l)
{
	char time[TIME_TEXT], took[UNITS_TEXT];

	if (m->drill.at == 0)
		return;
	if (m->drill.ok)
		line(l, NEUTRAL, "drill", "%s: etcd started in %s",
		     format_time(m->drill.at, time),
		     units_format_ms(m->drill.took_ms, took));
	else
		line(l, FAILING, "drill", "%s: failed: %s",
		     format_time(m->drill.at, time), m->drill.why);
}

static void print_ping(const struct metrics_ping *p, const struct lines *l)
{
	char time[TIME_TEXT], failures[64];

	if (!p->on)
		return;
	if (p->failures > 0)
		line(l, FAILING, "ping", "%s: %s",
		     format_failures(p->failures, failures), p->why);
	else if (p->at != 0)
		line(l, NEUTRAL, "ping", "delivered %s",
		     format_time(p->at, time));
	else
		line(l, NEUTRAL, "ping", "none yet");
}

/* Print the change log's lag in each destination. The lag is counted from the
 * daemon's start at the earliest, so it is only a lower bound while uploads
 * fail or nothing has been recorded. */
static void print_uploads(const struct metrics *m, const struct lines *l)
{
	char ago[UNITS_TEXT];

	for (size_t i = 0; i < m->destination_count; i++) {
		const struct metrics_shipped *d = &m->dests[i].changes;
		_Bool failed = d->why[0] != '\0';
		enum state state = failing_if(failed ||
		                              health_copy_is_late(m, d));

		units_format_ms(d->at_risk_ms, ago);
		if (d->on && (failed || m->changes.revision == 0))
			line(l, state, "change log", "%s: lacks at least the "
			     "last %s%s%s", m->dests[i].name, ago,
			     failed ? "; failed: " : "", d->why);
		else if (d->on)
			line(l, state, "change log", "%s: uploaded until %s "
			     "ago", m->dests[i].name, ago);
	}
}

static void print_changes(const struct metrics *m, const struct lines *l)
{
	const struct metrics_changelog *c = &m->changes;
	char ago[UNITS_TEXT], extent[UNITS_TEXT + 80], gaps[60] = "";

	if (c->off != NULL)
		line(l, NEUTRAL, "change log", "%s", c->off);
	if (!c->on)
		return;
	units_format_ms(c->at_risk_ms, ago);
	if (c->revision == 0)
		(void)snprintf(extent, sizeof(extent), "nothing recorded since "
		               "startup, %s ago", ago);
	else
		(void)snprintf(extent, sizeof(extent), "complete until %s ago, "
		               "revision %" PRIu64, ago, c->revision);
	if (c->gaps > 0)
		(void)snprintf(gaps, sizeof(gaps), "; %" PRIu64 " gap%s since "
		               "startup", c->gaps, c->gaps == 1 ? "" : "s");
	line(l, failing_if(c->why[0] != '\0' || health_log_is_late(c)),
	     "change log", "%s%s%s%s", extent, gaps,
	     c->why[0] != '\0' ? "; failed: " : "", c->why);
	print_uploads(m, l);
	if (c->verified != MANIFEST_SKIPPED)
		line(l, failing_if(c->verified != MANIFEST_OK), "log check",
		     "%s: %s", c->verified == MANIFEST_OK ? "passed" : "failed",
		     c->verify_note);
}

static void print_windows(const struct metrics *m, const struct lines *l)
{
	const struct recovery_points_spans *s = &m->changes.spans;
	char from[TIME_TEXT], until[TIME_TEXT];

	if (s->count > 0)
		line(l, NEUTRAL, "recovery", "window from %s until %s",
		     format_time(s->list[0].from_ms / 1000, from),
		     format_time(s->list[s->count - 1].until_ms / 1000, until));
	for (size_t i = 1; i < s->count; i++)
		line(l, WARNING, "recovery", "gap from %s until %s",
		     format_time(s->list[i - 1].until_ms / 1000, from),
		     format_time(s->list[i].from_ms / 1000, until));
}

static void print_all(const struct metrics *m, const struct lines *l)
{
	struct health h;

	health_evaluate(m, &h);
	line(l, h.ok ? GOOD : FAILING, "health", "%s: %s",
	     h.ok ? "ok" : "failing", h.why);
	print_snapshots(m, l);
	print_database(&m->database, l);
	print_dir(m, l);
	print_changes(m, l);
	print_windows(m, l);
	print_copies(m, l);
	print_drill(m, l);
	print_ping(&m->ping, l);
}

static void print_text(struct buf *b, enum state state, const char *title,
                       const char *text)
{
	char shown[ESCAPE_MAX];

	(void)state;
	buf_printf(b, "%-10s %s\n", title, escape_name(text, shown));
}

void status_print(const struct metrics *m, struct buf *b)
{
	const struct lines l = { b, print_text };

	print_all(m, &l);
}

/* ---- the page ---- */

enum { CHART_WIDTH = 1000, CHART_DAYS = 30, DAY_S = 86400, LISTED_MAX = 50 };

static const char style[] =
	":root { color-scheme: light dark }\n"
	"body { font: 16px/1.5 system-ui, sans-serif; max-width: 60em;"
	" margin: 1.5em auto; padding: 0 1em }\n"
	"h1 { font-size: 1.5em; overflow-wrap: anywhere }\n"
	"h2 { font-size: 1.15em; margin-top: 1.5em }\n"
	"table { border-spacing: 0 }\n"
	"td, th { padding: 0 1.5em .4em 0; text-align: left;"
	" vertical-align: top }\n"
	"th { font-weight: 600; white-space: nowrap }\n"
	"td { overflow-wrap: anywhere }\n"
	".list { overflow-x: auto; font-size: .9em; white-space: nowrap }\n"
	".list .number { text-align: right }\n"
	"td.ok::before { content: '\\25cf  '; color: #2e9e5b }\n"
	"td.warning::before { content: '\\25b2  '; color: #c8921a }\n"
	"td.failing::before { content: '\\2716  ' }\n"
	"td.failing { color: #e5342b; font-weight: 600 }\n"
	"svg { display: block; width: 100%; height: 40px;"
	" border-bottom: 1px solid #888 }\n"
	"path { stroke: #c8921a; stroke-width: 3px;"
	" vector-effect: non-scaling-stroke }\n"
	".verified { stroke: #2e9e5b }\n"
	".damaged, .diverged { stroke: #e5342b; stroke-width: 5px }\n"
	".ends { display: flex; justify-content: space-between;"
	" font-size: .8em; margin: .3em 0 1.5em }\n";

static void put_html(struct buf *b, const char *text)
{
	char shown[ESCAPE_MAX];

	for (const char *c = escape_name(text, shown); *c != '\0'; c++) {
		if (*c == '<')
			buf_puts(b, "&lt;");
		else if (*c == '&')
			buf_puts(b, "&amp;");
		else if (*c == '"')
			buf_puts(b, "&quot;");
		else
			buf_append(b, c, 1);
	}
}

static void put_cell(struct buf *b, enum state state, const char *text)
{
	static const char *const tags[] = {
		[NEUTRAL] = "<td>",
		[GOOD] = "<td class=\"ok\">",
		[WARNING] = "<td class=\"warning\">",
		[FAILING] = "<td class=\"failing\">",
	};

	buf_puts(b, tags[state]);
	put_html(b, text);
}

static void print_row(struct buf *b, enum state state, const char *title,
                      const char *text)
{
	buf_printf(b, "<tr><th>%s", title);
	put_cell(b, state, text);
	buf_puts(b, "\n");
}

/* Draw a mark for each snapshot of the last CHART_DAYS.  The chart is stretched
 * to the width of the window, which would distort text, so the dates are
 * printed below it. */
static void print_chart(const struct metrics *m, struct buf *b)
{
	int64_t now = m->now.wall, from = now - DAY_S;
	char time[TIME_TEXT];

	for (size_t i = 0; i < m->snapshot_count; i++)
		if (m->snapshots[i].taken < from)
			from = m->snapshots[i].taken;
	if (from < now - (int64_t)CHART_DAYS * DAY_S)
		from = now - (int64_t)CHART_DAYS * DAY_S;
	buf_printf(b, "<svg viewBox=\"0 0 %d 40\" preserveAspectRatio=\"none\" "
	           "role=\"img\" aria-label=\"Snapshots since %s\">\n",
	           CHART_WIDTH, format_time(from, time));
	for (size_t i = 0; i < m->snapshot_count; i++) {
		const struct metrics_snapshot *s = &m->snapshots[i];

		if (s->taken < from || s->taken > now)
			continue;
		buf_printf(b, "<path class=\"%s\" d=\"M%" PRId64 " 0V40\">"
		           "<title>%s, %s</title></path>\n",
		           verdict_word(s->verdict),
		           4 + (s->taken - from) * (CHART_WIDTH - 8) /
		               (now - from),
		           format_time(s->taken, time),
		           verdict_word(s->verdict));
	}
	buf_printf(b, "</svg>\n<p class=\"ends\"><span>%s</span>"
	           "<span>now</span>\n", format_time(from, time));
}

static enum state state_of(enum verdict v)
{
	if (v == VERDICT_DAMAGED || v == VERDICT_DIVERGED)
		return FAILING;
	return v == VERDICT_VERIFIED ? GOOD : WARNING;
}

static void print_list(const struct metrics *m, struct buf *b)
{
	size_t count = m->snapshot_count;
	char time[TIME_TEXT], size[UNITS_TEXT];

	if (count == 0)
		return;
	buf_puts(b, "<h2>Snapshots</h2>\n<div class=\"list\"><table>\n"
	         "<tr><th>Taken<th>State<th class=\"number\">Revision"
	         "<th class=\"number\">Size<th>Name\n");
	for (size_t i = 1; i <= count && i <= LISTED_MAX; i++) {
		const struct metrics_snapshot *s = &m->snapshots[count - i];

		buf_printf(b, "<tr><td>%s", format_time(s->taken, time));
		put_cell(b, state_of(s->verdict), verdict_word(s->verdict));
		buf_puts(b, "<td class=\"number\">");
		if (s->revision != 0)
			buf_printf(b, "%" PRIu64, s->revision);
		buf_printf(b, "<td class=\"number\">%s",
		           units_format_bytes(s->bytes, size));
		put_cell(b, NEUTRAL, s->name);
		buf_puts(b, "\n");
	}
	buf_puts(b, "</table></div>\n");
	if (count > LISTED_MAX)
		buf_printf(b, "<p>These are the newest %d. <code>lifeboat "
		           "snapshot list</code> shows all.\n", LISTED_MAX);
}

void status_print_page(const struct metrics *m, struct buf *b)
{
	const struct lines l = { b, print_row };

	buf_puts(b, "<!doctype html>\n<html lang=\"en\">\n"
	         "<meta charset=\"utf-8\">\n"
	         "<meta name=\"viewport\" content=\"width=device-width\">\n"
	         "<meta http-equiv=\"refresh\" content=\"60\">\n<title>");
	put_html(b, m->node);
	buf_printf(b, ": etcd backups</title>\n<style>\n%s</style>\n"
	           "<h1>etcd backups on ", style);
	put_html(b, m->node);
	buf_puts(b, "</h1>\n");
	print_chart(m, b);
	buf_puts(b, "<table>\n");
	print_all(m, &l);
	buf_puts(b, "</table>\n");
	print_list(m, b);
	buf_puts(b, "<p><a href=\"/metrics\">metrics</a> &middot; "
	         "lifeboat " LIFEBOAT_VERSION "\n");
}
