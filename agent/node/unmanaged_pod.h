/* unmanaged_pod.h - stop and start the static pods of a host that Lifeboat does
 * not manage; requires host_ns_enter().
 *
 * A pod is stopped by renaming its manifest to a hidden name in the same
 * directory (DISTRO_STOPPED), so it stays stopped after a reboot.  The file's
 * contents never change, and the kubelet is neither enabled nor disabled. */
#pragma once

#include "cluster/plan/node_inspect.h"
#include "util/base/err.h"

/* Get the path of the user's manifest, and return whether it exists. */
bool unmanaged_pod_manifest(const char *name, char out[PATH_MAX]);
/* Check whether Lifeboat has renamed that manifest. */
bool unmanaged_pod_is_stopped(const char *name);
/* Fail with ERR_REFUSED if another file also defines one of the pods. */
int unmanaged_pod_check_unique(struct err *e) MUST_USE;

int unmanaged_pod_stop(const char *name, unsigned grace_s,
                       struct err *e) MUST_USE;
/* Both functions also start the kubelet. */
int unmanaged_pod_start(const char *name, struct err *e) MUST_USE;
/* Start the stopped etcd from a temporary manifest, with `members` as its
 * --initial-cluster.  Stopping or starting etcd removes that manifest.  With
 * NULL, only check that this is possible. */
int unmanaged_pod_join(const char *members, struct err *e) MUST_USE;
int unmanaged_pod_start_kubelet(struct err *e) MUST_USE;
