/* kubelet.h - the kubelet as a systemd service, with the files that kubeadm
 * generates for it. commands.h describes the operations. */
#pragma once

#include "util/formats/jsonout.h"

#define KUBELET_DIR "/var/lib/kubelet"

enum { KUBELET_RUNTIME = 200 };

/* Return true if kubeadm's files for the kubelet exist. */
bool kubelet_is_configured(void);
bool kubelet_runs(void);
/* Get the endpoint of the kubelet's container runtime.  If the kubelet is not
 * configured, that is containerd's, unless only CRI-O is running.  Fails if the
 * kubelet's files cannot be read, because a query to the wrong runtime would
 * show a running pod as stopped. */
int kubelet_runtime(char out[KUBELET_RUNTIME], struct err *e) MUST_USE;
/* Describe the kubelet for observed_add(), if it is configured. */
void kubelet_describe(struct jsonout *o);

/* Remove the flag of kubeadm that the installed kubelet rejects, if any. */
int kubelet_drop_removed_flag(struct err *e) MUST_USE;

int kubelet_place(struct err *e) MUST_USE;
int kubelet_stop(struct err *e) MUST_USE;
int kubelet_pause(struct err *e) MUST_USE;
int kubelet_start(struct err *e) MUST_USE;
int kubelet_keep(struct err *e) MUST_USE;
int kubelet_remove(struct err *e) MUST_USE;
int kubelet_undo(struct err *e) MUST_USE;
int kubelet_why(struct err *e) MUST_USE;
/* Append the end of its journal, if that can be read. */
void kubelet_log(struct buf *out);
