/* rebuild_finish.c - the steps of a rebuild in the running cluster.  They read
 * the plan from the hosts' records, and can all be repeated. */

#include "cluster/engine/component.h"
#include "cluster/kube/kube_api.h"
#include "cluster/rebuild/endpoint.h"
#include "cluster/rebuild/node_objects.h"
#include "cluster/unmanaged/unmanaged_daemon.h"
#include "restore/cluster/rebuild.h"
#include "util/base/clock.h"
#include "util/base/str.h"
#include "util/formats/json_lookup.h"

static const struct json *record_of(const struct rebuild *b, size_t host)
{
	return node_host_record(b->hosts.facts[host], NODE_HOST_REBUILD);
}

/* ---- the endpoint ---- */

static int update_worker(struct fleet_host *h, void *arg, struct err *e)
{
	const struct rebuild *b = arg;
	const char *from = json_text_at(rebuild_record(b), "oldEndpoint");
	const char *to = json_text_at(rebuild_record(b), "endpoint");

	if (h->number < b->count)
		return 0;
	if (strcmp(from, to) != 0)
		return node_host_set_endpoint(&b->r->session, h, from, to, e);
	/* A run that did the restore has already restarted the kubelet. */
	if (b->committed && component_pause(h, "kubelet", 1, e) < 0)
		return -1;
	return component_start(h, "kubelet", e);
}

static int update_endpoint(struct rebuild *b, struct err *e)
{
	const char *from = json_text_at(rebuild_record(b), "oldEndpoint");
	const char *to = json_text_at(rebuild_record(b), "endpoint");
	struct session *s = &b->r->session;

	/* The workers come first, because their Pods are at risk. */
	if (fleet_all(&s->fleet, ~0U, update_worker, b, e) < 0)
		return -1;
	return strcmp(from, to) == 0 ? 0 : endpoint_update(s, from, to, e);
}

/* ---- the nodes ---- */

static int check_api(struct fleet_host *h, void *arg, struct err *e)
{
	return node_objects_check_api(arg, h, e);
}

/* Without the keys, the API servers never report that they are ready. */
static int check_apis(const struct rebuild *b, struct err *e)
{
	struct session *s = &b->r->session;

	if (!b->r->accept_missing_keys)
		return fleet_all(&s->fleet, CONFIG_CONTROL, check_api, s, e);
	reporter_warn(&s->events, "Secrets", "with --accept-missing-keys, it "
	              "is not checked that the API is ready and can read them");
	return 0;
}

static bool is_rebuilt(const struct rebuild *b, const char *name)
{
	for (size_t i = 0; i < b->count; i++)
		if (json_is_text(b->r->unmanaged.check.surveys[i], "etcd.name",
		                 name))
			return true;
	return false;
}

/* Had the node stopped reporting before the control plane was lost? */
static bool was_down(const struct rebuild *b, const struct json *node)
{
	const struct json *ready = json_lookup_item(
		json_find(node, "status.conditions"), "type", "Ready");
	struct err unknown = ERR_INIT;
	int64_t since_ns;

	return json_is_text(ready, "status", "Unknown") &&
	       clock_parse(json_text_at(ready, "lastTransitionTime"), &since_ns,
	                   &unknown) == 0 &&
	       since_ns / CLOCK_NS <
	               json_lookup_number(rebuild_record(b), "began", 0);
}

/* Delete a replaced control plane Node, or add the Node to `expected`. */
static int sort_node(const struct rebuild *b, const struct json *node,
                     struct strvec *expected, struct err *e)
{
	const char *name = json_text_at(node, "metadata.name");
	const struct session *s = &b->r->session;
	const bool is_ours = is_rebuilt(b, name);
	const char *members = json_text_at(rebuild_record(b), "members");
	const int lost = is_ours ? 0 : node_objects_is_lost(s, node, members,
	                                                    b->r->revision, e);

	if (lost != 0)
		return lost < 0 ? -1 : node_objects_remove(s, name, e);
	if (is_ours || (!was_down(b, node) &&
	                !str_list_has(b->r->unmanaged.check.lost, ",", name)))
		strvec_add(expected, "%s", name);
	else
		reporter_warn(&s->events, name, "this node is down; if it will "
		              "not return, run 'kubectl delete node %s'", name);
	return strvec_check(expected, e);
}

static int await_nodes(const struct rebuild *b, const struct strvec *names,
                       struct err *e)
{
	const char *endpoint = json_text_at(rebuild_record(b), "endpoint");

	reporter_change(&b->r->session.events, NULL, "node leases:",
	                "waiting for their renewal");
	if (node_objects_await_leases(&b->r->session, names, b->r->revision,
	                              e) == 0)
		return 0;
	if (e->kind != ERR_REMOTE)
		return -1;
	return err_hint(e, "%s %s, or their Pods will be evicted; name dead "
	                "nodes with --lost",
	                json_is_text(rebuild_record(b), "oldEndpoint", endpoint)
	                ? "they must be able to reach"
	                : "name them with --workers, so that they use",
	                endpoint);
}

static int update_nodes(const struct rebuild *b, struct err *e)
{
	const struct session *s = &b->r->session;
	AUTO(strvec_clear) struct strvec expected = STRVEC_INIT;
	const struct json *items;
	AUTO_JSON struct json *all = NULL;
	int rc;

	for (size_t i = 0; i < b->count; i++)
		if (record_of(b, i) != NULL &&
		    node_objects_mark(s, json_text_at(record_of(b, i), "name"),
		                      json_text_at(record_of(b, i), "source"),
		                      e) < 0)
			return -1;
	rc = kube_api_list(s, "/api/v1/nodes", &all, e);
	items = json_find(all, "items");
	for (size_t i = 0; rc == 0 && i < json_count(items); i++)
		rc = sort_node(b, json_item(items, i), &expected, e);
	if (expected.count > s->c.count && recovery_has_target(b->r)) {
		reporter_warn(&s->events, "nodes", "run 'systemctl restart "
		              "kubelet' on the workers that --workers did not "
		              "name, because they may have seen a later state");
		recovery_nodes_warn_of_pods(b->r);
	}
	if (rc < 0)
		return -1;
	return await_nodes(b, &expected, e);
}

/* ---- the daemons ---- */

/* Earlier releases did not save snapshotd.yml.  The request stays empty if the
 * operator has only a session, because local backups are better than none. */
static int request_source(const struct rebuild *b, struct daemon_request *out,
                          struct err *e)
{
	const struct recovery *r = b->r;
	const char *label = r->ref.set->label;
	char location[PATH_MAX];

	str_copy_upto(location, sizeof(location), label,
	              strlen(label) - str_has_suffix(label, ":"));
	if (daemon_request_set_location(out, &r->locator.options, location,
	                                e) < 0) {
		daemon_request_clear(out);
		return e->kind == ERR_REFUSED ? 0 : -1;
	}
	if (r->identity == NULL)
		return err_set(e, ERR_REFUSED, "without --identity, new "
		               "off-site copies would not be encrypted");
	return daemon_request_add_identity(out, r->identity, e);
}

static int install_daemon(struct fleet_host *h, void *arg, struct err *e)
{
	const struct rebuild *b = arg;
	const struct reporter *events = &b->r->session.events;
	AUTO(daemon_request_clear) struct daemon_request request =
		DAEMON_REQUEST_INIT;
	const bool is_configured =
		json_lookup_flag(record_of(b, h->number), "daemon") ||
		json_lookup_flag(b->r->unmanaged.check.surveys[h->number],
		                 "daemon");

	reporter_change(events, h->node->address, "daemon",
	                "installing, and waiting for its first backup");
	request.recovery = true;
	if (!is_configured && rebuild_is_from_destination(b) &&
	    request_source(b, &request, e) < 0)
		return -1;
	if (!is_configured && request.destination.count == 0)
		reporter_warn(events, h->node->address, "its backups stay on "
		              "the host until you run 'lifeboat daemon "
		              "install' with --destination and permanent "
		              "credentials");
	return unmanaged_daemon_install(h, &request, events, e);
}

static int install_daemons(struct rebuild *b, struct err *e)
{
	struct session *s = &b->r->session;
	AUTO_JSON struct json *list = NULL;
	const struct json *pods;

	reporter_step(&s->events, "backups");
	fleet_clear_errors(&s->fleet);
	if (!json_lookup_flag(rebuild_record(b), "daemon") &&
	    kube_api_get(s, "/apis/apps/v1/daemonsets?labelSelector="
	                 "app.kubernetes.io/name%3Dlifeboat", &list, e) < 0)
		return -1;
	pods = json_find(list, "items[0]");
	if (pods != NULL) {
		reporter_warn(&s->events, "backups", "they are left to the "
		              "DaemonSet %s/%s: check that it makes a new "
		              "off-site copy",
		              json_text_at(pods, "metadata.namespace"),
		              json_text_at(pods, "metadata.name"));
		return 0;
	}
	if (fleet_all(&s->fleet, CONFIG_ETCD, install_daemon, b, e) == 0)
		return 0;
	if (e->kind == ERR_STOPPED)
		return -1;
	return err_hint(e, "'lifeboat daemon install --ssh' changes the "
	                "daemons' destination or credentials");
}

/* ---- all steps ---- */

/* The cluster accepts writes, so it needs backups even if a node fails. */
static int run(struct rebuild *b, struct err *e)
{
	struct session *s = &b->r->session;
	struct err why = ERR_INIT;

	if (fleet_all(&s->fleet, CONFIG_ETCD, node_host_commit, s, e) < 0)
		return -1;
	reporter_step(&s->events, "nodes");
	if (update_endpoint(b, e) < 0 || check_apis(b, e) < 0 ||
	    update_nodes(b, e) < 0) {
		if (e->kind != ERR_STOPPED && install_daemons(b, &why) < 0)
			reporter_warn(&s->events, "backups", "%s",
			              ERR_TEXT(&why));
		return -1;
	}
	if (install_daemons(b, e) < 0 ||
	    node_objects_warn_unready(s, b->r->revision, e) < 0)
		return -1;
	return fleet_all(&s->fleet, CONFIG_ETCD, node_host_finish, s, e);
}

int rebuild_finish(struct rebuild *b, struct err *e)
{
	if (run(b, e) == 0)
		return 0;
	if (e->detail == ERR_DETAIL_WEBHOOK)
		(void)err_hint(e, "set that webhook's failurePolicy to Ignore "
		               "until the rebuild has finished");
	return err_hint(e, "the data is restored; run the command again to "
	                "finish, which keeps all new writes");
}
