/* rescue_match.h - searches any WAL for the entries that wrote given rows. */
#pragma once

#include "backup/rescue/rescue_run.h"

/* Return whether `entry` has a put or a deletion that can have written `row`,
 * or any row if that is NULL. */
bool rescue_match_writes(const struct raft_log_entry *entry,
                         const struct row_store_row *row);
/* Return whether `log` has the last put of `s`, at or before its index. */
bool rescue_match_ends_in(const struct rescue_source *s,
                          const struct raft_log *log);
/* Return whether `log` has none of the last few puts of `s` up to its index. */
bool rescue_match_ends_elsewhere(const struct rescue_source *s,
                                 const struct raft_log *log);
/* Return the index of the last request for a compaction at `revision`, or
 * UINT64_MAX if the entries from the position `first` up to `end` have none. */
uint64_t rescue_match_compaction(const struct raft_log *log, uint64_t revision,
                                 size_t first, size_t end);
/* Find out whether `wal` has the put of any of the `rows`. */
int rescue_match_wrote_any(struct rescue_log *wal,
                           const struct row_store_list *rows, bool *out,
                           struct err *e) MUST_USE;
/* Advance `*at` to the next row that `wal` wrote, or to the end of `rows`. */
int rescue_match_find_written(struct rescue_log *wal,
                              const struct row_store_list *rows, size_t *at,
                              struct err *e) MUST_USE;
/* Return the first entry that has a put or a deletion, or NULL. */
const struct raft_log_entry *rescue_match_first_write(
	const struct raft_log *log);
