/* recovery_faults.h - exclude the files that fail during a recovery, so that a
 * search can continue with others.  Nothing is written to a store.
 *
 * Excluding or splitting a change log rebuilds the chains.  The functions then
 * return RECOVERY_FAULTS_AGAIN, and all pointers to chains are invalid. */
#pragma once

#include "backup/changelog/recovery_points.h"
#include "util/base/notice.h"

enum { RECOVERY_FAULTS_AGAIN = 1 };

/* Verify the files with the chain's revisions after `from`, up to `to`.  If
 * `decrypts` is set and the index has keys, these must fit too. */
int recovery_faults_check_log(struct recovery_points *m,
                              const struct changelog_index_chain *c,
                              uint64_t from, uint64_t to, bool decrypts,
                              struct err *e) MUST_USE;
/* Check only the keys. */
int recovery_faults_check_keys(struct recovery_points *m,
                               const struct changelog_index_chain *c,
                               uint64_t from, uint64_t to,
                               struct err *e) MUST_USE;
/* Exclude the change log that was opened last, after it failed with `e`.
 * Returns -1 if another file would fail likewise, as on a full disk. */
int recovery_faults_exclude_log(struct recovery_points *m,
                                struct err *e) MUST_USE;
/* The same for an entry of `all`.  Returns false if it was not excluded. */
bool recovery_faults_exclude_snapshot(struct recovery_points *m,
                                      struct catalog *all,
                                      const struct catalog_entry *en,
                                      const struct err *why);

/* Keep a warning for recovery_faults_report(). */
void recovery_faults_note(struct recovery_points *m, const struct err *why);
/* Does `error` already report `fault`? */
bool recovery_faults_repeats(const struct err *error, const struct err *fault);
/* A damaged or absent file is no loss while another copy may be intact.  Change
 * the cause of `e` if a file was tried but not read, or if there are `unlisted`
 * locations. */
void recovery_faults_doubt_loss(const struct recovery_points *m,
                                size_t unlisted, struct err *e);
/* Send the new warnings, except one that `error` repeats; that may be NULL. */
void recovery_faults_report(struct recovery_points *m, notice_fn notice,
                            const struct err *error);
