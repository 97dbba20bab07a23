/* file_contents.h - the contents of the files that a node should have. */
#pragma once

#include "cluster/plan/node_files.h"

struct file_contents {
	const struct state *state;
	struct buf cluster, state_text; /* cluster.yml and the state file */
};
#define FILE_CONTENTS_INIT { .cluster = BUF_INIT(BUF_MAX_CONFIG), \
	                     .state_text = BUF_INIT(BUF_MAX_STATE) }

/* Render the files that are derived from a key pair in the state. */
int file_contents_fill(const struct file_contents *c, struct node_files *all,
                       struct err *e) MUST_USE;
/* Return the contents of a file, valid as long as `c` and `f`, or NULL if the
 * state does not have them. */
const struct buf *file_contents_of(const struct file_contents *c,
                                   const struct node_files_entry *f);
/* Compute the hex digest of all files that a container reads at startup; it
 * must be restarted when the digest changes. For components that kubeadm runs,
 * the digest also covers the planned settings. */
int file_contents_digest(const struct file_contents *c,
                         const struct config *config,
                         const struct k8s_release *k, size_t node,
                         const struct desired_container *want, char out[65],
                         struct err *e) MUST_USE;
void file_contents_clear(struct file_contents *c);
