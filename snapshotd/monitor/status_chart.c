/* status_chart.c - draw the recovery windows.  Positions are percentages, so
 * the chart fits any width while its text keeps its size. */
#include "snapshotd/monitor/status_chart.h"

#include <time.h>

#include "snapshotd/monitor/html.h"
#include "snapshotd/monitor/offsite.h"

enum {
	HOUR_S = 3600, DAY_S = 24 * HOUR_S,
	SHORTEST_S = 60, LONGEST_S = 30 * DAY_S,
	TICKS_MAX = 4,                  /* as many labels as fit on a phone */
};

const char status_chart_style[] =
	"figure { margin: 1.5em 0; font-size: .85em }\n"
	".lane, .axis { position: relative; height: 30px }\n"
	".lane { background: #8882; margin: .1em 0 .6em }\n"
	".lane i, .axis span { position: absolute; box-sizing: border-box }\n"
	".lane i { top: 0; height: 100% }\n"
	".window { background: var(--good); opacity: .45; min-width: 3px }\n"
	".gap { min-width: 3px; background: repeating-linear-gradient(45deg,"
	" var(--bad) 0 2px, transparent 2px 6px) }\n"
	".snapshot { width: 3px; background: var(--warning) }\n"
	".snapshot.verified { background: var(--good) }\n"
	".snapshot.damaged, .snapshot.diverged { background: var(--bad) }\n"
	".timeline { border-left: 2px dashed }\n"
	".drill { width: 10px; background: currentColor; rotate: 45deg }\n"
	".drill.failed { background: var(--bad) }\n"
	".lane .drill { top: 10px; height: 10px; margin-left: -5px }\n"
	".axis { height: 3.4em; border-top: 1px solid #888 }\n"
	".axis span { border-left: 1px solid #888; padding: .2em .3em;"
	" line-height: 1.2; white-space: nowrap }\n"
	"figcaption span { white-space: nowrap; margin-right: 1em }\n"
	"figcaption i { display: inline-block; height: 10px }\n"
	"figcaption .window, figcaption .gap { width: 20px }\n";

struct chart {
	struct buf *b;
	int64_t from, now, until;       /* Unix time */
};

static double percent(const struct chart *c, int64_t at)
{
	if (at < c->from)
		return 0;
	if (at > c->now)
		at = c->now;
	return 100.0 * (double)(at - c->from) / (double)(c->until - c->from);
}

/* ---- lanes ---- */

static void put_mark(const struct chart *c, const char *class, const char *kind,
                     int64_t at)
{
	char time[OFFSITE_TIME];

	if (at >= c->from)
		buf_printf(c->b, "<i class=\"%s %s\" style=\"left:%.2f%%\" "
		           "title=\"%s %s, %s\"></i>\n", class, kind,
		           percent(c, at), kind, class, offsite_time(at, time));
}

static void put_span(const struct chart *c, const char *class, int64_t from_ms,
                     int64_t until_ms)
{
	const int64_t from = from_ms / 1000, until = until_ms / 1000;
	char first[OFFSITE_TIME], last[OFFSITE_TIME];

	if (until >= c->from)
		buf_printf(c->b, "<i class=\"%s\" style=\"left:%.2f%%;"
		           "width:%.2f%%\" title=\"%s from %s until %s\">"
		           "</i>\n", class, percent(c, from),
		           percent(c, until) - percent(c, from), class,
		           offsite_time(from, first),
		           offsite_time(until, last));
}

/* The caller adds the drills, and closes the element. */
static void begin_lane(const struct chart *c, const char *name,
                       const char *note, const struct inventory_history *h)
{
	const struct recovery_points_span *spans = h->spans.list;

	buf_puts(c->b, "<b>");
	html_put(c->b, name);
	buf_printf(c->b, "</b>%s\n<div class=\"lane\">\n", note);
	for (size_t i = 0; i < h->spans.count; i++) {
		put_span(c, "window", spans[i].from_ms, spans[i].until_ms);
		if (i > 0)
			put_span(c, "gap", spans[i - 1].until_ms,
			         spans[i].from_ms);
	}
	for (size_t i = 0; i < h->snapshot_count; i++)
		put_mark(c, "snapshot", verdict_word(h->snapshots[i].verdict),
		         h->snapshots[i].taken);
	for (size_t i = 0; i < h->timeline_count; i++)
		put_mark(c, "timeline", "new", h->timelines_ms[i] / 1000);
}

static const char *note_of(const struct metrics_destination *d)
{
	if (d->checked == 0)
		return ": not checked yet";
	if (d->is_unknown)
		return ": unreadable; shown as last seen";
	return d->inventory.is_recoverable ? "" : ": restores nothing";
}

static void put_lanes(const struct chart *c, const struct metrics *m)
{
	begin_lane(c, "snapshot directory", "", &m->history);
	if (m->drill.at != 0)
		put_mark(c, "drill", m->drill.ok ? "passed" : "failed",
		         m->drill.at);
	buf_puts(c->b, "</div>\n");
	for (const struct metrics_destination *d = m->dests;
	     d < m->dests + m->destination_count; d++) {
		const struct drill_receipts *r = &d->inventory.drills;

		begin_lane(c, d->name, note_of(d), &d->inventory.history);
		for (size_t i = 0; i < r->count; i++)
			put_mark(c, "drill",
			         r->list[i].ok ? "passed" : "failed",
			         r->list[i].at);
		buf_puts(c->b, "</div>\n");
	}
}

/* ---- the axis ---- */

static int64_t choose_step_s(int64_t range_s)
{
	static const int steps_s[] = {
		60, 300, 900, 1800, HOUR_S, 3 * HOUR_S, 6 * HOUR_S,
		12 * HOUR_S, DAY_S, 2 * DAY_S, 4 * DAY_S, 8 * DAY_S,
	};
	size_t i = 0;

	while (i + 1 < sizeof(steps_s) / sizeof(steps_s[0]) &&
	       range_s > (int64_t)steps_s[i] * TICKS_MAX)
		i++;
	return steps_s[i];
}

/* The last part of the axis is left free for the label "now". */
static void put_axis(const struct chart *c)
{
	const int64_t step = choose_step_s(c->now - c->from);
	time_t t = (time_t)c->now;
	struct tm tm = { .tm_zone = "" };
	char label[64];
	int64_t at;

	(void)localtime_r(&t, &tm);
	at = c->from + step - (c->from + tm.tm_gmtoff) % step;
	buf_printf(c->b, "<div class=\"axis\">\n<span style=\"right:%.2f%%;"
	           "border:0;border-right:1px solid #888\">now<br>%s</span>\n",
	           100 - percent(c, c->now), tm.tm_zone);
	for (; percent(c, at) < 72; at += step) {
		t = (time_t)at;
		if (localtime_r(&t, &tm) != NULL &&
		    strftime(label, sizeof(label), "%H:%M<br>%b %d", &tm) > 0)
			buf_printf(c->b, "<span style=\"left:%.2f%%\">%s"
			           "</span>\n", percent(c, at), label);
	}
	buf_puts(c->b, "</div>\n");
}

/* Pinned and monthly snapshots would shrink the windows to a sliver. */
static void widen(struct chart *c, const struct inventory_history *h)
{
	const int64_t start = h->spans.count > 0
	                      ? h->spans.list[0].from_ms / 1000 : c->now;
	const int64_t limit = h->spans.count > 0 ? start - 3 * DAY_S
	                                         : c->now - LONGEST_S;

	if (start < c->from)
		c->from = start;
	for (size_t i = 0; i < h->snapshot_count; i++)
		if (h->snapshots[i].taken < c->from &&
		    h->snapshots[i].taken >= limit)
			c->from = h->snapshots[i].taken;
}

void status_chart_print(const struct metrics *m, struct buf *b)
{
	struct chart c = {
		.b = b, .now = m->now.wall, .from = m->now.wall - SHORTEST_S,
	};

	widen(&c, &m->history);
	for (size_t i = 0; i < m->destination_count; i++)
		widen(&c, &m->dests[i].inventory.history);
	if (c.from < c.now - LONGEST_S)
		c.from = c.now - LONGEST_S;
	/* Margins keep the marks at both ends inside the lanes. */
	c.until = c.now + (c.now - c.from) / 50;
	c.from -= (c.now - c.from) / 50;
	buf_puts(b, "<figure>\n");
	put_lanes(&c, m);
	put_axis(&c);
	buf_puts(b, "<figcaption>\n"
	         "<span><i class=\"window\"></i> recovery window</span>\n"
	         "<span><i class=\"gap\"></i> gap</span>\n"
	         "<span><i class=\"snapshot verified\"></i> snapshot</span>\n"
	         "<span><i class=\"snapshot\"></i> unproven</span>\n"
	         "<span><i class=\"snapshot damaged\"></i> damaged</span>\n"
	         "<span><i class=\"timeline\"></i> new timeline</span>\n"
	         "<span><i class=\"drill\"></i> drill</span>\n"
	         "</figcaption>\n</figure>\n");
}
