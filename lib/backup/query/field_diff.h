/* field_diff.h - list the fields in which two JSON documents differ.
 *
 * A field is a scalar (including null), an empty map or list, or a list of
 * scalars. Its path looks like spec.containers[name=web].ports[0].hostPort or
 * data["app.conf"]. List items are paired by their "name" if the names are
 * unique and in the same order, conditions by their "type", and all others by
 * position. */
#pragma once

#include "util/formats/json.h"

/* `before` is NULL for an added field, and `after` for a removed one. */
typedef int (*field_diff_fn)(void *arg, const char *path,
                             const struct json *before,
                             const struct json *after, struct err *e);

/* Call `fn` for each difference until it fails.  Either document may be
 * NULL. */
int field_diff_run(const struct json *before, const struct json *after,
                   field_diff_fn fn, void *arg, struct err *e) MUST_USE;
