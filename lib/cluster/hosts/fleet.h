/* fleet.h - connect to the hosts of a cluster.yml and run steps on them in
 * parallel.
 *
 * An unreachable host stays in the list with its error, and is never dropped
 * from the configuration that the other hosts receive. */
#pragma once

#include "cluster/config/config.h"
#include "cluster/hosts/image_store.h"
#include "cluster/hosts/service_manager.h"
#include "cluster/hosts/ssh.h"
#include "cluster/hosts/transport.h"
#include "util/files/temp_dir.h"
#include "util/formats/json.h"

/* The SSH tunnels to each host. The socket in `dir` is named by this number. */
enum fleet_tunnel {
	FLEET_DOCKER, FLEET_ETCD, FLEET_ETCD_PEER, FLEET_API, FLEET_CONTROLLER,
	FLEET_SCHEDULER, FLEET_KUBELET, FLEET_PROXY, FLEET_CONTROLLER_TLS,
	FLEET_SCHEDULER_TLS,
	FLEET_TUNNELS,
};

struct fleet_host {
	const struct config *config;
	const struct config_node *node;
	size_t number;                  /* index in cluster.yml */
	struct ssh ssh;
	const struct transport *transport;
	const struct service_manager *services;
	const struct image_store *images;
	void *link;                     /* private to the three interfaces
	                                 * above */
	const volatile sig_atomic_t *stop;      /* or NULL */
	const struct agent_bundle *bundle;      /* see fleet_options */
	char dir[96];                   /* directory of its sockets */
	char run_id[16];                /* random; unique to this run */
	bool exclusive;                 /* the run takes the cluster lock */
	bool probe_failed;              /* see transport_choice_confirm() */
	enum engine_id engine;          /* kubeadm, if the host may have kubeadm
	                                 * components */
	struct json *look;              /* cached by kubeadm_host_look() */
	bool look_is_stale;             /* it has outdated component states */
	char architecture[32];          /* as in `uname -m`; "": unknown */
	bool up;
	struct err err;                 /* why it is down or a step failed */
};

struct fleet_options {
	unsigned roles;                 /* connect only to these; 0: all */
	bool accept_new;                /* accept unknown SSH host keys */
	bool changes;                   /* take the cluster lock */
	/* The cluster is being removed, so locking a minority of the hosts is
	 * enough. */
	bool removes;
	enum engine_id engine;          /* of the nodes; see fleet_host */
	const volatile sig_atomic_t *stop;
	/* For hosts without Docker, where every operation needs the agent.  It
	 * is not read before fleet_open() returns. */
	const struct agent_bundle *bundle;
};

struct fleet {
	const struct config *c;
	struct fleet_options options;
	struct fleet_host *hosts;
	size_t count;
	struct temp_dir dir;            /* parent of the socket directories */
};
#define FLEET_INIT { .dir = TEMP_DIR_INIT }

/* Connect to all nodes. Fails only if the local setup fails; check `up` and
 * `err` of each host. Release with fleet_close(). */
int fleet_open(struct fleet *f, const struct config *c,
               const struct fleet_options *o, struct err *e) MUST_USE;
void fleet_close(struct fleet *f);
/* Discard h->look, after a change to the host. */
void fleet_forget_look(struct fleet_host *h);

/* Run `step` in parallel on each host that is up and has one of `roles`, and
 * return the number of failures. A host that fails keeps the error in `err` and
 * is skipped by later steps. */
typedef int (*fleet_step)(struct fleet_host *h, void *arg, struct err *e);
size_t fleet_each(struct fleet *f, unsigned roles, fleet_step step, void *arg);
/* Like fleet_each(), but fail with the first error, if there is one. */
int fleet_all(struct fleet *f, unsigned roles, fleet_step step, void *arg,
              struct err *e) MUST_USE;
/* Like fleet_each(), but only on host `i`. */
size_t fleet_one(struct fleet *f, size_t i, unsigned roles, fleet_step step,
                 void *arg);
/* Clear the errors of connected hosts so that later steps, such as a cleanup,
 * run on them again. */
void fleet_clear_errors(struct fleet *f);
/* Return the next connected host that has one of `roles`, or NULL.  Start with
 * `last` set to NULL. */
struct fleet_host *fleet_next(const struct fleet *f, unsigned roles,
                              const struct fleet_host *last);
/* Count the connected hosts that have one of `roles`. */
unsigned fleet_count(const struct fleet *f, unsigned roles);
/* The ERR_TEXT() of the host's error, without the address prefix. */
#define FLEET_REASON(h) \
	err_skip_context(ERR_TEXT(&(h)->err), (h)->node->address)
/* Copy the first error of a host with one of `roles` to `e` and return -1, or
 * return 0 if there is none. */
int fleet_failure(const struct fleet *f, unsigned roles,
                  struct err *e) MUST_USE;
/* Add `hint`, which says how to continue without a lost host, to the error of
 * fleet_failure(), but only if none of the failed hosts responded.  A host that
 * responded may have the newest data, and may still serve it.  Returns -1. */
int fleet_hint_lost(const struct fleet *f, unsigned roles, const char *hint,
                    struct err *e);
