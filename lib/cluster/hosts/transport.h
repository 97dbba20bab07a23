/* transport.h - the interface for running Lifeboat's programs on a host,
 * reading its files and locking it.
 *
 * A run can hold two things on a host.  The cluster lock excludes other runs
 * that would change the cluster.  A lease excludes none: it shows other runs
 * that this run's programs and temporary services are still in use.
 *
 * transport_choice_open() chooses the implementation.  Calls block, and only
 * one thread at a time may use a host. */
#pragma once

#include "util/base/buf.h"
#include "util/base/stream.h"

struct agent;
struct agent_bundle;
struct fleet_host;
struct reporter;

/* Values that the host does not report are "" or 0. */
struct transport_facts {
	int64_t now_ns;                 /* the host's wall clock */
	char architecture[32];          /* as in `uname -m` */
	char cgroup_driver[32], docker_root[256], docker_version[32];
	unsigned docker_oldest_api;     /* the oldest API 1.x that it accepts */
};

enum { TRANSPORT_LOCK_ID = 65, TRANSPORT_HOLDER = 200 };

struct transport_lock {
	bool exists, is_this_run;
	bool idle;                      /* not yet or no longer held */
	char id[TRANSPORT_LOCK_ID];     /* differs each time it is taken */
	char holder[TRANSPORT_HOLDER];  /* for messages */
};

struct transport {
	const char *name;               /* for messages */
	/* open() follows the SSH login; if it fails, the host is down.  close()
	 * releases the lock and the lease, and accepts an unopened host. */
	MUST_USE int (*open)(struct fleet_host *h, struct err *e);
	void (*close)(struct fleet_host *h);
	MUST_USE int (*facts)(struct fleet_host *h, struct transport_facts *out,
	                      struct err *e);
	/* Send the bundle, unless the host has it.  It is required to run
	 * programs, to take the lock or a lease, and to read files other than
	 * through a service. */
	MUST_USE int (*install)(struct fleet_host *h,
	                        const struct agent_bundle *bundle,
	                        struct err *e);

	/* See agent_run(). */
	MUST_USE int (*run)(struct fleet_host *h, const struct agent *o,
	                    struct buf *output, struct err *e);
	/* Start a program in the background; a run has at most one on each
	 * host.  It must print something once it is ready.  stop() also
	 * releases the lease and removes orphans. */
	MUST_USE int (*start)(struct fleet_host *h, const struct agent *o,
	                      struct err *e);
	MUST_USE int (*stop)(struct fleet_host *h, struct err *e);

	/* `in` names the service in whose file system the paths are resolved;
	 * NULL selects the agent's.  read() streams a file or directory as a
	 * tar archive, or fails with ERR_MISSING.  find() sets *out to the
	 * index of the first of `n` paths that exists, or to -1. */
	MUST_USE int (*read)(struct fleet_host *h, const char *in,
	                     const char *path, const struct stream_sink *tar,
	                     struct err *e);
	MUST_USE int (*find)(struct fleet_host *h, const char *in,
	                     const char *const *paths, int n, int *out,
	                     struct err *e);

	/* Take the host's part of the cluster lock, or fail with ERR_BUSY.  The
	 * host releases it when this process exits, even if it is killed.
	 * unlock() does nothing if this run does not hold it. */
	MUST_USE int (*lock)(struct fleet_host *h, struct err *e);
	MUST_USE int (*unlock)(struct fleet_host *h, struct err *e);
	MUST_USE int (*read_lock)(struct fleet_host *h,
	                          struct transport_lock *out, struct err *e);
	/* Try to remove an abandoned lock, if it still has that ID. */
	void (*break_lock)(struct fleet_host *h, const char *id);

	/* Take a lease, unless the run has one. */
	MUST_USE int (*lease)(struct fleet_host *h, struct err *e);
	/* Remove the programs and temporary services that killed runs left on
	 * the host. If h->exclusive is set, the caller must hold the cluster
	 * lock. Fails if these orphans cannot be listed, or if a program of the
	 * previous lock holder may still be changing the host. Other orphans
	 * that cannot be removed must not block a restore: they are left to the
	 * next run, with a warning unless `events` is NULL. */
	MUST_USE int (*remove_orphans)(struct fleet_host *h,
	                               const struct reporter *events,
	                               struct err *e);
};

extern const struct transport transport_docker, transport_sudo;
