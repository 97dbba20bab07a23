/* service_pod.h - the static pod manifest of a service. */
#pragma once

#include "cluster/hosts/service_spec.h"

/* Append the manifest, in JSON. */
int service_pod_print(const struct service_spec *s, struct buf *out,
                      struct err *e) MUST_USE;
