/* reserve.h - the setting `reserve` in `daemon check` and for destinations. */
#pragma once

#include "snapshotd/conf/settings.h"
#include "util/base/strvec.h"

/* Add a warning if the snapshot directory is short of space for a database of
 * `db_bytes`, and one if the configured reserve is below the automatic one. */
void reserve_warn(const struct settings *s, uint64_t db_bytes,
                  struct strvec *out);
/* Check that `bytes` fit in a destination, if it is a directory: it may be on
 * etcd's disk, for example while its share is not mounted. */
int reserve_check_copy(const struct settings *s, const struct store *to,
                       uint64_t bytes, struct err *e) MUST_USE;
