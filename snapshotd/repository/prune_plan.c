/* prune_plan.c - apply the retention rules to the catalog of a store. */
#include "snapshotd/repository/prune_plan.h"

#include "backup/archive/name.h"
#include "backup/catalog/recency.h"
#include "cluster/rebuild/node_working.h"
#include "util/base/clock.h"

enum { EXTRAS = 4, HOUR_S = 3600 };

static void add_entry(struct prune_plan *plan,
                      const struct prune_plan_input *in, size_t i)
{
	const struct catalog_entry *en = &in->list->entries[i];
	const struct catalog_entry *original =
		in->local != NULL ? catalog_find(in->local, en->name) : NULL;
	const char *spared = prune_scope_reason(&plan->scope, i,
	                                        in->settings->delete_named);
	bool is_extra;

	if (spared == NULL && plan->scope.own == NULL)
		spared = "this node has no intact snapshot of its current "
		         "timeline here";
	/* A damaged or diverged one is evidence, like any other snapshot. */
	is_extra = en->is_extra && catalog_is_usable(en) &&
	           !name_is_given(en->name) &&
	           (spared == NULL ||
	            prune_scope_owner(&plan->scope, i) == PRUNE_SCOPE_ANCESTOR);
	if (is_extra)
		spared = "extra, to shorten the replay of the change log";
	plan->entries[plan->count++] = (struct retention_entry){
		.name = en->name, .time = en->taken, .stored = en->mtime,
		.node = en->node, .revision = en->revision, .size = en->size,
		.foreign = !en->ours, .verdict = en->verdict, .spared = spared,
		.unreadable = !en->ours && en->kind == CATALOG_UNREADABLE,
		.archived = en->archived,
		.is_deferred = catalog_is_deferred(en), .is_extra = is_extra,
		.pinned = en->pinned || (original != NULL && original->pinned),
	};
}

/* The time that retention may rely on.
 *
 * A clock that has jumped forward makes every backup look expired, so one clock
 * alone never advances retention by more than the schedule explains:
 *
 * - If several nodes use the store, the time stops at the last snapshot of
 *   another node. That limit ends once this node alone has taken snapshots for
 *   `pause_s`, which shows that the others are gone.
 * - For a single node, the time stops before an unusually long pause, until the
 *   snapshots after that pause span `pause_s`.
 *
 * A difference within RECENCY_SLACK is tolerated. */

struct retention_clock {
	const char *node;       /* whose clock it is */
	int64_t now;
	int64_t pause_s;        /* the longest normal time without a snapshot */
};

static bool is_evidence(const struct retention_clock *c,
                        const struct retention_entry *r)
{
	return !r->foreign && r->spared == NULL && r->time > 0 &&
	       r->verdict != VERDICT_DIVERGED &&
	       !recency_is_future(r->time, c->now);
}

/* Order two snapshots without the clocks of their nodes. */
static bool precedes(const struct retention_entry *a,
                     const struct retention_entry *b)
{
	if (a->revision != b->revision)
		return a->revision < b->revision;
	return a->stored < b->stored;
}

static const struct retention_entry *
last_of_peers(const struct retention_clock *c, const struct retention_entry *v,
              size_t n)
{
	const struct retention_entry *last = NULL;

	for (size_t i = 0; i < n; i++)
		if (is_evidence(c, &v[i]) &&
		    !retention_is_same_node(v[i].node, c->node) &&
		    (last == NULL || !precedes(&v[i], last)))
			last = &v[i];
	return last;
}

/* Return for how long snapshots were taken after `peer`. The longest interval
 * is omitted, because it may be a clock jump. */
static int64_t time_alone_s(const struct retention_clock *c,
                            const struct retention_entry *v, size_t n,
                            const struct retention_entry *peer)
{
	int64_t previous = 0, sum = 0, longest = 0, interval;

	for (size_t i = 0; i < n; i++) {
		if (!is_evidence(c, &v[i]) || !precedes(peer, &v[i]))
			continue;
		interval = previous != 0 ? v[i].time - previous : 0;
		sum += interval;
		if (interval > longest)
			longest = interval;
		previous = v[i].time;
	}
	return sum - longest;
}

/* Snapshots from a script follow no configured schedule, so an interval is also
 * compared with the one before it. */
static bool is_pause(const struct retention_clock *c, int64_t interval,
                     int64_t interval_before)
{
	return interval > c->pause_s && interval / 2 > interval_before;
}

static int64_t confirm_alone(const struct retention_clock *c,
                             const struct retention_entry *v, size_t n)
{
	int64_t previous = 0, interval = 0, paused = 0, resumed = 0;

	for (size_t i = 0; i < n; i++) {
		if (!is_evidence(c, &v[i]) || v[i].time == previous)
			continue;
		if (previous == 0)
			previous = v[i].time;
		if (is_pause(c, v[i].time - previous, interval)) {
			paused = previous;
			resumed = v[i].time;
		}
		interval = v[i].time - previous;
		previous = v[i].time;
	}
	if (paused != 0 && previous - resumed < c->pause_s)
		return paused;
	if (previous != 0 && is_pause(c, c->now - previous, interval))
		return previous;
	return c->now;
}

/* Return the confirmed time, which is at most c->now. The entries must be
 * sorted by time, oldest first. Foreign and exempt ones are ignored. */
static int64_t confirmed_now(const struct retention_clock *c,
                             const struct retention_entry *v, size_t n)
{
	const struct retention_entry *peer = last_of_peers(c, v, n);
	int64_t limit;

	if (peer != NULL && time_alone_s(c, v, n, peer) < c->pause_s)
		limit = peer->time;
	else
		limit = confirm_alone(c, v, n);
	return recency_is_future(c->now, limit) ? limit : c->now;
}

static int confirm_time(struct prune_plan *plan,
                        const struct prune_plan_input *in, struct err *e)
{
	const struct catalog_entry *anchor = plan->scope.anchor;
	struct retention_clock clock = {
		.node = anchor != NULL ? anchor->node : NULL,
		.now = in->now != 0 ? in->now : clock_wall_ns() / CLOCK_NS,
	};
	struct schedule schedule;

	if (settings_schedule(in->settings, &schedule, e) < 0 ||
	    schedule_allows_age(&schedule, clock.now, &clock.pause_s, e) < 0)
		return -1;
	plan->pause_s = clock.pause_s;
	plan->now = clock.now;
	if (in->trusts_clock)
		return 0;
	plan->now = confirmed_now(&clock, plan->entries, plan->count);
	for (size_t i = 0; i < plan->count; i++) {
		struct retention_entry *r = &plan->entries[i];

		if (r->spared == NULL &&
		    recency_is_future(r->time, plan->now) &&
		    !recency_is_future(r->time, clock.now))
			r->spared = "not counted until other snapshots confirm "
			            "its date";
	}
	return 0;
}

/* Keep a snapshot that the rules delete, or delete one that they keep. */
static void overrule(struct prune_plan *plan, struct retention_entry *r,
                     const char *reason)
{
	r->keep = !r->keep;
	STR_COPY(r->reason, reason);
	plan->sum.kept = r->keep ? plan->sum.kept + 1 : plan->sum.kept - 1;
	plan->sum.deleted = plan->count - plan->sum.kept;
	plan->sum.kept_bytes += r->keep ? r->size : -r->size;
	plan->sum.deleted_bytes -= r->keep ? r->size : -r->size;
}

/* Has its timeline a later verified snapshot? */
static bool has_successor(const struct prune_scope *s, const char *name)
{
	const struct catalog_entry *all = s->list->entries;
	const struct timelines_item *items = s->timelines.items;
	const size_t own = (size_t)(catalog_find(s->list, name) - all);

	for (size_t i = own + 1; i < s->list->count; i++)
		if (items[i].timeline == items[own].timeline &&
		    all[i].verdict == VERDICT_VERIFIED &&
		    all[i].revision >= all[own].revision)
			return true;
	return false;
}

/* Most accidents are recent, so keep the newest extra snapshots, and one for
 * each hour of the last day. */
static void expire_extras(struct prune_plan *plan,
                          const struct prune_plan_input *in)
{
	int64_t window_s = in->settings->changes_ms / 1000, hour = 0;
	unsigned kept = 0;

	if (window_s > PRUNE_PLAN_WINDOW_S)
		window_s = PRUNE_PLAN_WINDOW_S;
	for (size_t i = plan->count; i-- > 0; ) {
		struct retention_entry *r = &plan->entries[i];

		if (!r->is_extra || r->pinned)
			continue;
		if ((in->lacks_space || plan->now - r->time > window_s ||
		     (kept >= EXTRAS && r->time / HOUR_S == hour)) &&
		    has_successor(&plan->scope, r->name)) {
			overrule(plan, r, "extra, and replaced by a newer one");
			plan->shortens_window = false;
		} else {
			kept++;
			hour = r->time / HOUR_S;
		}
	}
}

/* The default window is as long as the default retention, so the snapshot that
 * it is replayed from has just expired. */
static void keep_window_base(struct prune_plan *plan, int64_t window_s)
{
	const struct catalog *list = plan->scope.list;
	const int64_t since = plan->now - window_s;
	struct retention_entry *base = NULL;
	bool is_near = false;           /* the rules almost reach `since` */
	struct name n;

	for (size_t i = 0; i < plan->count; i++) {
		struct retention_entry *r = &plan->entries[i];

		if (r->spared == NULL && r->verdict == VERDICT_VERIFIED &&
		    !recency_is_future(r->time, since) &&
		    since - r->time <= plan->pause_s)
			base = r;
		is_near |= r->is_recent && r->time - since <= plan->pause_s;
	}
	if (base == NULL || !is_near)
		return;
	for (size_t i = 0; !base->keep && i < list->count; i++)
		if (name_parse_changelog(list->entries[i].name, &n) &&
		    n.revision <= base->revision + 1) {
			overrule(plan, base, "starts the recovery window");
			/* Another node may already have pruned its copy. */
			base->is_doubtful = true;
		}
}

/* A bad edit may show only at a restart, long after the retention period. */
static void keep_working_files(struct prune_plan *plan, const char *dir)
{
	AUTO(node_working_clear) struct node_working w = { .dir = dir };
	struct err why = ERR_INIT;      /* the node files task reports it */

	if (dir == NULL || node_working_open(&w, &why) < 0)
		return;
	for (size_t i = 0; i < plan->count; i++) {
		struct retention_entry *r = &plan->entries[i];

		if (!r->keep && strcmp(r->name, w.snapshot) == 0)
			overrule(plan, r, "has the node files that last "
			         "worked");
	}
}

/* Do the signed snapshots alone fill every rule, so that any older one would
 * expire?  Returns 1 or 0. */
static int fills_rules(const struct prune_plan *plan,
                       const struct prune_plan_input *in, struct err *e)
{
	AUTO_FREE struct retention_entry *all =
		calloc(plan->count + 1, sizeof(*all));
	struct retention_sum sum;

	if (all == NULL)
		return err_nomem(e);
	all[0] = (struct retention_entry){
		.name = "", .time = 1, .stored = 1, .verdict = VERDICT_VERIFIED,
	};
	(void)memcpy(all + 1, plan->entries, plan->count * sizeof(*all));
	if (retention_plan(all, plan->count + 1, in->rules, plan->now, &sum,
	                   e) < 0)
		return -1;
	return !all[0].keep;
}

/* Is `en` from before the first signed snapshot, and of the same timeline? */
static bool precedes_signed(const struct prune_scope *s,
                            const struct catalog_entry *en)
{
	if (s->own == NULL || en->kind != CATALOG_UNSIGNED ||
	    en->taken >= s->list->entries[s->first].taken)
		return false;
	for (size_t i = s->first; i < s->end; i++)
		if (prune_scope_owner(s, i) == PRUNE_SCOPE_OWN &&
		    timeline_is_set(en->timeline) &&
		    timeline_is_same(en->timeline,
		                     s->list->entries[i].timeline))
			return true;
	return false;
}

/* Let the snapshots from before signing expire.  They are never counted, so a
 * forged one cannot displace another. */
static int expire_unsigned(struct prune_plan *plan,
                           const struct prune_plan_input *in, struct err *e)
{
	int is_full = 0;

	for (size_t i = 0, k = 0; i < in->list->count && k < plan->count; i++) {
		const struct catalog_entry *en = &in->list->entries[i];
		struct retention_entry *r = &plan->entries[k];

		if (r->name != en->name)
			continue;
		k++;
		if (r->pinned || !precedes_signed(&plan->scope, en) ||
		    name_is_given(en->name) ||
		    plan->now - en->taken <= in->rules->age_ms / 1000)
			continue;
		if (!is_full && (is_full = fills_rules(plan, in, e)) <= 0)
			return is_full;
		overrule(plan, r, "replaced by signed snapshots");
	}
	return 0;
}

int prune_plan_make(struct prune_plan *out, const struct prune_plan_input *in,
                    struct err *e)
{
	const struct settings *s = in->settings;

	*out = (struct prune_plan)PRUNE_PLAN_INIT;
	if (prune_scope_find(&out->scope, in->list, in->local, e) < 0)
		return -1;
	out->entries = calloc(in->list->count + 1, sizeof(*out->entries));
	if (out->entries == NULL)
		return err_nomem(e);
	for (size_t i = 0; i < in->list->count; i++)
		if (in->list->entries[i].kind != CATALOG_HELPER &&
		    in->list->entries[i].kind != CATALOG_LEFTOVER)
			add_entry(out, in, i);
	if (confirm_time(out, in, e) < 0 ||
	    retention_plan(out->entries, out->count, in->rules, out->now,
	                   &out->sum, e) < 0)
		return -1;
	out->shortens_window = in->lacks_space && s->is_default_window;
	expire_extras(out, in);
	if (s->is_default_window && !out->shortens_window)
		keep_window_base(out, s->changes_ms / 1000);
	/* In a destination, the other nodes would delete it again. */
	if (in->local == NULL)
		keep_working_files(out, s->dir);
	return expire_unsigned(out, in, e);
}

/* Has the node of `en` stored a later verified snapshot of its timeline? */
static bool is_superseded(const struct catalog *stored,
                          const struct catalog_entry *en)
{
	for (size_t i = 0; i < stored->count; i++) {
		const struct catalog_entry *copy = &stored->entries[i];

		if (copy->verdict == VERDICT_VERIFIED &&
		    timeline_is_set(copy->timeline) &&
		    timeline_is_same(copy->timeline, en->timeline) &&
		    copy->revision > en->revision)
			return true;
	}
	return false;
}

/* Is `revision` older than all snapshots that the count or the age keeps? One
 * that was stored before its date only seems recent, due to a fast clock. */
static bool precedes_recent(const struct prune_plan *plan, uint64_t revision)
{
	for (size_t i = 0; i < plan->count; i++) {
		const struct retention_entry *r = &plan->entries[i];

		if (r->is_recent && r->revision <= revision &&
		    !recency_is_future(r->time, r->stored))
			return false;
	}
	return true;
}

/* A misdated copy expires together with the snapshots that show its true age.
 * Later plans lack those and would keep it, so revisions decide instead. */
bool prune_plan_wants_copy(const struct prune_plan *plan,
                           const struct catalog *stored,
                           const struct catalog_entry *en)
{
	for (size_t i = 0; i < plan->count; i++) {
		const struct retention_entry *r = &plan->entries[i];

		if (strcmp(r->name, en->name) != 0)
			continue;
		if (r->is_doubtful && is_superseded(stored, en))
			return !precedes_recent(plan, en->revision);
		return r->keep;
	}
	return false;
}

/* The nodes' clocks and rounds differ slightly.  Another node may therefore
 * have pruned the oldest copy that this node's count or age still keeps, and
 * with it any others from the same second. */
bool prune_plan_was_pruned(const struct prune_plan *plan,
                           const struct catalog *stored,
                           const struct catalog_entry *en)
{
	const struct retention_entry *r = plan->entries;
	const struct retention_entry *end = r + plan->count;
	bool has_own = false, has_other = false;

	while (r < end &&
	       !(r->is_recent && retention_is_same_node(r->node, en->node)))
		r++;
	if (r == end || en->pinned || r->time != en->taken)
		return false;
	for (size_t i = 0; i < stored->count; i++) {
		const struct catalog_entry *copy = &stored->entries[i];

		if (!copy->ours || !catalog_is_usable(copy) ||
		    copy->taken < en->taken)
			continue;
		if (retention_is_same_node(copy->node, en->node))
			has_own = true;
		else
			has_other = true;
	}
	/* If this node has missed the oldest round that is kept, its copy from
	 * the round before seems to belong to that one. */
	return has_other && (has_own || r->ends_count);
}

int prune_plan_apply(const struct prune_plan *plan, struct store *store,
                     uint64_t *removed, struct err *e)
{
	struct err one = ERR_INIT;
	int rc = 0;

	for (size_t i = 0; i < plan->count; i++) {
		const char *name = plan->entries[i].name;

		if (plan->entries[i].keep)
			continue;
		/* This store has newer verified snapshots of the same timeline,
		 * and it refuses if the file was pinned after the listing. */
		if (store_remove(store, name, &one) == 0) {
			(*removed)++;
			continue;
		}
		if (rc == 0 && one.kind != ERR_MISSING) {
			*e = one;
			rc = err_wrap(e, "prune '%s'", name);
		}
		if (one.kind == ERR_REMOTE || one.kind == ERR_STOPPED)
			break;
	}
	return rc;
}

void prune_plan_clear(struct prune_plan *plan)
{
	prune_scope_clear(&plan->scope);
	free(plan->entries);
	*plan = (struct prune_plan)PRUNE_PLAN_INIT;
}
