/* membership_reset.h - the changes that an etcd database needs before a new
 * cluster can start from it.
 *
 * The members and voters are replaced with those of the new cluster, and the
 * Raft index and term are reset. The cluster version, downgrade state and
 * storage version are removed. Servers of any version set them again; 3.6.0 to
 * 3.6.4 derive the version from the voters alone. Keys, leases, users and roles
 * are kept.
 *
 * Optionally, alarms are cleared, and the revision is bumped with all earlier
 * revisions marked as compacted, so that clients that saw later revisions
 * notice the restore. */
#pragma once

#include "db/bolt/bucket_edit.h"

enum { MEMBERSHIP_RESET_BUCKETS = 6, MEMBERSHIP_RESET_ROW_KEY = 17 };

struct membership_reset_member {
	uint64_t id;
	const char *json;               /* in etcd's encoding; borrowed */
};

struct membership_reset_options {
	const struct membership_reset_member *members;  /* sorted by ID */
	size_t n_members;
	uint64_t index, term;           /* of the new WAL's Raft snapshot */
	uint64_t bump_revision;         /* amount to add; 0 for no bump */
	/* With a bump, the rows that survive its compaction.  If NULL, etcd
	 * compacts when it starts. */
	const struct leaf_filter *live;
	bool clear_alarms;
	bool disable_auth;              /* the users and roles are kept */
	/* Make only the optional changes, because another program resets the
	 * membership.  `n_members` must be 0. */
	bool keep_members;
};

struct membership_reset {
	struct bucket_edit patch;       /* the result; points into this
	                                 * struct */
	struct bucket_edit_bucket buckets[MEMBERSHIP_RESET_BUCKETS];
	struct mem_bucket members, removed, cluster, meta, alarm, auth;
	unsigned char row_key[MEMBERSHIP_RESET_ROW_KEY + 1];
	uint64_t revision;              /* current revision, after any bump */
	unsigned nospace, corrupt;      /* alarms in the database */
};
#define MEMBERSHIP_RESET_INIT { .revision = 0 }

/* Read `t` and plan the changes. Call membership_reset_close() after the patch
 * has been applied. Fails with ERR_CORRUPT if a bucket is invalid, and with
 * ERR_USAGE if the bump exceeds the maximum revision. */
int membership_reset_plan(struct membership_reset *r, struct tree *t,
                          const struct membership_reset_options *opts,
                          struct err *e) MUST_USE;
void membership_reset_close(struct membership_reset *r);
