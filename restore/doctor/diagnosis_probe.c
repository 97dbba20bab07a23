/* diagnosis_probe.c - reads from a running member what its status does not
 * show. */
#include "db/etcd/etcd_kv.h"
#include "db/mvcc/db_check.h"
#include "restore/doctor/diagnosis.h"
#include "util/base/wait.h"
#include "util/files/tempfile.h"

static int on_size(void *check, uint64_t bytes, struct err *e)
{
	return db_check_open(check, bytes, true, tempfile_dir(), e);
}

static int on_data(void *check, const void *data, size_t len, struct err *e)
{
	return db_check_feed(check, data, len, e);
}

/* Only a snapshot shows the database's index.  It is taken if the database is
 * small, and has more revisions than Raft has entries.  A restore causes that
 * too. */
int diagnosis_probe_index(struct etcd_client *c,
                          const struct etcd_maintenance_status *is,
                          uint64_t *out, struct err *e)
{
	AUTO(db_check_close) struct db_check check = DB_CHECK_INIT;
	const struct snapshot_stream_sink sink = { on_size, on_data, &check };
	struct etcd_maintenance_snapshot snapshot;
	struct etcd_maintenance_status later;

	if ((uint64_t)is->revision <= is->raft_index ||
	    !etcd_maintenance_hash_is_quick(is))
		return 0;
	if (etcd_maintenance_snapshot(c, 0, &sink, &snapshot, e) < 0 ||
	    db_check_finish(&check, e) < 0 ||
	    etcd_maintenance_status(c, 0, &later, e) < 0)
		return -1;
	if (check.sum.consistent_index > later.raft_index)
		*out = check.sum.consistent_index;
	return 0;
}

void diagnosis_probe_failed(struct diagnosis *d,
                            const struct diagnosis_member *m,
                            const struct err *why)
{
	diagnosis_add(d, m, CAUSE_NO_PROBE, "cannot check from a snapshot "
	              "whether it accepts writes: %s", ERR_TEXT(why));
}

/* Read until a quorum confirms the leader, or until the member has given it up,
 * which can take two election timeouts.  Only the status afterwards counts,
 * because etcd can also refuse the read for lack of permission. */
void diagnosis_probe_leader(struct etcd_client *c,
                            struct etcd_maintenance_status *is)
{
	struct wait w = wait_begin(WAIT_LEADER);
	struct etcd_maintenance_status now;
	struct err why = ERR_INIT;
	int64_t revision;

	if (c == NULL || is->no_leader || is->learner)
		return;
	do {
		if (etcd_kv_revision(c, 0, &revision, &why) == 0 ||
		    etcd_maintenance_status(c, 0, &now, &why) < 0)
			return;
		is->leader_id = now.leader_id;
		is->no_leader = now.no_leader;
	} while (!is->no_leader && wait_retry(&w, &why));
}

static int on_pair(void *revision, const struct etcd_kv_pair *pair,
                   struct err *)
{
	*(int64_t *)revision = pair->mod_revision;
	return 0;
}

/* The request fails for a revision that is compacted or in the future.  The
 * positions are compared in any case. */
void diagnosis_probe_write(struct etcd_client *c, struct diagnosis_member *m)
{
	const struct etcd_kv_range range = {
		.key = { m->newest.key, m->newest.key_len },
		.revision = m->newest.revision,
		.keys_only = true, .serializable = true,
	};
	struct err ignored = ERR_INIT;
	int64_t revision = 0;

	if (m->newest.revision > 0 &&
	    etcd_kv_range(c, &range, on_pair, &revision, NULL, &ignored) == 0)
		m->ahead = revision != m->newest.revision;
}
