#include "rollout/network.h"

#include <stdio.h>
#include <string.h>

#include "base/digest.h"
#include "config/kubeadm.h"
#include "config/pod_network.h"
#include "kube/kube_api.h"
#include "kube/nodes.h"

#define NAME DESIRED_NETWORK
#define SCRIPT "/etc/kubernetes/lifeboat/network.sh"

struct job {
	struct rollout *r;
	struct nodes nodes;
	struct install install;
	struct deploy place;
	size_t ours;                    /* hosts that have it already */
};

/* ---- whose network is it? ---- */

static int look(struct fleet_host *h, void *arg, struct err *e)
{
	struct job *job = arg;
	_Bool there = 0;
	int rc = docker_has(&h->docker, NAME, &there, e);

	(void)__atomic_add_fetch(&job->ours, there, __ATOMIC_RELAXED);
	return rc;
}

/* The DaemonSets by which to tell that pods have a network.  One of our addons
 * is no sign of it: it may still lack an image that this run brings. */
static void write_path(const struct config *c, char out[200])
{
	const struct pod_network *n = pod_network_of(c);

	(void)snprintf(out, 200, "/apis/apps/v1/daemonsets?%s%s",
	               n == NULL || n->daemon == NULL ? "limit=1"
	               : "fieldSelector=metadata.name%3D",
	               n == NULL || n->daemon == NULL ? "" : n->daemon);
}

/* Has the cluster another pod network?  Those run as DaemonSets, or were set up
 * on the hosts by hand: then nodes are ready. */
static int has_other(const struct job *job, _Bool *out, struct err *e)
{
	struct json *j = NULL;
	char path[200];
	struct web_call c = { .path = path, .out = &j };

	write_path(&job->r->on->c, path);
	if (kube_api_ask(job->r->on, &c, e) < 0)
		return -1;
	*out = json_count(json_member(j, "items")) > 0 &&
	       !pod_network_is(&job->r->on->c, POD_NETWORK_WITH_ADDONS);
	for (size_t i = 0; !job->r->bare && i < job->nodes.count; i++)
		*out = *out || job->nodes.list[i].ready;
	json_free(j);
	return 0;
}

static int is_ours(struct job *job, _Bool *out, struct err *e)
{
	const struct config *c = &job->r->on->c;
	_Bool named = pod_network_of(c) != NULL, other = 0;

	*out = pod_network_is(c, POD_NETWORK_ON_HOSTS);
	if (*out)
		return 0;
	if (!named &&
	    fleet_all(&job->r->on->fleet, ~0U, look, job, e) < 0)
		return -1;
	if (job->ours == 0 && has_other(job, &other, e) < 0)
		return -1;
	*out = !named && !other;
	job->r->wants_network = !*out && !other;
	return 0;
}

/* ---- what each host gets ---- */

static void append_plugin(struct buf *out, const char *pods)
{
	buf_printf(out,
	    "mkdir -p /etc/cni/net.d\n"
	    "cat >/etc/cni/net.d/.lifeboat <<'END'\n"
	    "{\"cniVersion\": \"0.3.1\", \"name\": \"lifeboat\",\n"
	    "\"plugins\": [{\"type\": \"bridge\", \"bridge\": \"cni0\",\n"
	    " \"isGateway\": true,\n"
	    " \"hairpinMode\": true, \"ipam\": {\"type\": \"host-local\",\n"
	    " \"ranges\": [[{\"subnet\": \"%s\"}]],\n"
	    " \"routes\": [{\"dst\": \"0.0.0.0/0\"}]}},\n"
	    "{\"type\": \"portmap\", \"capabilities\": "
	    "{\"portMappings\": true}}]}\n"
	    "END\n"
	    "mv /etc/cni/net.d/.lifeboat /etc/cni/net.d/10-lifeboat.conflist\n",
	    pods);
}

/* Docker drops packets that its own containers did not ask for, so let those of
 * pods pass.  Packets that leave the pods' range get the host's address. */
static void append_rules(struct buf *out, const char *all)
{
	buf_printf(out,
	    "\trule() { # TABLE CHAIN WORD...\n"
	    "\t\tt=$1; shift\n"
	    "\t\tiptables -w -t $t -C \"$@\" 2>/dev/null ||\n"
	    "\t\t\tiptables -w -t $t -I \"$@\"\n"
	    "\t}\n"
	    "\trule filter FORWARD -s %s -j ACCEPT\n"
	    "\trule filter FORWARD -d %s -j ACCEPT\n"
	    "\trule nat POSTROUTING -s %s ! -d %s -j MASQUERADE\n",
	    all, all, all, all);
}

static void append_script(const struct job *job, const struct fleet_host *h,
                          const char *pods, struct buf *out)
{
	const struct config *c = &job->r->on->c;

	buf_puts(out, "#!/bin/sh\n"
	         "# Pods of this node, and the ways to those of the others.\n"
	         "# Made by lifeboat-provision, which writes it anew.\n");
	append_plugin(out, pods);
	buf_puts(out, "trap 'exit 0' TERM INT\n"
	         "while :; do\n"
	         "\techo 1 >/proc/sys/net/ipv4/ip_forward\n");
	for (size_t i = 0; i < c->count; i++) {
		const struct nodes_one *n = nodes_of(&job->nodes,
		                                     &c->nodes[i]);

		if (i != h->number && n != NULL && n->pods[0] != '\0')
			buf_printf(out, "\tip route replace %s via %s\n",
			           n->pods, c->nodes[i].internal);
	}
	append_rules(out, config_text(c, "services.kube-controller."
	                              "cluster_cidr"));
	buf_puts(out, "\tsleep 15 &\n\twait $!\ndone\n");
}

static void describe(const struct job *job, struct desired_container *d)
{
	*d = (struct desired_container){
		.name = NAME, .host_network = 1, .privileged = 1, .runs = 1,
	};
	if (job->r->on->k.kubeadm) {
		/* Its images lack the tools that its hosts have. */
		(void)snprintf(d->image, sizeof(d->image), DESIRED_OWN_IMAGE);
		d->host_pid = 1;
		texts_add(&d->entrypoint, "/usr/bin/lifeboat-onhost");
		texts_add(&d->entrypoint, "host");
	} else {
		(void)snprintf(d->image, sizeof(d->image), "%s",
		               job->r->on->k.images[KUBE_KUBERNETES]);
		texts_add(&d->binds, "%s/etc/kubernetes:/etc/kubernetes",
		          config_prefix(&job->r->on->c));
		texts_add(&d->binds, "/etc/cni:/etc/cni");
	}
	texts_add(&d->entrypoint, "/bin/sh");
	texts_add(&d->args, SCRIPT);
}

static int set_up(struct fleet_host *h, void *arg, struct err *e)
{
	struct job *job = arg;
	const struct nodes_one *n = nodes_of(&job->nodes, h->node);
	struct buf script = BUF_INIT(BUF_MAX_TEXT);
	struct install_file f = {
		.inside = SCRIPT, .text = &script, .part = { .mode = 0644 },
	};
	struct desired_container d;
	char digest[DIGEST_HEX + 1];
	int rc;

	append_script(job, h, n->pods, &script);
	(void)snprintf(f.path, sizeof(f.path), "%.150s" SCRIPT,
	               config_prefix(&job->r->on->c));
	describe(job, &d);
	rc = buf_check(&script, e);
	if (rc == 0)
		rc = digest_of_hex(script.data, script.len, digest, e);
	if (rc == 0)
		rc = install_files(h, &job->install, &f, 1, e);
	if (rc == 0)
		rc = deploy_one(h, &job->place, &d, digest, e);
	texts_clear(&d.entrypoint);
	texts_clear(&d.args);
	texts_clear(&d.binds);
	buf_close(&script);
	return rc;
}

static int need_plugins(struct err *e)
{
	if (own_image_has_network())
		return 0;
	(void)err_set(e, ERR_MISSING, "the plugins for a pod network are not "
	              "installed here");
	return err_hint(e, "apt install containernetworking-plugins, or set "
	                "network.plugin to none and bring your own");
}

int network_check_new(const struct config *c, struct err *e)
{
	return pod_network_of(c) == NULL ||
	       pod_network_is(c, POD_NETWORK_ON_HOSTS) ? need_plugins(e) : 0;
}

int network_rollout(struct rollout *r, struct err *e)
{
	struct job job = {
		.r = r,
		.install = { .on = r->on, .plugins = 1 },
		.place = { .on = r->on },
	};
	_Bool ours = 0;
	int rc = r->on->k.kubeadm && kubeadm_has_no_range(&r->on->c)
	         ? nodes_read(&job.nodes, r->on, e)
	         : nodes_wait(&job.nodes, r->on, NODES_RANGED, NULL,
	                      WAIT_NODE_SEEN, e);

	if (rc == 0)
		rc = is_ours(&job, &ours, e);
	if (rc == 0 && ours)
		rc = need_plugins(e);
	if (rc == 0 && ours)
		rc = fleet_all(&r->on->fleet, ~0U, set_up, &job, e);
	r->changed += job.install.changed + job.place.changed;
	nodes_clear(&job.nodes);
	return rc;
}
