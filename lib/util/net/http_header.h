/* http_header.h - parsing of a single HTTP status, header or trailer line. */
#pragma once

#include "util/base/macro.h"

enum { HTTP_HEADER_MAX = 4096 };

struct http_header {
	int status;             /* status code of a status line, otherwise 0 */
	const char *name;       /* lower case; "" if the line is not a header */
	const char *value;      /* without surrounding whitespace */
	char line[HTTP_HEADER_MAX];
};

/* Parse a line, including its terminator. `data` need not be NUL-terminated,
 * and is truncated to HTTP_HEADER_MAX. Name and value point into `h`. */
void http_header_parse(struct http_header *h, const char *data, size_t len);
/* Parse an HTTP date into Unix time. Returns 0 if it is invalid. */
int64_t http_header_time(const char *value);
