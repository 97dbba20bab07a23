/* check_errors.h - the findings of a database check. All are counted, and the
 * text of the first few is kept.
 *
 * Damage is a result of a check, not a failure, so checks record it here and
 * continue. */
#pragma once

#include "util/base/buf.h"

enum { CHECK_ERRORS_KEPT = 20, CHECK_ERRORS_TEXT = 64 << 10 };

struct check_errors {
	uint64_t count;
	struct buf text;                /* the kept findings, one per line */
};
#define CHECK_ERRORS_INIT { .text = BUF_INIT(CHECK_ERRORS_TEXT) }

/* Add a finding. It should name the page, bucket and key where known. */
__attribute__((format(printf, 2, 3)))
void check_errors_add(struct check_errors *f, const char *fmt, ...);
/* Return 0 if there are no findings. Otherwise fail with ERR_CORRUPT, giving
 * the first finding and the number of others. */
int check_errors_check(const struct check_errors *f, struct err *e) MUST_USE;
void check_errors_close(struct check_errors *f);

/* Format a key for a message, as text if printable and otherwise as hex. Long
 * keys are truncated. `out` must hold CHECK_ERRORS_KEY bytes. */
enum { CHECK_ERRORS_KEY = 96 };
const char *check_errors_key(const void *key, size_t len, char *out);
/* The same without a buffer; see shown.h. */
#define SHOWN_DB_KEY(key, len) \
	check_errors_key(key, len, (char[CHECK_ERRORS_KEY]){})
