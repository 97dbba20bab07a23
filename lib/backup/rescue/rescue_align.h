/* rescue_align.h - relates rows and leases to the entries of the chosen WAL. */
#pragma once

#include "backup/rescue/rescue_run.h"

/* Index a WAL, unless that has been done.  The other functions need it. */
int rescue_align_index(struct rescue_log *wal, struct err *e) MUST_USE;
void rescue_align_close(struct rescue_log *wal);
/* Return whether one of these entries puts the key but keeps its value. */
bool rescue_align_keeps(const struct rescue_log *wal, const struct record *p,
                        uint64_t first, uint64_t last);
/* Count the entries that can have written `row`, which is not a tombstone.
 * *out_index is set for RESCUE_ONE_WRITER.  RESCUE_NO_WRITER means that no
 * entry has the value, although one may have kept it. */
enum rescue_writers { RESCUE_NO_WRITER, RESCUE_ONE_WRITER, RESCUE_ANY_WRITER };
enum rescue_writers rescue_align_writers(const struct rescue_log *wal,
                                         const struct row_store_row *row,
                                         uint64_t *out_index);
/* Find the only entry that can have written `row`. */
bool rescue_align_entry(const struct rescue_log *wal,
                        const struct row_store_row *row, uint64_t *out_index);
/* Return whether a lease is granted or revoked after the entry `index`. */
bool rescue_align_lease_changes(const struct rescue *r, uint64_t lease,
                                uint64_t index);
/* Find a put that occurs once in the WAL, up to the entry `last`, among the
 * rows shortly before the revision `before`, and preferably `distance`
 * revisions before it.  Returns false if there is none. */
bool rescue_align_anchor(const struct rescue *r, const struct rescue_data *d,
                         uint64_t before, uint64_t last, uint64_t distance,
                         uint64_t *out_revision, uint64_t *out_index);
/* Return whether only the entry `index` can have written the known rows of
 * `revision`. */
bool rescue_align_is_anchor(const struct rescue *r,
                            const struct rescue_data *d, uint64_t revision,
                            uint64_t index);
/* Find the entry that wrote the compaction revision, by counting the writes
 * between the anchors before and after it.  Returns false unless each of them
 * has a revision: the WAL does not show which request etcd rejected, and a
 * replay that starts too early can apply it and still reproduce later rows. */
bool rescue_align_compaction(const struct rescue *r,
                             const struct rescue_data *d, uint64_t *out_index);
/* Return the index of the first request for `lease` after `index` if that is a
 * grant, or else UINT64_MAX. */
uint64_t rescue_align_next_grant(const struct rescue *r, uint64_t lease,
                                 uint64_t index);
/* Return the first entry after `index` that clears an alarm, or UINT64_MAX. */
uint64_t rescue_align_next_disarm(const struct rescue *r, uint64_t index);
/* Fill `out` with the leases after the entry `index`, as described for
 * `leases_unsure` in state_machine.h. */
int rescue_align_leases(const struct rescue *r, const struct rescue_state *base,
                        uint64_t index, struct mem_bucket *out, struct err *e)
	MUST_USE;
