/* rescue_rows.h - compares the newest rows that two sources have in common. */
#pragma once

#include "backup/rescue/rescue_run.h"

/* Return whether the database `s` has lost the revision before `revision`. */
bool rescue_rows_follow_gap(const struct rescue_source *s, uint64_t revision);
/* Return the conflict in the rows of two sources, or NULL. */
const char *rescue_rows_compare(const struct rescue_source *a,
                                const struct rescue_source *b);
/* Return whether the last rows that `b` has stored differ from those of `a`,
 * which may be from a replay, by more than damage explains. */
bool rescue_rows_refute(const struct rescue_source *a,
                        const struct rescue_source *b);
/* Return whether they agree at the last revision for which both have a row. */
bool rescue_rows_share_newest(const struct rescue_source *a,
                              const struct rescue_source *b);
/* Likewise, but the rows of `a` before the position `first` do not count. */
bool rescue_rows_share_from(const struct rescue_source *a, size_t first,
                            const struct rescue_source *b);
