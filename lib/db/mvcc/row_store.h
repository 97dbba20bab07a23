/* row_store.h - the rows of the `key` bucket in memory, indexed by key and by
 * lease.
 *
 * Rows are appended in revision order, and can be removed from the end.  Values
 * are not copied.  The store takes about 50 bytes per row, which are kept in
 * temporary files beyond a million rows.  Once a range of keys has been
 * requested, it also takes 24 bytes of memory per key. */
#pragma once

#include "db/mvcc/keyspace.h"
#include "db/mvcc/spill_list.h"

struct row_store_row {
	const unsigned char *value;     /* a valid KeyValue; borrowed */
	uint64_t main;
	uint32_t sub;
	uint32_t len : 27;
	uint32_t tombstone : 1;
	/* The version and create_revision are guessed, because earlier rows of
	 * the key may be lost. */
	uint32_t approximate : 1;
	uint32_t has_zeros : 1;         /* a disk block that may be lost */
	uint32_t suspect : 1;           /* the page or the value shows it */
	uint32_t confirmed : 1;         /* by a checksum or a second member */
};
enum { ROW_STORE_VALUE_MAX = (1 << 27) - 1 };

/* A growing array of rows. */
struct row_store_list {
	struct row_store_row *rows;
	size_t count, capacity;
	struct spill_array *spill;
};

/* Rows refer to each other by position plus 1, and 0 means none. */
struct row_store_links {
	uint32_t previous, next;        /* of the same key */
	uint32_t same_lease;            /* an earlier row in its lease chain */
};

struct row_store_slot {
	uint32_t hash;                  /* 0: the slot is free */
	uint32_t newest;
};

struct row_store {
	struct row_store_list list;
	struct row_store_links *links;  /* one per row */
	size_t link_capacity;
	struct spill_array *link_spill;
	struct row_store_slot *slots;   /* in `table` */
	struct spill_array table;
	size_t slot_count, slots_used;
	uint32_t *lease_chains;
	uint64_t seed;
	/* The keys of the first `sorted_rows` rows, including deleted ones. */
	struct keyspace sorted;
	size_t sorted_rows;
};
#define ROW_STORE_INIT { .table = SPILL_ARRAY_INIT, .sorted = KEYSPACE_INIT }

static inline struct revision row_store_revision(const struct row_store_row *r)
{
	return (struct revision){ r->main, r->sub, r->tombstone };
}

/* Return whether row `i` is the current row of an existing key. */
static inline bool row_store_is_live(const struct row_store *s, size_t i)
{
	return s->links[i].next == 0 && !s->list.rows[i].tombstone &&
	       s->list.rows[i].len > 0;
}

/* Decode the value of a row. */
struct record row_store_record(const struct row_store_row *row);
/* Return whether two rows have the same value and tombstone flag. */
bool row_store_equal(const struct row_store_row *a,
                     const struct row_store_row *b);
int row_store_append(struct row_store_list *list,
                     const struct row_store_row *row, struct err *e) MUST_USE;
/* Free the rows, and leave the list empty. */
void row_store_list_close(struct row_store_list *list);
/* Return the position of the first row at or after `r` in a sorted list. */
size_t row_store_position(const struct row_store_list *list, struct revision r);

/* Call row_store_close() afterwards, even on failure. */
int row_store_open(struct row_store *s, struct err *e) MUST_USE;
/* Add a row after all others.  This invalidates pointers to rows. */
int row_store_add(struct row_store *s, const struct row_store_row *row,
                  struct err *e) MUST_USE;
/* Keep only the first `count` rows. */
void row_store_truncate(struct row_store *s, size_t count);
/* Return the newest row of a key, which may be a tombstone, or NULL. */
const struct row_store_row *row_store_find(const struct row_store *s,
                                           const void *key, size_t len);
/* Append the rows of the existing keys in a range to `out`, in key order.  As
 * in etcd, an empty `end` selects one key, and a NUL byte has no limit. */
int row_store_range(struct row_store *s, const void *key, size_t key_len,
                    const void *end, size_t end_len, struct row_store_list *out,
                    struct err *e) MUST_USE;
/* Append the rows of the keys that have a lease to `out`, in key order. */
int row_store_leased(const struct row_store *s, int64_t lease,
                     struct row_store_list *out, struct err *e) MUST_USE;
/* Return whether an existing key has that lease. */
bool row_store_has_lease(const struct row_store *s, int64_t lease);
void row_store_close(struct row_store *s);
