/* db_check_zeros.c - finds zeroed disk blocks inside values. */
#include "db/mvcc/db_check_zeros.h"

#include "db/mvcc/record.h"
#include "db/mvcc/revision.h"
#include "util/base/array.h"
#include "util/base/bytes.h"
#include "util/files/disk.h"

enum { ZEROS_MIN = 2 };                 /* minimum used bytes in a block */

/* Return whether a client stored a value that is all zeros. `block` is the
 * value's first zeroed disk block. The value must start before it, because
 * otherwise lost blocks alone could explain the zeros. */
static bool is_all_zeros(const struct page_item *it, const unsigned char *block)
{
	struct revision rev;
	struct record r;

	return revision_parse(&rev, it->key, it->key_len) &&
	       record_parse(&r, it->value, it->value_len) &&
	       r.value + ZEROS_MIN <= block &&
	       bytes_are_zero(r.value, r.value_len);
}

bool db_check_zeros_in(const struct page *p, size_t used,
                       const struct page_item *it)
{
	const size_t start = (size_t)(it->value - p->data);
	const size_t end = start + it->value_len;

	for (size_t at = (start + DISK_BLOCK - 1) / DISK_BLOCK * DISK_BLOCK;
	     at < end; at += DISK_BLOCK) {
		size_t len = used - at < DISK_BLOCK ? used - at : DISK_BLOCK;

		if (len >= ZEROS_MIN && bytes_are_zero(p->data + at, len))
			return !is_all_zeros(it, p->data + at);
	}
	return false;
}

bool db_check_zeros_at_end(const struct page *p, size_t used,
                           const struct page_item *it)
{
	const unsigned char *end = p->data + used;

	return used % DISK_BLOCK == 1 && it->value_len > 0 &&
	       it->value + it->value_len == end && end[-1] == 0 &&
	       !is_all_zeros(it, end - 1);
}

bool db_check_zeros_any(const struct page *p)
{
	const size_t used = page_used(p);

	for (unsigned i = 0; used > DISK_BLOCK && i < p->count; i++) {
		const struct page_item it = page_item(p, i);

		if (db_check_zeros_in(p, used, &it))
			return true;
	}
	return false;
}

int db_check_zeros_collect(struct db_check_zeros *all, const struct page *p,
                           uint64_t page, const char *bucket, struct err *e)
{
	const size_t used = page_used(p);

	for (unsigned i = 0; i < p->count; i++) {
		const struct page_item it = page_item(p, i);
		struct db_check_zeros_value v = {
			it, bucket, page, (size_t)(it.value - p->data),
		};

		if (!db_check_zeros_in(p, used, &it))
			continue;
		if (ARRAY_RESERVE(all->list, all->count, all->capacity,
		                  e) < 0 ||
		    spill_arena_copy(&all->copies, it.key,
		                     it.key_len + it.value_len, &v.item.key,
		                     e) < 0)
			return -1;
		v.item.value = v.item.key + it.key_len;
		all->list[all->count++] = v;
	}
	return 0;
}

void db_check_zeros_close(struct db_check_zeros *all)
{
	free(all->list);
	spill_arena_close(&all->copies);
	*all = (struct db_check_zeros){ .count = 0 };
}
