/* world.h - the state of the fake cluster: its hosts, etcd and the API objects.
 *
 * The fake replaces everything at the far end of the SSH connections, so the
 * real commands, transport and engines run in a unit test without root.
 *
 *	scenario.c  runs a command, and injects a fault at each of its calls
 *	wire.c      replaces SSH and HTTP
 *	clock.c     replaces the clock and threads
 *	docker.c    a host's Docker daemon
 *	agent.c     Lifeboat's programs on a host
 *	kubeadm.c   kubeadm, the kubelet service and static pods
 *	unmanaged.c the same components, for commands with --ssh
 *	etcd.c      members, learners, quorum and leadership
 *	api.c       the API server and the health endpoints
 *	checks.c    checks that several tests share
 *
 * `struct world` owns no memory, so assigning it saves or restores the whole
 * cluster.  Its strings come from world_keep(). */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "util/base/buf.h"
#include "util/files/dir_swap.h"

enum {
	HOSTS = 6, CONTAINERS = 20, FILES = 128, SWAPS = 6, ETCDS = 8,
	OBJECTS = 40,
	KUBEADM_COMPONENTS = 5,
	ETCD_QUOTA = 1 << 30,
	STARTUP_MS = 100,               /* until a process is healthy */
	REPORT_MS = 5 * STARTUP_MS,     /* and then until a kubelet reports */
};

/* A component with this flag exits right after it starts. */
#define CRASH_FLAG "fake-crash"

/* A Docker container, a static pod or the kubelet service. */
struct process {
	const char *name;               /* NULL: it does not exist */
	const char *component;          /* the name that it was created with */
	const char *config;             /* Docker's "Config", or a manifest */
	const char *host_config;        /* "HostConfig", without its braces */
	const char *labels;
	const char *output;             /* of a helper that has exited */
	int64_t healthy_at_ms;
	int exit_code;
	unsigned starts;
	bool runs, starts_at_boot;
	bool attached;                  /* removed when the command exits */
};

struct kubeadm_component {
	struct process live;
	const char *staged, *previous;  /* manifests, or NULL */
	bool hidden;                    /* stopped by a command with --ssh */
};

struct file {
	const char *path, *data;
	unsigned mode, uid, gid;
};

/* The contents of an etcd data directory. */
struct etcd_data {
	uint64_t cluster_id;            /* 0: the directory is empty */
	uint64_t member_id, revision, keys, hash;
	uint64_t writes;                /* one bit for each world_write() */
};

struct swap {
	const char *id;                 /* NULL: unused */
	enum dir_swap_phase phase;
	struct etcd_data new, old;
	bool used;                      /* `new` has been swapped in */
};

/* Problems that a test can give a host. */
enum trouble {
	UNREACHABLE = 1 << 0,           /* by SSH; its components still run */
	DISK_FULL = 1 << 1,
	STAGES_OTHER_DATA = 1 << 2,     /* and reports that data's hash */
	CORRUPTS_STAGED_DATA = 1 << 3,  /* but reports the expected hash */
	ETCD_CRASHES = 1 << 4,
	SNAPSHOT_FAILS = 1 << 5,
	NODE_STAYS_UNREADY = 1 << 6,    /* once its kubelet has restarted */
	KUBEADM_MISSING = 1 << 7,
	KUBEADM_REJECTS_CONFIG = 1 << 8,
	KUBEADM_BREAKS_PODS = 1 << 9,
	KUBEADM_REJECTS_TOKENS = 1 << 10,
	KUBEADM_CANNOT_READ_SECRETS = 1 << 11,
	LEARNER_STAYS_BEHIND = 1 << 12,
	CPU_RESERVED = 1 << 13,         /* pods can request only 600m */
	POD_IS_UNMANAGED = 1 << 14,     /* no controller would recreate it */
	API_DENIES_TOKENS = 1 << 15,
	API_DENIES_PODS = 1 << 16,
	NAMESPACE_TERMINATES = 1 << 17, /* that of the host's pod */
	ETCD_AWAITS_QUORUM = 1 << 18,   /* before it reports its status */
	FORCES_NEW_CLUSTER = 1 << 19,   /* a flag of its etcd */
	API_USES_REMOTE_ETCD = 1 << 20, /* and has a lease there */
	USES_SWAP = 1 << 21,
	LOG_DISK_FULL = 1 << 22,
	API_LOADS_RBAC = 1 << 23,       /* denies the next list of Nodes */
};

struct host {
	const char *roles;              /* as in cluster.yml, or NULL */
	unsigned troubles;
	const char *packages;           /* their version; NULL: the usual */
	const char *platform;           /* more members for `kubeadm programs`,
	                                 * each followed by a comma; or NULL */
	const char *pause;              /* containerd's pause image, or NULL */
	bool lacks_pause;
	bool has_image;                 /* Lifeboat's own */
	bool has_pod;                   /* one that a drain evicts */
	struct process containers[CONTAINERS];
	struct kubeadm_component kubeadm[KUBEADM_COMPONENTS];
	struct file files[FILES];
	struct etcd_data data;
	int64_t heartbeat_ms;           /* in its Node's status */
	uint64_t db_size;
	bool db_is_full;                /* has no free pages */
	struct swap swaps[SWAPS];
	bool stages_files, has_restored_files;  /* as with --with-files */
	const char *encryption;         /* of an unmanaged API server */
	const char *snapshot_dir;       /* a local directory, or NULL */
	unsigned snapshots_taken, snapshots_verified;
};

struct etcd_member {
	uint64_t id;                    /* 0: the host has no member */
	bool started, learner;
};

/* One etcd cluster.  Every restore creates another. */
struct etcd {
	uint64_t id, last_member_id;
	uint64_t alarm;                 /* the member that raised one, or 0 */
	bool no_space, compacted;       /* the NOSPACE alarm; no history */
	struct etcd_member members[HOSTS];
	int leader;                     /* a host number */
	unsigned elections;             /* leaders that were simply stopped */
	int64_t elected_at_ms;          /* there is no leader until then */
};

struct object {
	const char *path, *json;
};

struct world {
	struct host hosts[HOSTS];
	struct etcd etcds[ETCDS];
	struct object objects[OBJECTS];
	const char *cluster_yml, *state_file;   /* on the operator's machine */
	const char *proxy;              /* overrides kube-proxy's DaemonSet */
	unsigned lock_quorum;           /* hosts that a command must lock */
	uint64_t writes;                /* all that etcd has acknowledged */
	const char *violation;          /* the first broken invariant */
};

extern struct world world;
extern int64_t world_now_ms;

/* Return a NUL-terminated copy that lasts forever and is shared with child
 * processes.  Equal contents give the same pointer. */
const char *world_keep(const void *data, size_t len);
__attribute__((format(printf, 1, 2)))
const char *world_text(const char *fmt, ...);
/* The length of a result of these two functions. */
size_t world_length(const char *kept);
/* A slot for a value that is computed from such a result; NULL at first. */
const char **world_note(const char *kept);

/* Host `i` has the address 192.0.2.(i + 1) and the name node(i + 1). */
int world_number(const struct host *h);
/* Return the host whose address is the first in `text`, or NULL. */
struct host *world_host_at(const char *text);

/* Record a broken invariant, which fails the test. */
__attribute__((format(printf, 1, 2)))
void world_violate(const char *fmt, ...);
/* Call this before any change to the cluster; it needs the cluster lock. */
void world_require_lock(const char *change);

/* ---- processes ---- */

struct process *world_container(struct host *h, const char *name);
struct kubeadm_component *world_kubeadm(struct host *h, const char *name);
/* Return the running instance of a component under either engine, or NULL. */
struct process *world_running(struct host *h, const char *component);
bool world_is_healthy(struct host *h, const char *component);
/* Count the hosts on which the component is healthy. */
unsigned world_count_healthy(const char *component);
/* Check whether kubeadm runs the component. */
bool world_by_kubeadm(struct host *h, const char *component);
void world_start(struct host *h, struct process *p);
void world_stop(struct host *h, struct process *p);
/* Stop a component as if it had crashed, or as if its host had no power. */
void world_crash(struct host *h, const char *component);
/* Return the value of "--flag=value" in a process's command, or "". */
const char *world_flag(const struct process *p, const char *flag);

/* ---- files and objects ---- */

struct file *world_file(struct host *h, const char *path);
/* Returns false if the host already has this file. */
bool world_write_file(struct host *h, struct file f);
/* Check whether `path` is `directory` or is inside it. */
bool world_is_below(const char *path, const char *directory);
/* Return the JSON of an API object, or NULL. */
const char *world_object(const char *path);
/* Create or replace an API object, or delete it if `json` is NULL. */
void world_put_object(const char *path, const char *json);

/* ---- etcd (etcd.c) ---- */

/* Return the cluster that the host's data belongs to, or NULL. */
struct etcd *world_etcd_of(const struct host *h);
bool world_has_quorum(const struct etcd *c);
/* Return the first cluster that has quorum, or NULL. */
struct etcd *world_live_etcd(void);
/* Check whether the host runs a healthy voting member of `c`. */
bool world_votes(const struct etcd *c, int host);
unsigned world_count_members(const struct etcd *c);
/* Let a client write to etcd, and return the bit of that write, or 0 without
 * quorum.  A command that deletes its last copy fails the test. */
uint64_t world_write(void);
/* The writes that the voting members serve, and those that any host stores. */
uint64_t world_served_writes(void);
uint64_t world_stored_writes(void);
