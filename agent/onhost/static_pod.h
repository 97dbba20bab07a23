/* static_pod.h - etcd and the control plane as static pods. cmd_kubeadm.h
 * describes the operations.
 *
 * The manifest of a stopped pod is kept in CMD_KUBEADM_STOPPED. */
#ifndef AGENT_STATIC_POD_H
#define AGENT_STATIC_POD_H

#include "util/formats/jsonout.h"

/* Describe the pod for observed_add(), if it exists. */
int static_pod_describe(const char *name, struct jsonout *o,
                        struct err *e) MUST_USE;

int static_pod_place(const char *name, struct err *e) MUST_USE;
int static_pod_stop(const char *name, unsigned grace_s, struct err *e) MUST_USE;
int static_pod_start(const char *name, struct err *e) MUST_USE;
int static_pod_remove(const char *name, struct err *e) MUST_USE;
int static_pod_undo(const char *name, struct err *e) MUST_USE;
int static_pod_why(const char *name, struct err *e) MUST_USE;

#endif
