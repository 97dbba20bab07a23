/* keys_history.h - the recorded versions of the selected keys, read backwards
 * one period at a time.
 *
 * A period is either covered by the change log, or lies between two states.  In
 * the second case, only the history in the later snapshot is known.  The
 * versions are spilled to disk if they are large. */
#pragma once

#include "db/mvcc/spill_arena.h"
#include "restore/keys/keys_args.h"
#include "restore/objects/backups_log.h"

struct keys_history_row {
	const unsigned char *record, *key;      /* no record: deleted */
	uint32_t len, key_len;
	uint64_t revision, sub;
	int64_t time_ms;                /* 0: unknown */
	bool has_lease, is_late;
	/* A deletion that is only known to have happened in the period. */
	bool is_inferred;
};

struct keys_history {
	const struct keys_args *args;
	struct backups backups;
	struct backups_log log;
	uint64_t boundary;              /* no period of the change log spans
	                                 * this revision; 0: none */
	struct database newest;         /* the newest recoverable state */
	uint64_t cluster_id;            /* of that state; 0: unknown */
	struct database states[2];
	struct database *state;         /* in which the next period ends */

	/* The current period, whose first rows are the state at `after`. */
	uint64_t after, last;           /* `after` is 0 in the oldest one */
	int64_t since_ms, until_ms;
	bool is_logged;
	uint64_t oldest;                /* its first recoverable change */
	struct keys_history_row *rows;  /* by key, and then by revision */
	size_t count;
	struct spill_array bulk;
	struct spill_arena copies;
};

/* Open the newest state as `h->state`.  Call keys_history_close() even on
 * failure; it also accepts a zeroed struct. */
int keys_history_open(struct keys_history *h, const struct keys_args *a,
                      struct err *e) MUST_USE;
/* Read the period before the last one.  Returns 1, or 0 if there is none. */
int keys_history_previous(struct keys_history *h, struct err *e) MUST_USE;
/* Return the index after the last row that has the key of row `i`. */
size_t keys_history_key_end(const struct keys_history *h, size_t i);
void keys_history_close(struct keys_history *h);
/* Return the ID of the cluster that an open backup is of, or 0. */
uint64_t keys_history_cluster_id(const struct database *d);
