/* undo_flags.h - the options of `undelete` and `revert`. */
#ifndef RESTORE_UNDO_FLAGS_H
#define RESTORE_UNDO_FLAGS_H

#include "db/etcd/etcd_flags.h"

struct undo_flags {
	char *kubeconfig, *context;
	struct etcd_flags etcd;         /* for plain keys, as is `exact` */
	uint64_t timeout_factor;
	bool exact, dry_run, yes, other_cluster;
	/* Each command has its own rows for these. */
	char *until;                    /* a time, not yet parsed */
	uint64_t from_revision, to_revision;    /* 0: not set */
	bool apply, prune, salvage, show_omitted, skip_conflicts;
};
extern const struct cli_group undo_flags_group;

/* The last paragraph of their help. */
#define UNDO_FLAGS_KEYS_TEXT "/KEY, or key:KEY, is a prefix of etcd keys " \
	"that do not belong to Kubernetes. They are compared with the etcd " \
	"of --endpoints, snapshotd.yml or this host, and --apply writes them " \
	"there. Keys with a lease are skipped."

#endif
