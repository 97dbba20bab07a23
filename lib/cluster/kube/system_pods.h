/* system_pods.h - check the readiness of system pods such as DNS, the metrics
 * server and the pod network. */
#pragma once

#include "cluster/session/session.h"

/* Append a line for each Deployment and DaemonSet in kube-system that has fewer
 * ready pods than desired. */
int system_pods_missing(const struct session *session, struct strvec *out,
                        struct err *e) MUST_USE;
/* Append a line, labelled with `kind`, for each workload in the API response
 * `list` that has fewer ready pods than desired. */
void system_pods_compare(const struct json *list, const char *kind,
                         struct strvec *out);
/* Wait until all pods of the DaemonSet at `path` are current and ready.
 * *out_done is false if the rollout has stalled. */
int system_pods_wait_rollout(const struct session *session, const char *path,
                             bool *out_done, struct err *e) MUST_USE;
