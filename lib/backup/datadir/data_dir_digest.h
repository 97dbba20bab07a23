/* data_dir_digest.h - a digest of the data that a new member starts with.
 *
 * It covers what must be equal on all members: the revision, every live key
 * with its value, revisions and lease, the users and roles, and the alarms that
 * are kept.  It leaves out what differs between snapshots of one state: page
 * layout, Raft index, old revisions, and leases without keys. */
#ifndef DATADIR_DATA_DIR_DIGEST_H
#define DATADIR_DATA_DIR_DIGEST_H

#include "db/mvcc/db_check.h"
#include "db/mvcc/membership_reset.h"
#include "util/base/digest.h"

/* `im` is the completed check of the input, `fd` is the new database, and
 * `refit` is the plan that it was written from. */
int data_dir_digest(struct db_check *im, int fd,
                    const struct membership_reset *refit,
                    unsigned char out[DIGEST_LEN], struct err *e) MUST_USE;

#endif
