/* old_cluster.h - find evidence that the cluster of a backup still runs.
 *
 * Finding none does not show that the cluster is lost: a firewall may hide its
 * API servers, and its uploads may be failing. */
#pragma once

#include "backup/source/backup_set.h"
#include "cluster/unmanaged/url_list.h"

/* Return 1 and set `out` if a server in `urls` (url_list.h) responds with a
 * certificate from the CA in the PEM text `ca`; otherwise 0, or -1 on failure.
 * No credentials are sent.  Blocks for up to WAIT_HEALTH. */
int old_cluster_find_api(const char *urls, const char *ca,
                         const volatile sig_atomic_t *stop,
                         struct url_list_item *out, struct err *e) MUST_USE;

/* The change logs of one Kubernetes cluster, on all of its timelines. */
struct old_cluster_logs {
	/* Set these first, and leave the rest zero. */
	struct backup_set *set;
	uint64_t cluster_id;
	uint32_t kube_uid_crc;          /* 0: unknown */

	struct recovery_points first;
	int64_t until_ms;               /* their end; 0 if there are none */
};

/* Note where the logs end.  Call old_cluster_clear_logs() even on failure. */
int old_cluster_read_logs(struct old_cluster_logs *l, struct err *e) MUST_USE;
/* List them again.  Return 1 and set `node` if that node has added a revision
 * since; otherwise 0, or -1 on failure. */
int old_cluster_find_growth(const struct old_cluster_logs *l,
                            char node[NAME_NODE_MAX + 1],
                            struct err *e) MUST_USE;
void old_cluster_clear_logs(struct old_cluster_logs *l);
