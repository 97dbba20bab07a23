/* ls_table.h - the rows of the `ls` table, sorted by key.
 *
 * The rows are collected in file order, because reading the objects in key
 * order would cause a cache miss for each one. */
#ifndef QUERY_LS_TABLE_H
#define QUERY_LS_TABLE_H

#include "db/mvcc/keyspace.h"
#include "util/base/buf.h"

struct ls_table_note {
	int64_t created;                /* Unix time; 0: unknown */
	int64_t revision;
	uint64_t bytes;
	_Bool encrypted;
	_Bool plain_key;                /* see selector_is_plain_key() */
};

struct ls_table {
	struct keyspace_item *items;
	size_t count;
	struct spill_array notes;
	size_t used;                    /* bytes of `notes` */
	struct buf record;
};
#define LS_TABLE_INIT \
	{ .notes = SPILL_ARRAY_INIT, .record = BUF_INIT(BUF_MAX_RPC) }

/* `size` is the size of the database. Call ls_table_close() even on failure. */
int ls_table_open(struct ls_table *t, size_t size, struct err *e) MUST_USE;
/* Add a row. To save memory, the table reuses the start of v->items for its own
 * array, so call this in the order of `v`, and at most once per item. */
int ls_table_add(struct ls_table *t, const struct keyspace *v,
                 const struct record *r, const struct ls_table_note *n,
                 struct err *e) MUST_USE;
void ls_table_sort(struct ls_table *t);
/* Return row `i`. Only the key of `r` is set. */
const struct ls_table_note *ls_table_get(const struct ls_table *t, size_t i,
                                         struct record *r);
void ls_table_close(struct ls_table *t);

#endif
