/* macro.h - the parts of C23 and POSIX that all of the source uses, and a few
 * additions.  err.h includes it, and no other file repeats its includes. */
#pragma once

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdarg.h>
#include <stdckdint.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <sys/types.h>
#include <time.h>
#include <unistd.h>

/* Make the compiler warn if the result is ignored. */
#define MUST_USE __attribute__((warn_unused_result))

/* The number of items in an array.  The compiler warns about a pointer. */
#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
/* Copy as much of a string as fits into an array, and NUL-terminate it. */
#define STR_COPY(array, text) ((void)snprintf(array, COUNT(array), "%s", text))
/* The same for the arguments of a function whose last parameter is `fmt`. */
#define STR_FORMAT_ARGS(array, fmt) do { \
	va_list args_; \
	va_start(args_, fmt); \
	(void)vsnprintf(array, COUNT(array), fmt, args_); \
	va_end(args_); \
} while (0)

/* Scoped cleanup: `close(&variable)` runs when the variable leaves its scope,
 * in the reverse order of the declarations, and after the result of a `return`
 * has been computed.
 *
 *	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
 *
 * The variable needs an initialiser, and no `goto` may jump past it.  Do not
 * use this for a value whose ownership moves out of the function. */
#define AUTO(close) __attribute__((cleanup(close)))

/* The same for a pointer from malloc(). */
#define AUTO_FREE AUTO(macro_free_at)
static inline void macro_free_at(void *pointer)
{
	free(*(void **)pointer);
}
