/* state_keys.h - finds the EncryptionConfiguration in a cluster state file. */
#pragma once

#include "util/base/buf.h"

/* Copy the API servers' configuration from Lifeboat's or RKE's state to the
 * empty buffer `out`, if there is one.  `is_custom` reports whether it is the
 * operator's own file.  The rest of the state is not checked.  Wipe `out` with
 * file_wipe(). */
int state_keys_find(const struct buf *state, struct buf *out, bool *is_custom,
                    struct err *e) MUST_USE;
/* Read the configuration in `path`, which is one or is a cluster state. */
int state_keys_read(const char *path, struct buf *out, struct err *e) MUST_USE;
