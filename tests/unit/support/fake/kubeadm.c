/* kubeadm.c - `lifeboat-onhost kubeadm` on a fake host. */
#include <assert.h>
#include <string.h>

#include "cluster/config/kubeadm.h"
#include "cluster/plan/desired.h"
#include "servers.h"
#include "util/base/str.h"
#include "util/formats/jsonout.h"

#define KUBE_SYSTEM "/api/v1/namespaces/kube-system/"

static bool is(const char *a, const char *b)
{
	return strcmp(a, b) == 0;
}

/* ---- manifests ---- */

static void put_list(struct jsonout *o, const char *key,
                     const struct strvec *list)
{
	jsonout_list(o, key);
	for (size_t i = 0; i < list->count; i++)
		jsonout_str(o, NULL, list->list[i]);
	jsonout_end(o);
}

/* The fake does not interpret kubeadm's configuration.  Instead, the patch of
 * each component is replaced by a manifest in the form that `look` reports. */
FAKE(void, kubeadm_patch_pod, const struct desired_container *d,
     const char *digest, struct buf *out)
{
	struct jsonout o = JSONOUT_INIT(out, 0);

	jsonout_object(&o, NULL);
	jsonout_str(&o, "image", d->image);
	put_list(&o, "args", &d->args);
	put_list(&o, "binds", &d->binds);
	jsonout_object(&o, "labels");
	jsonout_str(&o, DESIRED_DIGEST, digest);
	jsonout_end(&o);
	jsonout_end(&o);
}

FAKE(void, kubeadm_patch_unit, const struct desired_container *d,
     const char *digest, struct buf *out)
{
	__wrap_kubeadm_patch_pod(d, digest, out);
}

static int stage(struct program *p)
{
	if ((p->host->troubles & KUBEADM_REJECTS_CONFIG) != 0) {
		buf_puts(&p->output, "kubeadm rejects the configuration");
		return 1;
	}
	for (const char *const *name = p->args + 2; *name != NULL; name++)
		world_kubeadm(p->host, *name)->staged = agent_uploaded(
			p, is(*name, "kubelet") ? "/stage" KUBEADM_UNIT_FILE
			: world_text("/stage" KUBEADM_PATCHES
			             "/%s+strategic.json", *name));
	return 0;
}

static int run_phase(const struct program *p)
{
	const char *path = KUBE_SYSTEM "configmaps/kubeadm-config";

	if (is(p->args[2], "addon"))
		path = "/apis/apps/v1/namespaces/kube-system/daemonsets/"
		       "kube-proxy";
	if (world_object(path) == NULL)
		world_put_object(path, "{}");
	return world_live_etcd() == NULL;
}

/* ---- facts ---- */

static int print_components(struct program *p)
{
	const struct file *ca = world_file(p->host, KUBEADM_PKI "ca.crt");
	struct jsonout o = JSONOUT_INIT(&p->output, 0);
	struct buf one = BUF_INIT(BUF_MAX_TEXT);

	jsonout_object(&o, NULL);
	if (ca != NULL)
		jsonout_str(&o, "authority", ca->data);
	jsonout_object(&o, "containerd");
	if (p->host->pause != NULL)
		jsonout_str(&o, "pause", p->host->pause);
	jsonout_end(&o);
	jsonout_object(&o, "certificates");
	EACH(f, p->host->files)
		if (f->path != NULL && str_has_suffix(f->path, ".crt"))
			jsonout_str(&o, f->path, f->data);
	jsonout_end(&o);
	jsonout_list(&o, "components");
	EACH(k, p->host->kubeadm) {
		if (k->live.name == NULL)
			continue;
		buf_clear(&one);
		buf_printf(&one, "{\"name\":\"%s\",\"state\":\"%s\","
		           "\"stopped\":%s,%s", k->live.name,
		           k->live.runs ? "running" : "exited",
		           k->hidden ? "true" : "false",
		           k->live.config + 1);
		jsonout_raw(&o, NULL, one.data);
	}
	jsonout_end(&o);
	jsonout_end(&o);
	buf_close(&one);
	return 0;
}

static int print_programs(struct program *p)
{
	const struct host *h = p->host;
	const char *version = h->packages == NULL ? SCENARIO_KUBERNETES
	                                          : h->packages;

	buf_printf(&p->output, "{%s\"kubelet\":\"%s\",%s"
	           "\"systemd\":true,\"unit\":true,\"criDockerd\":true}",
	           h->troubles & KUBEADM_MISSING ? ""
	           : world_text("\"kubeadm\":\"%s\",", version), version,
	           h->platform == NULL ? "" : h->platform);
	return 0;
}

/* ---- one component, as in static_pod.c and kubelet.c ---- */

/* A static pod needs the kubelet, which is started with it. */
static void start(struct host *h, struct process *p)
{
	struct process *kubelet = &world_kubeadm(h, "kubelet")->live;

	if (p->name == NULL)
		return;
	if (kubelet->name == NULL)
		world_violate("a static pod is started without a kubelet");
	else
		world_start(h, kubelet);
	if (p != kubelet)
		world_start(h, p);
}

/* Replace the manifest of a stopped component; NULL removes it. */
static void set_manifest(struct host *h, struct process *p, const char *name,
                         const char *manifest)
{
	if (p->runs && !is(name, "kubelet"))
		world_violate("%s is replaced while it runs", name);
	world_stop(h, p);
	(void)memset(p, 0, sizeof(*p));
	p->config = manifest;
	if (manifest != NULL)
		p->name = p->component = world_text("%s", name);
}

static int change(struct program *p, const char *verb, const char *name)
{
	struct kubeadm_component *k = world_kubeadm(p->host, name);

	assert(k != NULL);
	if (is(verb, "stop") || is(verb, "pause")) {
		world_stop(p->host, &k->live);
		return 0;
	}
	if (is(verb, "keep")) {
		k->previous = k->live.config;
		return 0;
	}
	if (is(verb, "place") && k->staged == NULL) {
		buf_puts(&p->output, "kubeadm did not generate the manifest");
		return err_exit_code(ERR_MISSING);
	}
	if (is(verb, "place") || is(verb, "remove")) {
		k->previous = k->live.config;
		set_manifest(p->host, &k->live, name,
		             is(verb, "place") ? k->staged : NULL);
	} else if (is(verb, "undo")) {
		set_manifest(p->host, &k->live, name, k->previous);
	} else if (!is(verb, "start")) {
		world_violate("unknown kubeadm subcommand %s", verb);
	}
	start(p->host, &k->live);
	return 0;
}

int kubeadm_serve(struct program *p)
{
	const char *verb = p->args[1], *name = p->args[2];

	if (is(verb, "look"))
		return print_components(p);
	if (is(verb, "programs"))
		return print_programs(p);
	if (is(verb, "why") && !world_by_kubeadm(p->host, name))
		buf_puts(&p->output, "panic: crashed\n");
	if (is(verb, "lacks") && p->host->lacks_pause &&
	    is(p->args[3], p->host->pause))
		buf_printf(&p->output, "%s\n", p->host->pause);
	if (is(verb, "why") || is(verb, "lacks") || is(verb, "empty"))
		return 0;
	world_require_lock(verb);
	if (is(verb, "stage"))
		return stage(p);
	if (is(verb, "phase"))
		return run_phase(p);
	return change(p, verb, is(verb, "pause") ? "kubelet" : name);
}
