/* node_health.h - the state and the last error of a node's container runtime,
 * kubelet and static pods. */
#pragma once

#include "util/base/err.h"

/* Print a JSON list of the components that do not work, as findings of `doctor`
 * with a code, a subject and a message.  It takes no arguments, and must
 * already be in the host's namespaces. */
int node_health_run(int argc, char **argv, struct err *e) MUST_USE;
