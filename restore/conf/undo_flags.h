/* undo_flags.h - the options of `undelete` and `revert`. */
#pragma once

#include "db/etcd/etcd_flags.h"

struct undo_flags {
	char *kubeconfig, *context;
	char *exclude;                  /* one selection per line, or NULL */
	struct etcd_flags etcd;         /* for plain keys, as is `exact` */
	uint64_t timeout_factor;
	bool exact, dry_run, yes, other_cluster;
	/* Each command has its own rows for these. */
	char *since, *until;            /* times, not yet parsed */
	char *accident, *to_namespace;
	uint64_t from_revision, to_revision;    /* 0: not set */
	bool apply, list, prune, salvage, show_omitted, skip_conflicts;
};
extern const struct cli_group undo_flags_group;

/* Take the next line from `*at`, which starts as `exclude`. */
bool undo_flags_next_exclusion(const char **at, const char **item, size_t *len);
/* Set ERR_MISSING for an exclusion that matches nothing, and return -1. */
int undo_flags_fail_exclusion(const char *item, size_t len, struct err *e);
/* Unless `undelete` searches, fail if it has an option for the search. */
int undo_flags_check_search(const struct cli *cli, bool searches, struct err *e)
	MUST_USE;

/* The last paragraph of their help. */
#define UNDO_FLAGS_KEYS_TEXT "/KEY, or key:KEY, is a prefix of etcd keys " \
	"that do not belong to Kubernetes. They are compared with the etcd " \
	"of --endpoints, snapshotd.yml or this host, and --apply writes them " \
	"there. Keys with a lease are skipped."
