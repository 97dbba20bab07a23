/* maintenance_window.c - schedule the daily full comparison. */
#include "snapshotd/daemon/maintenance_window.h"

#include "util/base/clock.h"

enum {
	SPREAD_S = 3600,                /* jitter across a cluster's nodes */
	FRESH_S = 20 * 3600,            /* a newer verification suffices */
	WEEKS_S = 14 * 86400,           /* searched for the longest gap */
};

static int64_t next_window(const struct maintenance_window *w, int64_t now)
{
	uint64_t delay = ((uint64_t)SPREAD_S * w->schedule.phase) >> 32;
	struct err ignored = ERR_INIT;
	int64_t next;

	return cron_next(&w->schedule.cron, now, &next, &ignored) < 0
	       ? 0 : next + (int64_t)delay;
}

int maintenance_window_init(struct maintenance_window *w,
                            const struct settings *s, struct err *e)
{
	*w = (struct maintenance_window){ .schedule = SCHEDULE_INIT };
	if (strcmp(s->full_compare_at, "off") == 0)
		return 0;
	/* The zone is validated only together with `cron`, so it may be
	 * invalid. */
	if (cron_parse(&w->schedule.cron, s->full_compare_at, s->timezone,
	               e) < 0 &&
	    cron_parse(&w->schedule.cron, s->full_compare_at, NULL, e) < 0)
		return -1;
	schedule_spread(&w->schedule, SETTINGS_NODE(s), SPREAD_S);
	w->next = next_window(w, clock_wall_ns() / CLOCK_NS);
	return 0;
}

int64_t maintenance_window_gap_s(const struct maintenance_window *w)
{
	struct err ignored = ERR_INIT;  /* the limit is then not extended */
	int64_t gap_s;

	if (w->next == 0 ||
	    cron_longest_gap(&w->schedule.cron, w->next, w->next + WEEKS_S,
	                     &gap_s, &ignored) < 0)
		return 0;
	/* A window is skipped if a snapshot was verified shortly before it. */
	return FRESH_S + gap_s + SPREAD_S;
}

bool maintenance_window_is_due(struct maintenance_window *w,
                               const struct metrics *m, int64_t now)
{
	if (w->next == 0 || now < w->next)
		return false;
	w->next = next_window(w, now);
	return m->archives[VERDICT_UNPROVEN] > 0 &&
	       now - m->verified.wall > FRESH_S;
}
