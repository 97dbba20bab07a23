/* rescue_align.c - relates rows and leases to WAL entries.
 *
 * Entries do not record revisions.  But if the key and value of a row occur in
 * exactly one entry, then that entry wrote the row, and a replay can start
 * there.  Such a pair is an anchor. */
#include "backup/rescue/rescue_align.h"

#include "db/mvcc/fingerprint.h"
#include "db/mvcc/request.h"
#include "db/mvcc/request_fields.h"
#include "util/base/array.h"
#include "util/base/bytes.h"
#include "util/base/search.h"

enum { ANCHOR_ROWS_MAX = 4096 };        /* rows that are tried */

/* ---- the index ---- */

static uint64_t put_id(uint64_t seed, const void *key, size_t key_len,
                       const void *value, size_t value_len)
{
	return fingerprint_of(fingerprint_of(seed, key, key_len), value,
	                      value_len);
}

static int add_mention(struct rescue_mentions *m, uint64_t id, uint64_t index,
                       struct err *e)
{
	if (ARRAY_RESERVE(m->list, m->count, m->capacity, e) < 0)
		return -1;
	m->list[m->count++] = (struct rescue_mention){ id, index };
	return 0;
}

static int add_put(struct rescue_log *wal, const struct protobuf_field *put,
                   uint64_t index, struct err *e)
{
	const struct protobuf_field key = field_of(put, PUT_KEY);
	const struct protobuf_field value = field_of(put, PUT_VALUE);
	uint64_t id;

	/* A put that keeps the value repeats an earlier row.  It is indexed by
	 * its key alone, which disqualifies that key as an anchor. */
	if (field_of(put, PUT_KEEP_VALUE).varint != 0)
		id = fingerprint_of(wal->seed, key.data, key.len);
	else
		id = put_id(wal->seed, key.data, key.len, value.data,
		            value.len);
	return add_mention(&wal->puts, id, index, e);
}

static int by_id(const void *a, const void *b)
{
	const struct rescue_mention *x = a, *y = b;

	if (x->id != y->id)
		return x->id > y->id ? 1 : -1;
	return (x->index > y->index) - (x->index < y->index);
}

int rescue_align_index(struct rescue_log *wal, struct err *e)
{
	if (wal->is_indexed)
		return 0;
	if (fingerprint_seed(&wal->seed, e) < 0)
		return -1;
	for (size_t i = 0; i < wal->log.count; i++) {
		const struct raft_log_entry *entry = &wal->log.entries[i];
		const struct protobuf_field body = rescue_body(entry);
		const uint64_t lease = request_lease(&body);
		struct request_writes w;

		for (request_writes_begin(&w, &body); request_writes_next(&w);)
			if (w.op.number != OP_PUT)
				wal->deletions++;
			else if (add_put(wal, &w.op, entry->index, e) < 0)
				return -1;
		if (lease != 0 &&
		    add_mention(&wal->leases, lease, entry->index, e) < 0)
			return -1;
		if (body.number == REQUEST_ALARM &&
		    add_mention(&wal->alarms,
		                field_of(&body, ALARM_ACTION).varint,
		                entry->index, e) < 0)
			return -1;
	}
	ARRAY_SORT(wal->puts.list, wal->puts.count, by_id);
	ARRAY_SORT(wal->leases.list, wal->leases.count, by_id);
	ARRAY_SORT(wal->alarms.list, wal->alarms.count, by_id);
	wal->is_indexed = true;
	return 0;
}

void rescue_align_close(struct rescue_log *wal)
{
	free(wal->puts.list);
	free(wal->leases.list);
	free(wal->alarms.list);
}

/* ---- anchors ---- */

static bool precedes(const void *a, const void *b)
{
	return by_id(a, b) < 0;
}

static size_t position_of(const struct rescue_mentions *m, uint64_t id,
                          uint64_t index)
{
	const struct rescue_mention first = { id, index };

	return search_lower_bound(m->list, m->count, sizeof(first), &first,
	                          precedes);
}

/* Return the number of entries that mention `id`, up to 2, and the first. */
static unsigned find_mention(const struct rescue_mentions *m, uint64_t id,
                             uint64_t *out_index)
{
	size_t low = position_of(m, id, 0);

	if (low == m->count || m->list[low].id != id)
		return 0;
	*out_index = m->list[low].index;
	for (; low < m->count && m->list[low].id == id; low++)
		if (m->list[low].index != *out_index)
			return 2;
	return 1;
}

bool rescue_align_keeps(const struct rescue_log *wal, const struct record *p,
                        uint64_t first, uint64_t last)
{
	const uint64_t id = fingerprint_of(wal->seed, p->key, p->key_len);
	const size_t at = position_of(&wal->puts, id, first);

	return at < wal->puts.count && wal->puts.list[at].id == id &&
	       wal->puts.list[at].index <= last;
}

enum rescue_writers rescue_align_writers(const struct rescue_log *wal,
                                         const struct row_store_row *row,
                                         uint64_t *out_index)
{
	const struct record p = row_store_record(row);
	const unsigned count = find_mention(&wal->puts, put_id(
		wal->seed, p.key, p.key_len, p.value, p.value_len), out_index);

	if (count == 0)
		return RESCUE_NO_WRITER;
	if (count > 1 || p.value_len == 0 ||
	    rescue_align_keeps(wal, &p, 0, UINT64_MAX))
		return RESCUE_ANY_WRITER;
	return RESCUE_ONE_WRITER;
}

bool rescue_align_entry(const struct rescue_log *wal,
                        const struct row_store_row *row, uint64_t *out_index)
{
	return !row->tombstone &&
	       rescue_align_writers(wal, row, out_index) == RESCUE_ONE_WRITER;
}

bool rescue_align_anchor(const struct rescue *r, const struct rescue_data *d,
                         uint64_t before, uint64_t last, uint64_t distance,
                         uint64_t *out_revision, uint64_t *out_index)
{
	size_t at = row_store_position(&d->known, revision_set_at(before));
	bool found = false;

	for (unsigned tried = 0; at > 0 && tried < ANCHOR_ROWS_MAX; tried++) {
		const struct row_store_row *row = &d->known.rows[--at];
		uint64_t index = 0;

		/* The state before a compaction is incomplete. */
		if (row->main < d->compacted)
			break;
		if (!rescue_align_entry(r->wal, row, &index) || index > last)
			continue;
		*out_revision = row->main;
		*out_index = index;
		found = true;
		if (row->main + distance <= before)
			break;
	}
	return found;
}

bool rescue_align_is_anchor(const struct rescue *r,
                            const struct rescue_data *d, uint64_t revision,
                            uint64_t index)
{
	uint64_t found = 0;

	for (size_t at = row_store_position(&d->known,
	                                    revision_set_at(revision));
	     at < d->known.count && d->known.rows[at].main == revision; at++)
		if (rescue_align_entry(r->wal, &d->known.rows[at], &found))
			return found == index;
	return false;
}

/* Advance `*index` past the next `count` entries that may write. */
static bool skip_writes(const struct raft_log *log, uint64_t count,
                        uint64_t *index)
{
	while (count > 0) {
		const struct raft_log_entry *entry =
			raft_log_find(log, ++*index);

		if (entry == NULL)
			return false;
		count -= request_changes_data(entry->request, entry->len, NULL);
	}
	return true;
}

/* Return whether the first anchor after the compaction revision is as many
 * writes after the entry `index` as it is revisions after the compaction. */
static bool leads_to_anchor(const struct rescue *r,
                            const struct rescue_data *d, uint64_t index)
{
	size_t at = row_store_position(&d->known,
	                               revision_set_at(d->compacted + 1));

	for (unsigned tried = 0;
	     at < d->known.count && tried < ANCHOR_ROWS_MAX; tried++) {
		const struct row_store_row *row = &d->known.rows[at++];
		uint64_t anchor = 0;

		if (rescue_align_entry(r->wal, row, &anchor))
			return skip_writes(r->log, row->main - d->compacted,
			                   &index) && index == anchor;
	}
	return false;
}

bool rescue_align_compaction(const struct rescue *r,
                             const struct rescue_data *d, uint64_t *out_index)
{
	size_t at =
		row_store_position(&d->known, revision_set_at(d->compacted));

	for (unsigned tried = 0; at > 0 && tried < ANCHOR_ROWS_MAX; tried++) {
		const struct row_store_row *row = &d->known.rows[--at];

		if (rescue_align_entry(r->wal, row, out_index))
			return skip_writes(r->log, d->compacted - row->main,
			                   out_index) &&
			       leads_to_anchor(r, d, *out_index);
	}
	return false;
}

/* ---- leases ---- */

/* Return the first entry after `index` that mentions `id`, or UINT64_MAX. */
static uint64_t next_mention(const struct rescue_mentions *m, uint64_t id,
                             uint64_t index)
{
	const size_t at = position_of(m, id, index + 1);

	return at < m->count && m->list[at].id == id ? m->list[at].index
	                                             : UINT64_MAX;
}

bool rescue_align_lease_changes(const struct rescue *r, uint64_t lease,
                                uint64_t index)
{
	return next_mention(&r->wal->leases, lease, index) != UINT64_MAX;
}

uint64_t rescue_align_next_disarm(const struct rescue *r, uint64_t index)
{
	return next_mention(&r->wal->alarms, ALARM_DEACTIVATE, index);
}

static struct protobuf_field body_at(const struct rescue *r, uint64_t index)
{
	return rescue_body(raft_log_find(r->log, index));
}

/* Return whether the entry `at` grants a lease during an alarm that has ended
 * by the entry `index`. */
static bool seems_rejected(const struct rescue *r, uint64_t at, uint64_t index)
{
	const uint64_t disarm = rescue_align_next_disarm(r, at);

	return body_at(r, at).number == REQUEST_LEASE_GRANT &&
	       disarm <= index &&
	       disarm < next_mention(&r->wal->alarms, ALARM_ACTIVATE, at);
}

/* Set the lease of the `count` requests in `list` to its state after `index`.
 * A lease that is revoked later presumably exists.  An alarm may have rejected
 * any grant before its end. */
static int set_lease(const struct rescue *r, const struct rescue_mention *list,
                     size_t count, uint64_t index, struct mem_bucket *out,
                     struct err *e)
{
	struct protobuf_field body;
	unsigned char key[8];
	size_t n = 0;

	while (n + 1 < count && list[n + 1].index <= index)
		n++;
	while (n > 0 && seems_rejected(r, list[n].index, index))
		n--;
	body = body_at(r, list[n].index);
	bytes_put_be64(key, list[n].id);
	if ((body.number == REQUEST_LEASE_GRANT) == (list[n].index > index) ||
	    seems_rejected(r, list[n].index, index)) {
		mem_bucket_delete(out, key, sizeof(key));
		return 0;
	}
	if (list[n].index > index ||
	    rescue_align_next_disarm(r, list[n].index) <= index ||
	    !raft_log_is_whole(r->log, list[n].index, index))
		return mem_bucket_put(out, key, sizeof(key), "", 0, e);
	return state_machine_put_lease(
		out, (int64_t)list[n].id,
		(int64_t)field_of(&body, GRANT_TTL).varint, e);
}

uint64_t rescue_align_next_grant(const struct rescue *r, uint64_t lease,
                                 uint64_t index)
{
	const uint64_t next = next_mention(&r->wal->leases, lease, index);

	if (next == UINT64_MAX ||
	    body_at(r, next).number != REQUEST_LEASE_GRANT)
		return UINT64_MAX;
	return next;
}

int rescue_align_leases(const struct rescue *r, const struct rescue_state *base,
                        uint64_t index, struct mem_bucket *out, struct err *e)
{
	const struct mem_bucket *known = &base->buckets[RESCUE_LEASE];
	const struct rescue_mention *list = r->wal->leases.list;
	const uint64_t high = index > base->index ? index : base->index;
	uint64_t low = index > base->index ? base->index : index;
	size_t end;

	if ((base->damaged & 1u << RESCUE_LEASE) != 0)
		low = 0;
	for (size_t i = 0; i < known->n; i++) {
		const struct mem_bucket_item *it = &known->items[i];

		if (mem_bucket_put(out, it->key, it->key_len, it->value,
		                   index > base->index ? 0 : it->value_len,
		                   e) < 0)
			return -1;
	}
	for (size_t i = 0; i < r->wal->leases.count; i = end) {
		bool changed = false;

		for (end = i; end < r->wal->leases.count &&
		     list[end].id == list[i].id; end++)
			changed = changed || (list[end].index > low &&
			                      list[end].index <= high);
		/* etcd 3.4 stores a lease without advancing the index. */
		changed |= index < base->index &&
		           rescue_align_next_grant(r, list[i].id, high) !=
		           UINT64_MAX;
		if (changed &&
		    set_lease(r, list + i, end - i, index, out, e) < 0)
			return -1;
	}
	return 0;
}
