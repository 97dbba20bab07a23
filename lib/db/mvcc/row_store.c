/* row_store.c - a hash table of keys, lease chains and a lazy key order. */
#include "db/mvcc/row_store.h"

#include "db/mvcc/fingerprint.h"
#include "db/mvcc/keyspace_sort.h"
#include "db/mvcc/revision_set.h"
#include "util/base/search.h"

enum { FIRST_SLOTS = 1024, LEASE_CHAINS = 1 << 16 };

/* ---- rows ---- */

struct record row_store_record(const struct row_store_row *row)
{
	struct record r = { .key = row->value, .value = row->value };

	(void)record_parse(&r, row->value, row->len);   /* it is valid */
	return r;
}

bool row_store_equal(const struct row_store_row *a,
                     const struct row_store_row *b)
{
	return a->tombstone == b->tombstone && a->len == b->len &&
	       memcmp(a->value, b->value, a->len) == 0;
}

int row_store_append(struct row_store_list *list,
                     const struct row_store_row *row, struct err *e)
{
	struct row_store_row *rows =
		spill_list_grow(list->rows, list->count, &list->capacity,
		                sizeof(*rows), &list->spill, e);

	if (rows == NULL)
		return -1;
	list->rows = rows;
	rows[list->count++] = *row;
	return 0;
}

void row_store_list_close(struct row_store_list *list)
{
	spill_list_free(list->rows, list->spill);
	*list = (struct row_store_list){ .rows = NULL };
}

static bool is_earlier(const void *row, const void *revision)
{
	return revision_set_order(row_store_revision(row),
	                          *(const struct revision *)revision) < 0;
}

size_t row_store_position(const struct row_store_list *list, struct revision r)
{
	return search_lower_bound(list->rows, list->count, sizeof(*list->rows),
	                          &r, is_earlier);
}

static int compare_key(const struct row_store_row *row, const void *key,
                       size_t len)
{
	const struct record r = row_store_record(row);

	return page_key_cmp(r.key, r.key_len, key, len);
}

/* ---- the hash table ---- */

static uint32_t hash_of(const struct row_store *s, const void *key, size_t len)
{
	return (uint32_t)fingerprint_of(s->seed, key, len) | UINT32_C(1) << 31;
}

/* Return the slot of a key, or else the free slot where it belongs.  A slot
 * whose rows were all removed stays in use until the table grows. */
static struct row_store_slot *find_slot(const struct row_store *s,
                                        const void *key, size_t len)
{
	const uint32_t hash = hash_of(s, key, len);
	struct row_store_slot *emptied = NULL;

	for (size_t i = hash;; i++) {
		struct row_store_slot *slot =
			&s->slots[i & (s->slot_count - 1)];

		if (slot->hash == 0)
			return emptied != NULL ? emptied : slot;
		if (slot->hash != hash)
			continue;
		if (slot->newest == 0)
			emptied = slot;
		else if (compare_key(&s->list.rows[slot->newest - 1], key,
		                     len) == 0)
			return slot;
	}
}

static int resize_table(struct row_store *s, size_t count, struct err *e)
{
	const size_t bytes = count * sizeof(*s->slots);
	struct row_store_slot *slots;
	struct spill_array table;

	if (spill_array_open_head(&table, bytes, SPILL_LIST_IN_MEMORY, e) < 0 ||
	    spill_array_grow(&table, bytes, e) < 0) {
		spill_array_close(&table);
		return -1;
	}
	slots = table.at;
	s->slots_used = 0;
	for (size_t i = 0; i < s->slot_count; i++) {
		size_t at = s->slots[i].hash & (count - 1);

		if (s->slots[i].newest == 0)
			continue;
		while (slots[at].hash != 0)
			at = (at + 1) & (count - 1);
		slots[at] = s->slots[i];
		s->slots_used++;
	}
	spill_array_close(&s->table);
	s->table = table;
	s->slots = slots;
	s->slot_count = count;
	return 0;
}

static uint32_t *lease_chain(const struct row_store *s, int64_t lease)
{
	return &s->lease_chains[hash_of(s, &lease, sizeof(lease)) %
	                        LEASE_CHAINS];
}

int row_store_open(struct row_store *s, struct err *e)
{
	s->lease_chains = calloc(LEASE_CHAINS, sizeof(*s->lease_chains));
	if (s->lease_chains == NULL)
		return err_nomem(e);
	if (fingerprint_seed(&s->seed, e) < 0)
		return -1;
	return resize_table(s, FIRST_SLOTS, e);
}

int row_store_add(struct row_store *s, const struct row_store_row *row,
                  struct err *e)
{
	const struct record r = row_store_record(row);
	const size_t at = s->list.count;
	struct row_store_links *links;
	struct row_store_slot *slot;

	if (at >= INT32_MAX)
		return err_set(e, ERR_LIMIT, "the database has too many rows");
	links = spill_list_grow(s->links, at, &s->link_capacity, sizeof(*links),
	                        &s->link_spill, e);
	if (links == NULL)
		return -1;
	s->links = links;
	if ((s->slots_used > s->slot_count / 4 * 3 &&
	     resize_table(s, s->slot_count * 2, e) < 0) ||
	    row_store_append(&s->list, row, e) < 0)
		return -1;
	slot = find_slot(s, r.key, r.key_len);
	if (slot->hash == 0) {
		slot->hash = hash_of(s, r.key, r.key_len);
		s->slots_used++;
	}
	links[at] = (struct row_store_links){ .previous = slot->newest };
	if (slot->newest != 0)
		links[slot->newest - 1].next = (uint32_t)at + 1;
	slot->newest = (uint32_t)at + 1;
	if (r.lease != 0) {
		links[at].same_lease = *lease_chain(s, r.lease);
		*lease_chain(s, r.lease) = (uint32_t)at + 1;
	}
	return 0;
}

void row_store_truncate(struct row_store *s, size_t count)
{
	for (; s->list.count > count; s->list.count--) {
		const size_t at = s->list.count - 1;
		const struct record r = row_store_record(&s->list.rows[at]);
		const struct row_store_links *links = &s->links[at];

		find_slot(s, r.key, r.key_len)->newest = links->previous;
		if (links->previous != 0)
			s->links[links->previous - 1].next = 0;
		else if (at < s->sorted_rows)
			s->sorted.count = s->sorted_rows = 0;
		if (r.lease != 0)
			*lease_chain(s, r.lease) = links->same_lease;
	}
	if (s->sorted_rows > count)
		s->sorted_rows = count;
}

const struct row_store_row *row_store_find(const struct row_store *s,
                                           const void *key, size_t len)
{
	const uint32_t newest = find_slot(s, key, len)->newest;

	return newest == 0 ? NULL : &s->list.rows[newest - 1];
}

/* ---- ranges ---- */

/* Merge `n` sorted items into the sorted keys, which have room for them. */
static void insert_sorted(struct keyspace *keys,
                          const struct keyspace_item *items, size_t n)
{
	const size_t total = keys->count + n;

	while (n-- > 0) {
		const unsigned char *key = NULL;
		size_t len = 0, at;

		(void)record_key(items[n].record, items[n].len, &key, &len);
		at = keyspace_from(keys, key, len);
		(void)memmove(keys->items + at + n + 1, keys->items + at,
		              (keys->count - at) * sizeof(*items));
		keys->items[at + n] = items[n];
		keys->count = at;
	}
	keys->count = total;
}

/* Kubernetes never writes ranges, so keys are sorted only on demand. */
static int sort_new_keys(struct row_store *s, struct err *e)
{
	const size_t most = s->list.count - s->sorted_rows;
	struct keyspace_item *all, *added;
	size_t n = 0;

	if (most == 0)
		return 0;
	all = realloc(s->sorted.items, (s->sorted.count + most) * sizeof(*all));
	if (all == NULL)
		return err_nomem(e);
	s->sorted.items = all;
	added = malloc(most * sizeof(*added));
	if (added == NULL)
		return err_nomem(e);
	for (size_t i = s->sorted_rows; i < s->list.count; i++)
		if (s->links[i].previous == 0 && s->list.rows[i].len > 0)
			added[n++] = (struct keyspace_item){
				.record = s->list.rows[i].value,
				.len = s->list.rows[i].len };
	keyspace_sort(added, n);
	insert_sorted(&s->sorted, added, n);
	s->sorted_rows = s->list.count;
	free(added);
	return 0;
}

static int append_if_live(const struct row_store *s, const void *key,
                          size_t len, struct row_store_list *out, struct err *e)
{
	const struct row_store_row *row = row_store_find(s, key, len);

	if (row == NULL || row->tombstone)
		return 0;
	return row_store_append(out, row, e);
}

int row_store_range(struct row_store *s, const void *key, size_t key_len,
                    const void *end, size_t end_len, struct row_store_list *out,
                    struct err *e)
{
	size_t last;

	if (end_len == 0)
		return append_if_live(s, key, key_len, out, e);
	if (sort_new_keys(s, e) < 0)
		return -1;
	last = s->sorted.count;
	if (end_len > 1 || *(const unsigned char *)end != 0)
		last = keyspace_from(&s->sorted, end, end_len);
	for (size_t i = keyspace_from(&s->sorted, key, key_len); i < last;
	     i++) {
		struct record r;

		keyspace_get(&s->sorted, i, &r);
		if (append_if_live(s, r.key, r.key_len, out, e) < 0)
			return -1;
	}
	return 0;
}

static int by_key(const void *a, const void *b)
{
	const struct record r = row_store_record(b);

	return compare_key(a, r.key, r.key_len);
}

/* Return the first row from `n` on in a chain that is live with that lease. */
static uint32_t next_leased(const struct row_store *s, uint32_t n,
                            int64_t lease)
{
	while (n != 0 && !(row_store_is_live(s, n - 1) &&
	       row_store_record(&s->list.rows[n - 1]).lease == lease))
		n = s->links[n - 1].same_lease;
	return n;
}

bool row_store_has_lease(const struct row_store *s, int64_t lease)
{
	return next_leased(s, *lease_chain(s, lease), lease) != 0;
}

int row_store_leased(const struct row_store *s, int64_t lease,
                     struct row_store_list *out, struct err *e)
{
	const size_t first = out->count;

	for (uint32_t n = next_leased(s, *lease_chain(s, lease), lease); n != 0;
	     n = next_leased(s, s->links[n - 1].same_lease, lease))
		if (row_store_append(out, &s->list.rows[n - 1], e) < 0)
			return -1;
	if (out->count > first)
		qsort(out->rows + first, out->count - first, sizeof(*out->rows),
		      by_key);
	return 0;
}

void row_store_close(struct row_store *s)
{
	row_store_list_close(&s->list);
	spill_list_free(s->links, s->link_spill);
	spill_array_close(&s->table);
	free(s->lease_chains);
	free(s->sorted.items);
	*s = (struct row_store)ROW_STORE_INIT;
}
