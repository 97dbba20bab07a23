/* member_choice.h - choose the etcd member to take a snapshot from.
 *
 * Given the Status of every endpoint, member_choice_choose() picks the healthy
 * voting member with the highest applied Raft index, and prefers a follower on
 * a tie. It never picks a learner or a member of another cluster, and picks a
 * member without a leader only on request. A CORRUPT alarm on any member blocks
 * the snapshot, because it is unknown which data is correct. */
#pragma once

#include "util/base/buf.h"

struct member_choice {
	const char *endpoint;           /* URL */
	bool responded;
	const struct err *why;          /* the error, if it did not respond */
	uint64_t cluster_id, member_id, leader;         /* leader 0: none */
	uint64_t applied_index;
	bool learner, corrupt, no_space;
};

struct member_choice_policy {
	uint64_t cluster_id;            /* expected cluster ID; 0: any */
	bool without_leader;            /* accept a member without a leader */
};

/* Choose one of `n` endpoints, and append warnings to `warnings`, one per line.
 * Fails with ERR_REMOTE if none responded, and with ERR_REFUSED if none is
 * usable. */
int member_choice_choose(const struct member_choice *all, size_t n,
                         const struct member_choice_policy *policy,
                         size_t *out_index, struct buf *warnings, struct err *e)
	MUST_USE;
