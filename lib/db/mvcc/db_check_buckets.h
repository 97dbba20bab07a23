/* db_check_buckets.h - walks the buckets once the whole file has been read. It
 * counts their entries, reads the metadata buckets, and puts the entries of the
 * `key` bucket in revision order. */
#ifndef MVCC_DB_CHECK_BUCKETS_H
#define MVCC_DB_CHECK_BUCKETS_H

#include "db/mvcc/db_check.h"

/* Fill c->sum, append the leaves of the `key` bucket to c->rows in revision
 * order, and add any damage to c->findings. */
int db_check_buckets_walk(struct db_check *c, struct err *e) MUST_USE;

#endif
