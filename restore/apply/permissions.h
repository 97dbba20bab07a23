/* permissions.h - check the user's RBAC permissions before any write. */
#pragma once

#include "restore/apply/live_cluster.h"

struct permission {
	const char *verb, *api_version, *resource, *space;
};

/* Set `cluster`, and zero the rest. */
struct permissions {
	struct live_cluster *cluster;
	struct tally asked;
	size_t denied;
};

/* Ask the API server, unless that was done before.  A missing permission is
 * printed to standard error, and is no failure yet. */
int permissions_require(struct permissions *r, const struct permission *p,
                        struct err *e) MUST_USE;
/* Report a permission that is known to be missing. */
void permissions_deny(struct permissions *r, const char *permission);
/* Release `r`.  Returns a negative `rc` as it is, and otherwise fails with
 * ERR_REFUSED if a permission is missing. */
int permissions_finish(struct permissions *r, int rc, struct err *e) MUST_USE;
