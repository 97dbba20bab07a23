/* units.h - human-readable durations and sizes.
 *
 * The parsers accept everything that the formatters print. Numbers may have up
 * to six fractional digits and are rounded up to the next millisecond or byte,
 * so a non-zero value never becomes zero. Errors are ERR_USAGE and quote the
 * input. */
#pragma once

#include "util/base/err.h"

enum { UNITS_TEXT = 24 };               /* buffer size for the formatters */

/* Parse "90s", "1h30m" or "7d". The units are w, d, h, m, s and ms, each at
 * most once and in that order. "0" needs no unit. */
int units_parse_ms(const char *text, int64_t *out_ms, struct err *e) MUST_USE;
/* Parse "64MiB", "1.5 GiB", "10KB" or "123". KiB to TiB are powers of 1024, and
 * KB to TB are powers of 1000. Case is ignored. The default unit is bytes. */
int units_parse_bytes(const char *text, uint64_t *out_bytes,
                      struct err *e) MUST_USE;

/* The formatters return `out`. */

/* "250 ms", "12.3 s", "5m 3s", "3d 4h" */
const char *units_format_ms(int64_t ms, char out[UNITS_TEXT]);
/* "512 B", "1.2 GiB" */
const char *units_format_bytes(uint64_t bytes, char out[UNITS_TEXT]);
