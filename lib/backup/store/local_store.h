/* local_store.h - a store in a local or NFS directory.
 *
 * A pin is an empty file ".<name>.pin" next to the snapshot, so it is copied
 * with the directory. Every change is synced, including the directory, before a
 * call succeeds.
 *
 * Only regular files that are not hidden, and leftover temporary files, can be
 * removed. The caller must check that a file is a Lifeboat snapshot
 * (catalog.h), because the name does not show it. */
#pragma once

#include "backup/store/store.h"

/* Open the directory `path`. Fails with ERR_MISSING if it does not exist. */
int local_store_open(struct store **out, const char *path, struct err *e)
	MUST_USE;
/* Return the open directory of a store from local_store_open(). After a mount
 * or an unmount, its path leads to another directory. */
int local_store_fd(const struct store *s);
/* Return true if `name` is the name of a pin file. */
bool local_store_is_pin(const char *name);
/* Map a file mode to an item type. */
enum store_type local_store_type(mode_t mode);
