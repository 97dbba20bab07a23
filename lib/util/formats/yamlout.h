/* yamlout.h - writes YAML in the style of kubectl: sorted keys, unindented
 * lists, and unquoted strings where that is safe. */
#pragma once

#include "util/base/buf.h"
#include "util/formats/json.h"

/* Append a value as a YAML document that ends with a newline. Members for which
 * `skip` returns true are omitted; `owner` is the key of the enclosing map, or
 * "" at the top level. `skip` may be NULL. */
void yamlout_json(struct buf *out, const struct json *j,
                  bool (*skip)(const char *owner, const char *key));

/* Append the line `key: "text"`. `key` is written verbatim. `text` is always
 * quoted and escaped, so it is safe for user input. */
void yamlout_line(struct buf *out, const char *key, const char *text);
/* Append a text in single quotes. */
void yamlout_single(struct buf *out, const char *s);
