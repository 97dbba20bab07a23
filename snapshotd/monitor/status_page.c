/* status_page.c - lay out the status page. */
#include "snapshotd/monitor/status_page.h"

#include <ctype.h>
#include <inttypes.h>
#include <string.h>

#include "snapshotd/monitor/health.h"
#include "snapshotd/monitor/html.h"
#include "snapshotd/monitor/offsite.h"
#include "snapshotd/monitor/status.h"
#include "snapshotd/monitor/status_chart.h"
#include "util/base/units.h"
#include "util/base/version.h"

static const char style[] =
	":root { color-scheme: light dark;"
	" --good: #1a7f45; --warning: #a86a00; --bad: #cf222e }\n"
	"@media (prefers-color-scheme: dark) { :root {"
	" --good: #4cc27f; --warning: #e3b341; --bad: #ff7b72 } }\n"
	"body { font: 16px/1.5 system-ui, sans-serif; max-width: 60em;"
	" margin: 1.5em auto; padding: 0 1em; overflow-wrap: anywhere }\n"
	"h1 { font-size: 1.5em }\n"
	"h2 { font-size: 1.15em; margin-top: 1.5em }\n"
	".summary { font-size: 1.15em; padding: .2em .8em;"
	" border-left: 6px solid var(--good) }\n"
	".summary.warning { border-color: var(--warning) }\n"
	".summary.failing { border-color: var(--bad) }\n"
	"table { border-spacing: 0 }\n"
	"td, th { padding: 0 1em .4em 0; text-align: left;"
	" vertical-align: top }\n"
	"th { font-weight: 600; white-space: nowrap }\n"
	".list { overflow-x: auto; font-size: .9em; white-space: nowrap }\n"
	".list .number { text-align: right }\n"
	"td.ok::before { content: '\\25cf  '; color: var(--good) }\n"
	"td.warning::before { content: '\\25b2  '; color: var(--warning) }\n"
	"td.failing::before { content: '\\2716  ' }\n"
	"td.failing { color: var(--bad); font-weight: 600 }\n";

static void put_cell(struct buf *b, enum status_state state, const char *text)
{
	static const char *const tags[] = {
		[STATUS_NEUTRAL] = "<td>",
		[STATUS_GOOD] = "<td class=\"ok\">",
		[STATUS_WARNING] = "<td class=\"warning\">",
		[STATUS_FAILING] = "<td class=\"failing\">",
	};

	buf_puts(b, tags[state]);
	html_put(b, text);
}

/* The summary is already at the top of the page. */
static void print_row(struct buf *b, enum status_state state, const char *title,
                      const char *text)
{
	if (strcmp(title, "off-site") == 0)
		return;
	buf_printf(b, "<tr><th>%s", title);
	put_cell(b, state, text);
	buf_puts(b, "\n");
}

static void print_summary(const struct metrics *m, struct buf *b)
{
	char text[OFFSITE_TEXT];
	const char *state = offsite_summary(m, text) ? "ok" : "warning";
	struct health h;

	health_evaluate(m, &h);
	text[0] = (char)toupper((unsigned char)text[0]);
	buf_printf(b, "<p class=\"summary %s\">", h.ok ? state : "failing");
	html_put(b, text);
	buf_puts(b, h.ok ? ".\n" : ". <strong>The health check fails."
	         "</strong>\n");
}

static enum status_state state_of(enum verdict v)
{
	if (v == VERDICT_DAMAGED || v == VERDICT_DIVERGED)
		return STATUS_FAILING;
	return v == VERDICT_VERIFIED ? STATUS_GOOD : STATUS_WARNING;
}

static void print_list(const struct metrics *m, struct buf *b)
{
	char time[OFFSITE_TIME], size[UNITS_TEXT];

	if (m->snapshot_count == 0)
		return;
	buf_puts(b, "<h2>Snapshots on this node</h2>\n"
	         "<div class=\"list\"><table>\n"
	         "<tr><th>Taken<th>State<th class=\"number\">Revision"
	         "<th class=\"number\">Size<th>Name\n");
	for (size_t i = m->snapshot_count; i-- > 0; ) {
		const struct metrics_snapshot *s = &m->snapshots[i];

		buf_printf(b, "<tr><td>%s", offsite_time(s->taken, time));
		put_cell(b, state_of(s->verdict), verdict_word(s->verdict));
		buf_puts(b, "<td class=\"number\">");
		if (s->revision != 0)
			buf_printf(b, "%" PRIu64, s->revision);
		buf_printf(b, "<td class=\"number\">%s",
		           units_format_bytes(s->bytes, size));
		put_cell(b, STATUS_NEUTRAL, s->name);
		buf_puts(b, "\n");
	}
	buf_puts(b, "</table></div>\n");
	if (m->snapshot_count == METRICS_SNAPSHOTS)
		buf_printf(b, "<p>These are the newest %d. <code>lifeboat "
		           "snapshot list</code> shows all.\n",
		           METRICS_SNAPSHOTS);
}

void status_page_print(const struct metrics *m, struct buf *b)
{
	buf_puts(b, "<!doctype html>\n<html lang=\"en\">\n"
	         "<meta charset=\"utf-8\">\n"
	         "<meta name=\"viewport\" content=\"width=device-width\">\n"
	         "<meta http-equiv=\"refresh\" content=\"60\">\n<title>");
	html_put(b, m->node);
	buf_printf(b, ": etcd backups</title>\n<style>\n%s%s</style>\n"
	           "<h1>etcd backups on ", style, status_chart_style);
	html_put(b, m->node);
	buf_puts(b, "</h1>\n");
	print_summary(m, b);
	status_chart_print(m, b);
	buf_puts(b, "<table>\n");
	status_lines(m, print_row, b);
	buf_puts(b, "</table>\n");
	print_list(m, b);
	buf_puts(b, "<p><a href=\"/metrics\">metrics</a> &middot; "
	         "lifeboat " LIFEBOAT_VERSION "\n");
}
