/* yaml_edit.h - changes values in YAML text, and keeps its layout and comments.
 *
 * Each change parses the text again, which invalidates all nodes.  A layout
 * that cannot be edited, such as a multi-line scalar, fails with ERR_REFUSED.
 * Discard the text after any failure. */
#pragma once

#include "util/base/buf.h"
#include "util/formats/yaml.h"

struct yaml_edit {
	const char *name;               /* of the file, for messages */
	struct buf text;
	struct yaml *doc;
};
#define YAML_EDIT_INIT(file) { .name = file, .text = BUF_INIT(BUF_MAX_CONFIG) }

/* Parse the text, which the caller has filled in, and which must be a map. */
int yaml_edit_begin(struct yaml_edit *y, struct err *e) MUST_USE;
/* Add or replace a key of `map`.  A NULL value is written as null. */
int yaml_edit_set(struct yaml_edit *y, const struct yaml_node *map,
                  const char *key, const char *value, struct err *e) MUST_USE;
/* Append a map with one key to the top-level list `list`, or create that. */
int yaml_edit_add_row(struct yaml_edit *y, const char *list, const char *key,
                      const char *value, struct err *e) MUST_USE;
void yaml_edit_close(struct yaml_edit *y);
