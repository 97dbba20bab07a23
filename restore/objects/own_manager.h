/* own_manager.h - the field managers of Lifeboat's writes.  An object has one
 * only until a second write has restored its original managers. */
#pragma once

#include "util/formats/json.h"

#define OWN_MANAGER_UNDELETE "lifeboat-undelete"
#define OWN_MANAGER_REVERT "lifeboat-revert"

/* Does the object still have this manager, because the second write is due? */
bool own_manager_remains(const struct json *object, const char *manager);
