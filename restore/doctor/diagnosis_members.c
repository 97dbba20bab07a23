/* diagnosis_members.c - derives findings from the responses of the members. */
#include "db/etcd/etcd_quota.h"
#include "restore/doctor/diagnosis.h"

enum { REQUEST_BYTES_MAX = 3 << 19 };   /* etcd's default */

/* An SSH tunnel accepts a connection even if nothing listens at its end, and
 * then closes it during the handshake. */
static bool is_closed_port(const struct diagnosis_member *m)
{
	return m->detail == ERR_DETAIL_TLS_HANDSHAKE && m->examined;
}

static void check_silent(struct diagnosis *d, const struct diagnosis_member *m)
{
	/* An invalid certificate explains why nothing responds. */
	if ((diagnosis_find(d, CAUSE_CERTIFICATE) != NULL ||
	     diagnosis_find(d, CAUSE_CA_EXPIRED) != NULL ||
	     diagnosis_find(d, CAUSE_CLOCK) != NULL) && !m->examined &&
	    diagnosis_responding(d) == 0)
		return;
	if (m->detail == ERR_DETAIL_TLS_EXPIRED) {
		diagnosis_add(d, m, CAUSE_CERTIFICATE, "%s", m->why);
	} else if (m->detail == ERR_DETAIL_TLS_NOT_YET_VALID) {
		diagnosis_add(d, m, CAUSE_CLOCK, "%s", m->why);
	} else if (err_is_tls(m->detail) && !is_closed_port(m)) {
		diagnosis_add(d, m, CAUSE_UNCHECKED, "%s", m->why);
	} else if (m->in_use) {
		diagnosis_add(d, m, CAUSE_DOWN, "etcd is running, so its files "
		              "were not checked, but it does not respond: %s",
		              m->why);
	} else if (!m->examined) {
		diagnosis_add(d, m, CAUSE_DOWN, "etcd does not respond: %s",
		              m->why);
	} else if (diagnosis_worst(d, m) == DIAGNOSIS_NOTE) {
		diagnosis_add(d, m, CAUSE_DOWN, "etcd is not running, although "
		              "no damage was found in its files");
	}
}

static void check_member(struct diagnosis *d, const struct diagnosis_member *m)
{
	if (diagnosis_has(d, m, CAUSE_SPLIT) || m->copy || m->removed)
		return;
	if (m->data == DIVERGENCE_FOREIGN && m->responds)
		diagnosis_add(d, m, CAUSE_SPLIT, "split brain: it is in a "
		              "separate cluster, %" PRIx64 ", at revision %"
		              PRId64, m->is.cluster_id, m->is.revision);
	else if (m->data == DIVERGENCE_FOREIGN)
		diagnosis_add(d, m, CAUSE_SPLIT, "split brain: it is in a "
		              "separate cluster");
	else if (diagnosis_has(d, m, CAUSE_PEER_ONLY))
		return;
	else if (m->unstarted && !m->learner && !m->examined && !m->in_use)
		diagnosis_add(d, m, CAUSE_UNSTARTED, "it was added with the "
		              "peer URL %s, but has never started",
		              m->peer_url);
	else if (m->asked && !m->responds)
		check_silent(d, m);
	else if (m->responds && !m->learner && !diagnosis_is_serving(m) &&
	         diagnosis_has_quorum(d))
		diagnosis_add(d, m, CAUSE_NO_LEADER, "it has no leader, "
		              "although the other members have one");
	else if (diagnosis_is_serving(m) && !m->learner && !m->examined &&
	         m->applied > m->is.raft_index)
		diagnosis_add(d, m, CAUSE_WRITES_HANG, "its database is at "
		              "Raft index %" PRIu64 ", but Raft is only at %"
		              PRIu64 ", so its WAL was deleted or replaced",
		              m->applied, m->is.raft_index);
	else if (m->in_use && !diagnosis_is_live(d))
		diagnosis_add(d, m, CAUSE_IN_USE, "etcd is running, so its "
		              "files were not checked");
}

/* Discarding a separate cluster is the obvious remedy only if it is the smaller
 * one, and is known not to be ahead.  It may be a restore without the others,
 * which were lost at the time. */
static void check_sides(struct diagnosis *d)
{
	int64_t kept = 0, separate = 0;
	size_t strays = 0;
	bool unknown = false;

	for (size_t i = 0; i < d->member_count; i++) {
		const struct diagnosis_member *m = &d->members[i];
		const bool stray = m->data == DIVERGENCE_FOREIGN;
		int64_t *newest = stray ? &separate : &kept;

		strays += stray;
		unknown |= stray && !m->responds && m->revision == 0;
		if (m->responds && m->is.revision > *newest)
			*newest = m->is.revision;
	}
	if (strays > 0 &&
	    (strays * 2 >= d->voters || separate > kept || unknown))
		d->split_undecided = true;
}

/* The comparison lets the leader break a tie, but only a quorum shows which
 * data is right. */
static void check_data(struct diagnosis *d)
{
	AUTO(buf_close) struct buf right = BUF_INIT(DIAGNOSIS_TEXT / 2);
	size_t same = 0, different = 0;

	for (size_t i = 0; i < d->member_count; i++) {
		const struct diagnosis_member *m = &d->members[i];

		different += m->responds && m->data == DIVERGENCE_DIFFERENT;
		if (m->responds && m->data == DIVERGENCE_SAME && !m->learner)
			buf_printf(&right, "%s%s", same++ > 0 ? ", " : "",
			           m->name);
	}
	if (different > 0 && (same <= d->voters / 2 || right.len == 0))
		diagnosis_add(d, NULL, CAUSE_DIVERGED, "the members have "
		              "different data, and no quorum of them agrees");
	else
		for (size_t i = 0; i < d->member_count; i++)
			if (d->members[i].data == DIVERGENCE_DIFFERENT)
				diagnosis_add(d, &d->members[i], CAUSE_DIVERGED,
				              "its data is wrong; the right "
				              "data is on %s, which agree",
				              right.data);
}

/* etcd compares the quota with the size of the file plus that of the request.
 * If the quota is unknown, an alarm shows that the largest database is full. */
static void check_learner(struct diagnosis *d, const struct diagnosis_member *m,
                          const struct diagnosis_member *voter)
{
	const uint64_t bytes = m->is.db_size;
	const uint64_t quota = m->quota != 0 ? m->quota : voter->quota;
	char size[ETCD_QUOTA_TEXT];

	if (quota == 0 ? voter->is.no_space &&
	                 etcd_quota_is_near(bytes, voter->is.db_size)
	               : etcd_quota_is_near(bytes, quota) &&
	                 bytes + REQUEST_BYTES_MAX >= quota)
		diagnosis_add(d, m, CAUSE_LEARNER_FULL, "the database of this "
		              "learner is full: %s",
		              etcd_quota_format(bytes, quota, size));
}

/* Each member reports the alarms of the whole cluster. */
static void check_alarms(struct diagnosis *d)
{
	const struct diagnosis_member *fullest = NULL;
	bool full = false, corrupt = false;
	char size[ETCD_QUOTA_TEXT];

	for (size_t i = 0; i < d->member_count; i++) {
		const struct diagnosis_member *m = &d->members[i];

		if (!m->responds || m->learner || m->data == DIVERGENCE_FOREIGN)
			continue;
		full |= m->is.no_space;
		corrupt |= m->is.corrupt;
		if (fullest == NULL ||
		    etcd_quota_is_fuller(m->is.db_size, m->quota,
		                         fullest->is.db_size, fullest->quota))
			fullest = m;
	}
	if (fullest == NULL)
		return;
	for (size_t i = 0; i < d->member_count; i++)
		if (d->members[i].learner)
			check_learner(d, &d->members[i], fullest);
	(void)etcd_quota_format(fullest->is.db_size, fullest->quota, size);
	if (corrupt)
		diagnosis_add(d, NULL, CAUSE_CORRUPT, "the CORRUPT alarm is "
		              "active");
	if (full)
		diagnosis_add(d, NULL, CAUSE_NOSPACE, "the NOSPACE alarm is "
		              "active; the database has %s", size);
	else if (etcd_quota_is_near(fullest->is.db_size, fullest->quota))
		diagnosis_add(d, NULL, CAUSE_NEARLY_FULL, "the database is "
		              "nearly full: %s", size);
}

static void report_quorum_loss(struct diagnosis *d)
{
	diagnosis_add(d, NULL, CAUSE_NO_QUORUM, "quorum is lost: no member has "
	              "a leader");
	for (size_t i = 0; i < d->member_count; i++)
		if (d->members[i].responds)
			buf_printf(&d->recoverable, "%s: its data up to "
			           "revision %" PRId64 "\n", d->members[i].name,
			           d->members[i].is.revision);
}

void diagnosis_members(struct diagnosis *d)
{
	diagnosis_history(d);
	for (size_t i = 0; i < d->member_count; i++)
		check_member(d, &d->members[i]);
	if (diagnosis_responding(d) > 0 && !diagnosis_has_quorum(d) &&
	    diagnosis_find(d, CAUSE_SPLIT) == NULL)
		report_quorum_loss(d);
	check_sides(d);
	check_data(d);
	check_alarms(d);
}
