/* rescue_values.c - checks that the WAL has the value of each recent row.
 *
 * A replay cannot start before the last compaction, but the WAL usually reaches
 * much further back.  A row between two anchors was written by an entry between
 * theirs.  If none of those entries has its value, the row is damaged. */

#include "backup/rescue/rescue_align.h"
#include "backup/rescue/rescue_run.h"
#include "backup/verify/zeroed_values.h"
#include "db/mvcc/request.h"
#include "db/mvcc/request_fields.h"
#include "util/base/array.h"
#include "util/base/bytes.h"
#include "util/base/interrupt.h"
#include "util/base/search.h"
#include "util/files/disk.h"

/* Each repair reads the entries between two anchors. */
enum { REPAIRS_MAX = 1000 };
/* This many zeros may be the part of a lost sector that a row has. */
enum { ZEROS_MIN = 64 };

struct checker {
	struct rescue *r;
	const struct rescue_source *base;
	size_t first, end;              /* of the consecutive entries to use */
	uint32_t *writes;               /* up to each of them, inclusive */
	size_t *unmatched, unmatched_count, unmatched_capacity;
	size_t older_count;             /* rows from before those entries */
	size_t attempts;                /* to repair a lost sector */
};

static uint64_t writes_up_to(const struct checker *c, uint64_t index)
{
	return c->writes[index - c->r->log->entries[c->first].index];
}

static int open_checker(struct checker *c, struct err *e)
{
	const struct raft_log *log = c->r->log;
	uint32_t writes = 0;

	c->end = raft_log_position(log, c->base->state.index + 1);
	c->first = raft_log_run_start(log, c->end);
	c->writes = malloc((c->end - c->first + 1) * sizeof(*c->writes));
	if (c->writes == NULL)
		return err_nomem(e);
	for (size_t i = c->first; i < c->end; i++) {
		writes += request_changes_data(log->entries[i].request,
		                               log->entries[i].len, NULL);
		c->writes[i - c->first] = writes;
	}
	return 0;
}

/* ---- anchors ---- */

/* An old row can have the same value as a later request.  That request then has
 * too few entries after it for the revisions up to the next anchor. */
static bool fits(const struct checker *c, struct rescue_anchor a,
                 struct rescue_anchor next)
{
	return a.index >= c->r->log->entries[c->first].index &&
	       a.index <= next.index &&
	       writes_up_to(c, next.index) - writes_up_to(c, a.index) >=
	       next.revision - a.revision;
}

static int add_anchor(struct rescue_anchors *all, struct rescue_anchor a,
                      struct err *e)
{
	if (ARRAY_RESERVE(all->list, all->count, all->capacity, e) < 0)
		return -1;
	all->list[all->count++] = a;
	return 0;
}

static int add_unmatched(struct checker *c, size_t position, struct err *e)
{
	if (ARRAY_RESERVE(c->unmatched, c->unmatched_count,
	                  c->unmatched_capacity, e) < 0)
		return -1;
	c->unmatched[c->unmatched_count++] = position;
	return 0;
}

/* Walk from the newest row to the oldest one that the WAL can have written. */
static int match_rows(struct checker *c, struct rescue_anchor next,
                      struct err *e)
{
	const struct row_store_list *known = &c->r->data.known;

	for (size_t i = row_store_position(known,
	                                   revision_set_at(next.revision + 1));
	     i-- > 0;) {
		const struct row_store_row *row = &known->rows[i];
		struct rescue_anchor a = { .revision = row->main };
		enum rescue_writers writers;

		if (next.revision - row->main > writes_up_to(c, next.index)) {
			c->older_count = i + 1;
			break;
		}
		if (interrupt_check(e) < 0)
			return -1;
		if (row->tombstone || row->len == 0)
			continue;
		writers = rescue_align_writers(c->r->wal, row, &a.index);
		if (writers == RESCUE_NO_WRITER && !row->confirmed &&
		    add_unmatched(c, i, e) < 0)
			return -1;
		if (writers != RESCUE_ONE_WRITER || !fits(c, a, next))
			continue;
		a.is_exact = writes_up_to(c, next.index) -
		             writes_up_to(c, a.index) ==
		             next.revision - a.revision;
		next = a;
		if (add_anchor(&c->r->anchors, a, e) < 0)
			return -1;
	}
	return 0;
}

/* ---- repairs ---- */

struct original {
	struct record damaged;
	struct protobuf_field value;
	unsigned count;
};

static void match_put(struct original *o, const struct protobuf_field *op)
{
	const struct protobuf_field key = field_of(op, PUT_KEY);
	const struct protobuf_field value = field_of(op, PUT_VALUE);

	if (op->number != OP_PUT || value.len != o->damaged.value_len ||
	    page_key_cmp(key.data, key.len, o->damaged.key,
	                 o->damaged.key_len) != 0 ||
	    !rescue_looks_damaged(o->damaged.value, value.data, value.len) ||
	    (o->count > 0 && memcmp(o->value.data, value.data, value.len) == 0))
		return;
	o->value = value;
	o->count++;
}

/* Return whether there is one original, of which the row has lost sectors. */
static bool has_lost_sectors(const struct original *o)
{
	return o->count == 1 && zeroed_values_is_exact_copy(
		o->damaged.value, o->value.data, o->value.len,
		(uintptr_t)o->damaged.value, DISK_SECTOR);
}

/* Count the values in those entries of which `row` may be a damaged copy. */
static struct original find_original(const struct checker *c,
                                     const struct row_store_row *row,
                                     uint64_t first, uint64_t last)
{
	const struct raft_log *log = c->r->log;
	struct original o = { .damaged = row_store_record(row) };
	struct request_writes w;

	for (size_t i = raft_log_position(log, first);
	     i < log->count && log->entries[i].index <= last; i++) {
		rescue_writes(&w, &log->entries[i]);
		while (request_writes_next(&w))
			match_put(&o, &w.op);
	}
	return o;
}

static int repair(const struct checker *c, struct row_store_row *row,
                  const struct original *o, struct err *e)
{
	struct record record = o->damaged;
	struct row_store_row made;

	record.value = o->value.data;
	if (rescue_make_row(&c->r->values, &record, &made, e) < 0)
		return -1;
	row->value = made.value;
	row->len = made.len;
	row->has_zeros = 0;
	c->r->report.wrong_values++;
	return 0;
}

static int reject(const struct checker *c, size_t position, struct err *e)
{
	struct rescue_data *d = &c->r->data;
	const struct row_store_row row = d->known.rows[position];
	const struct revision at = row_store_revision(&row);

	(void)memmove(d->known.rows + position, d->known.rows + position + 1,
	              (--d->known.count - position) * sizeof(row));
	/* An unfinished compaction may have left an older row of the key. */
	if (row.main <= d->floor && row.main > d->finished)
		d->floor = 0;
	c->r->report.wrong_values++;
	if (row_store_append(&d->rejected, &row, e) < 0)
		return -1;
	return revision_set_add(&d->lost, at, (struct revision){
		.main = at.main, .sub = at.sub + 1 }, e);
}

/* The oldest anchor may be a coincidence. */
static bool is_reliable(const struct rescue_anchors *all, size_t n)
{
	return all->list[n].is_exact ||
	       all->list[all->count - 1].index < all->list[n].index;
}

static bool is_after(const void *anchor, const void *revision)
{
	return ((const struct rescue_anchor *)anchor)->revision >
	       *(const uint64_t *)revision;
}

/* Return an anchor that precedes the request with the value of `row`, or NULL
 * if that may be older than the WAL.  The row was written between anchor `n`
 * and the entry `last`.  A value that was kept can be as old as its key. */
static const struct rescue_anchor *anchor_before(
	const struct rescue *r, const struct row_store_row *row, size_t n,
	uint64_t last)
{
	const struct rescue_anchors *all = &r->anchors;
	const struct record p = row_store_record(row);
	const uint64_t created = (uint64_t)p.create_revision;

	if (n < all->count &&
	    rescue_align_keeps(r->wal, &p, all->list[n].index, last))
		n = search_lower_bound(all->list, all->count,
		                       sizeof(*all->list), &created, is_after);
	return n < all->count && is_reliable(all, n) ? &all->list[n] : NULL;
}

/* Rows point into the mapped file, so they have its alignment. */
static bool has_zero_sector(const struct row_store_row *row)
{
	for (size_t at = -(uintptr_t)row->value % DISK_SECTOR;
	     at + DISK_SECTOR <= row->len; at += DISK_SECTOR)
		if (bytes_are_zero(row->value + at, DISK_SECTOR))
			return true;
	return false;
}

static bool has_zeros(const struct row_store_row *row)
{
	static const unsigned char zeros[ZEROS_MIN];

	return memmem(row->value, row->len, zeros, sizeof(zeros)) != NULL;
}

/* The entries before a gap have no anchors, but may have the value of a row. */
static int repair_across_gap(struct checker *c, struct row_store_row *row,
                             struct err *e)
{
	struct original o;

	if (c->first == 0 || !has_zero_sector(row) ||
	    ++c->attempts > REPAIRS_MAX)
		return 0;
	o = find_original(c, row, 0, c->r->log->entries[c->first - 1].index);
	return has_lost_sectors(&o) ? repair(c, row, &o, e) : 0;
}

/* In a value that may be from outside the WAL, only a lost sector counts as
 * damage.  The request may be another version of the value. */
static int repair_zeros(struct checker *c, struct row_store_row *row,
                        uint64_t last, struct err *e)
{
	struct original o;

	if (!has_zeros(row) || ++c->attempts > REPAIRS_MAX)
		return 0;
	o = find_original(c, row, c->r->log->entries[c->first].index, last);
	if (o.count == 0)
		return repair_across_gap(c, row, e);
	return has_lost_sectors(&o) ? repair(c, row, &o, e) : 0;
}

/* Repair the rows that match_rows() did not reach. */
static int correct_older_rows(struct checker *c, struct err *e)
{
	for (size_t i = c->older_count; c->first > 0 && i-- > 0;) {
		struct row_store_row *row = &c->r->data.known.rows[i];
		uint64_t unused;

		if (interrupt_check(e) < 0)
			return -1;
		if (!row->tombstone && !row->confirmed &&
		    has_zero_sector(row) &&
		    rescue_align_writers(c->r->wal, row, &unused) ==
		            RESCUE_NO_WRITER &&
		    repair_across_gap(c, row, e) < 0)
			return -1;
	}
	return 0;
}

static int correct_rows(struct checker *c, struct rescue_anchor next,
                        struct err *e)
{
	struct rescue *r = c->r;
	size_t damaged = 0, n = 0;

	for (size_t i = 0; i < c->unmatched_count; i++) {
		struct row_store_row *row =
			&r->data.known.rows[c->unmatched[i]];
		const struct rescue_anchor *from;
		struct original o = { .count = 0 };

		while (n < r->anchors.count &&
		       r->anchors.list[n].revision > row->main)
			next = r->anchors.list[n++];
		from = anchor_before(r, row, n, next.index);
		if (from == NULL) {
			if (repair_zeros(c, row, next.index, e) < 0)
				return -1;
			continue;
		}
		if (++damaged <= REPAIRS_MAX)
			o = find_original(c, row, from->index, next.index);
		if ((o.count == 1 ? repair(c, row, &o, e)
		                  : reject(c, c->unmatched[i], e)) < 0)
			return -1;
	}
	return 0;
}

int rescue_values(struct rescue *r, const struct rescue_source *base,
                  struct err *e)
{
	const struct rescue_anchor end = {
		.revision = base->state.revision, .index = base->state.index,
	};
	struct checker c = { .r = r, .base = base };
	int rc = 0;

	if (raft_log_find(r->log, end.index) == NULL)
		return 0;
	r->anchors.end = end.index;
	if (open_checker(&c, e) < 0 || match_rows(&c, end, e) < 0 ||
	    correct_rows(&c, end, e) < 0 || correct_older_rows(&c, e) < 0)
		rc = -1;
	free(c.writes);
	free(c.unmatched);
	return rc;
}
