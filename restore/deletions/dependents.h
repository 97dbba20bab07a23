/* dependents.h - select the deleted objects that belong to selected ones,
 * although the user's selection does not match them. */
#pragma once

#include "restore/objects/deleted_objects.h"

/* Return the name of the CRD that `pick` selects by name, or NULL. */
const char *dependents_definition(const struct selector *pick);
/* Does the webhook configuration or APIService call a Service in `space`? */
bool dependents_is_served_from(const struct json *object, const char *space);
/* Before deleted_objects_choose(), mark what --exclude names, and what that
 * owns.  An exclusion that matches nothing fails if it may be misspelt. */
int dependents_exclude(struct deleted_objects *m, struct err *e) MUST_USE;
/* Then, if a CRD is selected by name, select its objects too. */
int dependents_widen(struct deleted_objects *m, struct err *e) MUST_USE;
/* After deleted_objects_choose(), and if the current state is known, add what
 * the deleted objects owned.  For a whole namespace, also add the admission
 * webhooks and APIServices that it serves, and the ClusterRoleBindings and
 * ClusterRoles of its ServiceAccounts.  Those in `m->excluded` are only
 * marked. */
int dependents_add(struct deleted_objects *m, struct err *e) MUST_USE;
