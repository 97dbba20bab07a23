/* node_collect.h - reads the node files of a kubeadm or kubespray host.
 *
 * A file is stored under its real path, together with the symbolic links that
 * lead to it.  A file that contains an age identity is never stored. */
#pragma once

#include "backup/archive/node_tar.h"
#include "util/base/strvec.h"

struct node_collect {
	struct node_tar files;
	struct strvec problems;         /* such as "'/etc/x' cannot be read" */
	/* The paths from node_inspect_missing(), and those of CA keys and
	 * manifests that exist but could not be saved. */
	struct strvec missing;
};
#define NODE_COLLECT_INIT { .files = NODE_TAR_INIT }

/* Read the files of the host whose "/" is at `root`, which may be "".  A file
 * that cannot be saved does not cause a failure.  Call node_collect_clear() in
 * any case. */
int node_collect_run(const char *root, struct node_collect *out,
                     struct err *e) MUST_USE;
/* Add one more file by its absolute path on the host, or else a problem. */
int node_collect_file(const char *root, const char *path,
                      struct node_collect *out, struct err *e) MUST_USE;
void node_collect_clear(struct node_collect *c);
