/* preflight.c - check that hosts meet the requirements of a cluster. */
#include "cluster/preflight/preflight.h"

#include "cluster/config/network_plugin.h"
#include "cluster/config/reservations.h"
#include "cluster/config/version.h"
#include "cluster/engine/component.h"
#include "cluster/hosts/agent.h"
#include "cluster/plan/etcd_paths.h"
#include "cluster/preflight/preflight_kubeadm.h"
#include "cluster/preflight/preflight_ports.h"
#include "cluster/session/ownership.h"
#include "util/base/clock.h"
#include "util/base/shown.h"
#include "util/formats/json_lookup.h"

#define GIB (UINT64_C(1) << 30)

enum { SYNC_SLOW_US = 10000, SKEW_MS = 500, SKEW_BAD_MS = 60000,
       CGROUP2_SINCE = 19 };

enum { ETCD, API_SERVER, KUBELET, COMPONENTS };

struct facts {
	struct json *host;              /* from lifeboat-onhost */
	struct transport_facts system;
	int64_t skew_ms;                /* clock offset, beyond what the
	                                 * request's duration explains */
	bool runs[COMPONENTS];
	struct etcd_paths etcd;         /* where its data would be stored */
	const char *kubeadm;            /* a file that shows that kubeadm
	                                 * manages the host, or NULL */
};

struct preflight {
	struct fleet *f;
	const struct k8s_release *k;
	struct agent_bundle *own;
	struct diag *notes;
	struct facts *of;               /* indexed by host number */
};

__attribute__((format(printf, 4, 5)))
static void note(const struct preflight *j, size_t host, enum diag_level level,
                 const char *fmt, ...)
{
	char text[360];

	STR_FORMAT_ARGS(text, fmt);
	diag_add(j->notes, level, 0, 0, j->f->hosts[host].node->address, "%s",
	         text);
}

/* ---- facts about each host ---- */

static const char *const components[COMPONENTS] = {
	"etcd", "kube-apiserver", "kubelet",
};

/* Read the host's facts and estimate its clock skew. The host read its clock
 * between our two readings, so only a time outside that range counts as
 * skew. */
static int read_system(struct fleet_host *h, struct facts *f, struct err *e)
{
	int64_t before = clock_wall_ns(), after, there;

	if (h->transport->facts(h, &f->system, e) < 0)
		return -1;
	after = clock_wall_ns();
	there = f->system.now_ns;
	if (there == 0)
		return 0;
	if (there < before)
		f->skew_ms = (there - before) / 1000000;
	else if (there > after)
		f->skew_ms = (there - after) / 1000000;
	return 0;
}

/* Run `lifeboat-onhost look`. On a host without the etcd role, it checks RKE's
 * default data directory. */
static int read_host_facts(const struct preflight *j, struct fleet_host *h,
                           struct err *e)
{
	struct facts *f = &j->of[h->number];
	const char *docker = f->system.docker_root[0] != '\0'
	                     ? f->system.docker_root : "/var/lib/docker";
	const struct agent o = AGENT_CALL("look", AGENT_ROOT, f->etcd.data,
	                                  docker, "/opt/rke/etcd-snapshots");

	if (etcd_paths_planned(&f->etcd, j->f->c, j->k, h->number, e) < 0)
		return -1;
	return agent_ask(h, &o, &f->host, e);
}

static int read_all(struct fleet_host *h, void *arg, struct err *e)
{
	const struct preflight *j = arg;
	struct facts *f = &j->of[h->number];

	if (read_system(h, f, e) < 0)
		return -1;
	for (int i = 0; i < COMPONENTS; i++)
		if (component_has(h, components[i], &f->runs[i], e) < 0)
			return -1;
	if (!engine_traits(h->engine)->has_static_pods &&
	    ownership_kubeadm(h, &f->kubeadm, e) < 0)
		return -1;
	return read_host_facts(j, h, e);
}

static bool is_node(const struct fleet_host *h)
{
	return h->node->roles != CONFIG_BALANCER;
}

/* Read the facts of a host in a running cluster. lifeboat-onhost is run only on
 * hosts that are about to become nodes. */
static int read_running_host(struct fleet_host *h, void *arg, struct err *e)
{
	const struct preflight *j = arg;
	struct facts *f = &j->of[h->number];

	if (read_system(h, f, e) < 0 ||
	    component_has(h, components[KUBELET], &f->runs[KUBELET], e) < 0)
		return -1;
	if (f->runs[KUBELET] || !is_node(h))
		return 0;
	if (agent_bundle_send(h, j->own, e) < 0)
		return -1;
	return read_host_facts(j, h, e);
}

/* ---- checks ---- */

static uint64_t number(const struct json *j, const char *path)
{
	struct err ignored = ERR_INIT;
	uint64_t v = 0;

	(void)!json_opt_u64(j, path, &v, &ignored);
	return v;
}

static void check_disk(const struct preflight *j, size_t host,
                       const struct json *d)
{
	const char *directory = json_text(json_member(d, "folder"));
	uint64_t left = number(d, "freeBytes"), sync = number(d, "syncUs");

	if (left < 5 * GIB)
		note(j, host, left < GIB ? DIAG_ERROR : DIAG_WARNING,
		     "only %s free in %s", SHOWN_BYTES(left), directory);
	if (json_member(d, "freeInodes") != NULL &&
	    number(d, "freeInodes") < 10000)
		note(j, host, DIAG_ERROR, "only %" PRIu64 " inodes are free in "
		     "%s", number(d, "freeInodes"), directory);
	if (sync > SYNC_SLOW_US &&
	    strcmp(directory, j->of[host].etcd.data) == 0 &&
	    (j->f->hosts[host].node->roles & CONFIG_ETCD) != 0)
		note(j, host, DIAG_WARNING, "fsync on %s takes %" PRIu64 " ms; "
		     "etcd needs less than %d ms", directory, sync / 1000,
		     SYNC_SLOW_US / 1000);
}

/* With a wrong clock, certificates are not yet valid or tokens have expired. */
static void check_clock(const struct preflight *j, size_t host)
{
	int64_t skew_ms = j->of[host].skew_ms;

	if (llabs(skew_ms) > SKEW_MS)
		note(j, host,
		     llabs(skew_ms) > SKEW_BAD_MS ? DIAG_ERROR : DIAG_WARNING,
		     "the clock is %.1f s %s this machine's%s",
		     (double)llabs(skew_ms) / 1000,
		     skew_ms > 0 ? "ahead of" : "behind",
		     llabs(skew_ms) > SKEW_BAD_MS ? "; synchronize it, or "
		     "certificates and tokens will be rejected" : "");
}

static void check_machine(const struct preflight *j, size_t host,
                          const struct facts *f)
{
	bool control = (j->f->hosts[host].node->roles & CONFIG_CONTROL) != 0;
	uint64_t memory = number(f->host, "memoryBytes");

	if (control && memory < 2 * GIB)
		note(j, host, DIAG_WARNING, "only %s of memory; a control "
		     "plane node should have at least 2 GiB",
		     SHOWN_BYTES(memory));
	if (number(f->host, "swapBytes") > 0)
		note(j, host, DIAG_WARNING,
		     "swap is enabled, which can slow down etcd and pods; run "
		     "'swapoff -a' and remove it from /etc/fstab");
	if (json_lookup_flag(f->host, "cgroup2") &&
	    j->k->version.minor < CGROUP2_SINCE)
		note(j, host, DIAG_ERROR, "the host uses cgroup v2, which "
		     "kubelets before v1.%d do not support; boot it with "
		     "systemd.unified_cgroup_hierarchy=0", CGROUP2_SINCE);
}

static bool has_port(const struct json *host, uint64_t port)
{
	const struct json *all = json_member(host, "ports");
	struct err ignored = ERR_INIT;
	uint64_t v;

	for (size_t i = 0; i < json_count(all); i++)
		if (json_get_u64(json_item(all, i), "", &v, &ignored) == 0 &&
		    v == port)
			return true;
	return false;
}

/* Check for data of an earlier cluster, and for other programs on our ports. */
static void check_leftovers(const struct preflight *j, size_t host,
                            const struct facts *f)
{
	static const struct {
		unsigned role, component, port;
	} ports[] = {
		{ CONFIG_ETCD, ETCD, 2379 }, { CONFIG_ETCD, ETCD, 2380 },
		{ CONFIG_CONTROL, API_SERVER, 6443 }, { ~0U, KUBELET, 10250 },
	};
	const struct config_node *n = j->f->hosts[host].node;

	if (f->kubeadm != NULL) {
		note(j, host, DIAG_ERROR,
		     "the host is managed by kubeadm (found %s)",
		     f->kubeadm);
		return;
	}
	for (size_t i = 0; i < COUNT(ports); i++)
		if ((n->roles & ports[i].role) != 0 &&
		    !f->runs[ports[i].component] &&
		    has_port(f->host, ports[i].port))
			note(j, host, DIAG_ERROR, "port %u, which %s needs, is "
			     "in use; 'ss -ltnp' on the host shows the process",
			     ports[i].port, components[ports[i].component]);
	if (json_lookup_flag(f->host, "etcdData") && !f->runs[ETCD])
		note(j, host, (n->roles & CONFIG_ETCD) != 0 ? DIAG_ERROR
		     : DIAG_WARNING, "%.200s contains data of an earlier "
		     "cluster; move it away, or restore that cluster",
		     f->etcd.data);
}

/* Cloned machines share an ID that should be unique. */
static void check_machine_id(const struct preflight *j, size_t host)
{
	const char *own = json_text_at(j->of[host].host, "machineId");

	for (size_t i = 0; own[0] != '\0' && i < host; i++)
		if (json_is_text(j->of[i].host, "machineId", own)) {
			note(j, host, DIAG_WARNING, "/etc/machine-id is the "
			     "same as on %s; generate a new ID on cloned disks",
			     j->f->hosts[i].node->address);
			return;
		}
}

/* The kubelet is always started with Docker's cgroup driver. */
static void check_driver(const struct preflight *j, size_t host,
                         const struct facts *f)
{
	const char *have = f->system.cgroup_driver;
	const char *want = config_text(j->f->c, "services.kubelet.extra_args."
	                               "cgroup-driver");

	if (!engine_traits(j->k->engine)->is_native && have[0] != '\0' &&
	    want[0] != '\0' && strcmp(have, want) != 0)
		note(j, host, DIAG_WARNING, "the kubelet uses Docker's cgroup "
		     "driver, %s; cgroup-driver in extra_args (%s) is ignored",
		     have, want);
}

/* Check the memory limit that a kubelet sets on system.slice. */
static void check_limit(const struct preflight *j, size_t host,
                        const struct facts *f)
{
	struct reservations_limit all[RESERVATIONS_LIMITS];
	int n = reservations_limits_on(j->f->c, &j->f->c->nodes[host], all);
	uint64_t used = number(f->host, "systemBytes");
	uint64_t limit = number(f->host, "systemLimitBytes"), wanted = 0;

	for (int i = 0; i < n; i++)
		if (reservations_is_systems(&all[i]))
			wanted = (uint64_t)all[i].memory;
	/* Near the limit, programs may already be short of memory. */
	if (wanted > 0 && used > wanted / 10 * 9)
		note(j, host, DIAG_WARNING,
		     "system.slice uses %s of memory, "
		     "and the kubelet limits it to %s; raise system-reserved, "
		     "or remove it from enforce-node-allocatable",
		     SHOWN_BYTES(used), SHOWN_BYTES(wanted));
	else if (wanted == 0 && limit > 0)
		note(j, host, DIAG_WARNING,
		     "system.slice is limited to %s of memory, possibly by an "
		     "earlier kubelet; to remove the limit, run 'systemctl "
		     "set-property --runtime system.slice MemoryMax=infinity'",
		     SHOWN_BYTES(limit));
}

/* The kubelet talks to Docker through cri-dockerd from rke-tools. Versions
 * before 0.3.16 support the Docker API only up to 1.43. */
bool preflight_old_tools(const struct transport_facts *d,
                         const struct k8s_release *k, char out[PREFLIGHT_TEXT])
{
	enum { KNOWN_API = 43, NEWER_TOOLS = 108 };
	const char *image = k->images[K8S_RELEASE_TOOLS];
	struct version v;

	if (d->docker_oldest_api <= KNOWN_API ||
	    strstr(image, "/rke-tools:") == NULL ||
	    !version_of_image(image, &v) || v.major > 0 || v.minor > 1 ||
	    v.patch >= NEWER_TOOLS)
		return false;
	(void)snprintf(out, PREFLIGHT_TEXT, "Docker %s requires API version "
	               "1.%u or later, but the kubelet of Kubernetes %s uses "
	               "an older client (%.80s); set \"min-api-version\": "
	               "\"1.24\" in /etc/docker/daemon.json", d->docker_version,
	               d->docker_oldest_api, k->version.text, image);
	return true;
}

static void check_tools(const struct preflight *j, size_t host,
                        enum diag_level level)
{
	const struct transport_facts *d = &j->of[host].system;
	char text[PREFLIGHT_TEXT];

	if (!engine_traits(j->k->engine)->is_native &&
	    preflight_old_tools(d, j->k, text))
		note(j, host, level, "%s", text);
	/* Kubelets up to 1.18 use Docker's newest API version. Since Docker 25,
	 * its image descriptions lack a field that they need. */
	if (j->k->source != K8S_RELEASE_GUESS && j->k->version.minor <= 18 &&
	    strtol(d->docker_version, NULL, 10) >= 25)
		note(j, host, DIAG_WARNING,
		     "the kubelet of Kubernetes %s cannot start pods with "
		     "Docker %s; it requires Docker 24 or older",
		     j->k->version.text, d->docker_version);
}

bool preflight_wants_bridge(const struct config *c, const struct k8s_release *k)
{
	const struct network_plugin *n = network_plugin_of(c);
	struct version v;

	return n != NULL && strcmp(n->name, "flannel") == 0 &&
	       version_of_image(k->images[K8S_RELEASE_FLANNEL], &v) &&
	       (v.major > 0 || v.minor >= 26);
}

static void check_bridge(const struct preflight *j, size_t host,
                         const struct facts *f)
{
	struct err ignored = ERR_INIT;
	bool there = true;

	(void)!json_opt_bool(f->host, "bridgeFilter", &there, &ignored);
	if (!there && preflight_wants_bridge(j->f->c, j->k))
		note(j, host, DIAG_ERROR, "flannel requires the br_netfilter "
		     "kernel module; run 'modprobe br_netfilter' and add it to "
		     "a file in /etc/modules-load.d");
}

/* Check that the host can be a node, regardless of what is installed on it. */
static void check_node(const struct preflight *j, size_t host)
{
	const struct facts *f = &j->of[host];
	const struct json *disks = json_member(f->host, "disks");
	const char *arch = f->system.architecture;

	for (size_t i = 0; i < json_count(disks); i++)
		check_disk(j, host, json_item(disks, i));
	if (!is_node(&j->f->hosts[host]))
		return;
	check_machine(j, host, f);
	check_driver(j, host, f);
	check_limit(j, host, f);
	check_tools(j, host, DIAG_ERROR);
	check_bridge(j, host, f);
	if (arch[0] != '\0' && strcmp(arch, "x86_64") != 0 &&
	    strcmp(arch, "aarch64") != 0)
		note(j, host, DIAG_WARNING, "Kubernetes images are not built "
		     "for its CPU architecture (%s)", arch);
}

static void note_failure(const struct preflight *j, size_t host)
{
	const struct fleet_host *h = &j->f->hosts[host];

	if (h->err.kind != ERR_NONE)
		note(j, host, DIAG_ERROR, "%s", FLEET_REASON(h));
}

/* ---- running the checks ---- */

static int begin(struct preflight *j, struct session *session,
                 struct diag *notes, struct err *e)
{
	*j = (struct preflight){
		.f = &session->fleet,
		.k = &session->k,
		.own = &session->own,
		.notes = notes,
		.of = calloc(session->fleet.count + 1, sizeof(*j->of)),
	};
	return j->of == NULL ? err_nomem(e) : 0;
}

static void finish(struct preflight *j)
{
	for (size_t i = 0; i < j->f->count; i++)
		json_free(j->of[i].host);
	free(j->of);
}

/* An incompatible Docker on an existing node is only a warning, so that it does
 * not block work on the other nodes. */
int preflight_running(struct session *session, struct diag *notes,
                      struct err *e)
{
	struct preflight j;

	if (begin(&j, session, notes, e) < 0)
		return -1;
	(void)fleet_each(j.f, ~0U, read_running_host, &j);
	for (size_t i = 0; i < j.f->count; i++) {
		if (!j.f->hosts[i].up)
			continue;
		note_failure(&j, i);
		check_clock(&j, i);
		if (j.of[i].host != NULL)
			check_node(&j, i);
		else if (j.of[i].runs[KUBELET])
			check_tools(&j, i, DIAG_WARNING);
	}
	finish(&j);
	return 0;
}

int preflight_run(struct session *session, bool check_exposure,
                  struct diag *notes, struct err *e)
{
	struct preflight j;

	if (begin(&j, session, notes, e) < 0)
		return -1;
	(void)fleet_each(j.f, ~0U, agent_bundle_send, j.own);
	preflight_ports_free(j.f);
	(void)fleet_each(j.f, ~0U, read_all, &j);
	preflight_ports_check(j.f, check_exposure, notes);
	if (engine_traits(j.k->engine)->is_native)
		preflight_kubeadm_check(j.f, j.k, false, notes);
	for (size_t i = 0; i < j.f->count; i++) {
		note_failure(&j, i);
		if (j.of[i].host == NULL)
			continue;
		check_clock(&j, i);
		check_node(&j, i);
		check_leftovers(&j, i, &j.of[i]);
		check_machine_id(&j, i);
	}
	finish(&j);
	return 0;
}
