/* node_remove.c - remove the nodes that cluster.yml no longer lists. */
#include "cluster/rollout/node_remove.h"

#include "backup/source/location.h"
#include "cluster/engine/component.h"
#include "cluster/hosts/agent.h"
#include "cluster/kube/drain.h"
#include "cluster/kube/nodes.h"
#include "cluster/members/member.h"
#include "cluster/members/quorum.h"
#include "cluster/rollout/uninstall.h"
#include "cluster/session/extra_host.h"
#include "db/etcd/etcd_membership.h"
#include "util/files/dir_swap.h"

struct removal {
	struct rollout *r;
	struct drain_pods_rules rules;
	struct config_node node;        /* the node that is removed */
	const struct nodes_one *seen;   /* its Node object */
};

static const struct reporter *events_of(const struct removal *j)
{
	return &j->r->session->events;
}

/* ---- finding removed nodes ---- */

static const char *text_of(const struct json *node, const char *map,
                           const char *key)
{
	return json_text(json_member(json_find(node, map), key));
}

static void copy_known(const struct state_node *n, struct config_node *out)
{
	*out = (struct config_node){
		.address = n->address, .internal = n->internal,
		.user = n->user[0] == '\0' ? NULL : n->user,
		.port = n->port[0] == '\0' ? NULL : n->port,
		.roles = n->roles,
	};
}

/* Read the addresses that `up` and RKE put on the Node. They cannot be trusted,
 * because anyone who may edit the Node can change them. */
static bool read_annotations(const struct json *node, struct config_node *out)
{
	const char *address = text_of(node, "metadata.annotations",
	                              "rke.cattle.io/external-ip");
	const char *internal = text_of(node, "metadata.annotations",
	                               "rke.cattle.io/internal-ip");
	char label[64];

	if (address == NULL)
		return false;
	*out = (struct config_node){
		.address = address, .roles = CONFIG_WORKER,
		.internal = internal != NULL ? internal : address,
	};
	for (unsigned i = 0; i < CONFIG_ROLES; i++) {
		(void)snprintf(label, sizeof(label), "node-role.kubernetes.io/"
		               "%s", config_role_word(i));
		if (text_of(node, "metadata.labels", label) != NULL)
			out->roles |= 1U << i;
	}
	return true;
}

/* Look up the node in the state by name or, since cloud providers rename nodes,
 * by address. A state from an earlier version lists no nodes; only then are the
 * annotations used on their own. */
static bool has_left(const struct session *session, const struct nodes_one *n,
                     struct config_node *out)
{
	const struct state_nodes *all = &session->state.nodes;
	const struct state_node *known = state_nodes_find(all, n->name);
	bool annotated = known == NULL && read_annotations(n->json, out);

	if (n->of != NULL)
		return false;
	if (annotated)
		known = state_nodes_at(all, out->address);
	if (known != NULL)
		copy_known(known, out);
	else if (!annotated || all->known)
		return false;
	STR_COPY(out->name, n->name);
	return true;
}

/* Check whether the host is still in cluster.yml under another name. */
static bool is_used(const struct config *c, const struct config_node *n)
{
	for (size_t i = 0; i < c->count; i++)
		if (strcmp(c->nodes[i].address, n->address) == 0 ||
		    strcmp(c->nodes[i].internal, n->internal) == 0)
			return true;
	return false;
}

/* ---- etcd members ---- */

/* Refuse to remove members if the remaining ones would have no quorum. */
static int check(struct session *session, const struct etcd_cluster *all,
                 struct err *e)
{
	size_t stay = 0, leaving = 0, healthy;

	for (size_t i = 0; i < all->count; i++)
		if (!quorum_is_known(&session->c, &all->members[i]))
			leaving++;
		else
			stay += !all->members[i].learner;
	if (leaving == 0)
		return 0;
	healthy = quorum_healthy(session, NULL);
	if (healthy > stay / 2)
		return 0;
	return err_set(e, ERR_REFUSED,
	               "cluster.yml no longer lists %zu of the "
	               "etcd members, but of the %zu remaining ones only %zu "
	               "are healthy; the removal would cause quorum loss",
	               leaving, stay, healthy);
}

int node_remove_check(struct session *session, struct err *e)
{
	AUTO(etcd_cluster_clear) struct etcd_cluster all = ETCD_CLUSTER_INIT;
	AUTO_ETCD_CLIENT struct etcd_client *c =
		quorum_list(session, NULL, &all, e);

	return c == NULL ? -1 : check(session, &all, e);
}

/* Transfer leadership from `m` to `to`. The host of `m` either keeps other
 * roles or is known only from the state. */
static int move_leader(const struct session *session,
                       const struct etcd_cluster_member *m, uint64_t to,
                       struct err *e)
{
	for (size_t i = 0; i < session->fleet.count; i++)
		if (quorum_is_at(m, session->fleet.hosts[i].node))
			return member_move_leader(&session->fleet.hosts[i],
			                          &session->id, to, e);
	for (size_t i = 0; i < session->state.nodes.count; i++) {
		AUTO(extra_host_close) struct extra_host l = EXTRA_HOST_INIT;
		struct config_node n;

		copy_known(&session->state.nodes.list[i], &n);
		if (!quorum_is_at(m, &n))
			continue;
		if (extra_host_open(&l, session, &n, e) < 0)
			return -1;
		return member_move_leader(l.fleet.hosts, &session->id, to, e);
	}
	return err_set(e, ERR_MISSING, "the member's host is unknown");
}

/* A removed leader just exits, and etcd is unavailable for five to ten seconds
 * until the others notice. So make the member of `c` the leader first. */
static void transfer_leadership(const struct removal *j, struct etcd_client *c,
                                const struct etcd_cluster_member *m)
{
	struct etcd_maintenance_status stays;
	struct err why = ERR_INIT;

	if (etcd_maintenance_status(c, 0, &stays, &why) < 0 ||
	    stays.leader_id != m->id)
		return;
	reporter_change(events_of(j), m->name, "etcd",
	                "transferring leadership");
	if (move_leader(j->r->session, m, stays.member_id, &why) < 0)
		reporter_warn(events_of(j), m->name,
		              "etcd will be unavailable for a few seconds "
		              "while it elects a leader: %s", ERR_TEXT(&why));
}

/* cluster.yml no longer lists the member, and check() has found a healthy
 * quorum of the others, which have the same data. */
static int remove_member(const struct removal *j, struct etcd_client *c,
                         const struct etcd_cluster_member *m, struct err *e)
{
	transfer_leadership(j, c, m);
	reporter_change(events_of(j), m->name, "etcd", "removing the member");
	if (etcd_membership_remove(c, m->id, e) < 0)
		return -1;
	j->r->changed++;
	return 0;
}

static int remove_members(const struct removal *j, struct err *e)
{
	struct session *session = j->r->session;
	AUTO(etcd_cluster_clear) struct etcd_cluster all = ETCD_CLUSTER_INIT;
	AUTO_ETCD_CLIENT struct etcd_client *c =
		quorum_list(session, NULL, &all, e);
	int rc = c == NULL ? -1 : check(session, &all, e);

	for (size_t i = 0; rc == 0 && i < all.count; i++)
		if (!quorum_is_known(&session->c, &all.members[i]))
			rc = remove_member(j, c, &all.members[i], e);
	return rc;
}

/* Warn if `directory` is still on the host. It may hold the only copy of older
 * cluster data, so deleting it is left to the operator. */
static void warn_if_remains(const struct session *session, struct fleet_host *h,
                            const char *directory)
{
	char path[ETCD_PATHS_PATH + 32];
	const char *const paths[] = { path };
	struct err why = ERR_INIT;
	int found = -1;

	(void)snprintf(path, sizeof(path), AGENT_ROOT "%s", directory);
	if (h->transport->find(h, NULL, paths, 1, &found, &why) < 0)
		reporter_warn(&session->events, h->node->address,
		              "cannot check "
		              "whether %s, which contains Secrets, remains on "
		              "the host: %s",
		              directory, ERR_TEXT(&why));
	else if (found == 0)
		reporter_warn(&session->events, h->node->address,
		              "%s remains on the host and contains the "
		              "cluster's Secrets and keys; delete it when you "
		              "no longer need it",
		              directory);
}

/* Stop etcd on a host that loses only that role. */
static int stop_member(struct fleet_host *h, void *arg, struct err *e)
{
	const struct deploy *p = arg;
	struct member m = { .has_container = false };

	if ((h->node->roles & CONFIG_ETCD) == 0 &&
	    member_find(p->session, h, &m, e) < 0)
		m.has_container = false;
	if (deploy_leave(h, arg, e) < 0)
		return -1;
	if (m.has_container) {
		warn_if_remains(p->session, h, m.is.data);
		warn_if_remains(p->session, h, LOCATION_DIR);
	}
	return 0;
}

static int stop_members(struct rollout *r, struct err *e)
{
	static const char *const names[] = {
		"etcd-rolling-snapshots", DESIRED_PROGRAMS, "etcd", NULL,
	};
	struct deploy p = { .session = r->session, .names = names };
	int rc = fleet_all(&r->session->fleet, ~0U, stop_member, &p, e);

	r->changed += p.changed;
	return rc;
}

/* ---- cleaning the hosts ---- */

/* Stop the API server gracefully, so that it removes itself from the endpoints
 * that pods use. */
static int clear(struct fleet_host *h, void *arg, struct err *e)
{
	const struct uninstall *c = arg;
	struct err ignored = ERR_INIT;
	char old[ETCD_PATHS_PATH + sizeof(DIR_SWAP_AREA)];
	struct member m;

	warn_if_remains(c->session, h, LOCATION_DIR);
	if ((h->node->roles & CONFIG_ETCD) != 0) {
		if (member_find(c->session, h, &m, e) < 0)
			return -1;
		(void)snprintf(old, sizeof(old), "%s/" DIR_SWAP_AREA,
		               m.is.data);
		warn_if_remains(c->session, h, old);
	}
	if ((h->node->roles & CONFIG_CONTROL) != 0)
		(void)!component_stop(h, "kube-apiserver",
		                      deploy_stop_s("kube-apiserver"),
		                      &ignored);
	return uninstall_host(h, arg, e);
}

/* Clean the node's host, unless it is unreachable or now belongs to another
 * cluster. */
static int free_host(const struct removal *j, struct err *e)
{
	AUTO(extra_host_close) struct extra_host l = EXTRA_HOST_INIT;
	struct uninstall c = {
		.session = j->r->session, .keep_old_data = true,
	};
	struct err why = ERR_INIT;

	if (extra_host_open(&l, j->r->session, &j->node, &why) < 0) {
		reporter_warn(events_of(j), j->node.address, "the host is "
		              "unreachable and was not cleaned; reinstall it "
		              "before you use it again: %s", ERR_TEXT(&why));
		return 0;
	}
	if (fleet_all(&l.fleet, ~0U, uninstall_check, &c, e) == 0)
		return fleet_all(&l.fleet, ~0U, clear, &c, e);
	if (e->kind != ERR_REFUSED)
		return -1;
	reporter_warn(events_of(j), j->node.address,
	              "the host was not cleaned: %s", ERR_TEXT(e));
	return 0;
}

/* Delete the Node last: if this run is killed, the Node shows the next run that
 * the removal is unfinished. has_left() selects only nodes that cluster.yml
 * once listed. */
static int remove_node(const struct removal *j, struct err *e)
{
	reporter_change(events_of(j), j->node.address, j->node.name, "leaving");
	j->r->changed++;
	if (is_used(&j->r->session->c, &j->node))
		return nodes_remove(j->r->session, j->node.name, e);
	if (j->seen->ready &&
	    drain_node(j->r->session, j->seen, &j->rules, e) < 0)
		return -1;
	return free_host(j, e) < 0 ? -1
	       : nodes_remove(j->r->session, j->node.name, e);
}

/* Call `step` for each node that is to be removed. */
static int for_each_removed(struct removal *j, const struct nodes *all,
                            int (*step)(const struct removal *j, struct err *e),
                            struct err *e)
{
	for (size_t i = 0; i < all->count; i++) {
		if (!has_left(j->r->session, &all->list[i], &j->node))
			continue;
		j->seen = &all->list[i];
		if (step(j, e) < 0)
			return -1;
	}
	return 0;
}

/* Refuse if the node has pods that no controller would recreate elsewhere. */
static int check_pods(const struct removal *j, struct err *e)
{
	const struct drain_pods_rules only_data = {
		.force = true, .daemon_sets = true,
	};
	AUTO(buf_close) struct buf kept = BUF_INIT(BUF_MAX_TEXT);

	if (!j->seen->ready || is_used(&j->r->session->c, &j->node))
		return 0;
	if (drain_check(j->r->session, j->node.name, &j->rules, e) < 0 ||
	    drain_kept(j->r->session, j->node.name, &only_data, &kept, e) < 0)
		return -1;
	if (kept.len > 0)
		reporter_warn(events_of(j), j->node.name, "removing the node "
		              "deletes the local data of these pods: %.250s",
		              kept.data);
	return 0;
}

int node_remove_rollout(struct rollout *r, struct err *e)
{
	AUTO(nodes_clear) struct nodes all = NODES_INIT;
	struct removal j = { .r = r };

	drain_pods_read(&j.rules, &r->session->c);
	/* The disk leaves with its host, so local data does not block the drain
	 * unless cluster.yml says so. */
	if (config_find(&r->session->c, DRAIN_PODS_KEY ".delete_local_data") ==
	    NULL)
		j.rules.local_data = true;
	if (nodes_read(&all, r->session, e) < 0 ||
	    for_each_removed(&j, &all, check_pods, e) < 0 ||
	    remove_members(&j, e) < 0 || stop_members(r, e) < 0)
		return -1;
	return for_each_removed(&j, &all, remove_node, e);
}
