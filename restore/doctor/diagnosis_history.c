/* diagnosis_history.c - compares the data directories with each other and with
 * the running cluster. */

#include "restore/doctor/diagnosis.h"
#include "util/base/array.h"
#include "util/base/str.h"
#include "util/files/dir_swap.h"

void diagnosis_history_clusters(struct diagnosis *d)
{
	const struct diagnosis_member *first = NULL;

	for (size_t i = 0; i < d->member_count && !d->split_undecided; i++) {
		const struct diagnosis_member *m = &d->members[i];

		if (m->cluster_id == 0)
			continue;
		if (first == NULL)
			first = m;
		d->split_undecided = m->cluster_id != first->cluster_id;
		if (d->split_undecided)
			diagnosis_add(d, NULL, CAUSE_SPLIT, "%.200s belongs to "
			              "cluster %" PRIx64 ", but %.200s to "
			              "cluster %" PRIx64, first->dir,
			              first->cluster_id, m->dir, m->cluster_id);
	}
}

/* ---- copies ---- */

void diagnosis_history_copy(struct diagnosis *d, struct diagnosis_member *m,
                            const char *reason)
{
	m->copy = true;
	m->name[0] = '\0';
	diagnosis_add(d, m, CAUSE_COPY, "%s", reason);
}

/* A damaged directory may have been newer than it appears to be. */
static bool is_preferred(const struct diagnosis *d,
                         const struct diagnosis_member *a,
                         const struct diagnosis_member *b)
{
	const bool a_damaged = diagnosis_worst(d, a) == DIAGNOSIS_DAMAGE;
	const bool b_damaged = diagnosis_worst(d, b) == DIAGNOSIS_DAMAGE;

	if (a->in_use != b->in_use)
		return a->in_use;
	if (a_damaged != b_damaged)
		return a_damaged;
	if (a->index != b->index)
		return a->index > b->index;
	return a->last_index != b->last_index ? a->last_index > b->last_index
	                                      : a < b;
}

static bool is_replaced_data(const struct diagnosis_member *m)
{
	return m->dir != NULL && strstr(m->dir, DIR_SWAP_AREA "/") != NULL &&
	       (str_has_suffix(m->dir, "/old") ||
	        str_has_suffix(m->dir, "/old/"));
}

void diagnosis_history_duplicates(struct diagnosis *d)
{
	char reason[DIAGNOSIS_TEXT];

	for (size_t i = 0; i < d->member_count; i++) {
		struct diagnosis_member *m = &d->members[i];
		const struct diagnosis_member *best = m;

		for (size_t k = 0; m->id != 0 && k < d->member_count; k++)
			if (d->members[k].id == m->id &&
			    d->members[k].cluster_id == m->cluster_id &&
			    is_preferred(d, &d->members[k], best))
				best = &d->members[k];
		if (best == m && is_replaced_data(m))
			diagnosis_history_copy(d, m, "a restore has replaced "
			                       "this data; do not start etcd "
			                       "with it");
		if (best == m)
			continue;
		(void)snprintf(reason, sizeof(reason), "it belongs to the same "
		               "member as '%.300s', and is treated as a copy; "
		               "do not start etcd with it", best->dir);
		diagnosis_history_copy(d, m, reason);
	}
}

/* ---- removed members ---- */

bool diagnosis_history_records(const struct diagnosis *d,
                               const struct diagnosis_member *witness,
                               uint64_t id)
{
	for (size_t i = 0; i < d->removal_count; i++)
		if (d->removals[i].witness == witness &&
		    d->removals[i].id == id)
			return true;
	return false;
}

int diagnosis_history_add_removal(struct diagnosis *d,
                                  struct diagnosis_removal removal,
                                  struct err *e)
{
	if (removal.id == 0 ||
	    diagnosis_history_records(d, removal.witness, removal.id))
		return 0;
	if (ARRAY_RESERVE(d->removals, d->removal_count, d->removal_capacity,
	                  e) < 0)
		return -1;
	d->removals[d->removal_count++] = removal;
	return 0;
}

static void report_ahead(struct diagnosis *d, struct diagnosis_member *m,
                         const char *evidence)
{
	m->ahead = d->split_undecided = true;
	if (!diagnosis_has(d, m, CAUSE_SPLIT))
		diagnosis_add(d, m, CAUSE_SPLIT, "split brain: %s; do not "
		              "replace it", evidence);
}

/* --force-new-cluster removes the other members without their knowledge. */
static void apply_removal(struct diagnosis *d,
                          const struct diagnosis_removal *r,
                          struct diagnosis_member *m)
{
	const uint64_t cluster_id = m->responds ? m->is.cluster_id
	                                        : m->cluster_id;
	char evidence[DIAGNOSIS_TEXT];

	if (m->id != r->id || m->copy ||
	    (cluster_id != 0 && cluster_id != r->witness->cluster_id))
		return;
	if (diagnosis_is_serving(m)) {
		(void)snprintf(evidence, sizeof(evidence), "according to its "
		               "files, the running member %.200s was removed, "
		               "as --force-new-cluster does", m->name);
		report_ahead(d, &d->members[r->witness - d->members], evidence);
		return;
	}
	/* The list of a running cluster is newer. */
	if (m->listed && d->cluster_yml == NULL && diagnosis_has_quorum(d))
		return;
	m->removed = true;
	m->witness = r->witness;
	m->forked |= r->index != 0 && m->index >= r->index &&
	             !diagnosis_history_records(d, m, m->id);
}

static bool is_same(const char *a, const char *b)
{
	return a[0] != '\0' && strcmp(a, b) == 0;
}

/* A member that has taken the name or the address is its successor. */
static bool is_replaced(const struct diagnosis *d,
                        const struct diagnosis_member *m)
{
	for (size_t i = 0; i < d->member_count; i++) {
		const struct diagnosis_member *other = &d->members[i];

		if (other != m && other->listed && !other->removed &&
		    !other->unstarted && !other->learner &&
		    (is_same(m->name, other->name) ||
		     is_same(m->peer_url, other->peer_url)))
			return true;
	}
	return false;
}

static void report_removed(struct diagnosis *d,
                           const struct diagnosis_member *m)
{
	if (m->witness == NULL)
		diagnosis_add(d, m, CAUSE_REMOVED, "it was removed: the "
		              "running cluster does not list its ID %" PRIx64,
		              m->id);
	else
		diagnosis_add(d, m, CAUSE_REMOVED, "it was removed from the "
		              "cluster, according to the files of %.300s",
		              diagnosis_label(m->witness));
}

static void check_removals(struct diagnosis *d)
{
	for (size_t i = 0; i < d->removal_count; i++) {
		const struct diagnosis_removal *r = &d->removals[i];

		/* etcd crashes instead of applying such a removal. */
		if (diagnosis_has(d, r->witness, CAUSE_NO_VOTERS))
			continue;
		for (size_t k = 0; k < d->member_count; k++)
			apply_removal(d, r, &d->members[k]);
	}
	for (size_t i = 0; i < d->member_count; i++) {
		struct diagnosis_member *m = &d->members[i];

		/* A cluster that started empty has never had the member. */
		m->removed = m->removed && (!m->ahead || m->witness != NULL);
		if (!m->removed)
			continue;
		d->voters -= m->listed && !m->learner && d->voters > 0;
		if (is_replaced(d, m) && m->examined)
			diagnosis_history_copy(d, m, "it belongs to a member "
			                       "that has been replaced; do not "
			                       "start etcd with it");
		else if (m->examined || m->in_use || m->responds)
			report_removed(d, m);
	}
}

/* ---- the running cluster ---- */

/* A member that has lost its data can start an empty cluster, even with the old
 * cluster ID.  A restore raises the revision but resets the Raft index, so the
 * index counts only if the revision is unknown or may be higher in the WAL. */
static void compare_files(struct diagnosis *d, struct diagnosis_member *m,
                          const struct etcd_maintenance_status *live)
{
	const uint64_t served = (uint64_t)live->revision;
	const bool by_revision = m->revision > served;
	const bool by_index = m->index > live->raft_index &&
		(m->revision == 0 || m->revision + m->pending > served);
	char evidence[DIAGNOSIS_TEXT];

	if (m->listed && m->cluster_id != 0 &&
	    m->cluster_id != live->cluster_id)
		m->data = DIVERGENCE_FOREIGN;
	if (by_revision || by_index)
		(void)snprintf(evidence, sizeof(evidence), "its files are at "
		               "%s %" PRIu64 ", but the running cluster is "
		               "only at %" PRIu64 ", and may have started "
		               "empty", by_revision ? "revision" : "Raft index",
		               by_revision ? m->revision : m->index,
		               by_revision ? served : live->raft_index);
	else if (m->ahead)
		(void)snprintf(evidence, sizeof(evidence), "its files have a "
		               "write at revision %" PRId64 " that the running "
		               "cluster lacks", m->newest.revision);
	else
		return;
	report_ahead(d, m, evidence);
}

void diagnosis_history(struct diagnosis *d)
{
	const struct etcd_maintenance_status *live = NULL;

	for (size_t i = 0; i < d->member_count; i++) {
		const struct diagnosis_member *m = &d->members[i];

		if (diagnosis_is_serving(m) &&
		    (live == NULL || m->is.raft_index > live->raft_index))
			live = &m->is;
	}
	for (size_t i = 0; live != NULL && i < d->member_count; i++)
		if (d->members[i].examined)
			compare_files(d, &d->members[i], live);
	check_removals(d);
}
