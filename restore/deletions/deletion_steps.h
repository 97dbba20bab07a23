/* deletion_steps.h - for deletion_log.c: collect the steps in the lives of
 * objects, in any order, and derive the list of deletions from them. */
#pragma once

#include "restore/deletions/deletion_log.h"

int deletion_steps_open(struct deletion_log *l, struct err *e) MUST_USE;
/* A keyspace_filter for the keys that the log `arg` follows. */
enum keyspace_keep deletion_steps_keep(const void *arg, const struct record *r);
/* A changelog_scan_fn. */
int deletion_steps_add_row(void *arg, const struct changelog_reader_item *it,
                           struct err *e) MUST_USE;
/* Add the last versions in `v` of the deleted objects that lack one. */
int deletion_steps_add_versions(struct deletion_log *l,
                                const struct keyspace *v, struct err *e)
	MUST_USE;
/* Add what happened between `earlier`, of the time `from_ms`, and `l->after`.
 * `l->later` is a state from then on. */
int deletion_steps_add_gap(struct deletion_log *l,
                           const struct keyspace *earlier, int64_t from_ms,
                           struct err *e) MUST_USE;
/* Has the object with the key of `r` existed in `v` since `revision`? */
bool deletion_steps_survives(const struct keyspace *v, const struct record *r,
                             uint64_t revision);
/* Replace `l->list`. */
int deletion_steps_list(struct deletion_log *l, struct err *e) MUST_USE;
