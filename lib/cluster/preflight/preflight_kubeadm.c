/* preflight_kubeadm.c - check that hosts have the programs that the kubeadm
 * engine requires. */
#include "cluster/preflight/preflight_kubeadm.h"

#include "cluster/config/kubeadm.h"
#include "cluster/config/service_settings.h"
#include "cluster/cri/cri.h"
#include "cluster/engine/component.h"
#include "cluster/engine/kubeadm_host.h"
#include "cluster/plan/host_facts.h"
#include "util/base/shown.h"
#include "util/formats/json_lookup.h"

#define NOTE(level, ...) diag_add(notes, level, 0, 0, p->address, __VA_ARGS__)

enum { MIN_FREE_BYTES = 1 << 30 };
enum { CONTAINERD2_REQUIRED = 36 };     /* a Kubernetes minor version */

struct host_facts {
	const char *address;            /* of the host */
	const char *runtime;            /* endpoint its kubelet will use */
	const struct json *programs, *look;     /* see kubeadm_host.h */
	bool check_space;
	bool uses_docker;               /* as its transport */
	bool allows_cgroup1;            /* according to cluster.yml */
};

static bool has(const struct host_facts *p, const char *what)
{
	return json_lookup_flag(p->programs, what);
}

static void check_version(const struct host_facts *p, const char *name,
                          const struct k8s_release *k, struct diag *notes)
{
	const char *text = json_text(json_member(p->programs, name));
	const struct version *want = &k->version;
	struct version have;
	char release[40];

	k8s_release_release(k, release);
	if (text == NULL || !version_parse(text, &have))
		NOTE(DIAG_ERROR, "%s is missing: install the package %s=%s-* "
		     "from pkgs.k8s.io (v%u.%u)", name, name, release + 1,
		     want->major, want->minor);
	else if (have.major != want->major || have.minor != want->minor)
		NOTE(DIAG_ERROR, "%s is version %.30s, but the cluster "
		     "requires %s; install the package %s=%s-*",
		     name, text, release,
		     name, release + 1);
	else if (have.patch != want->patch)
		NOTE(DIAG_WARNING, "%s is version %.30s, not %s", name, text,
		     release);
}

/* A host that also has the configured runtime can switch to it. */
static bool depends_on_crio(const struct host_facts *p)
{
	return cri_is_crio(p->runtime) ||
	       (has(p, "crio") && !kubeadm_is_docker(p->runtime) &&
	        json_find(p->look, "containerd.error") != NULL);
}

static void check_runtime(const struct host_facts *p, struct diag *notes)
{
	const char *why = json_text(json_find(p->look, "containerd.error"));
	const char *plugins = json_text(json_find(p->look,
	                                          "containerd.plugins"));

	if (kubeadm_is_docker(p->runtime) && !has(p, "criDockerd"))
		NOTE(DIAG_ERROR,
		     "pods run in Docker, which requires the package "
		     "cri-dockerd; install it, or set 'kubeadm: {runtime: "
		     "containerd}' to restart the pods in containerd");
	if (strstr(p->runtime, "/run/containerd/") == NULL)
		return;
	if (why != NULL)
		NOTE(DIAG_ERROR, "containerd cannot run pods; remove \"cri\" "
		     "from disabled_plugins in /etc/containerd/config.toml and "
		     "restart it (%.150s)", why);
	else if (plugins != NULL && strcmp(plugins, KUBEADM_CNI_PLUGINS) != 0)
		NOTE(DIAG_WARNING, "pod networks install their plugins in "
		     "/opt/cni/bin, but containerd uses %.100s; set bin_dir "
		     "(bin_dirs since containerd 2.1) in "
		     "/etc/containerd/config.toml", plugins);
}

static void check_platform(const struct host_facts *p, unsigned minor,
                           struct diag *notes)
{
	const char *text = json_text(json_member(p->programs, "containerd"));
	struct version v;

	if (minor >= PREFLIGHT_KUBEADM_CGROUP2 && has(p, "cgroup1") &&
	    !p->allows_cgroup1)
		NOTE(DIAG_ERROR, "the host uses cgroup v1, on which kubelet "
		     "1.%u does not start; boot it with "
		     "systemd.unified_cgroup_hierarchy=1, or set "
		     "kubeadm.kubelet_config.failCgroupV1 to false", minor);
	if (minor >= CONTAINERD2_REQUIRED && !kubeadm_is_docker(p->runtime) &&
	    text != NULL && version_parse(text, &v) &&
	    (v.major < 2 || (v.major == 2 && v.minor < 2)))
		NOTE(DIAG_WARNING, "containerd %.30s does not support "
		     "Kubernetes 1.%u; upgrade it to 2.2 or later", text,
		     minor);
}

static void check_free_space(const struct host_facts *p, struct diag *notes)
{
	const struct json *all = json_member(p->programs, "freeBytes"), *one;
	struct err ignored = ERR_INIT;
	const char *directory;
	void *it = NULL;
	uint64_t left;

	while (all != NULL && (directory = json_each(all, &it, &one)) != NULL)
		if (json_get_u64(one, "", &left, &ignored) == 0 &&
		    left < MIN_FREE_BYTES)
			NOTE(DIAG_ERROR, "only %s free in %.60s",
			     SHOWN_BYTES(left), directory);
}

/* The agent lists the missing programs of both transports. */
static bool is_needed(const struct host_facts *p, const char *program)
{
	if (strcmp(program, "docker") == 0)
		return p->uses_docker || kubeadm_is_docker(p->runtime);
	return strcmp(program, "flock") != 0 || !p->uses_docker;
}

static void check_host(const struct host_facts *p, const struct k8s_release *k,
                       struct diag *notes)
{
	const struct json *lacks = json_member(p->programs, "lacks");

	if (depends_on_crio(p)) {
		NOTE(DIAG_ERROR, "CRI-O is not supported with a cluster.yml; "
		     "use containerd, or back up and restore with --ssh");
		return;
	}
	check_version(p, "kubeadm", k, notes);
	check_version(p, "kubelet", k, notes);
	if (!has(p, "systemd"))
		NOTE(DIAG_ERROR, "systemd is not running, but kubeadm needs it "
		     "for the kubelet");
	else if (json_member(p->programs, "kubelet") != NULL && !has(p, "unit"))
		NOTE(DIAG_ERROR, "kubelet.service or its kubeadm drop-in is "
		     "missing; install the packages kubelet and kubeadm");
	for (size_t i = 0; i < json_count(lacks); i++) {
		const char *program = json_text(json_item(lacks, i));

		if (program != NULL && is_needed(p, program))
			NOTE(DIAG_ERROR, "the program %.20s is missing",
			     program);
	}
	check_runtime(p, notes);
	check_platform(p, k->version.minor, notes);
	if (p->check_space)
		check_free_space(p, notes);
}

/* A fleet_step; `arg` is an array with one entry per host. */
static int read_programs(struct fleet_host *h, void *arg, struct err *e)
{
	struct json **programs = arg;
	const struct json *look;

	return kubeadm_host_look(h, &look, e) < 0 ? -1
	       : kubeadm_host_programs(h, &programs[h->number], e);
}

static bool allows_cgroup1(const struct config *c)
{
	static const char key[] = "kubeadm.kubelet_config.failCgroupV1";

	return (config_find(c, key) != NULL && !config_bool(c, key)) ||
	       service_settings_has_flag(c, "kubelet", "fail-cgroupv1");
}

static void evaluate(struct fleet_host *h, const struct json *programs,
                     bool check_space, const struct k8s_release *k,
                     struct diag *notes)
{
	struct config_node node = *h->node;
	AUTO(observed_clear) struct observed kubelet = OBSERVED_INIT;
	struct err ignored = ERR_INIT;
	struct host_facts p = {
		.address = node.address, .programs = programs,
		.check_space = check_space,
		.uses_docker = h->transport == &transport_docker,
		.allows_cgroup1 = allows_cgroup1(h->config),
	};

	if (component_read(h, "kubelet", &kubelet, &ignored) == 0)
		host_facts_by_containers(&node.host, &kubelet);
	p.runtime = kubeadm_runtime(h->config, &node);
	p.look = h->look;
	check_host(&p, k, notes);
}

void preflight_kubeadm_check(struct fleet *f, const struct k8s_release *k,
                             bool check_space, struct diag *notes)
{
	struct json **programs = calloc(f->count + 1, sizeof(struct json *));

	if (programs == NULL) {
		notes->no_memory = true;
		return;
	}
	(void)fleet_each(f, ~0U, read_programs, programs);
	for (size_t i = 0; i < f->count; i++) {
		if (programs[i] != NULL)
			evaluate(&f->hosts[i], programs[i], check_space, k,
			         notes);
		json_free(programs[i]);
	}
	free(programs);
}
