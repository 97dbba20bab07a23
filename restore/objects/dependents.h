/* dependents.h - select the deleted objects that belong to selected ones,
 * although the user's selection does not match them. */
#ifndef RESTORE_DEPENDENTS_H
#define RESTORE_DEPENDENTS_H

#include "restore/objects/deleted_objects.h"

/* After deleted_objects_choose(), and if a whole namespace is compared with the
 * current state, add the admission webhooks that it serves. Those that may
 * still exist are counted in `m->unknown`. Errors are passed to
 * object_export_fail(). */
void dependents_add(struct deleted_objects *m);

#endif
