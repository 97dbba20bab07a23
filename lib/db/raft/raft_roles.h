/* raft_roles.h - finds out whether a learner has been promoted.
 *
 * Some releases, such as 3.5.16, do not record a promotion in the database,
 * whose bucket `members` then lists a voter as a learner.  The Raft snapshots
 * and the WAL have the real roles. */
#ifndef RAFT_RAFT_ROLES_H
#define RAFT_RAFT_ROLES_H

#include "db/raft/raft_log.h"
#include "db/raft/snapfile.h"

enum raft_role { RAFT_ROLE_UNKNOWN, RAFT_ROLE_LEARNER, RAFT_ROLE_VOTER };

/* Initialise it with zeros, and call raft_roles_close() afterwards. */
struct raft_roles {
	struct snapfile snapshot;       /* the newest one; index 0: none */
	struct buf file;                /* holds its data */
};

/* Use the newest intact Raft snapshot in `snap_dir`, unless a newer one is
 * known.  An unreadable file is skipped, which may leave a role unknown. */
int raft_roles_read(struct raft_roles *r, const char *snap_dir, struct err *e)
	MUST_USE;
/* Return the role that the member `id`, which joined as a learner, has after
 * the entry `index`. */
enum raft_role raft_roles_find(const struct raft_roles *r,
                               const struct raft_log *log, uint64_t id,
                               uint64_t index);
void raft_roles_close(struct raft_roles *r);

#endif
