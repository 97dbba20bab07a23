/* static_pod.h - etcd and the control plane as static pods. commands.h
 * describes the operations.
 *
 * The manifest of a stopped pod is kept in KUBEADM_STOPPED. */
#pragma once

#include "util/formats/jsonout.h"

/* Describe the pod for observed_add(), if it exists. */
int static_pod_describe(const char *name, struct jsonout *o,
                        struct err *e) MUST_USE;

int static_pod_place(const char *name, struct err *e) MUST_USE;
int static_pod_stop(const char *name, unsigned grace_s, struct err *e) MUST_USE;
int static_pod_start(const char *name, struct err *e) MUST_USE;
int static_pod_keep(const char *name, struct err *e) MUST_USE;
int static_pod_remove(const char *name, struct err *e) MUST_USE;
int static_pod_undo(const char *name, struct err *e) MUST_USE;
int static_pod_why(const char *name, struct err *e) MUST_USE;

/* Stop the containers of a pod whose manifest has been removed.  A kubelet that
 * does not react is stopped, and then started with `start_kubelet`. */
int static_pod_halt(const char *name, unsigned grace_s,
                    int (*start_kubelet)(struct err *e),
                    struct err *e) MUST_USE;

/* Stop the pod's container, and wait until its successor is a few seconds old.
 * The manifest stays in place, so an interrupted call needs no cleanup. */
int static_pod_restart(const char *name, struct err *e) MUST_USE;

struct static_pod_state {
	bool runs, ended;               /* neither: it has not started */
	bool is_logging;                /* within the last few seconds */
};
/* Get the state of the newest container, and append the end of its log. */
int static_pod_inspect(const char *name, struct static_pod_state *is,
                       struct buf *out, struct err *e) MUST_USE;

/* The following are for the pods of Lifeboat's own services. */

/* Check whether the pod has a manifest, active or stopped, that equals `text`
 * unless that is NULL. */
bool static_pod_has_manifest(const char *name, const struct buf *text);
/* Check whether its manifest is active and its container is running. */
int static_pod_runs(const char *name, bool *out, struct err *e) MUST_USE;
/* Replace its manifest.  A new pod is stopped. */
int static_pod_write(const char *name, const struct buf *text,
                     struct err *e) MUST_USE;
/* Wait until the kubelet has started a container, which may have exited. */
int static_pod_wait(const char *name, struct err *e) MUST_USE;
/* Delete its manifest without keeping a copy. */
int static_pod_delete(const char *name, struct err *e) MUST_USE;
