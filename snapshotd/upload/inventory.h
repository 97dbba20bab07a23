/* inventory.h - what a restore could get from a destination now.
 *
 * The inventory uses the same search as a restore (recovery_path.h), but reads
 * only the listing and the ends of files, and needs no key.  It has no
 * pointers, so a child process can leave it in shared memory. */
#pragma once

#include "backup/changelog/changelog_links.h"
#include "backup/changelog/recovery_points.h"
#include "backup/changelog/unsigned_files.h"
#include "backup/verify/drill_receipts.h"
#include "snapshotd/upload/other_cluster.h"

enum {
	INVENTORY_NODES = 16, INVENTORY_MARKS = 300, INVENTORY_TIMELINES = 8,
	INVENTORY_TEXT = 320,
};

/* What a store holds along the time axis.  The lists have the newest items. */
struct inventory_history {
	struct recovery_points_spans spans;
	struct inventory_mark {
		int64_t taken;
		enum verdict verdict;
	} snapshots[INVENTORY_MARKS];
	size_t snapshot_count;
	int64_t timelines_ms[INVENTORY_TIMELINES];      /* all but the first */
	size_t timeline_count;
};

/* A node with backups of the timeline, or an etcd member without any. */
struct inventory_node {
	char name[NAME_NODE_MAX + 1];
	char member[64];
	/* Of its newest usable snapshot; 0 if there is none. */
	int64_t snapshot_at;
	enum verdict verdict;
	struct recipients recipients;
	struct catalog_node files;
	/* Of its newest change log chain; `until_ms` is 0 if there is none. */
	uint64_t after, last;
	int64_t until_ms;
	bool is_damaged;
	bool is_active;                 /* it keeps up with the other nodes */
};

struct inventory {
	bool is_recoverable;
	bool is_partial;                /* old files were not listed */
	/* Why it is not, or why a later state is out of reach; or "". */
	char problem[INVENTORY_TEXT];
	/* Why "latest" does not select this node's timeline, or "". */
	char not_latest[INVENTORY_TEXT];
	char base[STORE_NAME_MAX + 1];  /* the snapshot that a restore reads */
	/* The newest state, and the newest usable snapshot. */
	uint64_t revision;
	int64_t until_ms, snapshot_at;
	struct recipients recipients;
	struct inventory_history history;
	struct inventory_node nodes[INVENTORY_NODES];   /* sorted by name */
	size_t node_count;
	char other_cluster[OTHER_CLUSTER_TEXT];         /* "": there is none */
	struct unsigned_files foreign;
	struct drill_receipts drills;
	char drills_error[INVENTORY_TEXT];      /* why they are unknown */
};

struct inventory_options {
	/* A snapshot of this node's timeline, which the store need not have.
	 * With NULL, the timeline is that of "latest". */
	const struct catalog_entry *own;
	struct changelog_links *links;  /* may be NULL */
	int64_t upload_every_ms;        /* of each node's change log */
	/* How far a node's snapshots may trail the others'. */
	int64_t snapshot_slack_s;
};

/* Fails only if the store cannot be read.  `list` is its catalog, and is
 * replaced if older files are needed. */
int inventory_read(struct inventory *out, struct store *store,
                   struct catalog *list, const struct inventory_options *o,
                   struct err *e) MUST_USE;
/* Record that `node` has since uploaded its newest chain up to this point. */
void inventory_extend(struct inventory *v, const char *node, uint64_t revision,
                      int64_t until_ms);
/* Fill in the history of the newest cluster, for the snapshot directory. */
void inventory_local_history(struct inventory_history *out,
                             const struct recovery_points *m);

/* ---- inventory_nodes.c ---- */

/* Return the entry of a node by its configured name, or NULL. */
const struct inventory_node *inventory_nodes_find(const struct inventory *v,
                                                  const char *name);
/* Return the number of active nodes, counting `name` in any case, and get that
 * node's position among them. */
unsigned inventory_nodes_turn(const struct inventory *v, const char *name,
                              unsigned *out_turn);
/* Get two active nodes whose newest snapshots have different recipients, and
 * return true, if there are any. */
bool inventory_nodes_disagree(const struct inventory *v,
                              const struct inventory_node *out[2]);
/* Return an active node whose newest snapshot lacks essential node files, or
 * NULL if there is none or a rebuild could use those of another one. */
const struct inventory_node *
inventory_nodes_incomplete(const struct inventory *v);
/* Fill `nodes` for the timeline `one`. */
void inventory_nodes_read(struct inventory *out,
                          const struct recovery_points *m,
                          const struct timelines_one *one,
                          const struct inventory_options *o);
