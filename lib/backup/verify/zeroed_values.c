/* zeroed_values.c - checks values with zeros against their format and the WAL.
 */
#include "backup/verify/zeroed_values.h"

#include "db/mvcc/request.h"
#include "db/mvcc/request_fields.h"
#include "db/objects/object_zeros.h"
#include "db/raft/wal_tail.h"
#include "util/base/bytes.h"
#include "util/base/search.h"
#include "util/files/disk.h"

enum {
	LOST_MIN = 32,  /* bytes; more than a client changes in a bitmap */
	EDGE = 2,       /* a lost sector may begin or end with one real zero */
};

struct suspect {
	const struct db_check_zeros_value *found;
	struct record row;
	bool is_logged, is_damaged;
};

struct suspects {
	struct suspect *list;           /* sorted by key */
	size_t count;
};

bool zeroed_values_is_malformed(const struct page_item *it)
{
	const unsigned char *end = it->value + it->value_len;
	struct record r;

	if (!record_parse(&r, it->value, it->value_len) || r.key_len == 0)
		return true;
	/* The other fields are numbers, which never end with a zero byte. */
	if (end[-1] == 0 && end != (r.value_len > 0 ? r.value + r.value_len
	                                            : r.key + r.key_len))
		return true;
	return object_zeros_are_damage(r.value, r.value_len);
}

bool zeroed_values_is_copy(const unsigned char *copy,
                           const unsigned char *original, size_t len,
                           size_t offset, size_t unit)
{
	for (size_t at = 0, n; at < len; at += n) {
		n = unit - (offset + at) % unit;
		if (n > len - at)
			n = len - at;
		if (memcmp(copy + at, original + at, n) != 0 &&
		    !bytes_are_zero(copy + at, n))
			return false;
	}
	return true;
}

bool zeroed_values_is_exact_copy(const unsigned char *copy,
                                 const unsigned char *original, size_t len,
                                 size_t offset, size_t unit)
{
	size_t first = 0, last = 0, count = 0;

	if (!zeroed_values_is_copy(copy, original, len, offset, unit))
		return false;
	for (size_t i = 0; i < len; i++) {
		if (copy[i] == original[i])
			continue;
		if (count++ == 0)
			first = i;
		last = i;
	}
	return count >= LOST_MIN && (offset + first) % unit < EDGE &&
	       ((offset + last + EDGE) % unit < EDGE || last + EDGE >= len);
}

static const char *show_key(const struct record *r, char out[ESCAPE_MAX])
{
	char name[200];

	(void)snprintf(name, sizeof(name), "%.*s", (int)r->key_len,
	               (const char *)r->key);
	return escape_name(name, out);
}

void zeroed_values_note(struct zeroed_values_doubt *doubt,
                        const struct record *r)
{
	char more[48] = "";

	if (object_zeros_are_usual(r->value, r->value_len))
		return;
	if (doubt->count == 0)
		(void)show_key(r, doubt->key);
	else
		(void)snprintf(more, sizeof(more), " and in %" PRIu64 " more",
		               doubt->count);
	doubt->count++;
	(void)snprintf(doubt->text, sizeof(doubt->text), "no other copy "
	               "confirms a block of zeros in the value of '%.200s'%s; "
	               "that is normal in a sparse file or a tar archive, but "
	               "otherwise suggests a lost disk block", doubt->key,
	               more);
}

static int by_key(const void *x, const void *y)
{
	const struct suspect *a = x, *b = y;

	return page_key_cmp(a->row.key, a->row.key_len, b->row.key,
	                    b->row.key_len);
}

static bool precedes(const void *a, const void *b)
{
	return by_key(a, b) < 0;
}

static void compare_put(const struct suspects *all,
                        const struct protobuf_field *op)
{
	const struct protobuf_field key = field_of(op, PUT_KEY);
	const struct protobuf_field value = field_of(op, PUT_VALUE);
	const struct suspect put = {
		.row = { .key = key.data, .key_len = key.len },
	};

	if (op->number != OP_PUT || key.len == 0 || value.len == 0)
		return;
	for (size_t i = search_lower_bound(all->list, all->count, sizeof(put),
	                                   &put, precedes);
	     i < all->count && by_key(&all->list[i], &put) == 0; i++) {
		struct suspect *s = &all->list[i];
		const unsigned char *own = s->row.value;

		if (s->is_logged || s->row.value_len != value.len)
			continue;
		s->is_logged = memcmp(own, value.data, value.len) == 0;
		s->is_damaged |= zeroed_values_is_exact_copy(
			own, value.data, value.len,
			s->found->offset + (size_t)(own - s->found->item.value),
			DISK_BLOCK);
	}
}

static int compare_entry(void *arg, const struct wal_tail_entry *entry,
                         struct err *)
{
	const struct protobuf_field body =
		request_body(entry->request, entry->len);
	struct request_writes w;

	for (request_writes_begin(&w, &body); request_writes_next(&w);)
		compare_put(arg, &w.op);
	return 0;
}

static void report(const struct suspect *s, struct check_errors *damage,
                   struct zeroed_values_doubt *doubt)
{
	char key[ESCAPE_MAX];

	if (s->is_logged)
		return;
	if (!s->is_damaged && !zeroed_values_is_malformed(&s->found->item)) {
		zeroed_values_note(doubt, &s->row);
		return;
	}
	check_errors_add(damage, "zeroed page inside the value of '%s' at "
	                 "revision %" PRId64 " (leaf page %" PRIu64 "): %s",
	                 show_key(&s->row, key),
	                 s->row.mod_revision, s->found->page,
	                 s->is_damaged ? "the WAL has data there"
	                               : "it no longer parses");
}

/* The other buckets have etcd's own records, which are never sparse. */
static void add_suspect(struct suspects *all,
                        const struct db_check_zeros_value *v,
                        struct check_errors *damage)
{
	struct suspect s = { .found = v };

	if (strcmp(v->bucket, "key") == 0 &&
	    record_parse(&s.row, v->item.value, v->item.value_len) &&
	    s.row.key_len > 0)
		all->list[all->count++] = s;
	else
		check_errors_add(damage, "zeroed page inside the value of '%s' "
		                 "in bucket '%s' (leaf page %" PRIu64 ")",
		                 SHOWN_DB_KEY(v->item.key, v->item.key_len),
		                 v->bucket, v->page);
}

int zeroed_values_check(const struct db_check_zeros *found, const char *wal_dir,
                        struct check_errors *damage,
                        struct zeroed_values_doubt *doubt, struct err *e)
{
	struct suspects all = { .count = 0 };
	struct wal_tail wal = { .entry = compare_entry, .arg = &all };
	int rc = 0;

	if (found->count == 0)
		return 0;
	all.list = calloc(found->count, sizeof(*all.list));
	if (all.list == NULL)
		return err_nomem(e);
	for (size_t i = 0; i < found->count; i++)
		add_suspect(&all, &found->list[i], damage);
	qsort(all.list, all.count, sizeof(*all.list), by_key);
	if (wal_dir != NULL)
		rc = wal_tail_read(&wal, wal_dir, e);
	for (size_t i = 0; rc == 0 && i < all.count; i++)
		report(&all.list[i], damage, doubt);
	free(all.list);
	return rc;
}
