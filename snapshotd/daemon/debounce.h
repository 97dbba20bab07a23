/* debounce.h - decides when changed files are worth a snapshot.
 *
 * The files must first stay unchanged for a quiet period.  After a few
 * snapshots, that period doubles with each further one.  A file that keeps
 * changing thus neither loads etcd nor pushes older snapshots out of retention,
 * and its final content is still saved.  Times are monotonic. */
#pragma once

#include "util/base/digest.h"

struct debounce {
	char seen[DIGEST_HEX + 1];      /* the checksum of the files */
	int64_t since_ms;               /* the start of the quiet period */
	unsigned count;                 /* snapshots since the last quiet day */
	unsigned steady;                /* further ones before it doubles */
};

/* Record the current checksum. */
void debounce_see(struct debounce *b, const char *checksum, int64_t now_ms);
/* Return true, and count a snapshot, if the quiet period is over. */
bool debounce_fire(struct debounce *b, int64_t now_ms);
