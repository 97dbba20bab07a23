/* namespace_copy.h - `undelete --to-namespace`.
 *
 * The open state is rewritten as if the objects had been in the new namespace.
 * The originals and their volumes are then no longer in it, so no later step
 * can change them, or print a command that does. */
#pragma once

#include "restore/objects/deleted_objects.h"

/* Fail with ERR_USAGE unless the arguments of `m` allow the requested copy. */
int namespace_copy_check(const struct deleted_objects *m, struct err *e)
	MUST_USE;
/* Rewrite the view and the selection, unless that is empty or no copy is
 * requested.  Call this before dependents_exclude(). */
int namespace_copy_rewrite(struct deleted_objects *m, struct err *e) MUST_USE;
/* Return what creating the object starts, such as "Pods", or NULL. */
const char *namespace_copy_starts(struct json *object, bool is_custom);
