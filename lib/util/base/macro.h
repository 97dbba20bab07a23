/* macro.h - the few additions to C17 that all of the source uses.  err.h
 * includes it. */
#ifndef BASE_MACRO_H
#define BASE_MACRO_H

#include <stdbool.h>
#include <stddef.h>

/* Make the compiler warn if the result is ignored. */
#define MUST_USE __attribute__((warn_unused_result))

#endif
