/* advice_quorum.c - chooses the next steps while etcd has quorum. */
#include "restore/doctor/advice.h"

static const struct diagnosis_member *member_with(const struct diagnosis *d,
                                                  enum diagnosis_cause cause)
{
	const struct diagnosis_finding *f = diagnosis_find(d, cause);

	return f != NULL ? f->member : NULL;
}

/* The other members may have started empty when its WAL was deleted. */
static bool is_ahead_of_raft(const struct diagnosis *d,
                             const struct diagnosis_member *m)
{
	for (size_t i = 0; i < d->member_count; i++)
		if (d->members[i].is.raft_index >= m->applied)
			return false;
	return diagnosis_has(d, m, CAUSE_WRITES_HANG);
}

/* A running member with wrong data can be replaced only from a quorum of
 * others. */
static bool needs_damaged_member(const struct diagnosis *d)
{
	size_t damaged = 0;
	bool serving = false;

	for (size_t i = 0; i < d->member_count; i++) {
		const struct diagnosis_member *m = &d->members[i];

		if (!m->listed || m->learner ||
		    diagnosis_worst(d, m) != DIAGNOSIS_DAMAGE)
			continue;
		if (is_ahead_of_raft(d, m))
			return true;
		damaged++;
		serving |= diagnosis_is_serving(m);
	}
	return serving && damaged * 2 >= d->voters;
}

static const struct diagnosis_member *find_stopped(const struct diagnosis *d)
{
	static const enum diagnosis_cause causes[] = {
		CAUSE_DOWNGRADE, CAUSE_OWNER, CAUSE_DOWN,
	};

	for (size_t i = 0; i < d->finding_count; i++)
		for (size_t k = 0; k < COUNT(causes); k++)
			if (d->findings[i].cause == causes[k] &&
			    d->findings[i].member->listed)
				return d->findings[i].member;
	return NULL;
}

/* Return whether a member has failed. */
static bool advise_members(struct diagnosis *d)
{
	const struct diagnosis_member *damaged = diagnosis_first_damaged(d);
	const struct diagnosis_member *removed = member_with(d, CAUSE_REMOVED);
	const struct diagnosis_member *added = member_with(d, CAUSE_UNSTARTED);
	const struct diagnosis_member *stopped = find_stopped(d);

	/* etcd accepts no new member while that one is down. */
	if (added != NULL) {
		advice_member_first_start(d, added);
		advice_member_remove(d, added, "if it cannot be started, ");
	} else if (damaged != NULL) {
		advice_member_replace(d, damaged, "");
	} else if (stopped != NULL && !stopped->examined) {
		advice_member_replace(d, stopped,
		                      "if it cannot be brought back, ");
	} else if (stopped != NULL) {
		/* The files do not show which entries it has acknowledged. */
		advice_member_start(d, &stopped, 1, "");
		advice_member_replace(d, stopped, "if it keeps failing, or "
		                      "logs \"tocommit is out of range\" "
		                      "because its files are an old copy, ");
	} else if (removed != NULL) {
		advice_member_rejoin(d, removed, "do not start etcd with these "
		                     "files; unless the host has been "
		                     "retired, ");
	}
	return d->step_count > 0;
}

static void advise_alarm(struct diagnosis *d)
{
	const char *host = advice_step_etcdctl_host(d);
	bool agree = true;

	for (size_t i = 0; i < d->member_count; i++)
		if (d->members[i].responds && !d->members[i].learner &&
		    d->voters > 1)
			agree &= d->members[i].data == DIVERGENCE_SAME;
	if (agree)
		advice_step_etcdctl(
			advice_step_add(d, "disarm-alarm", "the members have "
			                "the same data now, so disarm the "
			                "alarm%s", host), d, "alarm disarm");
	else
		advice_step_etcdctl(
			advice_step_add(d, "find-diverged", "the data could "
			                "not be compared; find the member that "
			                "the alarm names, and replace it%s",
			                host), d, "alarm list");
}

/* The new member replaces a full learner last, so that it can receive the
 * defragmented database. */
static void advise_quota(struct diagnosis *d)
{
	const struct diagnosis_member *learner =
		member_with(d, CAUSE_LEARNER_FULL);
	struct buf *command;

	if (learner != NULL)
		advice_member_remove(d, learner, "");
	if (diagnosis_find(d, CAUSE_NOSPACE) != NULL ||
	    diagnosis_find(d, CAUSE_NEARLY_FULL) != NULL) {
		command = advice_step_add(d, "defrag", "compact and defragment "
		                          "the database");
		buf_puts(command, "lifeboat defrag");
		if (d->distribution == NULL)
			advice_step_target(command, d);
	}
	if (learner != NULL)
		advice_member_rejoin(d, learner, "to replace the learner, ");
}

void advice_quorum_network(struct diagnosis *d)
{
	advice_step_lifeboat(
		advice_step_add(d, "check-network", "if this lasts longer than "
		                "an election, check the network between the "
		                "members' peer URLs, and their peer "
		                "certificates"), d, "member list");
}

static void advise_copies(struct diagnosis *d)
{
	for (size_t i = 0; i < d->member_count; i++) {
		const struct diagnosis_member *m = &d->members[i];

		if (!m->copy || diagnosis_worst(d, m) == DIAGNOSIS_NOTE)
			continue;
		advice_step_lifeboat(
			advice_step_add(d, "check-again", "the running members "
			                "do not use %s; do not start etcd with "
			                "it or keep it as a backup, and "
			                "examine the cluster without it",
			                m->dir), d, "doctor");
		return;
	}
}

void advice_quorum(struct diagnosis *d)
{
	const struct diagnosis_member *left = member_with(d, CAUSE_LEFTOVER);

	buf_clear(&d->recoverable);
	if (needs_damaged_member(d)) {
		if (d->voters == 1)
			advice_restore_snapshot(d, "");
		else
			advice_restore_compare(d);
		return;
	}
	if (advise_members(d)) {
		buf_puts(&d->recoverable, "everything, from the members that "
		         "have quorum\n");
		if (diagnosis_find(d, CAUSE_SPLIT) != NULL)
			buf_puts(&d->recoverable, "except writes that only the "
			         "separate cluster accepted; take a snapshot "
			         "of it if you need them\n");
	} else if (diagnosis_find(d, CAUSE_NO_LEADER) != NULL) {
		advice_quorum_network(d);
	} else if (diagnosis_find(d, CAUSE_CORRUPT) != NULL) {
		advise_alarm(d);
	} else if (diagnosis_find(d, CAUSE_NOSPACE) != NULL ||
	           (!advice_node(d) && !advice_ssh_join(d, ""))) {
		if (left != NULL)
			(void)advice_host_leftover(d, left);
		advise_quota(d);
	}
	if (d->step_count == 0)
		advise_copies(d);
}
