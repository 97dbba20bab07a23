/* member_db.h - data loss in a member's own database, whose pages are valid.
 *
 * Unlike a snapshot, member/snap/db has no checksum and need not be complete.
 * It is checked for zeroed pages inside values and for missing revisions, and
 * compared with the WAL and the Raft snapshots, provided that it is still in a
 * directory named "snap", which may be in an archive.  Nothing is repaired or
 * replayed. */
#pragma once

#include "backup/archive/file_type.h"
#include "db/mvcc/db_check.h"

struct member_db {
	/* Data that is missing or wrong, or may be. */
	struct check_errors losses;
	enum err_cause wal_cause;       /* if the WAL could not be read */
	/* Damage that loses no known data, a suspicion, or "". */
	char warning[768];
	/* A phrase for messages that says whether the database was compared
	 * with its WAL, and with what result. */
	const char *wal_note;
	bool has_checked_zeros;
	bool is_packed_dir;             /* the file is an archive of a data
	                                 * directory */
};
#define MEMBER_DB_INIT { .losses = CHECK_ERRORS_INIT, .wal_note = "" }

/* Check the database without a digest in the file `fd`, which has the form
 * `form`.  `im` is its finished check, without findings.  A WAL that cannot be
 * read is a loss, not a failure.  End with member_db_close() in any case. */
int member_db_check(struct member_db *db, int fd, enum file_type form,
                    const struct db_check *im, struct err *e) MUST_USE;
/* Append the losses, each on a line that begins with `prefix`. */
void member_db_list_losses(const struct member_db *db, const char *prefix,
                           struct buf *lines);
void member_db_close(struct member_db *db);
