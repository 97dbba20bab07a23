/* keys_args.h - recognise the arguments that select plain etcd keys, and the
 * keys that belong to Kubernetes. */
#pragma once

#include "restore/objects/query_args.h"

struct keys_args {
	struct query_args q;            /* only the backups */
	const char *prefix;
	/* Otherwise, the argument may also be Kubernetes objects or a backup,
	 * and the data must decide. */
	bool is_certain;
	bool may_be_kind;               /* as in "boats/blue" */
	bool may_be_backup;             /* the second one, as "DIR/NAME" */
	bool has_kubernetes;            /* according to the manifests */
	int backups;                    /* how many the command accepts */
};

/* Return whether the last argument may select plain keys, after at most
 * `backups` others.  If so, close `a->q.locator` afterwards. */
bool keys_args_split(struct keys_args *a, const struct query_flags *s,
                     const struct undo_flags *undo, int backups, int argc,
                     char **argv);
/* Fail with ERR_USAGE if an option does not apply to what is selected. */
int keys_args_check(const struct query_flags *s, bool selects_keys,
                    struct err *e) MUST_USE;

bool keys_args_selects(const struct keys_args *a, const struct record *r);
/* Return the options for opening a backup.  They borrow `a`. */
struct keyspace_options keys_args_view(const struct keys_args *a,
                                       uint64_t revision);
/* Is the record one that Kubernetes wrote, under any --etcd-prefix? */
bool keys_args_is_kubernetes(const struct record *r);
/* Set ERR_REFUSED for such a record, and return -1. */
int keys_args_refuse(const struct record *r, struct err *e);

/* Append "lifeboat VERB [LOCATION] key:PREFIX" and the options that select the
 * backups and the cluster.  The backups must be located.  --other-cluster is
 * left out, because the revisions of another cluster have other data. */
void keys_args_command(const struct keys_args *a, const char *verb,
                       struct buf *out);
