/* resolve.h - look up host names. */
#ifndef NET_RESOLVE_H
#define NET_RESOLVE_H

#include <stdbool.h>

/* Check whether `name` resolves to the numeric `address`.  A failed lookup
 * counts as no match. */
bool resolve_matches(const char *name, const char *address);

#endif
