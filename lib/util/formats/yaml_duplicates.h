/* yaml_duplicates.h - handling of duplicate keys in a YAML map. */
#pragma once

#include "util/formats/yaml.h"

/* Find a duplicate key. Set `before` and `again` to its first and second
 * occurrence, or both to NULL if all keys are unique. Fails with ERR_SYS when
 * out of memory. */
int yaml_duplicates_find(const struct yaml_node *map,
                         const struct yaml_node **before,
                         const struct yaml_node **again, struct err *e)
	MUST_USE;
/* Remove duplicate keys: maps are merged, and otherwise the last value wins.
 * Each duplicate is reported to `notes`. */
int yaml_duplicates_merge(struct yaml_node *map, const struct yaml_notes *notes,
                          struct err *e) MUST_USE;
