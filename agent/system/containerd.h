/* containerd.h - the image operations that CRI lacks, through the host's `ctr`.
 *
 * `runtime` is containerd's socket or CRI endpoint.  All functions require
 * host_ns_enter(). */
#pragma once

#include "util/base/err.h"
#include "util/formats/json.h"

/* Import a `docker save` archive; ERR_CORRUPT if it is invalid. */
int containerd_import(const char *runtime, const char *archive,
                      struct err *e) MUST_USE;
/* Copy the contents of the directory `path` in an image to the existing
 * directory `to`.  The image is mounted at `scratch`, which is created and
 * removed.  This process moves to a mount namespace of its own. */
int containerd_copy(const char *runtime, const char *image, const char *path,
                    const char *to, const char *scratch,
                    struct err *e) MUST_USE;
/* Release the image that an interrupted copy left at `scratch`, if any. */
void containerd_release(const char *runtime, const char *scratch);
/* Does the result of cri_settings() select the systemd cgroup driver? */
bool containerd_uses_systemd(const struct json *settings);
