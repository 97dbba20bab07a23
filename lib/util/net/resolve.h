/* resolve.h - look up host names. */
#ifndef NET_RESOLVE_H
#define NET_RESOLVE_H

/* Check whether `name` resolves to the numeric `address`.  A failed lookup
 * counts as no match. */
_Bool resolve_matches(const char *name, const char *address);

#endif
