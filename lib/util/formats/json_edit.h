/* json_edit.h - modifying a parsed JSON value; implemented in json.c.
 *
 * Removing or replacing a value invalidates all pointers into it. The functions
 * that return nothing ignore NULL and values of another type. */
#pragma once

#include "util/formats/json.h"

/* Make a deep copy; free it with json_free(). */
int json_edit_copy(const struct json *j, struct json **out,
                   struct err *e) MUST_USE;
/* Like json_find(), json_member() and json_item(). */
struct json *json_edit_find(struct json *j, const char *path);
struct json *json_edit_member(struct json *j, const char *key);
struct json *json_edit_item(struct json *j, size_t i);

int json_edit_set_text(struct json *object, const char *key, const char *text,
                       struct err *e) MUST_USE;
/* Create an empty object or list; free it with json_free(). */
int json_edit_new_object(struct json **out, struct err *e) MUST_USE;
int json_edit_new_list(struct json **out, struct err *e) MUST_USE;
/* Set a member to a copy of `value`, or remove it if `value` is NULL. */
int json_edit_set(struct json *object, const char *key,
                  const struct json *value, struct err *e) MUST_USE;
/* Insert a copy of `value` before item `i`, which may be the item count. */
int json_edit_insert(struct json *list, size_t i, const struct json *value,
                     struct err *e) MUST_USE;
bool json_edit_is_object(const struct json *j);
bool json_edit_is_list(const struct json *j);
void json_edit_remove(struct json *object, const char *key);
void json_edit_remove_item(struct json *list, size_t i);
/* Remove the members, at any depth, for which `skip` returns true. `owner` is
 * the key of the enclosing object, as in yamlout_json(). */
void json_edit_prune(struct json *j, const char *owner,
                     bool (*skip)(const char *owner, const char *key));
bool json_edit_is_equal(const struct json *a, const struct json *b);
