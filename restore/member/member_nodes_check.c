/* member_nodes_check.c - check the running cluster before hosts are added. */
#include <string.h>

#include "cluster/members/divergence.h"
#include "restore/member/member_nodes_run.h"

int member_nodes_check_quorum(struct addition *a, struct err *e)
{
	struct err why = ERR_INIT;

	etcd_client_free(a->etcd);
	etcd_cluster_clear(&a->members);
	a->etcd = quorum_list(a->s, NULL, &a->members, &why);
	if (a->etcd != NULL)
		return 0;
	*e = why;
	if (why.kind == ERR_STOPPED)
		return -1;
	(void)err_set(e, ERR_REFUSED, "etcd has no quorum: %.200s", why.text);
	return err_hint(e, "first run 'lifeboat restore cluster' with the "
	                "surviving hosts in --ssh");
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

/* etcd accepts no new member while another is down. */
int member_nodes_check_members(struct addition *a, struct err *e)
{
	size_t voters = 0, healthy = quorum_healthy(a->s, NULL);

	if (divergence_check_split(a->s, a->hosts[0], e) < 0 ||
	    member_nodes_check_quorum(a, e) < 0)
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

/* A host never gets the cluster's keys only because --ssh names it. */
int member_nodes_check_names(const struct addition *a, struct err *e)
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

int member_nodes_check_unique(const struct addition *a,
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

void member_nodes_check_endpoint(const struct addition *a)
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
