/* timeline_follow.c - compare a running etcd with the recorded timeline. */
#include "snapshotd/capture/timeline_follow.h"

#include "db/etcd/etcd_kv.h"
#include "db/etcd/etcd_maintenance.h"
#include "snapshotd/repository/timeline_state.h"

enum { STATUS_TRIES = 3 };

/* Add the Raft index to `now`. The caller has just read the revision, so the
 * index can only be too high. A contradiction with `known` is checked again,
 * because a load balancer may have chosen a lagging member. */
static int read_status(const struct timeline_follow *f,
                       struct timeline_position known,
                       struct timeline_position *now, uint64_t *out_cluster_id,
                       struct err *e)
{
	struct etcd_maintenance_status st;
	int tries = STATUS_TRIES;

	do {
		if (etcd_maintenance_status(f->client, f->endpoint, &st, e) < 0)
			return -1;
		*out_cluster_id = st.cluster_id;
		now->index = st.raft_index;
	} while (timeline_contradicts(known, *now) && --tries > 0);
	return 0;
}

int timeline_follow_find(const struct timeline_follow *f,
                         struct timeline_id *out, uint32_t *out_resumed,
                         struct err *e)
{
	struct timeline_position now;
	struct timeline_state s;
	struct timeline_id seen;
	uint64_t cluster_id, reached;
	int64_t revision;
	bool own_log;

	if (timeline_state_read(f->dir, &s, e) < 0 ||
	    etcd_kv_revision(f->client, f->endpoint, &revision, e) < 0)
		return -1;
	now.revision = (uint64_t)revision;
	if (read_status(f, s.position, &now, &cluster_id, e) < 0)
		return -1;
	seen = s.id;
	reached = s.position.revision;
	own_log = timeline_is_set(seen) &&
	          timeline_is_same(f->log->head.timeline, seen);
	if (own_log && f->log->last > reached)
		reached = f->log->last;
	if (timeline_is_set(seen) && s.cluster_id == cluster_id &&
	    now.revision >= reached && !timeline_contradicts(s.position, now) &&
	    !(own_log && f->log_differs) &&
	    ((own_log && f->will_compare) ||
	     !timeline_state_has_returned(&s, reached, now))) {
		*out = seen;
		*out_resumed = s.resumed;
		return 0;
	}
	/* Begin a new timeline. If a concurrent snapshot has already begun one
	 * for the same event, `s` receives that one instead. */
	if (timeline_state_begin(&s, reached, cluster_id, now, e) < 0 ||
	    timeline_state_replace(f->dir, seen, &s, e) < 0)
		return -1;
	if (s.cluster_id != cluster_id)
		return err_set(e, ERR_REMOTE, "%s belongs to another cluster "
		               "than the newest snapshot",
		               etcd_client_url(f->client, f->endpoint));
	*out = s.id;
	*out_resumed = s.resumed;
	return 0;
}

int timeline_follow_check(const char *dir, struct timeline_id id, struct err *e)
{
	struct timeline_state s;

	if (timeline_state_read(dir, &s, e) < 0)
		return -1;
	if (!timeline_is_set(s.id) || timeline_is_same(s.id, id))
		return 0;
	return err_set(e, ERR_REFUSED, "a snapshot has shown that etcd is on a "
	               "new timeline, %s", SHOWN_TIMELINE(s.id));
}
