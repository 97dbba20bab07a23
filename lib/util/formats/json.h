/* json.h - reading JSON. For writing, see jsonout.h.
 *
 * A text is parsed as a whole, with limits on size and depth. Duplicate keys
 * are rejected. Values are looked up by a path relative to any value, such as
 * "etcd.members[2].name", or "" for the value itself. Use json_member() for
 * keys that contain a dot or a bracket. Errors are ERR_CORRUPT and name the
 * path.
 *
 * Values returned by getters live as long as the root. Free only the root. */
#pragma once

#include "util/base/buf.h"
#include "util/base/err.h"

struct json;                            /* opaque: any JSON value */

enum { JSON_DEPTH_MAX = 64 };

/* Parse `len` bytes, which must not exceed `max`. Free the result with
 * json_free(). Errors give the line and column, but never quote the input,
 * which may be secret. */
int json_parse(struct json **out, const char *text, size_t len, size_t max,
               struct err *e) MUST_USE;
/* Parse the contents of a buffer, within its own size limit. */
int json_parse_buf(struct json **out, const struct buf *text,
                   struct err *e) MUST_USE;
/* Parse JSON as stored by Kubernetes. Strings may contain NUL, so use
 * json_text_len() for their length. Integers beyond 64 bits become
 * floating-point numbers, as they do in the API server. */
int json_parse_stored(struct json **out, const char *text, size_t len,
                      size_t max, struct err *e) MUST_USE;
void json_free(struct json *j);
/* Free a document at the end of its scope; see AUTO(). */
#define AUTO_JSON AUTO(json_free_at)
static inline void json_free_at(struct json **j)
{
	json_free(*j);
}

/* Return the value at `path`, or NULL if it is absent or null. */
const struct json *json_find(const struct json *j, const char *path);
/* The value of exactly this key, or NULL. */
const struct json *json_member(const struct json *j, const char *key);
/* Return the number of items in a list or object, or 0 for other types. */
size_t json_count(const struct json *j);
/* The i-th item of a list, or NULL. */
const struct json *json_item(const struct json *j, size_t i);
/* Iterate over an object, starting with *it = NULL. Returns the next key, or
 * NULL at the end. */
const char *json_each(const struct json *j, void **it,
                      const struct json **value);
/* The text of a string, NULL when `j` is NULL or not a string. */
const char *json_text(const struct json *j);
/* The text of the string at `path`, or "" if there is none. */
const char *json_text_at(const struct json *j, const char *path);
/* Return the length of a string in bytes, or 0 for other types. */
size_t json_text_len(const struct json *j);
/* Return whether the value at `path` is the string `text`. */
bool json_is_text(const struct json *j, const char *path, const char *text);

/* Getters for required values. Strings are UTF-8 without NUL. */
int json_get_str(const struct json *j, const char *path, const char **out,
                 struct err *e) MUST_USE;
/* An integer, or a decimal string as used for values beyond 2^53. */
int json_get_u64(const struct json *j, const char *path, uint64_t *out,
                 struct err *e) MUST_USE;
int json_get_i64(const struct json *j, const char *path, int64_t *out,
                 struct err *e) MUST_USE;
/* A string of 1 to 16 hex digits, as used for etcd IDs. */
int json_get_hex(const struct json *j, const char *path, uint64_t *out,
                 struct err *e) MUST_USE;
int json_get_bool(const struct json *j, const char *path, bool *out,
                  struct err *e) MUST_USE;
int json_get_list(const struct json *j, const char *path,
                  const struct json **out, struct err *e) MUST_USE;
int json_get_object(const struct json *j, const char *path,
                    const struct json **out, struct err *e) MUST_USE;

/* Getters for optional values. If absent or null, `out` is left unchanged. */
int json_opt_str(const struct json *j, const char *path, const char **out,
                 struct err *e) MUST_USE;
int json_opt_u64(const struct json *j, const char *path, uint64_t *out,
                 struct err *e) MUST_USE;
int json_opt_i64(const struct json *j, const char *path, int64_t *out,
                 struct err *e) MUST_USE;
int json_opt_hex(const struct json *j, const char *path, uint64_t *out,
                 struct err *e) MUST_USE;
int json_opt_bool(const struct json *j, const char *path, bool *out,
                  struct err *e) MUST_USE;
int json_opt_list(const struct json *j, const char *path,
                  const struct json **out, struct err *e) MUST_USE;

/* Append a value as JSON text, either compact or indented by two spaces. */
void json_print(const struct json *j, struct buf *b, bool indent);
