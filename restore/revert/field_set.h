/* field_set.h - the sets of fields in an object's managedFields.
 *
 * A set is a tree in the format FieldsV1.  "f:NAME" is a member of a map, and
 * k:{"name":"web"} is the list item with that key.  A node belongs to the set
 * if it has no children, or if it has the child ".".  No function here does any
 * I/O.  Free each result with json_free(). */
#pragma once

#include "util/formats/json.h"

/* Add the fields of all managers of `object`, which may be NULL, to `set`. */
int field_set_add_object(struct json *set, const struct json *object,
                         struct err *e) MUST_USE;
/* Return the node for the map member `name`, or NULL. */
const struct json *field_set_member(const struct json *set, const char *name);
/* Set *out to an object whose members name the key fields of the list that
 * `set` describes, or to NULL if it describes no keyed list. */
int field_set_list_key(const struct json *set, struct json **out,
                       struct err *e) MUST_USE;
/* Set *out to the node for the list item `item`, or to NULL.  It is
 * borrowed. */
int field_set_item(const struct json *set, const struct json *item,
                   const struct json **out, struct err *e) MUST_USE;

/* Compute the managedFields that replace the list `live`.  The fields of the
 * manager `own` return to their managers in the list `old`, and `own` is
 * removed.  All other fields keep their managers. */
int field_set_hand_back(const struct json *live, const struct json *old,
                        const char *own, struct json **out,
                        struct err *e) MUST_USE;
/* The same for an object that replaced the old one: every field returns to its
 * old managers.  The managers of the status are kept. */
int field_set_hand_back_all(const struct json *live, const struct json *old,
                            struct json **out, struct err *e) MUST_USE;

/* An object before and after a change, and after the revert of that change. */
struct field_set_versions {
	const struct json *before, *after, *live;       /* after may be NULL */
};

/* A server-side apply also claims fields that a revert does not write: those
 * whose value stayed the same, and a Secret's stringData.  Undo the claims of
 * the change in the managedFields `list`, and keep later ones. */
int field_set_undo_claims(struct json *list, const struct field_set_versions *v,
                          struct err *e) MUST_USE;
