/* json_lookup.h - lookups in JSON that cannot fail.
 *
 * A value of the wrong type counts as absent, as for json_text_at().  Use the
 * getters of json.h where the type has to be checked. */
#pragma once

#include "util/formats/json.h"

/* Return whether the value at `path` is true. */
bool json_lookup_flag(const struct json *j, const char *path);
/* Return the integer at `path`, or `missing` if there is none. */
int64_t json_lookup_number(const struct json *j, const char *path,
                           int64_t missing);
/* Return the first item of `list` whose value at `path` is the string `text`,
 * or NULL. */
const struct json *json_lookup_item(const struct json *list, const char *path,
                                    const char *text);
