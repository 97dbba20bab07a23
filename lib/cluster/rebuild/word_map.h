/* word_map.h - replace addresses and names in a text, and keep its layout. */
#pragma once

#include "util/base/buf.h"
#include "util/base/strvec.h"

/* Start with zeros, and finish with word_map_clear(). */
struct word_map {
	struct strvec words;            /* each old word, then its new one */
};

/* Replace `from` with `to` where it follows `prefix`.  An earlier entry takes
 * precedence, so an entry that changes nothing protects its text. */
void word_map_add(struct word_map *m, const char *prefix, const char *from,
                  const char *to);
void word_map_add_all(struct word_map *m, const struct word_map *more);
/* Replace whole words in one pass, so that two addresses can be exchanged, and
 * 10.0.0.1 does not match 10.0.0.12.  Binary data is left alone.  Returns 1 if
 * the text has changed, 0 if not, and -1 on failure. */
int word_map_apply(const struct word_map *m, struct buf *text,
                   struct err *e) MUST_USE;
/* The same for a single word. */
int word_map_replace(struct buf *text, const char *from, const char *to,
                     struct err *e) MUST_USE;
bool word_map_occurs(const struct buf *text, const char *word);
void word_map_clear(struct word_map *m);
