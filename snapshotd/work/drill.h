/* drill.h - restore drills, which check that a real etcd starts from a
 * snapshot. */
#ifndef SNAPSHOTD_DRILL_H
#define SNAPSHOTD_DRILL_H

#include "backup/verify/drill_failure.h"
#include "snapshotd/conf/settings.h"
#include "util/base/progress.h"

enum { DRILL_TRIES = 3 };               /* snapshots tried before giving up */

struct drill_result {
	_Bool ok;
	struct err err;                 /* the first error, unless `ok` */
	/* Newer snapshots from which etcd did not start. */
	struct drill_failure bad[DRILL_TRIES];
	size_t bad_count;
	char name[STORE_NAME_MAX + 1];  /* of the snapshot */
	char version[32];               /* of etcd */
	uint64_t keys, revision;
	uint64_t replayed;              /* revisions after the snapshot */
	struct err changes;             /* why the change log was not
	                                 * replayed */
	int64_t build_ms, start_ms;     /* data directory; etcd startup */
};

/* Build a data directory from the snapshot `name`, or for NULL from the newest
 * verified snapshot and its change log. Start the configured etcd on it, with
 * private Unix sockets, and compare all keys.
 *
 * If the newest snapshot fails, older ones are tried until one works, and the
 * failed ones are verified (verify_record.h). No other files are left
 * behind. `bar` counts the bytes written, and may be NULL. This function
 * changes the priority and the environment of the process. */
void drill_try(const struct settings *s, const char *name, struct progress *bar,
               struct drill_result *out);

#endif
