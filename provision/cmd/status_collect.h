/* status_collect.h - the facts that `cluster status` collects. */
#pragma once

#include "backup/changelog/recovery_points.h"
#include "cluster/backups/cluster_backups.h"
#include "cluster/kube/nodes.h"
#include "cluster/members/divergence.h"
#include "cluster/plan/drift.h"
#include "cluster/session/session.h"
#include "db/etcd/etcd_cluster.h"

struct status_container {
	const char *name;
	enum drift_verdict verdict;
};

/* The certificates on a host that are not those in the cluster state. */
struct host_certs {
	size_t replaced;                /* the number of such certificates */
	char first_path[160];           /* the one that expires first */
	int64_t first_end;              /* its expiry, in seconds since 1970 */
};

struct status_host {
	struct status_container containers[DESIRED_MAX];
	size_t count, as_planned;
	bool has_ca_key;                /* RKE left the CA key on this host */
	struct strvec stale_files;      /* custom files that `up` would sync */
	struct host_certs certs;        /* under kubeadm */
	struct json *daemon;            /* the daemon's status, or NULL */
	uint64_t quota;                 /* of its etcd; 0: unknown */
	bool compared;                  /* `containers` is complete */
	const struct nodes_one *node;   /* NULL: the host has no Node object */
};

struct status_collect {
	struct session session;
	struct status_host *hosts;      /* indexed by host number */
	struct divergence_one *etcd;  /* indexed by host number */
	struct etcd_cluster members;    /* as etcd reports them */
	struct nodes nodes;
	bool leaderless;                /* etcd has no leader, so the API was
	                                 * not queried */
	bool has_api;
	struct err no_api;              /* why the API is unavailable */
	struct strvec no_pods;          /* system workloads without pods */
	bool has_rke_state;             /* RKE's state, with all keys, is stored
	                                 * in the cluster */
	struct err no_balancer;         /* why the load balancer check failed */
	struct backup_set *backups;     /* on the hosts */
	const struct catalog_entry *newest;     /* verified; or NULL */
	size_t has_newest;              /* hosts with an equally new snapshot */
	struct recovery_points_spans windows;  /* merged from all hosts */
	/* The certificate that expires first, and how many `up` would
	 * reissue. */
	char first_cert[STATE_NAME + 160];
	int64_t first_end;
	size_t stale_certs;
};
#define STATUS_COLLECT_INIT { \
	.session = SESSION_INIT, .members = ETCD_CLUSTER_INIT, \
	.nodes = NODES_INIT, .no_api = ERR_INIT, .no_pods = STRVEC_INIT, \
	.no_balancer = ERR_INIT }

/* Query all hosts and members through `l->session`, which must be open.
 * Unreachable ones are recorded in `l` and are not an error. Call
 * status_collect_clear() even on failure. */
int status_collect(struct status_collect *l, struct err *e) MUST_USE;
void status_collect_clear(struct status_collect *l);

/* List the keys that grant more access than they should, one per line. They are
 * inherited from RKE and do not affect operation. */
void status_problems_access(const struct status_collect *l, struct strvec *out);
/* List the problems of the cluster, one per line. */
void status_problems(const struct status_collect *l, struct strvec *out);
