/* custom_files_scan.h - find the custom files (certs/state_custom_files.h) on a
 * host.
 *
 * The scan runs on the host and reports paths and digests, never contents,
 * because its output passes through Docker's log. */
#pragma once

#include "cluster/certs/state_custom_files.h"
#include "util/base/strvec.h"

/* The words of a request.  Those that exclude files come first. */
#define CUSTOM_FILES_SCAN_SKIP "skip="    /* host path that is not custom */
#define CUSTOM_FILES_SCAN_CONTAINER "container" /* start a new list of binds */
#define CUSTOM_FILES_SCAN_BIND "bind="    /* FROM:TO */
#define CUSTOM_FILES_SCAN_FILE "file="    /* FLAG=PATH, with a container path */
#define CUSTOM_FILES_SCAN_MOUNTS "mounts" /* the binds that are single files */
#define CUSTOM_FILES_SCAN_PODS "pods"     /* static pods other than kubeadm's */
/* All static pods, and as a later step the directories that they mount.  The
 * limit on the number of files is then four times as high. */
#define CUSTOM_FILES_SCAN_ALL_PODS "all-pods"
#define CUSTOM_FILES_SCAN_POD_DIRECTORIES "pod-directories"
#define CUSTOM_FILES_SCAN_PATH "path="    /* a host file or directory, if any */

#define CUSTOM_FILES_SCAN_ENCRYPTION_FLAG "--encryption-provider-config"

enum { CUSTOM_FILES_SCAN_MAX = 256, CUSTOM_FILES_SCAN_TOTAL_BYTES = 4 << 20 };

struct custom_files_scan_item {
	struct state_file file;         /* without contents */
	char target[STATE_CUSTOM_FILES_PATH]; /* with symbolic links resolved;
	                                       * "" if the file cannot be saved
	                                       */
	char problem[120];              /* "does not exist", or "" */
	bool missing;
};

struct custom_files_scan {
	struct custom_files_scan_item *list;
	size_t count, room;
};
#define CUSTOM_FILES_SCAN_INIT { .list = NULL }

/* Run a request, whose last word is NULL, on the directory tree below `root`
 * ("" on a host).  A file that cannot be saved is listed with its problem, and
 * does not fail the scan.  Clear `out` in any case. */
int custom_files_scan_run(const char *root, const char *const *request,
                          struct custom_files_scan *out,
                          struct err *e) MUST_USE;
/* Is this runtime data, the identity of the host, or Lifeboat's own file? */
bool custom_files_scan_excludes(const char *path);
/* Translate a path in a container to a path on the host.  Return false if no
 * bind covers it. */
bool custom_files_scan_to_host(const struct strvec *binds, const char *path,
                               char out[PATH_MAX]);
const struct custom_files_scan_item *custom_files_scan_find(
	const struct custom_files_scan *s, const char *path);

void custom_files_scan_print(const struct custom_files_scan *s,
                             struct jsonout *o);
int custom_files_scan_read(struct custom_files_scan *out,
                           const struct json *list,
                           struct err *e) MUST_USE;
void custom_files_scan_clear(struct custom_files_scan *s);
