/* jsonout.h - writes JSON incrementally into a struct buf.
 *
 *	struct jsonout o = JSONOUT_INIT(&buf, indent);
 *	jsonout_object(&o, NULL);
 *	jsonout_str(&o, "name", name);
 *	jsonout_list(&o, "sizes");
 *	jsonout_u64(&o, NULL, 12);
 *	jsonout_end(&o);
 *	jsonout_end(&o);
 *
 * `key` is the member name inside an object, and NULL inside a list or at the
 * top level. Errors are recorded in the buffer, so call buf_check() at the end.
 * Each byte that is not valid UTF-8 is written as U+FFFD. */
#pragma once

#include "util/base/buf.h"
#include "util/base/strvec.h"

enum { JSONOUT_DEPTH = 48 };

struct jsonout {
	struct buf *b;
	bool indent;
	int depth;
	bool list[JSONOUT_DEPTH], more[JSONOUT_DEPTH];
};
#define JSONOUT_INIT(buffer, pretty) { .b = (buffer), .indent = (pretty) }

/* Open an object or a list; jsonout_end() closes what was opened last. */
void jsonout_object(struct jsonout *o, const char *key);
void jsonout_list(struct jsonout *o, const char *key);
void jsonout_end(struct jsonout *o);

/* A string; NULL is written as null. */
void jsonout_str(struct jsonout *o, const char *key, const char *value);
/* The same, but write nothing if `value` is NULL or empty. */
void jsonout_str_if_set(struct jsonout *o, const char *key, const char *value);
/* A string of `len` bytes, which may contain NUL. */
void jsonout_text(struct jsonout *o, const char *key, const void *data,
                  size_t len);
__attribute__((format(printf, 3, 4)))
void jsonout_fmt(struct jsonout *o, const char *key, const char *fmt, ...);
/* A number. Values beyond 2^53, which many parsers would round, are written as
 * decimal strings. */
void jsonout_u64(struct jsonout *o, const char *key, uint64_t value);
void jsonout_i64(struct jsonout *o, const char *key, int64_t value);
/* An etcd ID, as a string of hex digits without leading zeros. */
void jsonout_hex(struct jsonout *o, const char *key, uint64_t value);
/* All of `strings`, as one list. */
void jsonout_strings(struct jsonout *o, const char *key,
                     const struct strvec *strings);
/* A value that is already encoded as JSON. */
void jsonout_raw(struct jsonout *o, const char *key, const char *text);
void jsonout_bool(struct jsonout *o, const char *key, bool value);
