/* transport_sudo.h - the state that the files of the sudo transport share. */
#pragma once

#include <pthread.h>

#include "cluster/hosts/agent.h"
#include "cluster/hosts/host_probe.h"
#include "cluster/hosts/ssh_exec.h"

struct sudo_link {
	struct host_probe host;
	char home[64];                  /* has the bundles and scratch files */
	struct ssh_exec private_home;   /* removes `home` when it is closed */
	char digest[65];                /* of the installed bundle, or "" */
	bool activated;                 /* it is the host's current bundle */
	struct ssh_exec lock, lease, background;
	struct ssh_exec idle;           /* an agent that waits for a call */
	pthread_mutex_t idle_mutex;
	/* The same host through the Docker transport, if that works too.  Its
	 * `link` is NULL otherwise, and its `err` is set if Docker failed. */
	struct fleet_host docker;
};

static inline struct sudo_link *sudo_link_of(const struct fleet_host *h)
{
	return h->link;
}

/* Open the link's `docker`.  A run that takes the cluster lock has done so. */
void transport_sudo_open_docker(const struct fleet_host *h);

/* Start the command `words` as root.  See ssh_exec_start(). */
int transport_sudo_exec(struct ssh_exec *x, const struct fleet_host *h,
                        const char *const *words, enum wait_limit limit,
                        struct err *e) MUST_USE;
/* Remove all bundles and services' files from the host.  The services must have
 * been removed. */
int transport_sudo_uninstall(struct fleet_host *h, struct err *e) MUST_USE;

/* Install h->bundle, unless this run has done so.  With `activate`, also make
 * it the bundle that new services and the `lifeboat` command use. */
int sudo_install_bundle(struct fleet_host *h, bool activate,
                        struct err *e) MUST_USE;

/* A program that `lifeboat-onhost serve` runs; see agent_wire.h. */
struct sudo_call {
	const struct agent *agent;
	bool exclusive;                 /* see AGENT_WIRE_EXCLUSIVE */
	const struct stream_sink *output;       /* or NULL */
	/* Return as soon as the program prints something, and leave it running
	 * until `x` is closed. */
	bool background;
};

/* Send the request to the server that was started in `x`, and read the
 * response.  Errors are as for agent_run().  *out_exited is set if the program
 * has exited, with any code, and the server awaits the next call. */
int sudo_call_run(struct ssh_exec *x, const struct sudo_call *c,
                  bool *out_exited, struct err *e) MUST_USE;

/* Remove the temporary services whose run no longer holds a lease. */
int service_manager_systemd_sweep(struct fleet_host *h, struct err *e) MUST_USE;
/* Convert a path in the file system of service `name` to one in the agent's.
 * Fails with ERR_MISSING if the service does not exist. */
int service_manager_systemd_path(struct fleet_host *h, const char *name,
                                 const char *path, char out[PATH_MAX],
                                 struct err *e) MUST_USE;
