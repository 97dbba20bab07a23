/* db_check_zeros.c - finds zeroed disk blocks inside values. */
#include "db/mvcc/db_check_zeros.h"

#include <inttypes.h>
#include <stdio.h>

#include "db/mvcc/record.h"
#include "db/mvcc/revision.h"
#include "util/base/bytes.h"
#include "util/base/escape.h"
#include "util/files/disk.h"

enum { ZEROS_MIN = 2 };                 /* minimum used bytes in a block */

static _Bool parse_row(const struct page_item *it, struct record *out)
{
	struct revision rev;

	return revision_parse(&rev, it->key, it->key_len) &&
	       record_parse(out, it->value, it->value_len);
}

/* Return whether a client stored a value that is all zeros. `block` is the
 * value's first zeroed disk block. The value must start before it, because
 * otherwise lost blocks alone could explain the zeros. */
static _Bool is_all_zeros(const struct page_item *it,
                          const unsigned char *block)
{
	struct record r;

	return parse_row(it, &r) && r.value + ZEROS_MIN <= block &&
	       bytes_are_zero(r.value, r.value_len);
}

_Bool db_check_zeros_in(const struct page *p, size_t used,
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
	return 0;
}

_Bool db_check_zeros_at_end(const struct page *p, size_t used,
                            const struct page_item *it)
{
	const unsigned char *end = p->data + used;

	return used % DISK_BLOCK == 1 && it->value_len > 0 &&
	       it->value + it->value_len == end && end[-1] == 0 &&
	       !is_all_zeros(it, end - 1);
}

_Bool db_check_zeros_any(const struct page *p)
{
	const size_t used = page_used(p);

	for (unsigned i = 0; used > DISK_BLOCK && i < p->count; i++) {
		const struct page_item it = page_item(p, i);

		if (db_check_zeros_in(p, used, &it))
			return 1;
	}
	return 0;
}

static void report_item(struct check_errors *f, const struct page_item *it,
                        uint64_t page, const char *bucket)
{
	char name[200], shown[ESCAPE_MAX], text[CHECK_ERRORS_KEY];
	struct record r;

	if (!parse_row(it, &r)) {
		check_errors_add(f,
		                 "zeroed page inside the value of '%s' in "
		                 "bucket '%s' (leaf page %" PRIu64 ")",
		                 check_errors_key(it->key, it->key_len, text),
		                 bucket, page);
		return;
	}
	(void)snprintf(name, sizeof(name), "%.*s", (int)r.key_len,
	               (const char *)r.key);
	check_errors_add(f, "zeroed page inside the value of '%s' at revision %"
	                 PRId64 " (leaf page %" PRIu64 ")",
	                 escape_name(name, shown), r.mod_revision, page);
}

void db_check_zeros_report(struct check_errors *f, const struct page *p,
                           uint64_t page, const char *bucket)
{
	const size_t used = page_used(p);

	for (unsigned i = 0; i < p->count; i++) {
		const struct page_item it = page_item(p, i);

		if (db_check_zeros_in(p, used, &it))
			report_item(f, &it, page, bucket);
	}
}
