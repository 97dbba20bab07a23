/* kubeadm_host.h - drive kubeadm on a host through `lifeboat-onhost kubeadm`.
 * The subcommands are documented in agent/. The host must have Lifeboat's
 * image.  In an unmanaged cluster, the calls go to `lifeboat-onhost unmanaged`
 * instead. */
#pragma once

#include "cluster/engine/engine.h"

/* Get the output of `look`, cached until the host is changed. *out is NULL if
 * the cluster does not use kubeadm. */
int kubeadm_host_look(struct fleet_host *h, const struct json **out,
                      struct err *e) MUST_USE;
/* The same, but the cache also outlasts starting and stopping components.  Use
 * it only to find which components exist. */
int kubeadm_host_look_cached(struct fleet_host *h, const struct json **out,
                             struct err *e) MUST_USE;
/* Get the output of `programs`; free it with json_free(). */
int kubeadm_host_programs(struct fleet_host *h, struct json **out,
                          struct err *e) MUST_USE;
/* Run another subcommand with up to two arguments. Unused arguments are NULL,
 * and `output` may be NULL. */
int kubeadm_host_call(struct fleet_host *h, const char *verb, const char *word,
                      const char *more, struct buf *output,
                      struct err *e) MUST_USE;

/* Have kubeadm generate the files of `want`, or of all the node's components if
 * it is NULL. The files are staged and do not take effect yet. */
int kubeadm_host_stage(struct engine_cluster cluster, struct fleet_host *h,
                       const struct desired_container *want,
                       struct err *e) MUST_USE;
/* Run `kubeadm init phase` with the given configuration. `part` may be NULL. */
int kubeadm_host_phase(struct fleet_host *h, const struct buf *config,
                       const char *phase, const char *part,
                       struct err *e) MUST_USE;

/* Append one line for each image that containerd lacks; `extra` may be NULL. */
int kubeadm_host_lacks(struct fleet_host *h, const char *runtime,
                       const struct strvec *images, const char *extra,
                       struct buf *out, struct err *e) MUST_USE;
