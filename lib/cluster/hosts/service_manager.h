/* service_manager.h - the interface for a host's long-running programs.
 *
 * Services are Lifeboat's own daemons and, with the RKE engine, the components.
 * An operation on a service that does not exist fails with ERR_MISSING, unless
 * its comment says otherwise. */
#pragma once

#include "cluster/plan/desired.h"
#include "cluster/plan/observed.h"
#include "util/base/buf.h"

struct fleet_host;

enum { SERVICE_LOG_COMMAND = 80 };

struct service_state {
	bool running, out_of_memory;
	int64_t exit_code;
	uint64_t restarts;
};

/* The names of all services, of those that RKE or Lifeboat created, and of the
 * containers of pods.  Call service_names_clear() even on failure. */
struct service_names {
	struct strvec all, managed, pods;
};

static inline void service_names_clear(struct service_names *n)
{
	strvec_clear(&n->all);
	strvec_clear(&n->managed);
	strvec_clear(&n->pods);
}

struct service_manager {
	MUST_USE int (*has)(struct fleet_host *h, const char *name, bool *out,
	                    struct err *e);
	MUST_USE int (*list)(struct fleet_host *h, struct service_names *out,
	                     struct err *e);
	/* Add its settings to `out`; call observed_clear() even on failure. */
	MUST_USE int (*read)(struct fleet_host *h, const char *name,
	                     struct observed *out, struct err *e);
	MUST_USE int (*state)(struct fleet_host *h, const char *name,
	                      struct service_state *out, struct err *e);
	/* Append the last lines of its output, and optionally of its errors. */
	MUST_USE int (*logs)(struct fleet_host *h, const char *name,
	                     bool with_stderr, unsigned lines, struct buf *out,
	                     struct err *e);
	/* Get the parent cgroup of new services, or "" for the default. */
	MUST_USE int (*cgroup)(struct fleet_host *h, const char **out,
	                       struct err *e);
	/* Check whether the kubelet would run this service as a static pod.
	 * NULL if that is never so. */
	bool (*is_pod)(const struct desired_container *want);
	/* For messages: get the command that shows a service's log. */
	void (*log_command)(const char *name, char out[SERVICE_LOG_COMMAND]);

	/* Create a stopped service, which is enabled if want->runs is set.
	 * `digest` covers the files that it reads. */
	MUST_USE int (*create)(struct fleet_host *h,
	                       const struct desired_container *want,
	                       const char *digest, struct err *e);
	/* Create a stopped service with a low CPU priority, no network, and a
	 * private directory at `volume`.  The run must hold a lease. */
	MUST_USE int (*create_temporary)(struct fleet_host *h, const char *name,
	                                 const char *image,
	                                 const char *const *command,
	                                 const char *volume, struct err *e);
	/* An enabled service starts at boot and whenever it exits. */
	MUST_USE int (*enable)(struct fleet_host *h, const char *name,
	                       bool enabled, struct err *e);
	/* start() and stop() succeed if the service is already in that state.
	 * stop() kills it if it has not exited after `grace_s`. */
	MUST_USE int (*start)(struct fleet_host *h, const char *name,
	                      struct err *e);
	MUST_USE int (*stop)(struct fleet_host *h, const char *name,
	                     unsigned grace_s, struct err *e);
	/* Send SIGHUP to its main process. */
	MUST_USE int (*reload)(struct fleet_host *h, const char *name,
	                       struct err *e);
	MUST_USE int (*rename)(struct fleet_host *h, const char *name,
	                       const char *to, struct err *e);
	/* Kill and remove a service, if it exists. discard() does so for a
	 * temporary service, even after a stop signal; if that fails, a later
	 * run removes the service. */
	MUST_USE int (*remove)(struct fleet_host *h, const char *name,
	                       struct err *e);
	void (*discard)(struct fleet_host *h, const char *name);
};

extern const struct service_manager service_manager_docker;
extern const struct service_manager service_manager_systemd;
