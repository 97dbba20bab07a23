/* changelog_upload.h - the process that uploads this node's change log to one
 * destination.
 *
 * It reads the files from the snapshot directory, oldest first. A destination
 * that was unreachable therefore catches up later, and blocks nothing in the
 * meantime. On request, it compares the destination with the directory again,
 * and repairs the files that are missing or truncated (changelog_repair.h). */
#pragma once

#include "backup/store/store.h"
#include "snapshotd/capture/capture.h"
#include "snapshotd/upload/throttle.h"

/* The state of the process, in memory shared with the daemon. Times are on the
 * monotonic clock. */
struct changelog_upload_state {
	_Atomic int64_t safe_ms;        /* etcd's commits until then are
	                                 * uploaded */
	_Atomic int64_t good_ms;        /* when the last round succeeded */
	/* The revision and the Unix time that the uploaded files reach. */
	_Atomic uint64_t revision;
	_Atomic int64_t until_ms;
	/* Files that were uploaded again, and that stay missing or damaged. */
	_Atomic uint64_t repaired, unrepaired;
	struct throttle repairs;

	/* The daemon sets the rest.  A new value of `compares` requests a
	 * comparison.  Retention may have deleted the files that were last
	 * written before `needed_from`, a Unix time. */
	_Atomic unsigned compares;
	_Atomic int64_t needed_from;
	/* The next comparison downloads the copies.  This is the number of
	 * attempts that remain. */
	_Atomic unsigned read_backs;
	/* This node's position among the `nodes` that share the destination. */
	_Atomic unsigned turn, nodes;
};

struct changelog_upload_task {
	const struct settings *settings;
	const struct destination *dest;
	const struct capture_state *capture;
	struct changelog_upload_state *state;
};

/* Return the interval between uploads to this destination. */
int64_t changelog_upload_every_ms(const struct destination *p);
/* Return the time from `wall_ms` until a node's next turn.  The turns divide
 * the interval evenly, so together the nodes upload more often. */
int64_t changelog_upload_turn_ms(int64_t wall_ms, int64_t every_ms,
                                 unsigned turn, unsigned nodes);
/* Return the name of the change log that `node` last wrote to in a destination,
 * or NULL. Its last block may not be durable. The name is part of `remote`. */
const char *changelog_upload_last_written(const struct store_list *remote,
                                          const char *node);
/* Upload until an error occurs. When stopped, upload once more and return. */
void changelog_upload_run(const struct changelog_upload_task *task,
                          struct child_result *out);
