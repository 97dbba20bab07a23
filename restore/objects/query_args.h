/* query_args.h - the arguments of ls, get, diff, log and undelete: up to two
 * backups, which may be omitted, and then a selection of objects. */
#pragma once

#include "backup/query/etcd_prefix.h"
#include "backup/query/selector.h"
#include "cluster/certs/state_file.h"
#include "restore/conf/query_flags.h"
#include "restore/conf/undo_flags.h"

struct query_args {
	/* The options.  With a cluster.yml, its state is the default of
	 * --encryption-config, and its kubeconfig that of --kubeconfig. */
	struct query_flags s;
	struct undo_flags undo;         /* zero unless the command sets it */
	struct locator locator;
	struct etcd_prefix prefix;
	struct backup_ref refs[2];      /* an omitted one is the newest state */
	char **backups;                 /* the arguments that name them */
	int count, given;               /* how many are needed, and named */
	int argc;                       /* the arguments of the selection */
	char **argv;
	bool needs_cluster;             /* even without --apply */
	char state[STATE_FILE_PATH], kubeconfig[STATE_FILE_PATH];
};

/* Decide which of the first `count` arguments are backups.  Call
 * query_args_finish() afterwards. */
void query_args_split(struct query_args *q, const struct query_flags *s,
                      int count, int argc, char **argv);
/* Parse the selection. */
int query_args_select(const struct query_args *q, struct selector *out,
                      struct err *e) MUST_USE;
/* Return the prefix for a command that only shows `pick`, or NULL if `pick` is
 * an etcd key, which is unambiguous without one. */
struct etcd_prefix *query_args_prefix(struct query_args *q,
                                      const struct selector *pick);
/* Open the locations of the backups, and set `q->refs`. */
int query_args_locate(struct query_args *q, struct err *e) MUST_USE;
/* Fail because nothing in `v` is selected. */
int query_args_none(const struct query_args *q, const struct selector *pick,
                    const struct keyspace *v, struct err *e) MUST_USE;
/* Is `word` certainly written like a kind: "pods", "a,b" or "a.example.org"? */
bool query_args_is_kind(const char *word);
/* Return the backup argument that the user may have meant as an etcd key, or
 * NULL. */
const char *query_args_possible_key(const struct query_args *q);
/* Release `q`, print `e` if `rc` is negative, and return the exit code. */
int query_args_finish(struct query_args *q, int rc, struct err *e);
