/* raft_roles.h - finds out which members are voters.
 *
 * The database's bucket `members` can be wrong.  Some releases, such as 3.5.16,
 * do not record a promotion there.  And a removal by --force-new-cluster is
 * missing if it has the index of an entry that the member had already applied.
 * The Raft snapshots and the WAL have the real roles. */
#pragma once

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
/* Return the entry that removes the member `id`, or UINT64_MAX. */
uint64_t raft_roles_removal(const struct raft_log *log, uint64_t id);
/* Return whether the member `id`, which the database lists as a voter, is known
 * to be removed after the entry `index`. */
bool raft_roles_is_removed(const struct raft_roles *r,
                           const struct raft_log *log, uint64_t id,
                           uint64_t index);
/* Count the current voters without the database.  Returns 0 unless the log
 * shows that the members have not changed since the Raft snapshot. */
size_t raft_roles_count(const struct raft_roles *r, const struct raft_log *log);
void raft_roles_close(struct raft_roles *r);
