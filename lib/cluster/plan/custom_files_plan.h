/* custom_files_plan.h - decide which custom files (certs/state_custom_files.h)
 * to look for on a node, and compare the result with the cluster state. */
#pragma once

#include "cluster/plan/custom_files_scan.h"
#include "cluster/plan/k8s_release.h"

struct custom_files_plan_request {
	struct strvec words;            /* for custom_files_scan_run() */
	size_t files;                   /* custom files that flags name */
	char encryption[PATH_MAX];      /* host path of one of them, or "" */
};
#define CUSTOM_FILES_PLAN_REQUEST_INIT { .words = STRVEC_INIT }

/* Build the scan request for node number `node`.  It has no words if there is
 * nothing to look for.  Clear out->words in any case. */
int custom_files_plan_request(const struct config *c,
                              const struct k8s_release *k, size_t node,
                              struct custom_files_plan_request *out,
                              struct err *e) MUST_USE;

/* Append one line for each difference between the `saved` files and the host.
 * Saved files that the host no longer uses are reported only with `own`, which
 * means that `saved` was collected from this host. */
void custom_files_plan_compare(const struct state_fileset *saved, bool own,
                               const struct custom_files_scan *host,
                               struct strvec *out);
/* Append one line for each problem that restoring `saved` does not solve.  Fail
 * with ERR_REFUSED if that leaves the node without its encryption
 * configuration. */
int custom_files_plan_problems(const struct state_fileset *saved,
                               const struct custom_files_scan *host,
                               struct strvec *out, struct err *e) MUST_USE;

/* Append the contents of the file at `target` on the host. */
typedef int (*custom_files_plan_reader)(void *arg, const char *target,
                                        struct buf *out, struct err *e);
/* Fill `out` with the files of the host, reading only those that have changed.
 * A file that is still named but is missing or unreadable keeps its saved copy,
 * as do the files that it names. */
int custom_files_plan_merge(const struct state_fileset *saved,
                            const struct custom_files_scan *host,
                            custom_files_plan_reader read, void *arg,
                            struct state_fileset *out, struct err *e) MUST_USE;
