/* own_manager.c - the field managers of Lifeboat's writes. */
#include "restore/objects/own_manager.h"

#include "util/formats/json_lookup.h"

bool own_manager_remains(const struct json *object, const char *manager)
{
	return json_lookup_item(json_find(object, "metadata.managedFields"),
	                        "manager", manager) != NULL;
}
