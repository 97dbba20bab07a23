/* field_manager.h - find the field manager that wrote a version of an object.
 *
 * An object's managedFields has an entry for each client that owns fields. The
 * API server updates an entry's time, in whole seconds, when that client sets a
 * field. Deleting the object, removing a field and binding a Pod leave no
 * trace, so the newest entry is not always that of the last writer. A manager
 * is therefore reported only if its entry is known to have changed. */
#pragma once

#include "db/objects/object.h"

enum {
	FIELD_MANAGER_NAME = 129,       /* the API server's limit, and a NUL */
	FIELD_MANAGER_ENTRIES = 64,
};

/* What must be kept of an entry to detect that it has changed. */
struct field_manager_mark {
	uint32_t id;                    /* a checksum of its identity */
	uint32_t fields_len;            /* the size of its field set */
	bool is_temporary;              /* it is that of undelete or revert */
	int64_t time_s;                 /* 0: none */
};

struct field_manager_list {
	struct field_manager_mark marks[FIELD_MANAGER_ENTRIES];
	char names[FIELD_MANAGER_ENTRIES][FIELD_MANAGER_NAME];
	size_t count;
};

/* Read the entries.  The list is empty if the object has too many. */
void field_manager_read(struct field_manager_list *out, const struct object *o);

/* These return a name in `now`, or NULL if the writer cannot be determined. */

/* Compare with the marks of the previous version; a new object has none. */
const char *field_manager_changed(const struct field_manager_list *now,
                                  const struct field_manager_mark *before,
                                  size_t count);
/* The previous version is unknown, but was written before `time_ms`. */
const char *field_manager_since(const struct field_manager_list *now,
                                int64_t time_ms);
