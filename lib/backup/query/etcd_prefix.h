/* etcd_prefix.h - restrict a command to one of the clusters in an etcd.
 *
 * API servers that share an etcd each have their own --etcd-prefix.  A cluster
 * is recognised in a database by its namespace kube-system, and in a change log
 * also by any built-in object.  A key belongs to the longest prefix.
 *
 * Nothing is hidden while at most one cluster is known.  With a second one, a
 * prefix must be selected, by the user or by the UID of kube-system in the live
 * cluster.  A command uses one struct for all the states and logs that it
 * reads.  Where it is NULL, all keys are selected. */
#pragma once

#include "backup/query/tally.h"
#include "db/mvcc/keyspace.h"
#include "db/objects/object.h"
#include "util/base/notice.h"
#include "util/base/strvec.h"

enum { ETCD_PREFIX_MAX = 512 };

struct etcd_prefix {
	/* Optional: read the live UID, or leave it empty if it is unknown. */
	int (*read_live_uid)(void *arg, char out[OBJECT_UID], struct err *e);
	void *arg;

	notice_fn notice;
	char selected[ETCD_PREFIX_MAX]; /* without a final slash; "": none */
	struct tally known;             /* the prefixes of the clusters */
	struct strvec uids;             /* "UID PREFIX" */
	bool has_matched, has_read_view, has_read_log;
};

/* `option` is the value of --etcd-prefix, or NULL. */
void etcd_prefix_init(struct etcd_prefix *p, const char *option,
                      notice_fn notice);
/* Can the key be that of kube-system?  A keyspace_filter must keep its row. */
bool etcd_prefix_is_marker(const struct record *r);

/* Record the clusters in a view, or the one that a row shows. */
int etcd_prefix_scan(struct etcd_prefix *p, const struct keyspace *v,
                     struct err *e) MUST_USE;
int etcd_prefix_scan_row(struct etcd_prefix *p, const struct record *r,
                         struct err *e) MUST_USE;
/* Are several clusters known, and none selected? */
bool etcd_prefix_is_ambiguous(const struct etcd_prefix *p);
/* If so, select the live cluster, or fail with ERR_USAGE and list them.  The
 * live cluster is not looked for until a view has shown the UIDs. */
int etcd_prefix_select(struct etcd_prefix *p, struct err *e) MUST_USE;
/* Is the key selected?  None is while the prefix is ambiguous. */
bool etcd_prefix_has(struct etcd_prefix *p, const struct record *r);
/* Scan `v`, select a prefix, and remove all other keys from `v`. */
int etcd_prefix_restrict(struct etcd_prefix *p, struct keyspace *v,
                         struct err *e) MUST_USE;

/* Call this last, with the command's result.  Returns `rc`, or fails with
 * ERR_MISSING if no database had the selected prefix. */
int etcd_prefix_check_found(const struct etcd_prefix *p, int rc, struct err *e)
	MUST_USE;
void etcd_prefix_clear(struct etcd_prefix *p);
