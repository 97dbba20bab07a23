/* subset_summary.h - describe the database that a replay would write, without
 * writing it. */
#pragma once

#include "db/mvcc/keyspace_subset.h"

/* Update `sum`, the summary of the snapshot, to describe a defragmented
 * database with the rows and buckets of `s`. The subset must have `summarizes`
 * set, and be compacted. `fill` is as for bulk_load_open(). */
int subset_summary_update(struct db_check_summary *sum,
                          struct keyspace_subset *s, uint32_t page_size,
                          unsigned fill, struct err *e) MUST_USE;
