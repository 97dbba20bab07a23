/* keys_versions.h - list the versions that `revert` can return a key to. */
#ifndef RESTORE_KEYS_VERSIONS_H
#define RESTORE_KEYS_VERSIONS_H

#include "restore/keys/keys_history.h"

/* Print the current period of `h`, without values and without keys that have a
 * lease.  The text is shortened, but --json is complete. */
int keys_versions_print(const struct keys_history *h, struct err *e) MUST_USE;

#endif
