/* plan_inspect_files.h - read the saved `docker inspect` output that `cluster
 * plan --running` names, and match each file to a node. */
#pragma once

#include "cluster/config/config.h"
#include "cluster/plan/k8s_release.h"

struct plan_host {
	char *file;                     /* NULL: no file describes this node */
	struct observed running;
};

/* Read `list`, "FILE,ADDRESS=FILE,DIRECTORY". Each file describes one host, and
 * a directory stands for its *.json files. `out` has one entry per node; call
 * plan_inspect_files_clear() even on failure. */
int plan_inspect_files_read(const char *list, const struct config *c,
                            struct plan_host **out, struct err *e) MUST_USE;
/* Find the containers that show the cluster's version (k8s_release_parts). Copy
 * the first match for each name to `out`, and return the number found. The
 * copies point into `hosts`, which may be NULL. */
size_t
plan_inspect_files_parts(const struct plan_host *hosts, const struct config *c,
                         struct observed_container out[K8S_RELEASE_PARTS]);
void plan_inspect_files_clear(struct plan_host *hosts, const struct config *c);
