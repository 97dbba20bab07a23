/* recovery_nodes.c - match the restored Node objects to the hosts of --ssh.
 *
 * The restored data may predate the replacement of a control plane node.  It
 * then has the Node of the former host.  The kubelet of the new host registers
 * again, but without the labels and taints that kubeadm gave it. */

#include "cluster/rebuild/node_objects.h"
#include "cluster/unmanaged/url_list.h"
#include "restore/cluster/recovery.h"
#include "util/base/str.h"

/* A kubelet that keeps running reloads its Pods and its cached Secrets
 * independently, so it can start a restored Pod with a later Secret. */
#define DISCARDED_VALUES "discarded values of Secrets and ConfigMaps"

static bool is_control_plane(const struct nodes *all, size_t i)
{
	return node_objects_is_control_plane(
		json_item(json_find(all->json, "items"), i));
}

static bool is_on(const struct nodes_one *node, const struct config_node *host)
{
	return strcasecmp(node->name, host->name) == 0 ||
	       strcmp(node->address, host->internal) == 0;
}

static bool is_on_any(const struct recovery *r, const struct nodes_one *node)
{
	for (size_t i = 0; i < r->session.c.count; i++)
		if (is_on(node, &r->session.c.nodes[i]))
			return true;
	return false;
}

static bool is_lost(const struct recovery *r, const struct nodes_one *node)
{
	const struct buf *omitted = &r->unmanaged.check.omitted;

	return omitted->len > 0 && !is_on_any(r, node) &&
	       url_list_has(omitted->data, node->address, NULL);
}

/* Return the name of the host's Node if that is not a control plane node yet,
 * or else NULL.  kubeadm names a stacked etcd member after its Node.  Otherwise
 * the name may be unknown, and the API server's address identifies the Node. */
static const char *find_unmarked(const struct recovery *r,
                                 const struct nodes *all, size_t host)
{
	const struct json *survey = r->unmanaged.check.surveys[host];
	const char *hostname = r->session.c.nodes[host].name;
	const bool is_stacked =
		str_has_suffix(json_text_at(survey, "etcd.source"), ".yaml");
	const char *name = is_stacked ? json_text_at(survey, "etcd.name")
	                              : hostname;

	for (size_t i = 0; i < all->count; i++) {
		const struct nodes_one *node = &all->list[i];

		if (is_control_plane(all, i) &&
		    (strcmp(node->name, name) == 0 ||
		     strcasecmp(node->name, hostname) == 0 ||
		     (!is_stacked &&
		      json_is_text(survey, "api.address", node->address))))
			return NULL;
	}
	return name;
}

/* The cluster works without the label, so a failure is only a warning. */
static int mark_new_nodes(const struct recovery *r, const struct nodes *all,
                          struct err *e)
{
	const struct session *s = &r->session;
	size_t model = 0;

	while (model < all->count && !is_control_plane(all, model))
		model++;
	for (size_t i = 0; model < all->count && i < s->c.count; i++) {
		const char *name = find_unmarked(r, all, i);

		if ((s->c.nodes[i].roles & CONFIG_CONTROL) == 0 ||
		    name == NULL ||
		    node_objects_mark(s, name, all->list[model].name, e) == 0)
			continue;
		if (e->kind == ERR_STOPPED)
			return -1;
		err_join_hints(e);
		reporter_warn(&s->events, s->c.nodes[i].address, "run 'kubeadm "
		              "init phase mark-control-plane' on this host, or "
		              "its Node accepts all Pods: %s", e->text);
	}
	return 0;
}

static void warn_of_other_nodes(const struct recovery *r,
                                const struct nodes *all)
{
	AUTO(buf_close) struct buf names = BUF_INIT(BUF_MAX_LINE);
	size_t count = 0;

	for (size_t i = 0; i < all->count; i++) {
		const struct nodes_one *node = &all->list[i];

		if (!is_on_any(r, node) && !is_lost(r, node) && count++ < 5)
			buf_printf(&names, "%s%.50s", count > 1 ? ", " : "",
			           node->name);
	}
	if (names.len == 0)
		return;
	reporter_warn(&r->session.events, "nodes", "run 'systemctl restart "
	              "kubelet' on the nodes that --ssh did not name: %s%s",
	              names.data, count > 5 ? ", ..." : "");
	recovery_nodes_warn_of_pods(r);
}

void recovery_nodes_advise_workers(const struct recovery *r)
{
	for (size_t i = 0; i < r->session.c.count; i++)
		if (r->session.c.nodes[i].roles == CONFIG_WORKER)
			return;
	if (recovery_has_target(r))
		reporter_warn(&r->session.events, "nodes", "if the cluster has "
		              "workers, add them to --ssh or stop their "
		              "kubelets first, or they can start Pods with "
		              DISCARDED_VALUES);
}

void recovery_nodes_warn_of_pods(const struct recovery *r)
{
	if (recovery_has_target(r))
		reporter_warn(&r->session.events, "nodes", "then recreate the "
		              "Pods that have started there during the "
		              "restore, because they may have read "
		              DISCARDED_VALUES);
}

int recovery_nodes_update(const struct recovery *r, struct err *e)
{
	AUTO(nodes_clear) struct nodes all = NODES_INIT;

	if (nodes_read(&all, &r->session, e) < 0 ||
	    mark_new_nodes(r, &all, e) < 0)
		return -1;
	for (size_t i = 0; i < all.count; i++)
		if (r->lost_are_replaced && is_control_plane(&all, i) &&
		    is_lost(r, &all.list[i]) &&
		    node_objects_remove(&r->session, all.list[i].name, e) < 0)
			return -1;
	warn_of_other_nodes(r, &all);
	return 0;
}
