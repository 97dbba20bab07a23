/* defrag.h - free the space in a running etcd, and clear its NOSPACE alarm.
 *
 * The steps are: take a snapshot; compact the history that the snapshot holds;
 * defragment one member at a time, with the leader last and a health check of
 * all members after each; and disarm the alarm.  Every step can be repeated, so
 * the next run completes an interrupted one. */
#pragma once

#include "cluster/hosts/reporter.h"
#include "db/etcd/etcd_discovery.h"

struct defrag_member {
	char name[ETCD_CLIENT_URL_MAX];
	struct etcd_client *client;     /* for this member only */
	struct etcd_maintenance_status is;
	uint64_t quota;                 /* 0: unknown */
	bool done, space_unknown;
};

struct defrag {
	/* Set by the caller. */
	const struct reporter *events;
	bool dry_run;
	const char *host_root;          /* see distro_root() */
	/* Takes the snapshot, and fails if the members differ; NULL skips the
	 * step.  It is called again after ERR_REMOTE or ERR_REFUSED. */
	int (*snapshot)(void *arg, struct err *e);
	/* Gets the free space on the disk of the member's data directory.
	 * Returns 1, or 0 if that disk is out of reach, or -1. */
	int (*free_space)(void *arg, const struct defrag_member *m,
	                  uint64_t *out_bytes, struct err *e);
	void *arg;
	/* Private; must be zero at first. */
	struct defrag_member members[ETCD_DISCOVERY_MEMBERS];
	size_t count;
	struct etcd_client *learners[ETCD_DISCOVERY_MEMBERS];
	size_t learner_count;
	const struct etcd_client_options *options;      /* or NULL */
	struct etcd_cluster listed;
	char summary[160];              /* the result of defrag_run() */
};

/* Add a member, and take ownership of its client.  A NULL client is a failure
 * that `e` already describes. */
int defrag_add(struct defrag *d, const char *name, struct etcd_client *client,
               struct err *e) MUST_USE;
/* Add all voting members of the cluster at these endpoints.  `o` is
 * borrowed until defrag_close(). */
int defrag_discover(struct defrag *d, const struct etcd_client_options *o,
                    struct err *e) MUST_USE;
/* Fails with ERR_REFUSED before any change unless all voting members have been
 * added, are healthy and have disk space, and with ERR_CORRUPT if there is a
 * CORRUPT alarm.  If the current keys alone exceed the quota, or a learner is
 * full, the alarm stays and the error is ERR_REFUSED. */
int defrag_run(struct defrag *d, struct err *e) MUST_USE;
void defrag_close(struct defrag *d);

/* A step of defrag_run().  etcd cannot defragment a learner, but a full learner
 * blocks the writes of the whole cluster.  Warn about each learner, and fail
 * with ERR_REFUSED if one is full.  A learner whose size or quota is unknown
 * counts as full if it has raised the alarm. */
int defrag_learner_check(const struct defrag *d, struct err *e) MUST_USE;
