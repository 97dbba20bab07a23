/* status_chart.c - draw the recovery windows.  Positions are percentages, so
 * the chart fits any width while its text keeps its size. */
#include "snapshotd/monitor/status.h"

#include "util/base/shown.h"

enum {
	HOUR_S = 3600, DAY_S = 24 * HOUR_S,
	SHORTEST_S = 300, LONGEST_S = 30 * DAY_S,
	TICKS_MAX = 8,                  /* a phone labels every second one */
};
/* The rest of the axis is left for "now". */
constexpr double LAST_TICK_PERCENT = 85;
constexpr double LAST_PHONE_TICK_PERCENT = 62;

struct chart {
	struct buf *b;
	int64_t from, now, until;       /* Unix time */
	int64_t first_tick, step_s;
};

static double percent(const struct chart *c, int64_t at)
{
	if (at < c->from)
		return 0;
	if (at > c->now)
		at = c->now;
	return 100.0 * (double)(at - c->from) / (double)(c->until - c->from);
}

static void put_mark(const struct chart *c, const char *class, const char *kind,
                     int64_t at)
{
	if (at >= c->from)
		buf_printf(c->b, "<i class=\"%s %s\" style=\"left:%.2f%%\" "
		           "title=\"%s %s, %s\"></i>\n", class, kind,
		           percent(c, at), kind, class,
		           SHOWN_TIME(at * CLOCK_NS));
}

static void put_span(const struct chart *c, const char *class, int64_t from_ms,
                     int64_t until_ms)
{
	const int64_t from = from_ms / 1000, until = until_ms / 1000;

	if (until >= c->from)
		buf_printf(c->b, "<i class=\"%s\" style=\"left:%.2f%%;"
		           "width:%.2f%%\" title=\"%s from %s until %s\">"
		           "</i>\n", class, percent(c, from),
		           percent(c, until) - percent(c, from), class,
		           SHOWN_TIME_MS(from_ms), SHOWN_TIME_MS(until_ms));
}

static void put_label(const struct chart *c, const char *name, const char *note,
                      const struct inventory_history *h)
{
	size_t older = 0;

	for (size_t i = 0; i < h->snapshot_count; i++)
		older += h->snapshots[i].taken < c->from;
	buf_puts(c->b, "<p><strong>");
	status_put_html(c->b, name);
	buf_puts(c->b, "</strong>");
	if (note[0] != '\0')
		buf_printf(c->b, " &middot; %s", note);
	if (older > 0 || h->snapshot_count == INVENTORY_MARKS)
		buf_puts(c->b, " &middot; older snapshots are not drawn");
	buf_puts(c->b, "</p>\n");
}

/* The caller adds the drills, and closes the element.  With `is_late`, the time
 * since the last window is drawn as a gap. */
static void begin_lane(const struct chart *c, const struct inventory_history *h,
                       bool is_late, bool is_stale)
{
	const struct recovery_points_span *spans = h->spans.list;

	buf_printf(c->b, "<div class=\"lane%s\">\n", is_stale ? " stale" : "");
	for (int64_t at = c->first_tick; at < c->now; at += c->step_s)
		buf_printf(c->b, "<i class=\"grid\" style=\"left:%.2f%%\">"
		           "</i>\n", percent(c, at));
	for (size_t i = 0; i < h->spans.count; i++)
		put_span(c, "window", spans[i].from_ms, spans[i].until_ms);
	for (size_t i = 1; i < h->spans.count; i++)
		put_span(c, "gap", spans[i - 1].until_ms, spans[i].from_ms);
	if (is_late && h->spans.count > 0)
		put_span(c, "gap", spans[h->spans.count - 1].until_ms,
		         c->now * 1000);
	for (size_t i = 0; i < h->timeline_count; i++)
		put_mark(c, "timeline", "new", h->timelines_ms[i] / 1000);
	/* The newest snapshot is drawn last, on top of its neighbours. */
	for (size_t i = h->snapshot_count; i-- > 0; )
		put_mark(c, "snapshot", verdict_word(h->snapshots[i].verdict),
		         h->snapshots[i].taken);
}

static void put_directory(const struct chart *c, const struct metrics *m)
{
	put_label(c, "Snapshot directory",
	          m->dir_error[0] != '\0' ? "unreadable" : "", &m->history);
	begin_lane(c, &m->history, health_log_is_late(&m->changes),
	           m->dir_error[0] != '\0');
	if (m->drill.at != 0)
		put_mark(c, "drill", m->drill.ok ? "passed" : "failed",
		         m->drill.at);
	buf_puts(c->b, "</div>\n");
}

static const char *note_of(const struct metrics_destination *d, char out[64])
{
	if (d->checked == 0)
		return "not checked yet";
	if (d->is_unknown)
		return "contents unknown; drawn as last seen";
	if (!d->inventory.is_recoverable)
		return "restores nothing";
	(void)snprintf(out, 64, "lag %s", SHOWN_SPAN(d->lag_ms));
	return out;
}

static void put_destination(const struct chart *c, const struct metrics *m,
                            const struct metrics_destination *d)
{
	const struct drill_receipts *r = &d->inventory.drills;
	char note[64];

	put_label(c, d->name, note_of(d, note), &d->inventory.history);
	begin_lane(c, &d->inventory.history,
	           d->lag_ms > metrics_max_lag_ms(m, d), d->is_unknown);
	for (size_t i = 0; i < r->count; i++)
		put_mark(c, "drill", r->list[i].ok ? "passed" : "failed",
		         r->list[i].at);
	buf_puts(c->b, "</div>\n");
}

static struct tm local_time(int64_t wall)
{
	const time_t t = (time_t)wall;
	struct tm tm = { .tm_zone = "" };

	(void)localtime_r(&t, &tm);     /* fails only beyond the year 2^31 */
	return tm;
}

static void choose_ticks(struct chart *c)
{
	static const int steps_s[] = {
		60, 120, 300, 600, 900, 1800, HOUR_S, 2 * HOUR_S, 3 * HOUR_S,
		6 * HOUR_S, 12 * HOUR_S, DAY_S, 2 * DAY_S, 4 * DAY_S,
	};
	size_t i = 0;

	while (i + 1 < COUNT(steps_s) &&
	       c->now - c->from > (int64_t)steps_s[i] * TICKS_MAX)
		i++;
	c->step_s = steps_s[i];
	c->first_tick = c->from + c->step_s -
	                (c->from + local_time(c->now).tm_gmtoff) % c->step_s;
}

static void put_axis(const struct chart *c)
{
	bool is_second = false;
	char label[64];

	buf_puts(c->b, "<div class=\"axis\">\n");
	for (int64_t at = c->first_tick; percent(c, at) < LAST_TICK_PERCENT;
	     at += c->step_s, is_second = !is_second) {
		const struct tm tm = local_time(at);
		const bool is_wide = is_second ||
		                     percent(c, at) > LAST_PHONE_TICK_PERCENT;

		if (strftime(label, sizeof(label), "%H:%M<br>%b %d", &tm) > 0)
			buf_printf(c->b, "<span%s style=\"left:%.2f%%\">%s"
			           "</span>\n",
			           is_wide ? " class=\"wide\"" : "",
			           percent(c, at), label);
	}
	buf_printf(c->b, "<span class=\"now\" style=\"right:%.2f%%\">now<br>",
	           100 - percent(c, c->now));
	status_put_html(c->b, local_time(c->now).tm_zone);
	buf_puts(c->b, "</span>\n</div>\n");
}

/* Pinned and monthly snapshots would shrink the windows to a sliver. */
static void widen(struct chart *c, const struct inventory_history *h)
{
	const int64_t start = h->spans.count > 0
	                      ? h->spans.list[0].from_ms / 1000 : c->now;
	const int64_t limit = h->spans.count > 0 ? start - 3 * (int64_t)DAY_S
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
	c.until = c.now + (c.now - c.from) / 40;
	c.from -= (c.now - c.from) / 40;
	choose_ticks(&c);
	buf_puts(b, "<figure>\n");
	put_directory(&c, m);
	for (size_t i = 0; i < m->destination_count; i++)
		put_destination(&c, m, &m->dests[i]);
	put_axis(&c);
	buf_puts(b, "<figcaption>\n"
	         "<span><i class=\"window\"></i> recovery window</span>\n"
	         "<span><i class=\"gap\"></i> gap</span>\n"
	         "<span><i class=\"snapshot verified\"></i> verified snapshot"
	         "</span>\n"
	         "<span><i class=\"snapshot\"></i> unverified</span>\n"
	         "<span><i class=\"snapshot damaged\"></i> damaged</span>\n"
	         "<span><i class=\"timeline\"></i> new timeline</span>\n"
	         "<span><i class=\"drill\"></i> drill</span>\n"
	         "<span><i class=\"drill failed\"></i> failed drill</span>\n"
	         "</figcaption>\n</figure>\n");
}
