/* session.h - a connection to a cluster: its cluster.yml, its state and its
 * hosts. */
#pragma once

#include "cluster/certs/state_file.h"
#include "cluster/engine/engine.h"
#include "cluster/hosts/agent_bundle.h"
#include "cluster/hosts/tunnel_http.h"
#include "cluster/plan/k8s_release.h"
#include "cluster/plan/s3_flags.h"

struct session {
	const char *file;               /* cluster.yml; owned by the caller */
	/* This and the next five fields are set by the caller before the first
	 * call. */
	struct reporter events;
	const struct s3_flags *store;           /* S3 options, or NULL */
	/* Use the engine that cluster.yml requests, even if the state has the
	 * other one. */
	bool may_migrate;
	/* Remove the flags that were added to static pods by hand. */
	bool removes_flags;
	/* The caller prints the warning of k8s_release_warning() itself. */
	bool defer_warning;
	/* Report damaged snapshots, but do not mark them as damaged. */
	bool dry_run;
	struct config c;
	struct k8s_release k;
	struct fleet fleet;
	struct state state;             /* empty until the keys are read */
	struct file_contents contents;
	struct tunnel_http_identity id;
	struct agent_bundle own;
	bool owns;                      /* every connected host belongs to this
	                                 * cluster or to none */
};
#define SESSION_INIT \
	{ \
		.c = CONFIG_INIT, .k = K8S_RELEASE_INIT, .fleet = FLEET_INIT, \
		.state = STATE_INIT, .contents = FILE_CONTENTS_INIT, \
		.id = TUNNEL_HTTP_IDENTITY_INIT, .own = AGENT_BUNDLE_INIT \
	}

/* Read cluster.yml, without contacting hosts or writing anything. Call
 * session_close() even on failure. */
int session_read(struct session *s, const char *file, struct err *e) MUST_USE;
/* Connect to the hosts, some of which may be down, and locate Lifeboat's image.
 * If cluster.yml has no Kubernetes version or an unknown one, the running
 * version is used, or else that of the state if it has been read. With
 * o->changes, the cluster is locked first (cluster_lock.h) and the hosts must
 * belong to that state (ownership.h). */
int session_connect(struct session *s, const struct fleet_options *o,
                    struct err *e) MUST_USE;
/* Only connect to the nodes of s->c; see cluster/unmanaged/unmanaged.h. */
int session_connect_unmanaged(struct session *s, const struct fleet_options *o,
                              struct err *e) MUST_USE;
/* Plan new etcd members with the version that the existing ones run, since only
 * `cluster up` checks an upgrade. The member on `except`, which may be NULL, is
 * ignored. */
int session_keep_running_etcd(struct session *s,
                              const struct fleet_host *except,
                              struct err *e) MUST_USE;
/* Load the administrator's certificate from s->state, whose file is `path`. */
int session_log_in(struct session *s, const char *path, struct err *e) MUST_USE;
/* Add the certificates and nodes that s->state lacks, and the target Kubernetes
 * version. Then write the state and the administrator's kubeconfig, before any
 * host receives them. `path` is where the state was read from, or "" if it has
 * no file yet; it is set to the current location. */
int session_settle(struct session *s, enum cert_key key,
                   char path[STATE_FILE_PATH], struct err *e) MUST_USE;
/* Save s->state after a change that does not affect certificates. */
int session_save(struct session *s, struct err *e) MUST_USE;
/* Read the state and cluster.yml, connect and log in. Fails with ERR_MISSING if
 * either file is missing. */
int session_open(struct session *s, const char *file,
                 const struct fleet_options *o, struct err *e) MUST_USE;
/* Find the etcd host with that address or name; fails unless it is
 * connected. */
int session_etcd_host(struct session *s, const char *name,
                      struct fleet_host **out, struct err *e) MUST_USE;
struct engine_cluster session_for_engine(const struct session *s);
void session_close(struct session *s);
