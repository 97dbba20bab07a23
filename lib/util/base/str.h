/* str.h - matching, copying and splitting strings. */
#pragma once

#include "util/base/macro.h"

/* Is `s` neither NULL nor empty? */
static inline bool str_is_set(const char *s)
{
	return s != NULL && s[0] != '\0';
}
bool str_has_prefix(const char *s, const char *prefix);
/* Return the text after the prefix, or NULL if it does not match. */
const char *str_skip_prefix(const char *s, const char *prefix);
/* Return whether `s` ends with `suffix` and is longer than it. */
bool str_has_suffix(const char *s, const char *suffix);
/* Return whether `s` consists of exactly the `len` characters at `text`. */
bool str_equals(const char *s, const char *text, size_t len);
/* strcmp() with the type that qsort(), bsearch() and tsearch() require. */
int str_order(const void *a, const void *b);
/* Return whether `s` equals an entry of the NULL-terminated `list`. */
bool str_is_one_of(const char *s, const char *const *list);

/* Copy as many of the `len` bytes as fit into `out`, and NUL-terminate it. */
void str_copy_upto(char *out, size_t size, const void *data, size_t len);

/* These read user-supplied lists such as "a, b,\nc,". Whitespace and quotes
 * around an item are trimmed and empty items are skipped, because shells, YAML
 * and environment files often leave them in. */

/* Find the next item in `*at`, delimited by any of `separators`, and store it
 * in `*item` and `*len`. Returns false at the end of the list. */
bool str_list_next(const char **at, const char *separators, const char **item,
                   size_t *len);
/* Return whether the list contains `name`. */
bool str_list_has(const char *list, const char *separators, const char *name);
