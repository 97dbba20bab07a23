/* db_check_zeros.h - detects values that contain a zeroed disk block.
 *
 * bbolt has no checksums on its data pages. A block lost by the disk or file
 * system reads as zeros, and if it is inside a large value, the tree stays
 * valid. Such a block cannot be distinguished from zeros that a client wrote,
 * so it is only a suspicion, and is never reported for a file with a correct
 * checksum.  backup/verify/zeroed_values.h looks for evidence.
 *
 * Two cases are considered legitimate: a value that consists only of zeros, and
 * a block that holds just the last byte of a page, because Kubernetes objects
 * in protobuf end with a zero byte. */
#pragma once

#include "db/bolt/page.h"
#include "db/mvcc/spill_arena.h"

struct db_check_zeros_value {
	struct page_item item;          /* a copy */
	const char *bucket;             /* borrowed */
	uint64_t page;                  /* its leaf */
	size_t offset;                  /* of item.value in that leaf */
};

/* Start with all zeros; end with db_check_zeros_close(). */
struct db_check_zeros {
	struct db_check_zeros_value *list;
	size_t count, capacity;
	struct spill_arena copies;
};

/* Return whether `it` is such a value.  `used` bytes of its leaf are in use. */
bool db_check_zeros_in(const struct page *p, size_t used,
                       const struct page_item *it);
/* Return whether `it` ends with a block that holds just one zero byte, and its
 * value is not all zeros.  db_check_zeros_in() accepts such a block. */
bool db_check_zeros_at_end(const struct page *p, size_t used,
                           const struct page_item *it);
/* Return whether the validated leaf `p` contains such a value. */
bool db_check_zeros_any(const struct page *p);
/* Add each such value to `all`. `p` is the content of page `page`. */
int db_check_zeros_collect(struct db_check_zeros *all, const struct page *p,
                           uint64_t page, const char *bucket, struct err *e)
	MUST_USE;
void db_check_zeros_close(struct db_check_zeros *all);
