/* dependents.h - select the deleted objects that belong to selected ones,
 * although the user's selection does not match them. */
#ifndef RESTORE_DEPENDENTS_H
#define RESTORE_DEPENDENTS_H

#include "restore/objects/deleted_objects.h"

/* Return the name of the CRD that `pick` selects by name, or NULL. */
const char *dependents_definition(const struct selector *pick);
/* Before deleted_objects_choose(), and if a CRD is selected by name, replace
 * the selection with the CRD, its objects, and whatever they own. */
int dependents_widen(struct deleted_objects *m, struct err *e) MUST_USE;
/* After deleted_objects_choose(), and if a whole namespace is compared with the
 * current state, add the admission webhooks and APIServices that it serves, and
 * the ClusterRoleBindings and ClusterRoles of its ServiceAccounts.  Those that
 * may still exist are counted in `m->unknown`.  Errors are passed to
 * object_export_fail(). */
void dependents_add(struct deleted_objects *m);

#endif
