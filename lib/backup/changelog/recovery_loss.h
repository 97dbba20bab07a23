/* recovery_loss.h - the recovery windows that depend on certain snapshots. */
#ifndef CHANGELOG_RECOVERY_LOSS_H
#define CHANGELOG_RECOVERY_LOSS_H

#include "backup/changelog/recovery_points.h"

/* Find the periods, on any timeline, that `m` can no longer recover without the
 * snapshots in `removed`, which has a flag for each entry of m->snapshots. */
void recovery_loss_find(const struct recovery_points *m, const _Bool *removed,
                        struct recovery_points_spans *out);

#endif
