/* divergence.h - read the status of all etcd members and detect diverged
 * data. */
#pragma once

#include "cluster/session/session.h"
#include "db/etcd/etcd_cluster.h"
#include "db/etcd/etcd_compaction.h"
#include "db/etcd/etcd_maintenance.h"

enum divergence_data {
	DIVERGENCE_UNKNOWN,
	DIVERGENCE_SAME,                /* matches the majority or leader */
	DIVERGENCE_DIFFERENT,
	DIVERGENCE_FOREIGN,             /* not part of the live cluster */
};

/* Return the JSON value for `data`. */
const char *divergence_data_word(enum divergence_data data);

struct divergence_one {
	bool answers;
	struct err err;                 /* why it does not respond */
	struct etcd_maintenance_status is;
	struct etcd_maintenance_hash hash;
	struct etcd_compaction kept[ETCD_COMPACTION_KEPT];
	size_t kept_count;
	enum divergence_data data;
	/* After applying `applied` entries, the member was at least at
	 * `revision`. */
	struct { uint64_t applied; int64_t revision; } had;
};

/* Query all members. `of` has one entry per host of the fleet; the entries of
 * hosts that are down or lack the etcd role are left unchanged. `out` receives
 * the member list if a quorum confirms it, and is otherwise left unchanged. */
void divergence_read(struct session *session, struct divergence_one *of,
                     struct etcd_cluster *out);

/* Call this before replacing the member on `except`. Fails with ERR_REFUSED if
 * another host's etcd belongs to a second cluster that has a leader, or if any
 * host has newer data than the cluster that would be joined. */
int divergence_check_split(struct session *session,
                           const struct fleet_host *except, struct err *e)
	MUST_USE;

/* Compare the data of the `n` members, and store each result in `of[i].data`.
 * Members that do not respond or belong to another cluster are skipped.
 * `connect` returns a new client for member `i` only, or NULL. A member with a
 * large database is never asked to compute a hash. */
void divergence_compare_data(struct divergence_one *of, size_t n,
                             struct etcd_client *(*connect)(void *arg, size_t i,
                                                            struct err *e),
                             void *arg);

/* The functions below are the comparison steps of divergence_read().
 *
 * Mark the members of other clusters. An old member that was cut off during a
 * restore keeps running without a leader, and one that lost its data may lead a
 * cluster of its own. */
void divergence_find_foreign(struct divergence_one *of, size_t n);
/* Return the first foreign member other than `except` that has a leader, or
 * n. */
size_t divergence_find_rival(const struct divergence_one *of, size_t n,
                             size_t except);
/* Return the first foreign member that is ahead of the live cluster, or n. */
size_t divergence_find_ahead(const struct divergence_one *of, size_t n);
/* Check whether the members other than `except` follow different leaders. After
 * --force-new-cluster, both sides have the same cluster ID. */
bool divergence_have_two_leaders(const struct divergence_one *of, size_t n,
                                 size_t except);
/* Compare the hashes at `revision`, or at each member's newest revision if that
 * is 0. Returns true if the result is conclusive. */
bool divergence_compare_hashes(struct divergence_one *of, size_t n,
                               int64_t revision);
/* Compare the hashes of the newest compaction that most members have
 * recorded. */
bool divergence_compare_compactions(struct divergence_one *of, size_t n);
/* Compare revisions, relying on all members applying the same entries in the
 * same order. Equal hashes at an earlier revision do not rule out a difference
 * here. */
void divergence_compare_revisions(struct divergence_one *of, size_t n);
