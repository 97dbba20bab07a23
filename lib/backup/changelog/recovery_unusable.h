/* recovery_unusable.h - decide whether a request depends on a file that is
 * damaged or unreadable.  Such a file is judged by its name, its neighbours and
 * its intact parts. */
#pragma once

#include "backup/changelog/recovery_points.h"

/* Fail with the reason if the timeline has, or may have, a state after revision
 * `reached`.  With `only_logs`, later snapshots do not count. */
int recovery_unusable_check_newest(const struct recovery_points *m,
                                   const struct timelines_one *timeline,
                                   uint64_t reached, bool only_logs,
                                   struct err *e) MUST_USE;

/* The revisions from `after` + 1 to `last` that fall into a period. */
struct recovery_unusable_range {
	uint64_t after, last;
	int64_t from_ms, until_ms;
};
/* Fail if a change log that could not be read or decrypted may have changes in
 * the range that no other log has.  A NULL `timeline` means any. */
int recovery_unusable_check_range(const struct recovery_points *m,
                                  const struct timelines_one *timeline,
                                  struct recovery_unusable_range range,
                                  struct err *e) MUST_USE;
