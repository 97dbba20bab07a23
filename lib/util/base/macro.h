/* macro.h - the few additions to C17 that all of the source uses.  err.h
 * includes it. */
#ifndef BASE_MACRO_H
#define BASE_MACRO_H

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

/* Make the compiler warn if the result is ignored. */
#define MUST_USE __attribute__((warn_unused_result))

/* The number of items in an array.  The compiler warns about a pointer. */
#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
/* Copy as much of a string as fits into an array, and NUL-terminate it. */
#define STR_COPY(array, text) ((void)snprintf(array, COUNT(array), "%s", text))

#endif
