/* route_network.c - a simple pod network with a bridge on each host and routes
 * between the hosts. */
#include "cluster/rollout/route_network.h"

#include "cluster/config/kubeadm.h"
#include "cluster/config/network_plugin.h"
#include "cluster/kube/kube_api.h"
#include "cluster/kube/nodes.h"
#include "cluster/rollout/service_move.h"
#include "util/base/digest.h"
#include "util/base/embed.h"

#define NAME DESIRED_NETWORK
#define SCRIPT "/etc/kubernetes/lifeboat/network.sh"
#define DAEMON_SETS "/apis/apps/v1/daemonsets?"

EMBED_FILE(network_script, "share/hosts/network.sh");

struct setup {
	struct rollout *r;
	struct nodes nodes;
	struct file_sync install;
	struct deploy deploy;
	size_t ours;                    /* hosts that already have it */
};

/* ---- detecting an existing network ---- */

static int count_existing(struct fleet_host *h, void *arg, struct err *e)
{
	struct setup *setup = arg;
	bool exists = false;
	int rc = h->services->has(h, NAME, &exists, e);

	if (rc == 0 && !exists)
		rc = service_move_is_pending(h, NAME, &exists, e);
	(void)__atomic_add_fetch(&setup->ours, exists, __ATOMIC_RELAXED);
	return rc;
}

/* Check whether the cluster has another pod network. Such a network runs as a
 * DaemonSet, or was set up manually, in which case nodes are ready. */
static int has_other(const struct setup *setup, bool *out, struct err *e)
{
	AUTO_JSON struct json *j = NULL;
	const struct network_plugin *n =
		network_plugin_of(&setup->r->session->c);
	char path[200] = DAEMON_SETS "limit=1";
	struct tunnel_http_call c = { .path = path, .out = &j };

	/* One of our own addons does not count, because it may still lack an
	 * image that this run provides. */
	if (n != NULL && n->daemon != NULL)
		(void)snprintf(path, sizeof(path), DAEMON_SETS
		               "fieldSelector=metadata.name%%3D%s", n->daemon);
	if (kube_api_call(setup->r->session, &c, e) < 0)
		return -1;
	*out = json_count(json_member(j, "items")) > 0 &&
	       !network_plugin_is(&setup->r->session->c,
	                          NETWORK_PLUGIN_WITH_ADDONS);
	for (size_t i = 0; !setup->r->bare && i < setup->nodes.count; i++)
		*out = *out || setup->nodes.list[i].ready;
	return 0;
}

static int is_managed(struct setup *setup, bool *out, struct err *e)
{
	const struct config *c = &setup->r->session->c;
	bool named = network_plugin_of(c) != NULL, other = false;

	*out = network_plugin_is(c, NETWORK_PLUGIN_ON_HOSTS);
	if (*out)
		return 0;
	if (!named && fleet_all(&setup->r->session->fleet, ~0U, count_existing,
	                        setup, e) < 0)
		return -1;
	if (setup->ours == 0 && has_other(setup, &other, e) < 0)
		return -1;
	*out = !named && !other;
	setup->r->wants_network = !*out && !other;
	return 0;
}

/* ---- setting up a host ---- */

/* The script takes all values as arguments, so no shell ever parses them. */
static void add_arguments(const struct setup *setup, const struct fleet_host *h,
                          struct strvec *args)
{
	const struct config *c = &setup->r->session->c;
	const struct nodes_one *own = nodes_of(&setup->nodes, h->node);

	strvec_add(args, "%s", network_plugin_cidr(c));
	strvec_add(args, "%s", own == NULL ? "" : own->pods);
	for (size_t i = 0; i < c->count; i++) {
		const struct nodes_one *n = nodes_of(&setup->nodes,
		                                     &c->nodes[i]);

		if (i == h->number || n == NULL || n->pods[0] == '\0')
			continue;
		strvec_add(args, "%s", n->pods);
		strvec_add(args, "%s", c->nodes[i].internal);
	}
}

static void describe(const struct setup *setup, struct desired_container *d)
{
	*d = (struct desired_container){
		.name = NAME, .host_network = true, .privileged = true,
		.runs = true,
	};
	if (engine_traits(setup->r->session->k.engine)->is_native) {
		/* The kubeadm images lack the required tools, so use the
		 * host's. */
		(void)snprintf(d->image, sizeof(d->image), DESIRED_OWN_IMAGE);
		d->host_pid = true;
		strvec_add(&d->entrypoint, "/usr/bin/lifeboat-onhost");
		strvec_add(&d->entrypoint, "host");
	} else {
		STR_COPY(d->image,
		         setup->r->session->k.images[K8S_RELEASE_KUBERNETES]);
		strvec_add(&d->binds, "%s/etc/kubernetes:/etc/kubernetes",
		           config_prefix(&setup->r->session->c));
		strvec_add(&d->binds, "/etc/cni:/etc/cni");
	}
	strvec_add(&d->entrypoint, "/bin/sh");
	strvec_add(&d->args, SCRIPT);
}

/* The order of the arguments matters, so the digest covers them. */
static int digest_setup(const struct strvec *args, char out[DIGEST_HEX + 1],
                        struct err *e)
{
	AUTO(buf_close) struct buf all = BUF_INIT(BUF_MAX_RPC);

	buf_puts(&all, network_script);
	for (size_t i = 0; i < args->count; i++)
		buf_printf(&all, "%s\n", args->list[i]);
	if (buf_check(&all, e) < 0)
		return -1;
	return digest_of_hex(all.data, all.len, out, e);
}

/* Wait for the script's first result, and fail unless the latest is "ok". */
static int read_result(struct fleet_host *h, struct err *e)
{
	AUTO(buf_close) struct buf line = BUF_INIT(BUF_MAX_TEXT);
	struct wait w = wait_begin(WAIT_PROBE);

	do {
		if (h->services->logs(h, NAME, false, 1, &line, e) < 0)
			return err_wrap(e, "status unknown");
	} while (line.len == 0 && wait_more(&w));
	if (line.len == 0)
		return err_set(e, ERR_REMOTE, "status unknown: no result yet");
	if (strcmp(line.data, "ok\n") == 0)
		return 0;
	return err_set(e, ERR_REMOTE, "%.*s", (int)strcspn(line.data, "\n"),
	               line.data);
}

/* A missing route affects only some pods, and the script keeps retrying.  It
 * must not abort a rollout, which may be part of a restore. */
static int warn_about_failures(const struct setup *setup, struct fleet_host *h,
                               struct err *e)
{
	char command[SERVICE_LOG_COMMAND];
	struct err why = ERR_INIT;

	if (read_result(h, &why) == 0)
		return 0;
	if (why.kind == ERR_STOPPED)
		return err_copy(e, &why);
	h->services->log_command(NAME, command);
	reporter_warn(&setup->r->session->events, h->node->address,
	              "pod network setup %.250s; see '%s' on this host",
	              ERR_TEXT(&why), command);
	return 0;
}

static int set_up(struct fleet_host *h, void *arg, struct err *e)
{
	struct setup *setup = arg;
	AUTO(buf_close) struct buf script = BUF_INIT(BUF_MAX_TEXT);
	struct file_sync_file f = {
		.inside = SCRIPT, .text = &script, .part = { .mode = 0644 },
	};
	AUTO(desired_clear) struct desired one = { .count = 1 };
	struct desired_container *d = &one.list[0];
	char digest[DIGEST_HEX + 1];

	buf_puts(&script, network_script);
	(void)snprintf(f.path, sizeof(f.path), "%.150s" SCRIPT,
	               config_prefix(&setup->r->session->c));
	describe(setup, d);
	add_arguments(setup, h, &d->args);
	if (buf_check(&script, e) < 0 ||
	    digest_setup(&d->args, digest, e) < 0 ||
	    file_sync_files(h, &setup->install, &f, 1, e) < 0 ||
	    deploy_one(h, &setup->deploy, d, digest, e) < 0)
		return -1;
	return warn_about_failures(setup, h, e);
}

static int need_plugins(const struct fleet *f, struct err *e)
{
	for (size_t i = 0; i < f->count; i++) {
		const struct fleet_host *h = &f->hosts[i];

		if (h->up && h->node->roles != CONFIG_BALANCER &&
		    agent_bundle_check_network(h->architecture, e) < 0)
			return -1;
	}
	return 0;
}

int route_network_check_new(const struct session *s, struct err *e)
{
	const struct config *c = &s->c;

	if (network_plugin_of(c) != NULL &&
	    !network_plugin_is(c, NETWORK_PLUGIN_ON_HOSTS))
		return 0;
	if (network_plugin_check_routes(c, e) < 0)
		return -1;
	return need_plugins(&s->fleet, e);
}

int route_network_rollout(struct rollout *r, struct err *e)
{
	struct setup setup = {
		.r = r,
		.install = { .session = r->session, .plugins = true },
		.deploy = { .session = r->session },
	};
	bool ours = false;
	int rc = engine_traits(r->session->k.engine)->uses_kubeadm_settings &&
	         kubeadm_has_no_range(&r->session->c)
	         ? nodes_read(&setup.nodes, r->session, e)
	         : nodes_wait(&setup.nodes, r->session, NODES_RANGED, NULL,
	                      WAIT_NODE_SEEN, e);

	if (rc == 0)
		rc = is_managed(&setup, &ours, e);
	if (rc == 0 && ours)
		rc = need_plugins(&r->session->fleet, e);
	if (rc == 0 && ours)
		rc = fleet_all(&r->session->fleet, ~0U, set_up, &setup, e);
	r->changed += setup.install.changed + setup.deploy.changed;
	nodes_clear(&setup.nodes);
	return rc;
}
