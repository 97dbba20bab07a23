/* member_nodes_run.h - the state of member_nodes_add(), and its checks. */
#ifndef RESTORE_MEMBER_NODES_RUN_H
#define RESTORE_MEMBER_NODES_RUN_H

#include "cluster/members/member.h"
#include "cluster/members/quorum.h"
#include "cluster/rebuild/node_adapt.h"
#include "cluster/rebuild/node_host.h"
#include "cluster/rebuild/node_objects.h"
#include "cluster/unmanaged/unmanaged.h"
#include "util/base/str.h"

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

static inline bool is_new_host(const struct addition *a, const char *word)
{
	for (size_t i = 0; i < a->count; i++)
		if (node_plan_is_host(&a->plans[i], word))
			return true;
	return false;
}

static inline bool is_named(const struct addition *a, const char *word)
{
	return str_list_has(a->names, ",", word) ||
	       str_list_has(a->u->check.lost, ",", word) ||
	       is_new_host(a, word);
}

static inline struct url_list_item peer_of(const struct etcd_cluster_member *m)
{
	const char *url = m->peer_urls[0] != NULL ? m->peer_urls[0] : "";
	struct url_list_item peer;

	(void)url_list_next(&url, &peer);
	return peer;
}

static inline const struct json *node_at(const struct addition *a, size_t i)
{
	return json_item(json_find(a->nodes.json, "items"), i);
}

/* Refresh a->etcd and a->members, which needs quorum. */
int member_nodes_check_quorum(struct addition *a, struct err *e) MUST_USE;
/* Also check that each member is either healthy, or named and down. */
int member_nodes_check_members(struct addition *a, struct err *e) MUST_USE;
/* The following need a->nodes.  The last one only warns. */
int member_nodes_check_names(const struct addition *a, struct err *e) MUST_USE;
int member_nodes_check_unique(const struct addition *a,
                              const struct node_plan *p,
                              struct err *e) MUST_USE;
void member_nodes_check_endpoint(const struct addition *a);

#endif
