/* docker_exit.h - move Lifeboat's services out of Docker after a migration, so
 * that Docker can be uninstalled. */
#pragma once

#include "cluster/session/session.h"

struct docker_exit {
	size_t moved;                   /* services */
	size_t needed;                  /* hosts that still need Docker */
	size_t freed;                   /* hosts that have it, but do not */
};

/* Move the services, one host at a time, or only report them if `dry` is set.
 * A host that must keep Docker is not an error: a warning gives the reason.  A
 * second run continues an interrupted one. */
int docker_exit_run(struct session *session, bool dry, struct docker_exit *out,
                    struct err *e) MUST_USE;
