/* take_discover.c - choose the source member and run the checks that precede a
 * snapshot. */

#include "backup/take/member_choice.h"
#include "backup/take/take_run.h"
#include "db/etcd/etcd_kv.h"

static struct member_choice
source_of(const char *url, const struct etcd_maintenance_status_result *r)
{
	const struct etcd_maintenance_status *st = &r->status;

	if (r->rc != 0)
		return (struct member_choice){
			.endpoint = url, .why = &r->err,
		};
	return (struct member_choice){
		.endpoint = url, .responded = true,
		.cluster_id = st->cluster_id, .member_id = st->member_id,
		.leader = st->no_leader ? 0 : st->leader_id,
		.applied_index = st->raft_applied, .learner = st->learner,
		.corrupt = st->corrupt, .no_space = st->no_space,
	};
}

static void keep_warnings(struct manifest *m, struct buf *text)
{
	char *at = text->data, *end;

	for (; at != NULL && (end = strchr(at, '\n')) != NULL; at = end + 1) {
		*end = '\0';
		manifest_warn(m, "%s", at);
	}
}

/* Return true if a new cluster ID is to be accepted. A restore changes the ID,
 * and the new revisions are unrelated to the old ones. */
static bool is_new_history(const struct take_options *o,
                           const struct member_choice *all, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (all[i].responded &&
		    all[i].cluster_id == o->previous.cluster_id)
			return false;
	return o->follow_cluster && o->previous.cluster_id != 0;
}

static int choose(struct take_run *t,
                  const struct etcd_maintenance_status_result *results,
                  size_t n, struct err *e)
{
	const struct take_options *o = t->o;
	struct member_choice_policy policy = {
		.without_leader = o->without_leader,
	};
	struct member_choice all[ETCD_CLIENT_ENDPOINTS_MAX];
	AUTO(buf_close) struct buf warnings = BUF_INIT(BUF_MAX_TEXT);

	for (size_t i = 0; i < n; i++) {
		all[i] = source_of(etcd_client_url(t->client, i), &results[i]);
		t->member_at[i] = all[i].member_id;
		/* Avoid a member that a quorum disagreed with: the choice
		 * prefers a high applied index, so 0 ranks it last. */
		if (all[i].member_id == t->outvoted)
			all[i].applied_index = 0;
	}
	t->new_history = is_new_history(o, all, n);
	if (!t->new_history && !o->new_cluster)
		policy.cluster_id = o->previous.cluster_id;
	if (member_choice_choose(all, n, &policy, &t->endpoint, &warnings,
	                         e) < 0)
		return -1;
	t->status = results[t->endpoint].status;
	keep_warnings(t->m, &warnings);
	/* A wrong endpoint looks the same as a restore. */
	if (t->new_history)
		manifest_warn(t->m, "the cluster ID is %" PRIx64 ", but "
		              "earlier snapshots are from cluster %" PRIx64 "; "
		              "this is expected after a restore, otherwise "
		              "check the endpoint %s; the earlier snapshots "
		              "are kept", t->status.cluster_id,
		              o->previous.cluster_id,
		              all[t->endpoint].endpoint);
	return 0;
}

static int refuse_lower(const struct take_run *t, const char *why,
                        struct err *e)
{
	(void)err_set(e, ERR_REFUSED, "%s is at revision %" PRId64 ", below "
	              "revision %" PRIu64 " of the newest snapshot",
	              etcd_client_url(t->client, t->endpoint),
	              t->status.revision, t->o->previous.revision);
	return err_hint(e, "%s; run 'lifeboat snapshot save "
	                "--allow-lower-revision' once; the earlier snapshots "
	                "are kept", why);
}

/* RKE and etcdctl restore a cluster with its old ID and an earlier revision.
 * Only a linearizable read distinguishes that from a lagging member. */
static int check_revision(struct take_run *t, struct err *e)
{
	const struct take_options *o = t->o;
	const struct take_previous *p = &o->previous;
	bool allowed = o->allow_lower_revision || o->new_cluster;
	int64_t now;

	if ((uint64_t)t->status.revision >= p->revision ||
	    (p->cluster_id != 0 && p->cluster_id != t->status.cluster_id))
		return 0;
	if (o->without_leader)
		return allowed ? 0 : refuse_lower(t,
		        "without quorum, the cluster's revision is unknown", e);
	/* If a lower revision is allowed anyway, the read may fail. */
	if (etcd_kv_revision(t->client, t->endpoint, &now, e) < 0)
		return allowed && e->kind != ERR_STOPPED ? 0
		       : err_wrap(e, "revision %" PRId64 " is below revision %"
		                  PRIu64 " of the newest snapshot, and no "
		                  "quorum is available to confirm it",
		                  t->status.revision, p->revision);
	if ((uint64_t)now >= p->revision)
		return etcd_maintenance_status(t->client, t->endpoint,
		                               &t->status, e);
	if (!allowed && !o->follow_cluster)
		return refuse_lower(t, "a quorum confirms that etcd was "
		                    "restored or lost data", e);
	t->new_history = true;
	manifest_warn(t->m, "etcd was restored or lost data: it is back at "
	              "revision %" PRId64 ", and the newest snapshot is at %"
	              PRIu64 "; the earlier snapshots are kept",
	              t->status.revision, p->revision);
	if (o->restored != NULL)
		o->restored(o->history_arg, t->m);
	return 0;
}

/* Only a quorum can distinguish a lagging member from a restored cluster.
 * Without a quorum the snapshot is still taken, but gets no timeline. */
static int confirm_revision(struct take_run *t, struct err *e)
{
	int64_t revision = t->status.revision;

	if ((uint64_t)revision < t->o->timeline_revision) {
		if (t->o->without_leader)
			return 0;
		if (etcd_kv_revision(t->client, t->endpoint, &revision, e) < 0)
			return e->kind == ERR_STOPPED ? -1 : 0;
	}
	t->confirmed_revision = (uint64_t)revision;
	return 0;
}

/* Detect a load balancer by checking whether the same member responds again. */
static int detect_balancer(struct take_run *t, struct err *e)
{
	struct etcd_maintenance_status st;
	const char *url = etcd_client_url(t->client, t->endpoint);

	/* If the member is unreachable, the next request reports it. */
	if (etcd_maintenance_status(t->client, t->endpoint, &st, e) < 0)
		return e->kind == ERR_SYS ? -1 : 0;
	if (st.member_id == t->status.member_id)
		return 0;
	t->balanced = true;
	manifest_warn(t->m, "%s forwards to several members, so the source of "
	              "the snapshot is unknown", url);
	return 0;
}

/* The v2 store is not in the database.  A failed request is the usual result,
 * because the v2 API is off by default, and etcd 3.6 has removed it.  The start
 * of an overlong listing is enough. */
static int warn_v2_keys(struct take_run *t, struct err *e)
{
	AUTO(buf_close) struct buf root = BUF_INIT(BUF_MAX_TEXT);
	struct err why = ERR_INIT;
	int rc = 0;

	if (etcd_client_get(t->client, t->endpoint, "/v2/keys/", &root,
	                    &why) < 0 && why.kind == ERR_SYS && !root.failed) {
		*e = why;
		rc = -1;
	}
	if (root.len > 0 && strstr(root.data, "\"nodes\":") != NULL)
		manifest_warn(t->m, "etcd has keys of the v2 API, which are "
		              "not backed up; move their clients to the v3 "
		              "API");
	else if (root.len > 0 && strstr(root.data, "\"errorCode\":") != NULL)
		manifest_warn(t->m, "etcd serves the v2 API, but refuses to "
		              "list its keys; v2 keys are not backed up");
	return rc;
}

int take_discover(struct take_run *t, struct err *e)
{
	size_t n = etcd_client_count(t->client);
	struct etcd_maintenance_status_result *results;
	int rc;

	results = calloc(n, sizeof(*results));
	if (results == NULL)
		return err_nomem(e);
	etcd_maintenance_status_all(t->client, results);
	rc = choose(t, results, n, e);
	/* An interruption, a wrong password or a missing permission is a more
	 * useful error than "no member responded". */
	for (size_t i = 0; rc < 0 && e->kind == ERR_REMOTE && i < n; i++)
		if (results[i].rc != 0 &&
		    (results[i].err.kind == ERR_STOPPED ||
		     results[i].err.kind == ERR_USAGE ||
		     results[i].err.kind == ERR_REFUSED))
			*e = results[i].err;
	free(results);
	if (rc < 0 || check_revision(t, e) < 0 || confirm_revision(t, e) < 0 ||
	    detect_balancer(t, e) < 0)
		return -1;
	for (size_t i = 0; i < n; i++)
		manifest_add_endpoint(t->m, etcd_client_url(t->client, i));
	if (warn_v2_keys(t, e) < 0)
		return -1;
	/* A linearizable member list requires quorum. */
	return etcd_cluster_list(t->client, t->endpoint, !t->o->without_leader,
	                         &t->members, e);
}
