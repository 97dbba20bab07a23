/* reserve.h - the warnings of `lifeboat daemon check` about disk space. */
#ifndef SNAPSHOTD_RESERVE_H
#define SNAPSHOTD_RESERVE_H

#include "snapshotd/conf/settings.h"
#include "util/base/strvec.h"

/* Add a warning if the snapshot directory is short of space for a database of
 * `db_bytes`, and one if the configured reserve is below the automatic one. */
void reserve_warn(const struct settings *s, uint64_t db_bytes,
                  struct strvec *out);

#endif
