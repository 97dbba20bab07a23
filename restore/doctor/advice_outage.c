/* advice_outage.c - chooses the next steps while etcd has no quorum. */
#include "restore/doctor/advice.h"

#include <sys/param.h>

/* The voting members, by their state. */
struct census {
	size_t running, startable, damaged;
	const struct diagnosis_member *stopped[DIAGNOSIS_MEMBERS_MAX];
	uint64_t last_index;            /* of the running and startable ones */
};

static bool is_voter(const struct diagnosis *d,
                     const struct diagnosis_member *m)
{
	/* A running etcd whose member ID is unknown may also have responded as
	 * a listed member. */
	if (m->in_use && !m->listed && d->voters > 0 && diagnosis_is_live(d))
		return false;
	return !m->learner && !m->copy && !m->removed;
}

static bool is_usable(const struct diagnosis *d,
                      const struct diagnosis_member *m)
{
	return is_voter(d, m) && diagnosis_worst(d, m) != DIAGNOSIS_DAMAGE;
}

static void count_members(const struct diagnosis *d, struct census *c)
{
	for (size_t i = 0; i < d->member_count; i++) {
		const struct diagnosis_member *m = &d->members[i];

		if (!is_usable(d, m)) {
			c->damaged += is_voter(d, m);
			continue;
		}
		if (m->responds || m->in_use)
			c->running++;
		else if (m->examined)
			c->stopped[c->startable++] = m;
		c->last_index = MAX(MAX(c->last_index, m->is.raft_index),
		                    MAX(m->last_index, m->index));
	}
}

static size_t count_behind(const struct census *c, uint64_t index)
{
	size_t count = 0;

	for (size_t i = 0; i < c->startable; i++)
		count += MAX(c->stopped[i]->last_index,
		             c->stopped[i]->index) < index;
	return count;
}

/* Report a directory with committed entries that the usable members lack, and
 * return whether there is one.  A quorum of old copies can elect a leader
 * without the only member that has them. */
static bool would_lose_writes(struct diagnosis *d, const struct census *c)
{
	for (size_t i = 0; i < d->member_count; i++) {
		const struct diagnosis_member *m = &d->members[i];

		if (!m->examined)
			continue;
		if (is_usable(d, m) && d->voters > 0 &&
		    count_behind(c, m->index) > d->voters / 2)
			diagnosis_add(d, m, CAUSE_AHEAD, "its files have "
			              "committed entries up to Raft index %"
			              PRIu64 ", which a quorum of the members "
			              "lacks", m->index);
		if (is_usable(d, m))
			continue;
		if (m->forked)
			diagnosis_add(d, m, CAUSE_AHEAD, "it committed entries "
			              "after the Raft index at which another "
			              "member removed it");
		else if (m->index > c->last_index)
			diagnosis_add(d, m, CAUSE_AHEAD, "its files have "
			              "committed entries up to Raft index %"
			              PRIu64 ", but the intact members end at %"
			              PRIu64, m->index, c->last_index);
	}
	return diagnosis_find(d, CAUSE_AHEAD) != NULL;
}

static void advise_query(struct diagnosis *d, const char *text)
{
	struct buf *command = advice_step_add(d, "check-members",
	                                      "%s" ADVICE_TLS_HINT, text);
	bool has_url = false;

	buf_puts(command, "lifeboat doctor");
	for (size_t i = 0; i < d->member_count; i++) {
		const struct diagnosis_member *m = &d->members[i];

		advice_step_directories(command, m);
		has_url |= m->url[0] != '\0' && !m->learner && !m->copy;
	}
	if (has_url)
		advice_step_target(command, d);
	else
		buf_puts(command, " --endpoints URL");
}

/* Other members may still have quorum, and a restore would then split it. */
static void advise_others(struct diagnosis *d)
{
	const struct diagnosis_finding *added =
		diagnosis_find(d, CAUSE_UNSTARTED);

	if (!diagnosis_is_live(d) && d->voters > 0)
		advise_query(d, "check whether the other members have quorum");
	else if (added != NULL && diagnosis_find(d, CAUSE_AHEAD) == NULL)
		advice_member_first_start(d, added->member);
	else if (d->nodes != NULL)
		(void)advice_step_add(d, "check-members", "bring the other "
		                      "members back, if there are any, and "
		                      "name their hosts in --ssh");
	else if (diagnosis_responding(d) == 0 && !diagnosis_asked_all(d))
		(void)advice_step_add(d, "check-members", "run 'lifeboat "
		                      "doctor' on the hosts of the other "
		                      "members, if there are any; if they have "
		                      "quorum, replace this member as it "
		                      "advises, and do not restore");
	else
		(void)advice_step_add(d, "check-members", "bring the other "
		                      "members back, if there are any; to see "
		                      "why one is down, run 'lifeboat doctor' "
		                      "on its host");
	advice_restore(d, "if quorum is lost for good, ");
}

/* A member that starts without quorum serves no clients, and locks its
 * files. */
static void advise_start(struct diagnosis *d, const struct census *c,
                         size_t quorum)
{
	const struct diagnosis_finding *added =
		diagnosis_find(d, CAUSE_UNSTARTED);
	const struct diagnosis_member *damaged = diagnosis_first_damaged(d);
	const bool too_few = diagnosis_is_live(d) &&
	                     c->running + c->startable < quorum;

	advice_member_start(d, c->stopped, c->startable, too_few
	                    ? "if the other members can be started too, " : "");
	if (too_few && added != NULL)
		advice_member_first_start(d, added->member);
	if (too_few)
		advice_restore(d, "if the other members are lost for good, ");
	else if (damaged != NULL)
		advice_member_replace(d, damaged, "once etcd has quorum, ");
}

static void advise_silent_quorum(struct diagnosis *d)
{
	if (d->voters > 1)
		advice_quorum_network(d);
	(void)advice_step_add(d, "check-again", "if %s, stop etcd, and run "
	                      "'lifeboat doctor' again to check its files",
	                      d->voters > 1 ? "the network works"
	                                    : "this lasts longer than a start");
}

/* The cluster may be healthy if TLS fails, and directories that could not be
 * compared may not belong together.  A finding with a subject is about another
 * component than etcd. */
static bool is_unchecked(const struct diagnosis *d, const struct census *c)
{
	for (size_t i = 0; i < d->finding_count; i++) {
		const struct diagnosis_finding *f = &d->findings[i];

		if (f->cause == CAUSE_UNCHECKED && f->subject[0] == '\0')
			return f->member != NULL ? err_is_tls(f->member->detail)
			                         : c->damaged == 0;
	}
	return false;
}

void advice_outage(struct diagnosis *d)
{
	const size_t quorum = d->voters / 2 + 1;
	const bool known = d->voters > 0;
	struct census c = { .running = 0 };
	size_t usable;

	count_members(d, &c);
	usable = c.running + c.startable;
	if (is_unchecked(d, &c))
		return;
	if (!diagnosis_is_live(d) && c.running > 0) {
		advise_query(d, "query the running etcd");
	} else if (c.startable > 0 &&
	           (c.damaged == 0 || (known && usable >= quorum))) {
		if (!would_lose_writes(d, &c))
			advise_start(d, &c, quorum);
		else if (known && usable + c.damaged >= d->voters)
			advice_restore(d, "");
		else
			advise_others(d);
	} else if (known && c.running >= quorum) {
		advise_silent_quorum(d);
	} else if (!known || c.damaged + quorum <= d->voters) {
		advise_others(d);
	} else {
		advice_restore(d, "");
	}
}
