/* member_nodes.c - turn empty hosts into control plane nodes of a cluster that
 * has quorum. */
#include "restore/member/member_nodes.h"

#include "cluster/engine/component.h"
#include "cluster/members/divergence.h"
#include "cluster/members/member.h"
#include "cluster/members/quorum.h"
#include "cluster/rebuild/node_adapt.h"
#include "cluster/rebuild/node_host.h"
#include "cluster/rebuild/node_objects.h"
#include "cluster/rollout/member_join.h"
#include "cluster/unmanaged/unmanaged_daemon.h"
#include "db/etcd/etcd_membership.h"
#include "util/base/clock.h"
#include "util/base/str.h"
#include "util/formats/json_lookup.h"

struct addition {
	struct unmanaged *u;
	struct session *s;
	const char *names;
	struct node_host_set facts;
	bool *is_absent;                /* by host: it has no etcd data yet */
	bool resumes;
	/* The new hosts. */
	struct fleet_host *hosts[NODE_PLAN_MAX];
	struct node_plan plans[NODE_PLAN_MAX];
	const char *models[NODE_PLAN_MAX];      /* Nodes, for their labels */
	struct node_adapt adapt;
	size_t count;
	size_t joined;                  /* of them, by an earlier run */
	/* The running cluster. */
	struct fleet_host *donor;
	struct node_plan_source source;
	struct etcd_maintenance_status status;
	struct etcd_client *etcd;
	struct etcd_cluster members;
	struct nodes nodes;
};

static bool is_new_host(const struct addition *a, const char *word)
{
	for (size_t i = 0; i < a->count; i++)
		if (node_plan_is_host(&a->plans[i], word))
			return true;
	return false;
}

static bool is_named(const struct addition *a, const char *word)
{
	return str_list_has(a->names, ",", word) ||
	       str_list_has(a->u->check.lost, ",", word) ||
	       is_new_host(a, word);
}

static struct url_list_item peer_of(const struct etcd_cluster_member *m)
{
	const char *url = m->peer_urls[0] != NULL ? m->peer_urls[0] : "";
	struct url_list_item peer;

	(void)url_list_next(&url, &peer);
	return peer;
}

static const struct json *node_at(const struct addition *a, size_t i)
{
	return json_item(json_find(a->nodes.json, "items"), i);
}

/* ---- checking the running cluster ---- */

/* Refresh a->etcd and a->members, which needs quorum. */
static int check_quorum(struct addition *a, struct err *e)
{
	etcd_client_free(a->etcd);
	etcd_cluster_clear(&a->members);
	a->etcd = quorum_list(a->s, NULL, &a->members, e);
	if (a->etcd != NULL)
		return 0;
	if (e->kind == ERR_STOPPED)
		return -1;
	(void)err_from(e, ERR_REFUSED, e,
	               "cannot confirm that etcd has quorum");
	return err_hint(e, "repeat the command; if etcd is down, run 'lifeboat "
	                "doctor' on an etcd host");
}

static int check_lost(const struct addition *a,
                      const struct etcd_cluster_member *m, struct err *e)
{
	struct url_list_item peer = peer_of(m), found;
	const char *label = m->name[0] != '\0' ? m->name : peer.host;
	int rc;

	if (!is_named(a, m->name) && !is_named(a, peer.host)) {
		(void)err_set(e, ERR_REFUSED, "no host of --ssh runs the etcd "
		              "member '%.64s' (%.80s)", label, peer.url);
		return err_hint(e, "add its host to --ssh; if it is "
		                "permanently lost, add %s to --lost", label);
	}
	if (is_new_host(a, peer.host))
		return 0;
	rc = unmanaged_find_listener(a->u, peer.url, &found, e);
	if (rc <= 0)
		return rc;
	(void)err_set(e, ERR_REFUSED, "the old member '%.64s' still accepts "
	              "connections at %.100s", label, peer.url);
	return err_hint(e, "to replace its host, shut that down first");
}

/* Also check that each member is either healthy, or named and down.
 *
 * etcd accepts no new member while another is down. */
static int check_members(struct addition *a, struct err *e)
{
	size_t voters = 0, healthy = quorum_healthy(a->s, NULL);

	if (divergence_check_split(a->s, a->hosts[0], e) < 0 ||
	    check_quorum(a, e) < 0)
		return -1;
	for (size_t i = 0; i < a->members.count; i++) {
		const struct etcd_cluster_member *m = &a->members.members[i];

		if (quorum_is_known(&a->s->c, m))
			voters += !m->learner;
		else if (check_lost(a, m, e) < 0)
			return -1;
	}
	if (healthy >= voters)
		return 0;
	(void)err_set(e, ERR_REFUSED, "only %zu of the %zu etcd members on the "
	              "hosts of --ssh are healthy", healthy, voters);
	return err_hint(e, "run 'lifeboat doctor' on them first");
}

static int check_name(const struct addition *a, const char *name, struct err *e)
{
	struct fleet_host *h;

	if (is_new_host(a, name))
		return 0;
	if (unmanaged_etcd_host(a->u, name, &h, e) == 0) {
		(void)err_set(e, ERR_REFUSED, "%s still has its member, and %s "
		              "is not yet a node", h->node->address,
		              a->plans[0].host);
		return err_hint(e, "to make %s a control plane node, name it "
		                "or the member that it replaces",
		                a->plans[0].host);
	}
	for (size_t i = 0; i < a->members.count; i++)
		if (strcmp(a->members.members[i].name, name) == 0 ||
		    strcmp(peer_of(&a->members.members[i]).host, name) == 0)
			return 0;
	for (size_t i = 0; i < a->nodes.count; i++)
		if (node_objects_is_control_plane(node_at(a, i)) &&
		    (strcmp(a->nodes.list[i].name, name) == 0 ||
		     strcmp(a->nodes.list[i].address, name) == 0))
			return 0;
	/* An interrupted run may have removed it. */
	return a->resumes ? 0
	       : err_set(e, ERR_MISSING, "'%.100s' is neither a lost control "
	                 "plane node nor an empty host of --ssh", name);
}

/* This check and the next two need a->nodes.
 *
 * A host never gets the cluster's keys only because --ssh names it. */
static int check_names(const struct addition *a, struct err *e)
{
	const char *at = a->names, *item;
	char name[NODE_PROFILE_NAME];
	size_t len, count = 0;

	for (; str_list_next(&at, ",", &item, &len); count++) {
		str_copy_upto(name, sizeof(name), item, len);
		if (check_name(a, name, e) < 0)
			return -1;
	}
	if (count == a->count || (a->resumes && count >= a->count - a->joined))
		return 0;
	(void)err_set(e, ERR_REFUSED, "the number of members to replace is "
	              "%zu, but that of the empty hosts in --ssh is %zu", count,
	              a->count);
	return err_hint(e, "name one member for each empty host, separated by "
	                "commas");
}

static int check_unique(const struct addition *a,
                        const struct node_plan *p, struct err *e)
{
	for (size_t i = 0; i < a->s->c.count; i++)
		if (!is_new_host(a, a->s->c.nodes[i].address) &&
		    json_is_text(a->u->check.surveys[i], "etcd.name", p->name))
			return err_set(e, ERR_REFUSED, "%s has the same host "
			               "name as the node on %s", p->host,
			               a->s->c.nodes[i].address);
	for (size_t i = 0; i < a->nodes.count; i++) {
		const struct nodes_one *n = &a->nodes.list[i];

		if (strcmp(n->name, p->name) == 0 && n->ready &&
		    !node_objects_is_control_plane(node_at(a, i)) &&
		    !node_plan_is_host(p, n->address))
			return err_set(e, ERR_REFUSED, "%s has the same host "
			               "name as the worker at %s", p->host,
			               n->address);
	}
	return 0;
}

static void check_endpoint(const struct addition *a)
{
	const char *host = a->source.is.endpoint.host;

	for (size_t i = 0; i < a->nodes.count; i++)
		if (strcmp(a->nodes.list[i].address, host) == 0 &&
		    a->nodes.list[i].of == NULL && !is_new_host(a, host) &&
		    node_objects_is_control_plane(node_at(a, i)))
			reporter_warn(&a->s->events, "endpoint", "workers "
			              "reach the API at %s, the address of a "
			              "lost node: add it to a control plane "
			              "host, or their Pods are evicted", host);
}

/* ---- the hosts ---- */

static int find_new_hosts(struct addition *a, struct err *e)
{
	a->is_absent = calloc(a->s->fleet.count + 1, sizeof(*a->is_absent));
	if (a->is_absent == NULL)
		return err_nomem(e);
	for (size_t i = 0; i < a->s->fleet.count; i++) {
		const struct json *facts = a->facts.facts[i];
		const bool begun =
			node_host_record(facts, NODE_HOST_REPLACE) != NULL;

		if (!begun && !node_host_is_empty(facts))
			continue;
		if (a->count == NODE_PLAN_MAX)
			return err_set(e, ERR_USAGE, "--ssh names more than %d "
			               "empty hosts", NODE_PLAN_MAX);
		a->resumes |= begun;
		a->joined += begun && json_lookup_flag(facts, "committed");
		a->is_absent[i] = !json_lookup_flag(facts, "hasData");
		a->hosts[a->count] = &a->s->fleet.hosts[i];
		a->plans[a->count++] = (struct node_plan){
			.host = a->s->c.nodes[i].address, .facts = facts,
			.from = &a->source, .is_copy = true,
		};
	}
	if (a->count < a->s->fleet.count)
		return 0;
	(void)err_set(e, ERR_REFUSED, "--ssh names only empty hosts");
	e->cause = ERR_CAUSE_ABSENT;
	(void)err_hint(e, "if only their files were deleted, "
	               NODE_INSPECT_RESTORE_HINT);
	return err_fallback(e, "add the surviving control plane nodes; if "
	                    "there are none, run 'lifeboat restore rebuild'");
}

static int find_donor(struct addition *a, struct err *e)
{
	const unsigned both = CONFIG_ETCD | CONFIG_CONTROL;
	struct fleet *f = &a->s->fleet;

	for (struct fleet_host *h = f->hosts; h < f->hosts + f->count; h++) {
		if ((h->node->roles & both) != both ||
		    is_new_host(a, h->node->address))
			continue;
		a->donor = h;
		if (member_status(h, &a->s->id, &a->status, e) < 0)
			return err_wrap(e, "%s", h->node->address);
		return node_host_collect(a->s, h, &a->source, e);
	}
	return err_set(e, ERR_REFUSED, "%s is empty, and a node can be set up "
	               "only with kubeadm's stacked etcd, not with an external "
	               "one", a->plans[0].host);
}

/* ---- joining ---- */

/* These members are down, so the others already form a quorum without them. */
static int remove_lost(struct addition *a, struct err *e)
{
	for (size_t i = 0; i < a->members.count; i++) {
		const struct etcd_cluster_member *m = &a->members.members[i];
		const struct url_list_item peer = peer_of(m);

		if (quorum_is_known(&a->s->c, m) && !m->learner)
			continue;
		if (!is_named(a, m->name) && !is_named(a, peer.host))
			continue;
		reporter_change(&a->s->events, peer.host, "etcd",
		                "removing the old member");
		if (etcd_membership_remove(a->etcd, m->id, e) < 0)
			return -1;
	}
	return check_quorum(a, e);
}

static bool is_voter(const struct addition *a, const struct fleet_host *h)
{
	for (size_t i = 0; i < a->members.count; i++)
		if (!a->is_absent[h->number] &&
		    !a->members.members[i].learner &&
		    quorum_is_at(&a->members.members[i], h->node))
			return true;
	return false;
}

/* The manifest lists exactly the members that the new one will find, so etcd
 * needs no restart, which would cost a cluster of two its quorum. */
static int set_members(const struct addition *a, struct node_plan *p,
                       struct err *e)
{
	AUTO(strvec_clear) struct strvec all = STRVEC_INIT, flag = STRVEC_INIT;

	etcd_membership_initial(&a->members, 0, p->name, &all);
	strvec_add(&all, "%s=%s", p->name, p->peer_url);
	strvec_set_list(&flag, "members", &all);
	if (strvec_check(&all, e) < 0 || strvec_check(&flag, e) < 0)
		return -1;
	return node_adapt_members(p, strvec_get(&flag, "members"), e);
}

/* Is this the Node of a lost member, whose name no host has? */
static bool is_vacant(const struct addition *a, size_t node)
{
	const struct nodes_one *n = &a->nodes.list[node];

	return node_objects_is_control_plane(node_at(a, node)) &&
	       !is_new_host(a, n->name) &&
	       (is_named(a, n->name) || is_named(a, n->address));
}

/* A host follows the Node that has its name, or else the next vacant one. */
static void find_predecessors(struct addition *a, struct word_map *moved)
{
	size_t next = 0;

	for (size_t i = 0; i < a->count; i++) {
		const struct nodes_one *found = NULL;

		for (size_t k = 0; k < a->nodes.count; k++)
			if (node_objects_is_control_plane(node_at(a, k)) &&
			    !strcmp(a->nodes.list[k].name, a->plans[i].name))
				found = &a->nodes.list[k];
		for (; found == NULL && next < a->nodes.count; next++)
			if (is_vacant(a, next))
				found = &a->nodes.list[next];
		a->models[i] = found != NULL ? found->name : a->source.is.name;
		if (found != NULL)
			word_map_add(moved, "", found->address,
			             a->plans[i].address);
	}
}

static int plan(struct addition *a, const char *addresses, struct err *e)
{
	if (node_plan_identify(a->plans, a->count, addresses, e) < 0 ||
	    node_host_check_cas(&a->facts, &a->source.files, e) < 0)
		return -1;
	check_endpoint(a);
	find_predecessors(a, &a->adapt.moved);
	for (size_t i = 0; i < a->count; i++) {
		struct node_plan *p = &a->plans[i];

		if (is_voter(a, a->hosts[i]))
			continue;
		node_plan_report(p, &a->s->events);
		if (check_unique(a, p, e) < 0 ||
		    node_adapt_run(&a->adapt, p, e) < 0 ||
		    node_host_check(a->s, a->hosts[i], p, a->status.db_size,
		                    e) < 0)
			return -1;
	}
	return 0;
}

static int join(struct addition *a, struct fleet_host *h, struct node_plan *p,
                struct err *e)
{
	const struct node_host_record record = { .command = NODE_HOST_REPLACE };

	if (!is_voter(a, h)) {
		a->is_absent[h->number] = false;
		if (set_members(a, p, e) < 0 ||
		    node_host_install(a->s, h, p, &record, e) < 0 ||
		    unmanaged_discover(a->u, a->is_absent, e) < 0 ||
		    member_join_prepared(a->u, h, e) < 0 ||
		    check_quorum(a, e) < 0)
			return -1;
	}
	reporter_change(&a->s->events, p->host, "control plane", "starting");
	if (component_start(h, "kube-apiserver", e) < 0 ||
	    component_start(h, "kube-controller-manager", e) < 0 ||
	    component_start(h, "kube-scheduler", e) < 0)
		return -1;
	return node_host_commit(h, a->s, e);
}

/* ---- the last steps ---- */

static int remove_lost_nodes(const struct addition *a, struct err *e)
{
	for (size_t i = 0; i < a->nodes.count; i++) {
		const struct nodes_one *n = &a->nodes.list[i];
		int lost;

		if (!is_vacant(a, i))
			continue;
		lost = node_objects_is_lost(a->s, node_at(a, i), "",
		                            (uint64_t)a->status.revision, e);
		if (lost < 0 ||
		    (lost == 1 && node_objects_remove(a->s, n->name, e) < 0))
			return -1;
	}
	return 0;
}

static int check_node(const struct addition *a, struct fleet_host *h,
                      struct node_plan *p, struct err *e)
{
	char *name[] = { p->name, NULL };
	const struct strvec names = { .list = name, .count = 1 };
	struct daemon_request request = DAEMON_REQUEST_INIT;

	if (node_objects_check_api(a->s, h, e) < 0 ||
	    node_objects_mark(a->s, p->name, a->models[p - a->plans], e) < 0 ||
	    node_objects_await_leases(a->s, &names,
	                              (uint64_t)a->status.revision, e) < 0)
		return -1;
	if (!json_lookup_flag(a->u->check.surveys[a->donor->number], "daemon"))
		return 0;
	request.recovery = true;
	return unmanaged_daemon_install(h, &request, &a->s->events, e);
}

static int apply(struct addition *a, struct err *e)
{
	if (remove_lost(a, e) < 0)
		return -1;
	for (size_t i = 0; i < a->count; i++)
		if (join(a, a->hosts[i], &a->plans[i], e) < 0)
			return -1;
	for (size_t i = 0; i < a->count; i++)
		if (check_node(a, a->hosts[i], &a->plans[i], e) < 0)
			return -1;
	if (remove_lost_nodes(a, e) < 0 ||
	    node_objects_warn_unready(a->s, (uint64_t)a->status.revision,
	                              e) < 0)
		return -1;
	for (size_t i = 0; i < a->count; i++)
		if (node_host_finish(a->hosts[i], a->s, e) < 0)
			return -1;
	return 0;
}

/* An operator who has done the last steps by hand leaves the record behind.  It
 * must not prevent the later replacement of a member's data. */
static bool is_about_data(const struct addition *a)
{
	struct etcd_maintenance_status status;
	struct err why = ERR_INIT;
	struct fleet_host *h;

	return a->joined == a->count &&
	       unmanaged_etcd_host(a->u, a->names, &h, &why) == 0 &&
	       (!is_new_host(a, h->node->address) ||
	        member_status(h, &a->s->id, &status, &why) < 0);
}

static int run(struct addition *a, const char *addresses, struct err *e)
{
	if (node_host_inspect(&a->facts, e) < 0 ||
	    node_host_check_others(&a->facts, NODE_HOST_REPLACE, e) < 0 ||
	    find_new_hosts(a, e) < 0)
		return -1;
	if (a->count == 0)
		return 0;
	/* check_members() asks etcd, which knows all names. */
	a->u->check.allows_missing = true;
	if (unmanaged_discover(a->u, a->is_absent, e) < 0)
		return -1;
	if (is_about_data(a)) {
		a->u->check.allows_missing = false;
		return 0;
	}
	if (check_members(a, e) < 0 || find_donor(a, e) < 0 ||
	    nodes_read(&a->nodes, a->s, e) < 0 ||
	    check_names(a, e) < 0 || plan(a, addresses, e) < 0)
		return -1;
	if (apply(a, e) < 0)
		return err_hint(e, "run the command again to resume");
	if (a->joined == a->count)
		reporter_warn(&a->s->events, a->plans[0].host, "this run has "
		              "only finished an earlier setup, and has kept "
		              "the member's data");
	return (int)a->count;
}

int member_nodes_add(struct unmanaged *u, const char *names,
                     const char *addresses, struct err *e)
{
	struct addition a = {
		.u = u, .s = u->session, .names = names,
		.facts.session = u->session,
		.adapt.events = &u->session->events,
		.adapt.now = clock_wall_ns() / CLOCK_NS,
	};
	const int rc = run(&a, addresses, e);

	for (size_t i = 0; i < a.count; i++)
		node_tar_clear(&a.plans[i].files);
	node_tar_clear(&a.source.files);
	word_map_clear(&a.adapt.moved);
	nodes_clear(&a.nodes);
	etcd_cluster_clear(&a.members);
	etcd_client_free(a.etcd);
	free(a.is_absent);
	node_host_clear(&a.facts);
	return rc;
}
