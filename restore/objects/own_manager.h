/* own_manager.h - the field managers of Lifeboat's writes.  An object has one
 * only until a second write has restored its original managers. */
#pragma once

#include "util/formats/json_lookup.h"

#define OWN_MANAGER_UNDELETE "lifeboat-undelete"
#define OWN_MANAGER_REVERT "lifeboat-revert"

/* Does the object still have this manager, because the second write is due? */
static inline bool own_manager_remains(const struct json *object,
                                       const char *manager)
{
	return json_lookup_item(json_find(object, "metadata.managedFields"),
	                        "manager", manager) != NULL;
}
