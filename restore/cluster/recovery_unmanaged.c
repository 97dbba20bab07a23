/* recovery_unmanaged.c - the steps that differ in a cluster without a
 * cluster.yml, where no `cluster up` can start what a restore has stopped. */
#include "backup/archive/manifest.h"
#include "backup/datadir/database_open.h"
#include "cluster/engine/component.h"
#include "cluster/engine/kubeadm_host.h"
#include "cluster/members/quorum.h"
#include "cluster/plan/node_inspect.h"
#include "cluster/rollout/component_health.h"
#include "cluster/unmanaged/url_list.h"
#include "db/mvcc/stored_members.h"
#include "restore/cluster/recovery.h"
#include "restore/conf/print_notice.h"
#include "util/formats/json_lookup.h"

/* ---- the snapshot ---- */

/* Read the members from the database, and extract it first if `fd` is an
 * archive. */
static int read_members(const struct recovery *r, int fd, struct buf *out,
                        struct err *e)
{
	const struct backup_ref ref = BACKUP_REF_OWN(r->path, "the snapshot");
	AUTO(database_close) struct database d = DATABASE_INIT;

	if (stored_members_read(fd, out, e) == 0)
		return 0;
	buf_clear(out);
	if (database_open_tree(&d, &ref, print_notice, e) < 0)
		return -1;
	return stored_members_read(d.copy.fd >= 0 ? d.copy.fd : fd, out, e);
}

int recovery_unmanaged_check(struct recovery *r, const char *name, int fd,
                             const struct manifest *m, struct err *e)
{
	AUTO(buf_close) struct buf members = BUF_INIT(BUF_MAX_TEXT);
	struct err why = ERR_INIT;

	for (size_t i = 0; i < m->member_count; i++) {
		const struct manifest_member *one = &m->members[i];

		buf_printf(&members, "%s=%s,",
		           one->name != NULL ? one->name : "",
		           one->endpoint != NULL ? one->endpoint : "");
	}
	if (members.len == 0 && read_members(r, fd, &members, &why) < 0)
		buf_clear(&members);
	if (buf_check(&members, e) < 0)
		return -1;
	if (members.len == 0)
		reporter_warn(&r->session.events, name, "the snapshot's "
		              "members are unknown, so it cannot be checked "
		              "that it belongs to this cluster: %.200s",
		              why.kind != ERR_NONE ? ERR_TEXT(&why)
		                                   : "it lists none");
	else if (unmanaged_check_snapshot(&r->unmanaged.check, name,
	                                  m->cluster_id, members.data, e) < 0)
		return -1;
	return unmanaged_probe_lost(&r->unmanaged, e);
}

/* ---- starting what is stopped ---- */

static int is_stopped(struct fleet_host *h, const char *name, bool *out,
                      struct err *e)
{
	const struct json *look;

	if (kubeadm_host_look(h, &look, e) < 0)
		return -1;
	*out = json_lookup_flag(json_lookup_item(
		json_member(look, "components"), "name", name), "stopped");
	return 0;
}

/* Stop it first, because a killed run may have done only half of that. */
static int release_one(struct recovery *r, struct fleet_host *h,
                       const char *name, struct err *e)
{
	bool stopped = false;

	if (is_stopped(h, name, &stopped, e) < 0)
		return -1;
	if (!stopped)
		return 0;
	reporter_change(&r->session.events, h->node->address, name, "starting");
	if (component_stop(h, name, 0, e) < 0 ||
	    component_start(h, name, e) < 0 ||
	    is_stopped(h, name, &stopped, e) < 0)
		return -1;
	if (stopped)
		reporter_warn(&r->session.events, h->node->address, "etcd "
		              "stays stopped, because it has no data and would "
		              "start a new cluster; replace this member, or "
		              "restore the cluster");
	return 0;
}

/* A host on which the old data is not back must stay stopped. */
static int release(struct fleet_host *h, void *arg, struct err *e)
{
	struct recovery *r = arg;
	bool has_kubelet = false;

	if (r->of[h->number].phase == RECOVERY_MOVED)
		return 0;
	for (size_t i = 0; node_inspect_pods[i] != NULL; i++)
		if (release_one(r, h, node_inspect_pods[i], e) < 0)
			return -1;
	if (component_has(h, "kubelet", &has_kubelet, e) < 0)
		return -1;
	return has_kubelet ? component_start(h, "kubelet", e) : 0;
}

int recovery_unmanaged_release(struct recovery *r, struct err *e)
{
	fleet_clear_errors(&r->session.fleet);
	return fleet_all(&r->session.fleet, ~0U, release, r, e);
}

/* ---- rolling back ---- */

struct old_members {
	const struct recovery *r;
	unsigned count, failed;
};

static bool may_reach_quorum(const struct old_members *m)
{
	return 2 * __atomic_load_n(&m->failed, __ATOMIC_RELAXED) < m->count;
}

/* The old member may be damaged, so its failure is expected.  An intact one
 * does not respond until there is a quorum. */
static int await_member(struct fleet_host *h, void *arg, struct err *e)
{
	struct old_members *m = arg;
	struct wait w = wait_begin(WAIT_ETCD);
	struct etcd_maintenance_status is;

	while (member_status(h, &m->r->session.id, &is, e) < 0 &&
	       wait_can_cure(e)) {
		if (component_health_check_state(h, "etcd", e) < 0) {
			(void)__atomic_add_fetch(&m->failed, 1,
			                         __ATOMIC_RELAXED);
			break;
		}
		if (!may_reach_quorum(m) || !wait_more(&w))
			break;
	}
	return 0;
}

/* Without quorum, the API servers cannot become healthy. */
static int restart_old(struct recovery *r, struct err *e)
{
	struct fleet *f = &r->session.fleet;
	struct old_members m = { .r = r, .count = fleet_count(f, CONFIG_ETCD) };

	(void)fleet_each(f, CONFIG_ETCD, await_member, &m);
	if (r->task == RECOVERY_UNDO)
		reporter_warn(&r->session.events, "nodes", "if the API has "
		              "served the restored data, the revision goes "
		              "back: run 'systemctl restart kubelet' on any "
		              "nodes that --ssh did not name, and restart "
		              "the Pods that watch the API, such as "
		              "kube-proxy");
	if (quorum_has_leader(&r->session))
		return recovery_restart(r, e);
	reporter_warn(&r->session.events, "etcd", "it has no quorum with the "
	              "old data, so the API stays unavailable");
	if (r->task == RECOVERY_UNDO)
		recovery_restart_stop_kubelets(r);
	return fleet_failure(f, ~0U, e);
}

int recovery_unmanaged_roll_back(struct recovery *r, struct err *e)
{
	struct err why = ERR_INIT;
	int rc = 0;

	/* The control plane may have cached the restored data.  Each step runs
	 * even after a failure, and the first error is reported. */
	fleet_clear_errors(&r->session.fleet);
	if (r->task == RECOVERY_UNDO)
		rc = recovery_switch_stop_control(r, e);
	recovery_switch_back(r);
	if (restart_old(r, rc == 0 ? e : &why) < 0)
		rc = -1;
	/* The staged data shows a later run that the rollback is unfinished.
	 * Nothing else records a kubelet that is still stopped. */
	if (recovery_unmanaged_release(r, rc == 0 ? e : &why) < 0)
		return -1;
	if (recovery_count(r, RECOVERY_MOVED) == 0)
		recovery_stage_drop(r);
	return rc < 0 ? -1 : fleet_failure(&r->session.fleet, ~0U, e);
}

/* ---- the last steps ---- */

static int await_component(struct fleet_host *h, const char *name,
                           struct err *e)
{
	struct wait w = wait_begin(WAIT_COMPONENT);
	bool exists = false, runs = false;

	while (component_has(h, name, &exists, e) == 0 &&
	       component_runs(h, name, &runs, e) == 0) {
		if (runs || !exists)
			return 0;
		if (!wait_more(&w))
			return err_set(e, ERR_REMOTE, "%s: %s has not started",
			               h->node->address, name);
		fleet_forget_look(h);
	}
	return -1;
}

static int await_controllers(struct fleet_host *h, void *, struct err *e)
{
	if (await_component(h, "kube-controller-manager", e) < 0)
		return -1;
	return await_component(h, "kube-scheduler", e);
}

static bool is_member(const struct etcd_cluster *all,
                      const struct url_list_item *m)
{
	for (size_t i = 0; i < all->count; i++)
		for (char **url = all->members[i].peer_urls; *url != NULL;
		     url++)
			if (url_list_has(*url, m->host, NULL))
				return true;
	return false;
}

/* A resumed restore keeps the members that it began with.  An old snapshot may
 * list members that others have since replaced. */
static int warn_of_lost_members(struct recovery *r, struct err *e)
{
	const struct buf *omitted = &r->unmanaged.check.omitted;
	const char *at = omitted->data;
	AUTO(etcd_cluster_clear) struct etcd_cluster all = ETCD_CLUSTER_INIT;
	AUTO_ETCD_CLIENT struct etcd_client *c = NULL;
	struct url_list_item m;
	size_t kept = 0, removed = 0;

	if (omitted->len == 0)
		return 0;
	c = quorum_list(&r->session, NULL, &all, e);
	if (c == NULL)
		return -1;
	while (url_list_next(&at, &m)) {
		const bool stays = is_member(&all, &m);

		kept += stays;
		removed += !stays;
		if (stays)
			reporter_warn(&r->session.events, m.name, "this member "
			              "was lost during the restore, and still "
			              "counts towards quorum: if its host "
			              "returns, run 'lifeboat restore cluster' "
			              "with all hosts in --ssh to finish "
			              "there; otherwise replace the member");
		else
			reporter_warn(&r->session.events, m.name, "this lost "
			              "member is not part of the restored "
			              "cluster: reinstall its host or run "
			              "'kubeadm reset' there before it "
			              "reconnects, or it can serve the old "
			              "data");
	}
	if (all.count >= r->unmanaged.check.most_members)
		r->lost_are_replaced = kept == 0;
	else if (removed > 0 && !recovery_rebuilds_unmanaged(r))
		reporter_warn(&r->session.events, "etcd", "it now has %zu of "
		              "its %zu members; to replace kubeadm nodes, "
		              "prepare empty hosts, and run 'lifeboat member "
		              "replace LOST_NODES --ssh HOSTS' with the "
		              "surviving and the empty hosts", all.count,
		              r->unmanaged.check.most_members);
	return 0;
}

int recovery_unmanaged_finish(struct recovery *r, struct err *e)
{
	struct fleet *f = &r->session.fleet;

	if (warn_of_lost_members(r, e) < 0)
		return -1;
	(void)fleet_each(f, CONFIG_CONTROL, await_controllers, NULL);
	if (!recovery_rebuilds_unmanaged(r) && recovery_nodes_update(r, e) < 0)
		return -1;
	return fleet_failure(f, ~0U, e);
}

static int take_snapshot(struct fleet_host *h, void *arg, struct err *e)
{
	const struct recovery *r = arg;

	if (!json_lookup_flag(r->unmanaged.check.surveys[h->number], "daemon"))
		return 0;
	reporter_change(&r->session.events, h->node->address, "snapshot",
	                "taking one");
	return kubeadm_host_call(h, "snapshot", NULL, NULL, NULL, e);
}

void recovery_unmanaged_snapshots(struct recovery *r)
{
	bool any = false;

	for (size_t i = 0; i < r->session.c.count; i++)
		any |= json_lookup_flag(r->unmanaged.check.surveys[i],
		                        "daemon");
	if (!any)
		reporter_warn(&r->session.events, "snapshots", "no host has "
		              "the service lifeboat-snapshotd, so no snapshot "
		              "of the restored cluster was taken");
	(void)fleet_each(&r->session.fleet, ~0U, take_snapshot, r);
}
