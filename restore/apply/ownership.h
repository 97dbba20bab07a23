/* ownership.h - give a restored object its field managers and its owners.
 *
 * The API server ignores managedFields in a create request, and the UIDs of the
 * owners are known only once they exist.  Both are therefore patched in later.
 * Until then, the object has the field manager OWN_MANAGER_UNDELETE, by which
 * a later run recognises it. */
#pragma once

#include "restore/apply/live_cluster.h"

/* The metadata that an object had in the backup. */
struct ownership {
	struct json *managers, *owners;         /* lists, or NULL */
};

/* Copy it from the stored object.  Call ownership_clear() even on failure. */
int ownership_read(struct ownership *o, const struct json *stored,
                   struct err *e) MUST_USE;

struct ownership_patch {
	const char *path;               /* of the object */
	const struct json *live;        /* as just created or read */
	bool is_new;                    /* nobody else can have deployed it */
	struct buf *notes;              /* receives a line for each lost owner
	                                 */
	int status;                     /* set to that of the last request */
};
/* Patch the live object.  An owner that does not exist is left out, because the
 * garbage collector would delete the object.  Managers that have changed the
 * object since it was created are kept. */
int ownership_restore(const struct ownership *o, struct live_cluster *c,
                      struct ownership_patch *p, struct err *e) MUST_USE;
/* Replace the field managers of the live object with the list `managers`. */
int ownership_set_managers(struct live_cluster *c, struct ownership_patch *p,
                           const struct json *managers, struct err *e) MUST_USE;
void ownership_clear(struct ownership *o);
