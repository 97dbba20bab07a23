/* object_diff.h - show how two versions of an etcd value differ.
 *
 * Kubernetes objects are compared field by field (query/field_diff.h), without
 * their managedFields. Any other value is one field, "value". Unless
 * `show_secrets` is set, the data and annotations of a Secret and any object's
 * last-applied annotation are reported as changed, but without their values. */
#pragma once

#include "db/objects/proto_schema.h"
#include "restore/objects/secret_keys.h"
#include "util/formats/jsonout.h"

struct object_diff {
	struct secret_keys *keys;       /* borrowed */
	bool show_secrets;
	struct proto_schema types;      /* loaded on first use */
};

/* Compare two versions; NULL means that the key does not exist.  Print indented
 * lines or, if `json` is not NULL, add "fields" and "note" to its open object.
 * If a value cannot be decoded, the call succeeds and the note says why. */
int object_diff_show(struct object_diff *d, const struct record *before,
                     const struct record *after, struct jsonout *json,
                     struct err *e) MUST_USE;
/* The same for two decoded versions. */
int object_diff_show_decoded(struct object_diff *d, struct json *before,
                             struct json *after, struct jsonout *json,
                             struct err *e) MUST_USE;
/* Show a note in place of the fields. */
void object_diff_note(struct jsonout *json, const char *text);
void object_diff_close(struct object_diff *d);
