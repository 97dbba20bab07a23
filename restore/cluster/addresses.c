/* addresses.c - apply the plan that the hosts have recorded. */
#include "restore/cluster/addresses.h"

#include "cluster/engine/component.h"
#include "cluster/members/quorum.h"
#include "cluster/rebuild/endpoint.h"
#include "cluster/rebuild/node_objects.h"
#include "cluster/rollout/member_join.h"
#include "cluster/unmanaged/profile_hosts.h"
#include "db/etcd/etcd_membership.h"
#include "util/base/interrupt.h"
#include "util/base/str.h"
#include "util/formats/json_lookup.h"

struct repair {
	struct recovery *r;
	struct session *session;
	struct node_host_set hosts;
	const char *old_endpoint, *endpoint;
};

/* Return a field of the host's record, or "" if it has none. */
static const char *recorded(const struct repair *x, size_t host,
                            const char *key)
{
	return json_text_at(node_host_record(x->hosts.facts[host],
	                                     NODE_HOST_ADDRESSES), key);
}

static bool has_moved(const struct repair *x, size_t host)
{
	return strcmp(recorded(x, host, "address"),
	              recorded(x, host, "oldAddress")) != 0;
}

static bool has_address(const struct repair *x, size_t host,
                        const char *address)
{
	return json_lookup_item(json_member(x->hosts.facts[host], "addresses"),
	                        "address", address) != NULL;
}

/* If an address has changed once more, the hosts need a new plan. */
static bool resumes(const struct repair *x)
{
	bool committed = false;

	for (size_t i = 0; i < x->session->c.count; i++) {
		const char *address = recorded(x, i, "address");

		if (address[0] == '\0')
			continue;
		if (!has_address(x, i, address))
			return false;
		committed |= json_lookup_flag(x->hosts.facts[i], "committed");
	}
	return committed;
}

/* ---- the files ---- */

static int swap_files(struct fleet_host *h, void *arg, struct err *e)
{
	const struct repair *x = arg;
	const char *id = recorded(x, h->number, "id");

	if (id[0] != '\0')
		return node_host_move(x->session, h, id,
		                      has_moved(x, h->number), e);
	if (json_find(x->hosts.facts[h->number], "controlPlane") != NULL ||
	    strcmp(x->old_endpoint, x->endpoint) == 0)
		return 0;
	return node_host_set_endpoint(x->session, h, x->old_endpoint,
	                              x->endpoint, e);
}

/* ---- etcd ---- */

static const struct etcd_cluster_member *
member_of(const struct repair *x, const struct etcd_cluster *all, size_t host)
{
	for (size_t i = 0; i < all->count; i++)
		if (!strcmp(all->members[i].name, recorded(x, host, "name")))
			return &all->members[i];
	return NULL;
}

static bool must_join(const struct repair *x, const struct etcd_cluster *all,
                      size_t host)
{
	const struct etcd_cluster_member *m = member_of(x, all, host);

	return has_moved(x, host) &&
	       (m == NULL || m->learner ||
	        !quorum_is_at(m, &x->session->c.nodes[host]));
}

/* Return 1 if etcd has no quorum without the members that have moved.
 *
 * They are replaced, because some releases do not store an updated peer URL in
 * the database.  All leave first, as one may have another's old address. */
static int rejoin(struct repair *x, struct err *e)
{
	AUTO(etcd_cluster_clear) struct etcd_cluster all = ETCD_CLUSTER_INIT;
	struct fleet *f = &x->session->fleet;
	struct etcd_client *c = quorum_list(x->session, NULL, &all, e);
	int rc = c != NULL ? 0 : -1;

	for (size_t i = 0; rc == 0 && i < f->count; i++)
		if (must_join(x, &all, i))
			rc = component_stop(&f->hosts[i], "etcd", 0, e);
	if (rc == 0 && !quorum_has_leader(x->session))
		rc = 1;
	for (size_t i = 0; rc == 0 && i < f->count; i++) {
		const struct etcd_cluster_member *m = member_of(x, &all, i);

		if (m != NULL && must_join(x, &all, i))
			rc = etcd_membership_remove(c, m->id, e);
	}
	etcd_client_free(c);
	for (size_t i = 0; rc == 0 && i < f->count; i++)
		if (must_join(x, &all, i))
			rc = member_join_unmanaged(&x->r->unmanaged,
			                           &f->hosts[i], e);
	return rc;
}

static int repair_etcd(struct repair *x, const struct recovery_flags *s,
                       struct err *e)
{
	int rc = 1;

	if (recovery_decide(x->r, false) == RECOVERY_NEW &&
	    quorum_has_leader(x->session)) {
		reporter_step(&x->session->events, "etcd");
		recovery_stage_drop(x->r);
		rc = rejoin(x, e);
	}
	if (rc > 0)
		return recovery_task_run(x->r, s, e);
	return rc < 0 ? -1 : recovery_unmanaged_release(x->r, e);
}

/* ---- Kubernetes ---- */

static bool is_named(const struct repair *x, const struct nodes_one *n)
{
	for (size_t i = 0; i < x->session->c.count; i++)
		if (has_address(x, i, n->address) ||
		    strcmp(recorded(x, i, "name"), n->name) == 0)
			return true;
	return n->of != NULL ||
	       str_list_has(x->r->unmanaged.check.lost, ",", n->name);
}

/* The records stay, so that the next run can still update these workers. */
static int check_workers(const struct repair *x, struct err *e)
{
	AUTO(nodes_clear) struct nodes all = NODES_INIT;
	size_t missing = 0;

	if (nodes_read(&all, x->session, e) < 0)
		return -1;
	for (size_t i = 0; i < all.count; i++) {
		if (is_named(x, &all.list[i]))
			continue;
		reporter_warn(&x->session->events, all.list[i].name, "its "
		              "kubelet was not given the new endpoint");
		missing++;
	}
	if (missing == 0)
		return 0;
	(void)err_set(e, ERR_REFUSED, "the control plane works, but --ssh "
	              "lacks %zu of the workers", missing);
	return err_hint(e, "add them before their Pods are evicted; to skip a "
	                "worker, name its Node with --lost");
}

static int apply(struct repair *x, const struct recovery_flags *s,
                 struct err *e)
{
	struct fleet *f = &x->session->fleet;

	reporter_step(&x->session->events, "node files");
	for (size_t i = 0; i < f->count; i++)
		if (recorded(x, i, "id")[0] != '\0') {
			x->old_endpoint = recorded(x, i, "oldEndpoint");
			x->endpoint = recorded(x, i, "endpoint");
		}
	if (fleet_all(f, ~0U, swap_files, x, e) < 0 ||
	    unmanaged_refresh(&x->r->unmanaged, e) < 0 ||
	    unmanaged_probe_lost(&x->r->unmanaged, e) < 0 ||
	    recovery_inspect(x->r, e) < 0 || repair_etcd(x, s, e) < 0)
		return -1;
	for (size_t i = 0; i < f->count; i++)
		if (has_moved(x, i) &&
		    node_objects_check_api(x->session, &f->hosts[i], e) < 0)
			return -1;
	if (strcmp(x->old_endpoint, x->endpoint) != 0 &&
	    (endpoint_update(x->session, x->old_endpoint, x->endpoint, e) < 0 ||
	     check_workers(x, e) < 0))
		return -1;
	return fleet_all(f, CONFIG_ETCD, node_host_finish, x->session, e);
}

/* Return the last line, or NULL after a failure. */
static const char *run(struct repair *x, const struct recovery_flags *s,
                       struct err *e)
{
	int moved = 1;

	if (node_host_inspect(&x->hosts, e) < 0 ||
	    node_host_check_others(&x->hosts, NODE_HOST_ADDRESSES, e) < 0)
		return NULL;
	if (!resumes(x))
		moved = addresses_plan(x->r, s, &x->hosts, e);
	else if (s->dry_run)
		moved = err_set(e, ERR_BUSY, "an address change is unfinished: "
		                "run the command without --dry-run");
	if (moved <= 0)
		return moved < 0 ? NULL : "no control plane node has a new "
		                          "address; nothing was changed";
	if (s->dry_run)
		return "ready to change the addresses; nothing was changed";
	if (node_host_inspect(&x->hosts, e) == 0 && apply(x, s, e) == 0) {
		profile_hosts_update(&x->r->unmanaged, s->ssh.hosts);
		return "the cluster uses the new addresses; the old data and "
		       "files are kept on the hosts";
	}
	(void)err_hint(e, "run 'lifeboat restore addresses' again to finish, "
	               "which keeps all writes");
	return NULL;
}

int addresses_run(struct recovery *r, const struct recovery_flags *s,
                  struct err *e)
{
	const struct fleet_options o = {
		.stop = interrupt_by_signal(), .changes = true,
		.accept_new = s->cluster.accept_new_hosts,
	};
	struct repair x = {
		.r = r, .session = &r->session, .hosts.session = &r->session,
		.old_endpoint = "", .endpoint = "",
	};
	const char *result = NULL;

	if (s->ssh.hosts == NULL)
		return err_set(e, ERR_USAGE, "--ssh must name all control "
		               "plane nodes");
	if (unmanaged_lock(&r->unmanaged, x.session, s->ssh.hosts, s->ssh.lost,
	                   &o, e) == 0)
		result = run(&x, s, e);
	node_host_clear(&x.hosts);
	if (result == NULL)
		return -1;
	if (r->session.events.json)
		reporter_end(&r->session.events, s->dry_run ? "dry run" : NULL,
		             "done");
	else
		(void)printf("%s\n", result);
	return 0;
}
