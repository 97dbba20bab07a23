/* zeroed_values.h - decides whether a block of zeros in a value is damage.
 *
 * Bitmaps, sparse files and tar archives have such blocks, so zeros alone are
 * only a suspicion.  They are damage if the value no longer parses, or if
 * another copy of it has data there.  A copy with the same zeros clears the
 * suspicion.  Without evidence, the value is used and reported. */
#pragma once

#include "db/bolt/check_errors.h"
#include "db/mvcc/db_check_zeros.h"
#include "db/mvcc/record.h"
#include "util/base/escape.h"

enum { ZEROED_VALUES_TEXT = 448 };

/* The values without evidence.  Start with all zeros. */
struct zeroed_values_doubt {
	uint64_t count;
	char key[ESCAPE_MAX];           /* of the first, safe to print */
	char text[ZEROED_VALUES_TEXT];  /* a warning about all, or "" */
};

/* Return whether the row `it`, which has such a block, no longer parses. */
bool zeroed_values_is_malformed(const struct page_item *it);
/* Return whether `copy` is `original` after the loss of disk sectors of `unit`
 * bytes.  `offset` is the position of `copy` in its file. */
bool zeroed_values_is_copy(const unsigned char *copy,
                           const unsigned char *original, size_t len,
                           size_t offset, size_t unit);
/* Likewise for an `original` that may be another version of the value.  A
 * client does not know where the sectors are, so the difference must also begin
 * and end exactly where they do. */
bool zeroed_values_is_exact_copy(const unsigned char *copy,
                                 const unsigned char *original, size_t len,
                                 size_t offset, size_t unit);
/* Add `r` to `doubt`, unless zeros are usual in such a value. */
void zeroed_values_note(struct zeroed_values_doubt *doubt,
                        const struct record *r);
/* Add each of the `found` values to `damage`, to `doubt` or to neither.  If
 * there are any, this reads the whole WAL in `wal_dir`, which may be NULL. */
int zeroed_values_check(const struct db_check_zeros *found, const char *wal_dir,
                        struct check_errors *damage,
                        struct zeroed_values_doubt *doubt, struct err *e)
	MUST_USE;
