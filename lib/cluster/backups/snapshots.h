/* snapshots.h - list, select and fetch a cluster's snapshots from its etcd
 * hosts and object store.
 *
 * lifeboat-snapshotd supplies the details of the snapshots on each host. An
 * unverified file is listed with only what its name and size show. */
#ifndef BACKUPS_SNAPSHOTS_H
#define BACKUPS_SNAPSHOTS_H

#include "backup/catalog/catalog.h"
#include "cluster/plan/node_files_s3.h"
#include "cluster/session/session.h"
#include "util/files/atomic_file.h"

#define SNAPSHOTS_DIR "/opt/rke/etcd-snapshots"

struct snapshots_one {
	size_t host;                    /* index in cluster.yml; the store has
	                                 * the index `hosts` */
	const char *where;              /* address of the host or store */
	const char *name;               /* file name */
	const char *state, *note;       /* "verified", "damaged", ... */
	const char *exemption;          /* why retention keeps it, or "" */
	const char *spared;             /* `exemption` in the wording of older
	                                 * releases */
	int64_t taken;                  /* seconds since 1970 */
	uint64_t revision, bytes;       /* revision 0: unknown */
	uint64_t cluster_id;            /* 0: unknown */
	uint64_t history;               /* see recency_history(); 0: unknown */
	const char *node;               /* the node that took it */
	struct timeline_id timeline;    /* as recorded in the file */
	enum timeline_origin origin;
	_Bool restored;                 /* etcd was restored afterwards */
	uint64_t raft_index, keys, timeline_differs;
	uint32_t hash;                  /* of its data; 0: unknown */
	int64_t compact_revision;       /* at the time of `hash` */
	_Bool early;                    /* its consistency check is pending */
	_Bool quorum;                   /* confirmed by a quorum of members */
	_Bool pinned;
};

struct snapshots {
	struct snapshots_one *list;     /* oldest first */
	size_t count;
	struct json **of;               /* listings, by host number */
	size_t hosts;
	size_t unknown;                 /* etcd hosts that gave no listing */
	struct store *store;
	struct catalog stored;
	/* "WHERE NAME" of snapshots that already failed, which "latest" skips;
	 * or NULL. */
	const struct strvec *bad;
	char address[NODE_FILES_S3_ADDRESS];
};
#define SNAPSHOTS_INIT { .list = NULL }

/* Return the host's snapshot directory, or "" if it has none. */
const char *snapshots_dir(const struct fleet_host *h);

/* List the snapshots of all etcd hosts in parallel. A host that fails keeps its
 * error in the fleet. Call snapshots_clear() even on failure. */
int snapshots_read(struct snapshots *out, struct session *session,
                   struct err *e) MUST_USE;
/* Add the snapshots in the object store, if there is one. An unreachable store
 * is only a warning, because it may be accessible from the hosts only. */
void snapshots_add_store(struct snapshots *s, const struct session *session);
void snapshots_clear(struct snapshots *s);

/* Check whether both hold the same data; false if that is unknown. */
_Bool snapshots_is_same(const struct snapshots_one *a,
                        const struct snapshots_one *b);
/* Count the hosts that have a good snapshot about as recent as `as`. Each host
 * takes its own snapshots. */
size_t snapshots_hosts(const struct snapshots *s,
                       const struct snapshots_one *as);
/* Find a snapshot by file name, with or without its extension. If several have
 * that name, the newest verified one is chosen. "latest" is the newest snapshot
 * that is verified or awaits its check at etcd's next compaction, preferring
 * the running cluster (recency.h). Fails with ERR_MISSING, or with ERR_REMOTE
 * if a host that could not be queried may have it. */
int snapshots_find(const struct snapshots *s, const char *name,
                   const struct snapshots_one **out, struct err *e) MUST_USE;
/* Like snapshots_find(), but also search the object store if it may have a
 * better match. If a host has the snapshot, an unreachable store is only a
 * warning. */
int snapshots_search(struct snapshots *s, const struct session *session,
                     const char *name, const struct snapshots_one **out,
                     struct err *e) MUST_USE;

/* Group the snapshots into timelines, with one item per entry of `s->list`.
 * Snapshots of other clusters that share the store get no timeline. Call
 * timelines_clear() even on failure. */
int snapshots_timelines(const struct snapshots *s, struct timelines *out,
                        struct err *e) MUST_USE;
/* Fails as timeline_select_check_loss() does. */
int snapshots_check_loss(const struct snapshots *s, struct err *e) MUST_USE;
/* Find the newest good snapshot of the named timeline, or of the current one if
 * `timeline` is NULL. Fails as timeline_select() does. */
int snapshots_select(const struct snapshots *s, const char *timeline,
                     const struct snapshots_one **out, struct err *e) MUST_USE;

/* Download the snapshot into the open file `to`. */
int snapshots_fetch(const struct snapshots *s, struct session *session,
                    const struct snapshots_one *from, struct atomic_file *to,
                    struct err *e) MUST_USE;

#endif
