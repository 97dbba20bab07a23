/* db_check_leaf.h - summarises the leaf pages of an etcd database as they
 * arrive. */
#pragma once

#include "db/mvcc/db_check.h"
#include "db/mvcc/record.h"
#include "db/mvcc/revision.h"

/* The contents of a leaf page, as inferred from the format of its keys. */
enum db_check_leaf_kind {
	DB_CHECK_LEAF_EMPTY, DB_CHECK_LEAF_BUCKETS, DB_CHECK_LEAF_ROWS,
	DB_CHECK_LEAF_LEASES, DB_CHECK_LEAF_OTHER,
};

/* The callbacks for struct scan_owner; `arg` is the struct db_check. The
 * summary's tag is the index of the page's first row in the row index. */
int db_check_leaf_take(void *arg, const struct page *p, struct scan_leaf *sum,
                       struct err *e) MUST_USE;
size_t db_check_leaf_edge(void *arg, const struct scan_leaf *sum, bool last,
                          unsigned char *key);
/* Return the text for sum->fault, which follows "revision N", or NULL if there
 * is no fault. */
const char *db_check_leaf_fault_text(const struct scan_leaf *sum);
/* Return whether `it` is a valid entry of the `lease` bucket. */
bool db_check_leaf_is_lease(const struct page_item *it);
/* Decode a row that is not from a page, and apply the same checks. Fails with
 * ERR_CORRUPT if it is invalid. */
int db_check_leaf_row(struct record *out, const struct revision *at,
                      const void *data, size_t len, struct err *e) MUST_USE;
