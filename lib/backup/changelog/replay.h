/* replay.h - bring a snapshot's database to a later revision by replaying a
 * change log.
 *
 * No etcd is needed, because the log contains database rows. The result has the
 * newest row of each key and is compacted at the target revision. Leases that
 * keys use keep their granted TTL. Users, roles and alarms are copied from the
 * snapshot. */
#pragma once

#include "backup/changelog/changelog_reader.h"
#include "db/bolt/tree.h"
#include "db/mvcc/db_check.h"
#include "util/age/age_key.h"
#include "util/files/outfile.h"

struct replay_options {
	struct tree *base;              /* the snapshot's database */
	/* The change logs, in order.  If they are from several chains, set
	 * `joins`: they may then overlap, and are compared where they meet. */
	const struct changelog_reader_input *files;
	size_t n_files;
	bool joins;
	/* Optional: receives the name of a file that could not be read. */
	const char **out_failed;
	const struct age_keys *own;     /* decryption keys, or NULL */
	/* The target revision, which may be before the snapshot's. */
	uint64_t revision;
	/* Optional: get the chain's next file after `files`, or return false.
	 * It is called only while a lease's TTL is unknown. */
	bool (*later_file)(void *arg, struct changelog_reader_input *out);
	void *later_arg;
	/* Optional: receives the number of leases that got REPLAY_TTL. */
	size_t *out_unknown_leases;
	/* Set this if the timeline IDs do not show that the change log
	 * continues the snapshot. The two must then have a row in common;
	 * otherwise the replay fails with this text as the hint. */
	const char *unmatched_hint;
};

enum { REPLAY_TTL = 60 };               /* seconds, if a lease's TTL is
                                         * unknown */

/* Return the newest revision in the database. */
int replay_base(struct tree *base, uint64_t *out, struct err *e) MUST_USE;
/* Write the database to the empty file `out`. Fails with ERR_REFUSED if the
 * change log does not continue the snapshot, contradicts its rows, or does not
 * reach the target revision. */
int replay_write(const struct replay_options *o, struct outfile *out,
                 struct err *e) MUST_USE;
/* Like replay_write(), but update only the rows in `base->subset`. `base` is
 * the finished check of the snapshot, and replaces `o->base`. If the subset has
 * `summarizes` set, `base->sum` then describes the database that replay_write()
 * would write. Otherwise leases are ignored. */
int replay_subset(const struct replay_options *o, struct db_check *base,
                  struct err *e) MUST_USE;
