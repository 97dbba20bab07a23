/* node_merge.h - decide which of a node's files may return to an earlier state.
 * Nothing here contacts a host. */
#pragma once

#include "cluster/rebuild/node_components.h"

/* Give `earlier` those of the `later` files that must stay: keys for Secrets
 * that it lacks, certificates that have expired in it by the Unix time `now`,
 * and the daemon's settings.  If the data returns too (`with_data`), all other
 * keys and certificates stay, because the workers and clients rely on them.
 *
 * Otherwise, fail with ERR_REFUSED if `earlier` cannot serve the later data. */
int node_merge_run(struct node_tar *earlier, const struct node_tar *later,
                   bool with_data, int64_t now, struct strvec *warnings,
                   struct err *e) MUST_USE;
/* The same with the data, but leave the keys for Secrets to the caller. */
int node_merge_credentials(struct node_tar *earlier,
                           const struct node_tar *later,
                           struct err *e) MUST_USE;
/* Does the API server have a valid encryption configuration with a key? */
bool node_merge_has_keys(const struct node_tar *files);
/* Add the lines in which two versions of a file differ, without secrets.  Only
 * kubeadm's manifests and the kubelet's settings are shown. */
int node_merge_diff(const struct node_tar_file *from,
                    const struct node_tar_file *to, struct strvec *out,
                    struct err *e) MUST_USE;
