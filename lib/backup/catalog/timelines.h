/* timelines.h - group the snapshots and change logs of a store into timelines.
 *
 * Files with the same timeline ID (timeline.h) always belong together. Each
 * node has its own IDs, and old files have none; such files share a timeline
 * unless their fork records, revisions, Raft indexes or hashes conflict. That
 * grouping is a heuristic: a caller that combines a snapshot and a change log
 * with different IDs must compare their rows (replay.h).
 *
 * Call timelines_add() for every file, then lineage_build() once. Always call
 * timelines_clear(). */
#pragma once

#include "backup/archive/timeline.h"
#include "util/base/err.h"

struct timelines_one;

/* How certain a link between two timelines is; see lineage.h. */
enum timelines_evidence {
	TIMELINES_UNRELATED,
	TIMELINES_GUESSED,
	TIMELINES_PROVEN,
	TIMELINES_RECORDED,
};

enum timelines_order {
	TIMELINES_BY_TIME,              /* the snapshots, then the logs */
	TIMELINES_BY_FIRST,             /* revision */
	TIMELINES_BY_LAST,
	TIMELINES_ORDERS,
};

/* A snapshot, or a chain of change logs.  The texts are borrowed. */
struct timelines_item {
	const char *name, *node;
	uint64_t cluster_id;            /* 0: it belongs to no timeline */
	struct timeline_id id;
	uint64_t first, last;           /* revisions; equal in a snapshot */
	int64_t from_ms, until_ms;
	bool is_log;

	/* Change logs only. If the daemon saw etcd return to an earlier
	 * timeline, as after a rolled-back restore, the number of that
	 * timeline; otherwise 0. */
	uint32_t resumed;

	/* Snapshots only. */
	const char *address;            /* of the node; NULL or "": unknown */
	int64_t stored_ms;              /* by the store's clock; 0: unknown */
	enum timeline_origin origin;
	struct timeline_fork fork;
	uint32_t differs;               /* see timeline_differs_bit() */
	bool usable;                    /* neither damaged nor diverged */
	bool unread;                    /* it may be usable after all */
	bool restored;                  /* etcd was restored after it */
	uint64_t raft_index, keys;
	uint32_t kube_uid_crc;          /* of kube-system's UID; 0: unknown */
	uint32_t hash;                  /* 0: unknown */
	int64_t hash_compact_revision;

	/* Set by timelines_group(); NULL without a cluster ID. */
	struct timelines_one *timeline;
	bool leads;                     /* it is the first file with its ID */
	/* The files with its ID, in each order; only a leader has `head`. */
	struct timelines_item *head[TIMELINES_ORDERS], *next[TIMELINES_ORDERS];
};

struct timelines_one {
	/* The ID that is shown.  Its number is 0 when no file has an ID. */
	struct timeline_id id;
	uint64_t cluster_id;
	uint64_t first, last;           /* revisions */
	int64_t from_ms, until_ms;
	/* The usable snapshots with the lowest and the highest revision, or
	 * NULL. */
	const struct timelines_item *oldest, *newest;
	enum timeline_origin origin;
	struct timeline_fork fork;      /* the record in its snapshots */

	/* Set by lineage_build(). */
	size_t position;                /* in the list */
	int64_t order_ms;               /* `from_ms` without a slow clock */
	const struct timelines_one *parent;     /* or NULL */
	enum timelines_evidence parent_evidence;
	bool is_replaced;
	bool abandoned;                 /* one of its own nodes recorded that */
};

struct timelines {
	struct timelines_item *items;   /* in the order of timelines_add() */
	size_t item_count, item_room;
	struct timelines_item **sorted[TIMELINES_ORDERS];
	struct timelines_one **list;    /* oldest first */
	size_t count, room;
	unsigned char *replaced;        /* the table of lineage_replaced() */
	int64_t now_ms;
};
#define TIMELINES_INIT { .items = NULL }

int timelines_add(struct timelines *t, const struct timelines_item *item,
                  struct err *e) MUST_USE;
/* The first step of lineage_build(). */
int timelines_group(struct timelines *t, struct err *e) MUST_USE;
void timelines_clear(struct timelines *t);

/* Do both snapshots have a hash of the same revisions? */
bool timelines_can_compare(const struct timelines_item *a,
                           const struct timelines_item *b);
/* Does any file of `one` have that ID? */
bool timelines_has_id(const struct timelines *t,
                      const struct timelines_one *one, struct timeline_id id);
/* Did etcd start from existing data? */
bool timelines_is_restore(const struct timelines_one *one);
/* Are the files with the ID of `leader` from another Kubernetes cluster? */
bool timelines_is_other_kubernetes(const struct timelines *t,
                                   const struct timelines_one *one,
                                   const struct timelines_item *leader);
/* How many timelines have that cluster ID? */
size_t timelines_in_cluster(const struct timelines *t, uint64_t cluster_id);
