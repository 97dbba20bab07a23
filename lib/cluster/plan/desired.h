/* desired.h - the containers that each node should run.
 *
 * Names, images, directories and flags follow RKE, so that RKE clusters can be
 * adopted; deviations are explained where they are made. Under kubeadm, the
 * components have the same names and flags, except for file paths. */
#pragma once

#include "cluster/config/config.h"
#include "cluster/plan/k8s_release.h"
#include "util/base/strvec.h"
#include "util/base/version.h"

/* The images with Lifeboat's programs, built by hosts/agent_bundle.c. */
#define DESIRED_OWN_IMAGE "lifeboat:" LIFEBOAT_VERSION
#define DESIRED_PROBE_IMAGE "lifeboat-probe:" LIFEBOAT_VERSION

/* Containers that rollout/ manages outside the per-node lists. */
#define DESIRED_NETWORK "lifeboat-network"
#define DESIRED_BALANCER "lifeboat-balancer"
#define DESIRED_BALANCER_FILES "/etc/kubernetes/lifeboat/balancer"

/* The container whose volume provides the etcd binaries, and etcd's path in
 * it. */
#define DESIRED_PROGRAMS "lifeboat-etcd"
#define DESIRED_ETCD "/usr/local/bin/etcd"

/* The daemon's configuration file, rendered by node_files_render.c. */
#define DESIRED_SNAPSHOTD "/etc/kubernetes/lifeboat/snapshotd.yml"

/* The label that holds the digest of all files that a component reads. */
#define DESIRED_DIGEST "lifeboat.files"
/* The systemd slice for everything that Lifeboat starts on a host. */
#define DESIRED_SLICE "lifeboat.slice"

/* The script that creates the cgroups named in the kubelet's flags. */
#define DESIRED_GROUPS "/etc/kubernetes/lifeboat/groups.sh"

enum { DESIRED_MAX = 12 };

/* How a component runs on its host. */
enum desired_kind {
	DESIRED_CONTAINER,              /* a Docker container */
	DESIRED_POD,                    /* a static pod */
	DESIRED_SERVICE,                /* a systemd service */
	DESIRED_DAEMON_SET,             /* a DaemonSet; nothing on the host */
};

struct desired_container {
	const char *name;
	enum desired_kind kind;
	char image[160];
	/* The program, then its flags sorted by name. Docker appends `args` to
	 * the entrypoint. Other kinds have the whole command in `args`; for a
	 * service, the entrypoint is a command to run first. */
	struct strvec entrypoint, args, env, binds;
	struct strvec files;            /* required files that no flag names */
	const char *volumes_from;       /* or NULL */
	const char *volume;             /* image directory to export; NULL if
	                                 * the image declares it */
	char user[32];                  /* "UID:GID", or "" */
	bool host_network, host_pid, privileged;
	bool runs;                      /* false: created but never started */
	bool low_priority;              /* yields to the other containers */
	bool confined;                  /* keeps only root's capability to read
	                                 * and write all files */
	bool known_kubeadm;             /* the flags that kubeadm adds are
	                                 * known, so any other is drift */
	char health[80];                /* health check URL */
};

static inline enum engine_id desired_engine(const struct desired_container *c)
{
	return c->kind == DESIRED_CONTAINER ? ENGINE_RKE : ENGINE_KUBEADM;
}

struct desired {
	struct desired_container list[DESIRED_MAX];
	size_t count;
};

/* List the containers of node number `node` in start order. Call
 * desired_clear() on `out` even on failure. */
int desired_node(const struct config *c, const struct k8s_release *k,
                 size_t node, struct desired *out, struct err *e) MUST_USE;
/* Likewise, but without the node's own `services`. */
int desired_shared(const struct config *c, const struct k8s_release *k,
                   size_t node, struct desired *out, struct err *e) MUST_USE;
void desired_clear(struct desired *d);
/* Return the named container, or NULL. */
struct desired_container *desired_find(const struct desired *d,
                                       const char *name);
/* Like observed_flag(). */
const char *desired_flag(const struct desired_container *c, const char *flag);
/* The components that kubeadm can install, in start order; NULL-terminated. */
extern const char *const desired_components[];
bool desired_is_component(const char *name);
