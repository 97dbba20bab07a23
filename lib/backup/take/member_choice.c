/* member_choice.c - choose the etcd member to take a snapshot from. */
#include "backup/take/member_choice.h"

#include "util/base/doc_hint.h"

/* Return the reason why `s` cannot be used, or NULL. */
static const char *unusable_reason(const struct member_choice *s,
                                   const struct member_choice_policy *policy)
{
	if (!s->responded)
		return s->why->text;
	if (s->learner)
		return "is a learner, which may lag behind";
	if (s->leader == 0 && !policy->without_leader)
		return "has no leader";
	return NULL;
}

static void append_reason(const struct member_choice *s,
                          const struct member_choice_policy *policy,
                          struct buf *out)
{
	if (s->responded)
		buf_printf(out, "%s ", s->endpoint);
	buf_puts(out, unusable_reason(s, policy));
}

static bool better(const struct member_choice *a, const struct member_choice *b)
{
	if (a->applied_index != b->applied_index)
		return a->applied_index > b->applied_index;
	/* Prefer a follower, to keep load off the leader. */
	return a->member_id != a->leader && b->member_id == b->leader;
}

static int same_cluster(const struct member_choice *all, size_t n,
                        const struct member_choice_policy *policy,
                        struct err *e)
{
	const struct member_choice *first = NULL;

	for (size_t i = 0; i < n; i++) {
		const struct member_choice *s = &all[i];

		if (!s->responded)
			continue;
		if (first == NULL)
			first = s;
		if (s->cluster_id != first->cluster_id)
			return err_set(e, ERR_REFUSED, "%s belongs to cluster %"
			               PRIx64 " and %s to cluster %" PRIx64,
			               first->endpoint, first->cluster_id,
			               s->endpoint, s->cluster_id);
	}
	if (first == NULL || policy->cluster_id == 0 ||
	    policy->cluster_id == first->cluster_id)
		return 0;
	(void)err_set(e, ERR_REFUSED, "%s belongs to cluster %" PRIx64 ", but "
	              "the existing snapshots are from cluster %" PRIx64,
	              first->endpoint, first->cluster_id, policy->cluster_id);
	return err_hint(e, "a restore changes the cluster ID; run 'lifeboat "
	                "snapshot save --new-cluster' once, or use another "
	                "directory");
}

static int alarms(const struct member_choice *all, size_t n,
                  struct buf *warnings, struct err *e)
{
	bool no_space = false;

	for (size_t i = 0; i < n; i++) {
		no_space = no_space || all[i].no_space;
		if (!all[i].corrupt)
			continue;
		(void)err_set(e, ERR_REFUSED, "the cluster has a CORRUPT alarm "
		              "(reported by %s)", all[i].endpoint);
		return err_hint(e, "the members have different data; determine "
		                "which is correct before taking snapshots");
	}
	if (no_space)
		buf_puts(warnings, "the cluster has a NOSPACE alarm and "
		         "rejects writes\n");
	return 0;
}

static int report_no_member(const struct member_choice *all, size_t n,
                            const struct member_choice_policy *policy,
                            struct err *e)
{
	AUTO(buf_close) struct buf why = BUF_INIT(BUF_MAX_LINE);
	const struct err *hinted = NULL, *tls = NULL;
	bool responded = false, leaderless = false;

	for (size_t i = 0; i < n; i++) {
		responded |= all[i].responded;
		leaderless |= all[i].responded && !all[i].learner;
		if (i > 0)
			buf_puts(&why, "; ");
		append_reason(&all[i], policy, &why);
		if (all[i].responded)
			continue;
		if (hinted == NULL && err_has_hint(all[i].why))
			hinted = all[i].why;
		if (err_is_tls(all[i].why->detail))
			tls = all[i].why;
	}
	(void)err_set(e, responded ? ERR_REFUSED : ERR_REMOTE,
	              "no member to take a snapshot from: %s",
	              why.data == NULL ? "no endpoints" : why.data);
	if (leaderless)
		return err_hint(e, "if quorum is permanently lost, 'lifeboat "
		                "snapshot save --without-leader' saves this "
		                "member's data");
	if (tls != NULL) {
		e->cause = tls->cause;
		e->detail = tls->detail;
	}
	if (hinted != NULL)
		STR_COPY(e->hints, hinted->hints);
	return responded || hinted != NULL ? -1 : doc_hint_add(e);
}

int member_choice_choose(const struct member_choice *all, size_t n,
                         const struct member_choice_policy *policy,
                         size_t *out_index, struct buf *warnings, struct err *e)
{
	const struct member_choice *best = NULL;

	if (same_cluster(all, n, policy, e) < 0 ||
	    alarms(all, n, warnings, e) < 0)
		return -1;
	for (size_t i = 0; i < n; i++) {
		if (unusable_reason(&all[i], policy) != NULL) {
			append_reason(&all[i], policy, warnings);
			buf_puts(warnings, "\n");
			continue;
		}
		if (best == NULL || better(&all[i], best))
			best = &all[i];
	}
	if (best == NULL)
		return report_no_member(all, n, policy, e);
	*out_index = (size_t)(best - all);
	return 0;
}
