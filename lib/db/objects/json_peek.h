/* json_peek.h - reads single members of a JSON object without parsing the rest.
 *
 * A custom resource can be megabytes long, while a listing needs only three
 * fields of each. Results are not validated, so parse the JSON properly before
 * relying on them. */
#pragma once

#include "util/base/macro.h"

struct json_peek { const char *at, *end; };

static inline struct json_peek json_peek_bytes(const void *data, size_t len)
{
	const char *at = data;

	return (struct json_peek){ at, at + len };
}

/* An iterator over the members of an object. Initialise `value` to the
 * object. */
struct json_peek_walk {
	struct json_peek value;         /* from the current value to the end */
	const char *name;               /* as written, not unescaped */
	size_t name_len;
};
bool json_peek_next(struct json_peek_walk *w);
bool json_peek_is(const struct json_peek_walk *w, const char *name);

/* Iterate over the items of a list, which have no names. */
bool json_peek_next_item(struct json_peek_walk *w);
/* After the last member or item, return the position that follows the object or
 * list, or NULL if it is truncated. */
const char *json_peek_end(const struct json_peek_walk *w);
/* Return the extent of the value at the start of `from`. */
struct json_peek json_peek_value(struct json_peek from);

/* Find the member `name` in the object at the start of `object`, and set `*out`
 * to start at its value. Returns false if there is no such member or object. */
bool json_peek_member(struct json_peek object, const char *name,
                      struct json_peek *out);
/* Copy the contents of a string that has no escapes, truncated to fit. Other
 * values yield "". */
void json_peek_text(struct json_peek value, char *out, size_t size);
