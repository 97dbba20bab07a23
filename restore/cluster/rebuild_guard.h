/* rebuild_guard.h - refuse a rebuild while the old cluster still runs.
 *
 * A rebuilt cluster has the keys, the endpoint and the destinations of the old
 * one.  Next to a running original, its hosts can join that cluster, and its
 * backups make `latest` ambiguous.  The checks fail with ERR_REFUSED, unless
 * the operator has abandoned the old cluster.  The data must be open. */
#pragma once

#include "restore/cluster/recovery.h"

/* Fail if one of `urls` (url_list.h) responds with a certificate from the PEM
 * text `ca`.  They are tried from this machine, and from the hosts of --ssh. */
int rebuild_guard_api(struct recovery *r, const char *urls, const char *ca,
                      struct err *e) MUST_USE;
/* With --ssh, fail if one of etcd's old `urls` accepts connections. */
int rebuild_guard_members(struct recovery *r, const char *urls,
                          struct err *e) MUST_USE;
/* Fail if the cluster's change log still grows in the source.  This blocks for
 * `upload_ms`, the configured changes_every or 0, plus 30 seconds, unless the
 * log ended long ago. */
int rebuild_guard_log(struct recovery *r, int64_t upload_ms,
                      struct err *e) MUST_USE;
/* Run the checks for a cluster with a cluster.yml. */
int rebuild_guard_managed(struct recovery *r, struct err *e) MUST_USE;
