/* keys_write.h - carry out a plan in transactions that compare the
 * mod_revision of each key. */
#pragma once

#include "restore/keys/keys_plan.h"

struct keys_write {
	/* Set these first.  The pointers are borrowed. */
	struct keys_plan *plan;
	struct etcd_client *client;
	int64_t plan_revision;          /* at which the live keys were read */

	size_t keys_max, bytes_max;     /* of a transaction */
	size_t planned, committed;      /* numbers of transactions */
	size_t written, created;        /* numbers of keys */
	uint64_t first, last;           /* the revisions that were written */
};

/* Find the server's limit and set `w->planned`, without writing. */
int keys_write_prepare(struct keys_write *w, struct err *e) MUST_USE;
/* Write, and set `is_done` in each step that has its value.  A key that has
 * changed since the plan becomes KEYS_PLAN_CONFLICT.  That is ERR_REFUSED,
 * unless --skip-conflicts is set.  Stops between transactions on a signal. */
int keys_write_run(struct keys_write *w, struct err *e) MUST_USE;
