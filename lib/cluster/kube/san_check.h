/* san_check.h - check that the API server certificates cover the names that
 * clients use. */
#pragma once

#include "cluster/session/session.h"

/* Query each connected API server under every name in `authentication.sans` and
 * under the load balancer's name. Waits for servers that have not loaded a new
 * certificate yet. */
int san_check_run(struct session *session, struct err *e) MUST_USE;
