/* timeline_select.c - select a timeline and explain the choice. */
#include "backup/catalog/timeline_select.h"

#include "backup/catalog/lineage.h"
#include "backup/catalog/recency.h"
#include "util/base/shown.h"

enum { HINTS_MAX = 3 };                 /* as many as fit into an error */
enum { STRAY_ENDED_MS = 300000 };       /* longer than a delayed upload */

const char *timeline_select_describe(const struct timelines_one *one,
                                     char out[TIMELINE_SELECT_TEXT])
{
	static const char *const origins[] = {
		[TIMELINE_UNKNOWN] = "",
		[TIMELINE_RESTORE] = ", began with a restore",
		[TIMELINE_RESET] = ", began EMPTY (data loss)",
		[TIMELINE_ACCEPTED] = ", reset accepted",
	};

	(void)snprintf(out, TIMELINE_SELECT_TEXT, "timeline %s: revisions "
	               "%" PRIu64 " to %" PRIu64 ", %s to %s%s",
	               SHOWN_TIMELINE(one->id), one->first, one->last,
	               SHOWN_TIME(one->from_ms * CLOCK_MS),
	               SHOWN_TIME(one->until_ms * CLOCK_MS),
	               origins[one->origin]);
	return out;
}

static void hint_timeline(const struct timelines_one *one, struct err *e)
{
	char text[TIMELINE_SELECT_TEXT];

	(void)err_hint(e, "%s", timeline_select_describe(one, text));
}

/* ---- the current timeline ---- */

/* `add` is err_fallback(), or err_hint() if the loss is certain. */
static void hint_earlier(const struct timelines *t,
                         const struct timelines_one *current,
                         int (*add)(struct err *e, const char *fmt, ...),
                         struct err *e)
{
	const struct timelines_one *before = lineage_last_with_data(t, current,
	                                                            false);
	const struct timelines_one *last = lineage_last_with_data(t, current,
	                                                          true);
	bool has_changes;

	if (before == NULL)
		return;
	if (last != before) {
		(void)add(e, "this cluster had the timeline %s, but the "
		          "later timeline %s may have restored it; "
		          "compare them with 'lifeboat snapshot list', "
		          "and select one with --timeline",
		          SHOWN_TIMELINE(before->id), SHOWN_TIMELINE(last->id));
		return;
	}
	/* The caller may not have added the change logs. */
	has_changes = before->last > before->newest->last;
	(void)add(e, "the last %s before that is revision %" PRIu64
	          " of %s (%s'%.100s', %" PRIu64 " keys); restore it%s "
	          "with --timeline %s", has_changes ? "state" : "snapshot",
	          before->last, SHOWN_TIME(before->until_ms * CLOCK_MS),
	          has_changes ? "snapshot " : "",
	          before->newest->name, before->newest->keys,
	          has_changes ? "" : " and any later changes",
	          SHOWN_TIMELINE(before->id));
}

const struct timelines_one *
timeline_select_before(const struct timelines *t,
                       const struct timelines_one *lost)
{
	const struct timelines_one *before = lineage_last_with_data(t, lost,
	                                                            false);

	return before == lineage_last_with_data(t, lost, true) ? before : NULL;
}

const struct timelines_one *timeline_select_lost(const struct timelines *t)
{
	const struct timelines_one *one = lineage_current(t);
	size_t i = t->count;

	/* Go back from the current timeline to the last one with a snapshot,
	 * because only a snapshot can show that lost data has been restored. */
	while (i > 0 && t->list[i - 1] != one)
		i--;
	while (i > 0 && t->list[i - 1]->newest == NULL)
		i--;
	if (i == 0 || t->list[i - 1]->origin != TIMELINE_RESET)
		return NULL;
	return t->list[i - 1];
}

int timeline_select_check_loss(const struct timelines *t, struct err *e)
{
	const struct timelines_one *one = timeline_select_lost(t);

	if (one == NULL)
		return 0;
	(void)err_set(e, ERR_REFUSED, "etcd lost its data: it had restarted "
	              "empty on %s by %s (timeline %s)", one->oldest->node,
	              SHOWN_TIME(one->from_ms * CLOCK_MS),
	              SHOWN_TIMELINE(one->id));
	e->cause = ERR_CAUSE_ABSENT;
	(void)err_hint(e, "run 'lifeboat doctor' before a restore: other "
	               "members may have all data");
	hint_earlier(t, one, err_hint, e);
	return err_hint(e, "if the reset was intended, save a snapshot with "
	                "--accept-reset");
}

static bool has_moved_on(const struct timelines *t, struct timeline_id id)
{
	for (size_t i = 0; i < t->item_count; i++)
		if (timeline_precedes(id, t->items[i].id))
			return true;
	return false;
}

/* Find a file that a node wrote on an abandoned timeline long after the end of
 * the current one.  The nodes then disagree about which history is live. */
static const struct timelines_item *
find_dissent(const struct timelines *t, const struct timelines_one *current)
{
	int64_t limit_ms = current->until_ms + RECENCY_SLACK * INT64_C(1000);

	for (size_t i = 0; i < t->item_count; i++) {
		const struct timelines_item *it = &t->items[i];

		if (it->timeline != NULL && it->timeline->abandoned &&
		    timeline_is_set(it->id) &&
		    it->until_ms > limit_ms &&
		    !recency_is_future(it->until_ms / 1000, t->now_ms / 1000) &&
		    !has_moved_on(t, it->id))
			return it;
	}
	return NULL;
}

/* New nodes have no ID in common with those that they replace.  If only their
 * change logs are usable, nothing but the time shows that `current` ended. */
static const struct timelines_one *
find_bare_successor(const struct timelines *t,
                    const struct timelines_one *current)
{
	for (size_t i = t->count; i-- > 0; ) {
		const struct timelines_one *one = t->list[i];

		if (one->newest == NULL && !one->abandoned &&
		    one->until_ms > current->until_ms &&
		    !recency_is_future(one->from_ms / 1000, t->now_ms / 1000) &&
		    !recency_is_future(current->until_ms / 1000,
		                       one->from_ms / 1000))
			return one;
	}
	return NULL;
}

static enum err_cause why_no_snapshot(const struct timelines *t,
                                      const struct timelines_one *one)
{
	for (size_t i = 0; i < t->item_count; i++)
		if (t->items[i].unread && (t->items[i].timeline == NULL ||
		                           t->items[i].timeline == one))
			return ERR_CAUSE_OTHER;
	return ERR_CAUSE_ABSENT;
}

static int check_current(const struct timelines *t,
                         const struct timelines_one *one, struct err *e)
{
	const struct timelines_item *dissent = find_dissent(t, one);
	const struct timelines_one *later = find_bare_successor(t, one);

	if (timeline_select_check_loss(t, e) < 0)
		return -1;
	if (one->newest == NULL) {
		(void)err_set(e, ERR_REFUSED, "etcd was restored or lost its "
		              "data, and its new timeline %s has no usable "
		              "snapshot yet", SHOWN_TIMELINE(one->id));
		e->cause = why_no_snapshot(t, one);
		hint_earlier(t, one, err_fallback, e);
		return -1;
	}
	if (later != NULL) {
		(void)err_set(e, ERR_REFUSED, "the newest backups have no "
		              "usable snapshot");
		e->cause = why_no_snapshot(t, later);
		(void)err_hint(e, "they are from a restored etcd or from "
		               "another cluster");
		hint_timeline(later, e);
		return err_fallback(e, "for the state before them, use "
		                    "--timeline %s", SHOWN_TIMELINE(one->id));
	}
	if (dissent == NULL)
		return 0;
	(void)err_set(e, ERR_REFUSED, "the nodes disagree about the current "
	              "timeline: %s has continued an earlier one",
	              dissent->node);
	(void)err_hint(e, "select one with --timeline");
	hint_timeline(dissent->timeline, e);
	hint_timeline(one, e);
	return -1;
}

/* ---- several clusters ---- */

/* A copy of a cluster can have its node names, and more keys. */
static void hint_cluster(const struct timelines_one *one, struct err *e)
{
	const struct timelines_item *it = one->newest;
	char text[TIMELINE_SELECT_TEXT], address[80] = "";

	if (it == NULL) {
		hint_timeline(one, e);
		return;
	}
	if (it->address != NULL && it->address[0] != '\0')
		(void)snprintf(address, sizeof(address), " (%s)", it->address);
	(void)err_hint(e, "--%s; '%.80s' of node %s%s, %" PRIu64 " keys",
	               timeline_select_describe(one, text), it->name, it->node,
	               address, it->keys);
}

/* Is `other` the same cluster, with usable backups well after the end of `one`?
 * Only a snapshot shows which cluster a timeline belongs to. */
static bool outlives(const struct timelines *t,
                     const struct timelines_one *other,
                     const struct timelines_one *one)
{
	if (other->newest == NULL || other->origin == TIMELINE_RESET ||
	    other->until_ms < one->until_ms + STRAY_ENDED_MS ||
	    t->now_ms < one->until_ms + STRAY_ENDED_MS)
		return false;
	return one->newest == NULL || other == one->parent ||
	       lineage_replaced(t, one->parent, other) >= TIMELINES_PROVEN;
}

/* Return NULL for a stray timeline. */
static const char *why_not_stray(const struct timelines *t,
                                 const struct timelines_one *one)
{
	bool is_outlived = false;

	for (size_t i = 0; i < t->count; i++) {
		if (t->list[i]->parent == one)
			return "another timeline was restored from it";
		is_outlived |= outlives(t, t->list[i], one);
	}
	if (one->abandoned)
		return "it is an earlier history of its nodes";
	if (one->newest != NULL && one->parent_evidence < TIMELINES_PROVEN)
		return "it is not known to be a copy of another timeline here";
	if (one->parent != NULL &&
	    lineage_replaced(t, one->parent, one) != TIMELINES_UNRELATED)
		return "it has replaced its original";
	if (one->parent != NULL && !one->is_replaced &&
	    one->parent->from_ms > one->until_ms)
		return "its clock and that of its original disagree";
	if (!is_outlived)
		return "it may still be in use; the original's backups must "
		       "continue for five minutes after the copy has stopped";
	return NULL;
}

/* A request for an earlier point cannot mean a cluster that began later. */
static int check_one_cluster(const struct timelines *t,
                             const struct timelines_one *one, bool is_newest,
                             struct err *e)
{
	bool has_stray = false;
	size_t shown = 0;

	for (size_t i = t->count; i-- > 0 && shown < HINTS_MAX - 1; ) {
		const struct timelines_one *other = t->list[i];

		if (!lineage_is_foreign(t, one, other) ||
		    (!is_newest && other->from_ms > one->from_ms &&
		     lineage_is_after(t, other, one)))
			continue;
		if (shown++ == 0) {
			(void)err_set(e, ERR_REFUSED, "'latest' is ambiguous: "
			              "the backups are from several clusters");
			(void)err_hint(e,
			               "name a snapshot, or select a timeline");
			hint_cluster(one, e);
		}
		hint_cluster(other, e);
		has_stray |= why_not_stray(t, other) == NULL ||
		             why_not_stray(t, one) == NULL;
	}
	if (has_stray)
		(void)err_hint(e, "one is a stopped copy; to remove it, see "
		               "'lifeboat snapshot delete --help'");
	return shown > 0 ? -1 : 0;
}

/* ---- by name, revision or time ---- */

static bool is_id(struct timeline_id id, const char *name)
{
	return strcmp(SHOWN_TIMELINE(id), name) == 0;
}

static bool is_named(const struct timelines *t,
                     const struct timelines_one *one, const char *name)
{
	char number[TIMELINE_TEXT];

	(void)snprintf(number, sizeof(number), "%" PRIu32, one->id.number);
	if (is_id(one->id, name) || strcmp(number, name) == 0)
		return true;
	for (size_t i = 0; i < t->item_count; i++) {
		const struct timelines_item *it = &t->items[i];

		if (it->timeline == one &&
		    (strcmp(it->name, name) == 0 ||
		     (timeline_is_set(it->id) && is_id(it->id, name))))
			return true;
	}
	return false;
}

/* A snapshot is dated to the second, so only change logs cover a time. */
static bool covers_time(const struct timelines *t,
                        const struct timelines_one *one, int64_t at_ms)
{
	for (size_t i = 0; i < t->item_count; i++) {
		const struct timelines_item *it = &t->items[i];

		if (it->timeline == one && it->is_log &&
		    it->from_ms <= at_ms && at_ms <= it->until_ms)
			return true;
	}
	return false;
}

/* etcd may have run for a while before the timeline's first file was written.
 * Its oldest snapshot then holds earlier revisions, up to a compaction. */
static bool covers_revision(const struct timelines_one *one, uint64_t revision)
{
	const struct timelines_item *it = one->oldest;

	if (revision >= one->first)
		return revision <= one->last;
	return it != NULL && (int64_t)revision >= it->hash_compact_revision &&
	       revision >= timeline_earliest_start((struct timeline_position){
	               it->last, it->raft_index });
}

static bool matches(const struct timelines *t, const struct timelines_one *one,
                    const struct timeline_select_request *r)
{
	if (r->name != NULL)
		return is_named(t, one, r->name);
	if (r->cluster_id != 0 && r->cluster_id != one->cluster_id)
		return false;
	if (r->revision != 0)
		return covers_revision(one, r->revision);
	return r->at_ms != 0 && covers_time(t, one, r->at_ms);
}

static int refuse_ambiguous(const struct timelines *t,
                            const struct timeline_select_request *r, size_t n,
                            struct err *e)
{
	char what[80] = "the requested time";
	size_t shown = 0;

	if (r->name != NULL)
		(void)snprintf(what, sizeof(what), "'%.60s'", r->name);
	else if (r->revision != 0)
		(void)snprintf(what, sizeof(what), "revision %" PRIu64,
		               r->revision);
	(void)err_set(e, ERR_REFUSED, "%s is ambiguous: it matches %zu "
	              "timelines; select one with --timeline ID", what, n);
	for (size_t i = t->count; i-- > 0 && shown < HINTS_MAX; )
		if (matches(t, t->list[i], r)) {
			hint_timeline(t->list[i], e);
			shown++;
		}
	return -1;
}

static int refuse_unknown(const struct timelines *t, const char *name,
                          struct err *e)
{
	(void)err_set(e, ERR_MISSING, "there is no timeline '%.60s'", name);
	for (size_t i = 0; i < t->count && i < HINTS_MAX; i++)
		hint_timeline(t->list[t->count - 1 - i], e);
	return -1;
}

int timeline_select(const struct timelines *t,
                    const struct timeline_select_request *r,
                    const struct timelines_one **out, struct err *e)
{
	const bool is_newest = r->revision == 0 && r->at_ms == 0;
	const struct timelines_one *found = NULL;
	size_t n = 0;

	for (size_t i = 0; i < t->count; i++)
		if (matches(t, t->list[i], r)) {
			found = t->list[i];
			n++;
		}
	if (n > 1)
		return refuse_ambiguous(t, r, n, e);
	if (n == 0 && r->name != NULL)
		return refuse_unknown(t, r->name, e);
	if (n == 0)
		found = lineage_current(t);
	if (n == 0 && found != NULL && is_newest &&
	    check_current(t, found, e) < 0)
		return -1;
	if (found != NULL && r->name == NULL && r->cluster_id == 0 &&
	    check_one_cluster(t, found, is_newest, e) < 0)
		return -1;
	*out = found;
	return 0;
}

int timeline_select_stray(const struct timelines *t, const char *id,
                          const struct timelines_one **out, struct err *e)
{
	const struct timeline_select_request r = { .name = id };
	const struct timelines_one *one = NULL;
	const char *reason;

	if (timeline_select(t, &r, &one, e) < 0 || one == NULL)
		return -1;
	reason = is_id(one->id, id) ? why_not_stray(t, one)
	                            : "give its whole ID";
	if (reason == NULL) {
		*out = one;
		return 0;
	}
	(void)err_set(e, ERR_REFUSED, "cannot delete timeline %.60s: %s", id,
	              reason);
	hint_timeline(one, e);
	return -1;
}
