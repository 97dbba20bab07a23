/* node_backups.h - select the node files in the backups.
 *
 * Each node gets the files of its own newest snapshot, unless node_history.h
 * selects earlier ones.  The keys for Secrets must match the data. */
#pragma once

#include "backup/keys/key_check.h"
#include "cluster/hosts/reporter.h"
#include "cluster/rebuild/node_plan.h"

struct node_backups_snapshot {
	const struct catalog_entry *entry;      /* NULL for a file on its own */
	bool is_earlier_timeline;
	struct node_plan_source *source;        /* NULL until it is read */
	struct err problem;
};

struct node_backups {
	/* Set these first, and leave the rest zero. */
	const struct reporter *events;
	struct backup_set *set;         /* NULL for a file on its own */
	const struct snapshot_file *base;       /* that the data comes from */
	const char *identity;

	/* One for each node that has usable files, newest first. */
	const struct node_plan_source *nodes[NODE_PLAN_MAX];
	size_t count;
	const struct node_plan_source *keys;
	/* The last etcd members, as "NAME=CLIENT-URL,...". */
	struct buf members;

	struct node_backups_snapshot *snapshots;
	size_t snapshot_count;
	bool is_rewound;
};

/* Fill `nodes` and `members`.  Call node_backups_clear() even on failure. */
int node_backups_read(struct node_backups *b, struct err *e) MUST_USE;
/* Did the read find any files of a node with kubeadm's stacked etcd, even
 * unusable ones?  If not, a rebuild does not apply to this cluster. */
bool node_backups_are_stacked(const struct node_backups *b);
/* Set `keys` to the newest files that decrypt the verified snapshot `fd`, and
 * drop the nodes that would not use them.  If there are none, the result and
 * `text` describe the newest files. */
int node_backups_choose_keys(struct node_backups *b, int fd,
                             const struct db_check_summary *sum,
                             enum key_check_result *out,
                             char text[KEY_CHECK_TEXT], struct err *e) MUST_USE;
/* If no keys fit: are they absent, or was access to a snapshot denied? */
enum err_cause node_backups_why_no_keys(const struct node_backups *b);
void node_backups_clear(struct node_backups *b);

/* Only fill `snapshots`, newest first, unless that has been done. */
int node_backups_list(struct node_backups *b, struct err *e) MUST_USE;
/* Read one of them.  Returns 1 if its files are usable, 0 if not, or -1. */
int node_backups_load(const struct node_backups *b,
                      struct node_backups_snapshot *s, struct err *e) MUST_USE;
