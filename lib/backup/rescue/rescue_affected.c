/* rescue_affected.c - names, counts and offers the keys that a loss affects. */

#include "backup/rescue/rescue_align.h"
#include "backup/rescue/rescue_match.h"
#include "backup/rescue/rescue_run.h"
#include "backup/verify/zeroed_values.h"
#include "db/mvcc/fingerprint.h"
#include "db/mvcc/request_fields.h"
#include "util/base/array.h"
#include "util/base/escape.h"
#include "util/base/interrupt.h"

enum {
	NAME_BYTES_MAX = 250,           /* of one key */
	NAMED_BYTES_MAX = 128 << 10,    /* of a list, to fit in a manifest */
	NEIGHBOURS = 32,                /* rows on each side of a lost range */
};

static void list_key(struct buf *out, const unsigned char *key, size_t len)
{
	char name[NAME_BYTES_MAX + 1], shown[ESCAPE_MAX];

	(void)snprintf(name, sizeof(name), "%.*s",
	               (int)(len < sizeof(name) ? len : sizeof(name)),
	               (const char *)key);
	if (out->len <= NAMED_BYTES_MAX)
		buf_printf(out, "%s\n", escape_name(name, shown));
}

void rescue_affected_zeros(struct rescue *r)
{
	const struct row_store_list *all = &r->data.store.list;
	struct zeroed_values_doubt doubt = { .count = 0 };
	uint64_t unused, named = 0;

	for (size_t i = 0; i < all->count; i++) {
		const struct row_store_row *row = &all->rows[i];
		const uint64_t before = doubt.count;
		struct record record;

		if (!row->has_zeros || row->confirmed ||
		    rescue_align_writers(r->wal, row,
		                         &unused) != RESCUE_NO_WRITER)
			continue;
		record = row_store_record(row);
		zeroed_values_note(&doubt, &record);
		if (doubt.count > before &&
		    row_store_is_live(&r->data.store, i) &&
		    named++ < RESCUE_NAMED_MAX)
			list_key(&r->report.unconfirmed_keys, record.key,
			         record.key_len);
	}
	r->report.has_unconfirmed_zeros = doubt.count > 0;
	if (doubt.count > 0)
		buf_printf(&r->report.warnings, "%s\n", doubt.text);
}

/* ---- naming lost keys ---- */

struct namer {
	struct rescue *r;
	struct fingerprint_set seen;
	size_t count;
};

/* Name a key unless the result has a row of it after `revision`. */
static void name_key(struct namer *x, const unsigned char *key, size_t len,
                     uint64_t revision)
{
	const struct row_store_row *row =
		row_store_find(&x->r->data.store, key, len);

	if (x->count == RESCUE_NAMED_MAX ||
	    len == 0 || (row != NULL && row->main >= revision) ||
	    !fingerprint_set_add(&x->seen,
	                         fingerprint_of(x->r->wal->seed, key, len)))
		return;
	x->count++;
	list_key(&x->r->report.named_keys, key, len);
}

/* A key that the WAL writes, and of which no row is left, is either lost or was
 * deleted before the compaction.  The entries are read backwards, so that a
 * later deletion excludes the key. */
static void name_writes(struct namer *x, const struct raft_log_entry *entry)
{
	struct request_writes w;

	for (rescue_writes(&w, entry); request_writes_next(&w);) {
		const struct protobuf_field key = field_of(&w.op, PUT_KEY);

		if (w.op.number == OP_PUT &&
		    !rescue_keys_has_expired(x->r, &w.op))
			name_key(x, key.data, key.len, 0);
		(void)fingerprint_set_add(&x->seen, fingerprint_of(
			x->r->wal->seed, key.data, key.len));
	}
}

static int name_keys(struct rescue *r, struct err *e)
{
	const struct row_store_list *rejected = &r->data.rejected;
	struct namer x = { .r = r, .seen = FINGERPRINT_SET_INIT };
	int rc = fingerprint_set_open(&x.seen, RESCUE_NAMED_MAX +
	                              r->wal->puts.count + r->wal->deletions,
	                              e);

	for (size_t i = 0; rc == 0 && i < rejected->count; i++) {
		const struct record p = row_store_record(&rejected->rows[i]);

		name_key(&x, p.key, p.key_len, rejected->rows[i].main);
	}
	for (size_t i = r->log->count; rc == 0 && i-- > 0;)
		name_writes(&x, &r->log->entries[i]);
	fingerprint_set_close(&x.seen);
	return rc;
}

/* ---- doubtful keys ---- */

/* The leaves below a lost branch page are intact, and free pages and older
 * backups have rows too.  But such a row looks the same as one that a
 * compaction has since deleted, together with the tombstone of its key.  A row
 * is known to be deleted only if some page or backup has rows on both sides of
 * it, and lacks it.  It then becomes a tombstone, which hides the older rows of
 * its key.  The other rows are marked as suspect. */

struct gatherer {
	const struct rescue_data *d;
	struct row_store_list rows;
	struct revision_set_range *gaps;        /* that have no live row */
	size_t gap_count, gap_capacity;
	struct revision next;           /* after the previous row; 0: none */
};

static bool is_known(const struct rescue_data *d, struct revision at)
{
	const size_t i = row_store_position(&d->known, at);

	return i < d->known.count &&
	       revision_set_order(row_store_revision(&d->known.rows[i]), at) ==
	               0;
}

static int add_gap(struct gatherer *g, struct revision to, struct err *e)
{
	if (g->next.main == 0 || revision_set_order(g->next, to) >= 0 ||
	    !revision_set_overlaps(&g->d->lost, g->next, to))
		return 0;
	if (ARRAY_RESERVE(g->gaps, g->gap_count, g->gap_capacity, e) < 0)
		return -1;
	g->gaps[g->gap_count++] = (struct revision_set_range){ g->next, to };
	return 0;
}

static int add_row(struct gatherer *g, struct row_store_row row,
                   bool follows_previous, struct err *e)
{
	const struct revision at = row_store_revision(&row);

	if (follows_previous && add_gap(g, at, e) < 0)
		return -1;
	g->next = (struct revision){ .main = at.main, .sub = at.sub + 1 };
	if (row.suspect || row.len == 0 || row.main > g->d->state.revision ||
	    is_known(g->d, at))
		return 0;
	row.tombstone |= !revision_set_has(&g->d->lost, at);
	row.suspect = 1;
	row.confirmed = 0;
	return row_store_append(&g->rows, &row, e);
}

static int on_item(void *arg, const struct page *p, const struct page_item *it,
                   struct err *e)
{
	struct gatherer *g = arg;
	struct row_store_row row;

	if (rescue_salvage_row(p, it, &row))
		return add_row(g, row, true, e);
	g->next = revision_set_at(0);
	return 0;
}

static int gather_source(struct gatherer *g, const struct rescue_source *s,
                         struct err *e)
{
	const struct salvage_visitor v = { on_item, NULL, g };

	g->next = revision_set_at(0);
	for (size_t i = 0; s->kind != RESCUE_UNREACHED && i < s->rows.count;
	     i++) {
		const struct row_store_row *row = &s->rows.rows[i];

		if (add_row(g, *row, revision_set_covers(
			&s->covered, g->next, row_store_revision(row)), e) < 0)
			return -1;
	}
	for (uint64_t id = 0; s->kind == RESCUE_DATABASE && id < s->file.pages;
	     id++) {
		g->next = revision_set_at(0);
		if (interrupt_check(e) < 0 ||
		    salvage_unreached(&s->file, id, &v, e) < 0)
			return -1;
	}
	return 0;
}

static int by_start(const void *a, const void *b)
{
	return revision_set_order(((const struct revision_set_range *)a)->from,
	                          ((const struct revision_set_range *)b)->from);
}

static int by_revision(const void *x, const void *y)
{
	const struct row_store_row *a = x, *b = y;
	const int order = revision_set_order(row_store_revision(a),
	                                     row_store_revision(b));

	if (order == 0 && a->has_zeros != b->has_zeros)
		return a->has_zeros ? 1 : -1;
	return order != 0 ? order
	                  : page_key_cmp(a->value, a->len, b->value, b->len);
}

/* Sort the rows, keep one for each revision, and bury those in a gap. */
static void settle_rows(struct gatherer *g)
{
	struct revision gap_end = revision_set_at(0), last = gap_end;
	size_t kept = 0, n = 0;

	ARRAY_SORT(g->gaps, g->gap_count, by_start);
	ARRAY_SORT(g->rows.rows, g->rows.count, by_revision);
	for (size_t i = 0; i < g->rows.count; i++) {
		struct row_store_row row = g->rows.rows[i];
		const struct revision at = row_store_revision(&row);

		if (revision_set_order(at, last) == 0)
			continue;
		last = at;
		for (; n < g->gap_count &&
		     revision_set_order(g->gaps[n].from, at) <= 0; n++)
			if (revision_set_order(g->gaps[n].to, gap_end) > 0)
				gap_end = g->gaps[n].to;
		row.tombstone |= revision_set_order(at, gap_end) < 0;
		g->rows.rows[kept++] = row;
	}
	g->rows.count = kept;
}

/* A buried row must not hide a key that the result has for certain. */
static bool is_wanted(const struct row_store *result,
                      const struct row_store_row *row, uint64_t floor)
{
	const struct record r = row_store_record(row);
	const struct row_store_row *last =
		row_store_find(result, r.key, r.key_len);

	return last == NULL || (last->main < row->main && row->main > floor);
}

static int merge_rows(const struct gatherer *g, struct row_store *out,
                      struct err *e)
{
	const struct row_store_list *own = &g->d->store.list;
	size_t n = 0;

	for (size_t i = 0; i <= own->count; i++) {
		for (; n < g->rows.count &&
		     (i == own->count ||
		      by_revision(&g->rows.rows[n], &own->rows[i]) < 0); n++)
			if (is_wanted(&g->d->store, &g->rows.rows[n],
			              g->d->floor) &&
			    row_store_add(out, &g->rows.rows[n], e) < 0)
				return -1;
		if (i < own->count && row_store_add(out, &own->rows[i], e) < 0)
			return -1;
	}
	return 0;
}

/* Open `out`, and fill it with the result and all doubtful keys.  The caller
 * closes it, even on failure. */
static int collect_doubtful(struct rescue *r, struct row_store *out,
                            struct err *e)
{
	struct gatherer g = { .d = &r->data };
	uint64_t corrected;
	int rc = row_store_open(out, e);

	for (size_t i = 0; rc == 0 && i < r->source_count; i++)
		rc = gather_source(&g, r->sources[i], e);
	if (rc == 0) {
		settle_rows(&g);
		rc = merge_rows(&g, out, e);
	}
	row_store_list_close(&g.rows);
	free(g.gaps);
	if (rc < 0)
		return -1;
	return rescue_keys(r, out, true, &corrected, e);
}

static void list_doubtful(const struct row_store *all,
                          const struct row_store *result,
                          struct rescue_report *out)
{
	for (size_t i = 0; i < all->list.count; i++) {
		const struct row_store_row *row = &all->list.rows[i], *own;
		struct record r;

		if (!row->suspect || !row_store_is_live(all, i))
			continue;
		r = row_store_record(row);
		own = row_store_find(result, r.key, r.key_len);
		if (own == NULL || own->value != row->value)
			out->doubtful_omitted++;
		if (out->doubtful_count++ < RESCUE_NAMED_MAX)
			list_key(&out->doubtful_keys, r.key, r.key_len);
	}
}

static int offer_doubtful(struct rescue *r, struct err *e)
{
	struct rescue_report *out = &r->report;
	AUTO(row_store_close) struct row_store all = ROW_STORE_INIT;

	if (collect_doubtful(r, &all, e) < 0)
		return -1;
	list_doubtful(&all, &r->data.store, out);
	if (r->options->include_doubtful && out->doubtful_omitted > 0) {
		const struct row_store certain = r->data.store;

		r->data.store = all;
		all = certain;
		out->doubtful_omitted = 0;
		rescue_report_loss(r, RESCUE_DOUBT, 0, 0, "the doubtful keys "
		                   "come from unreachable pages, older backups "
		                   "or the WAL");
	}
	return 0;
}

/* ---- the estimate ---- */

/* Most old revisions are compacted, so assume that a lost range had as many
 * rows per revision as its neighbourhood. */
static uint64_t estimate_compacted(const struct rescue_data *d, uint64_t first,
                                   uint64_t last)
{
	const struct row_store_list *rows = &d->known;
	const size_t end =
		row_store_position(rows, revision_set_at(d->compacted + 1));
	const size_t at = row_store_position(rows, revision_set_at(first));
	const size_t from = at > NEIGHBOURS ? at - NEIGHBOURS : 0;
	const size_t to = at + NEIGHBOURS < end ? at + NEIGHBOURS : end;
	const uint64_t lost = last - first + 1;
	uint64_t span;

	if (to < from + 2)
		return 1;
	span = rows->rows[to - 1].main - rows->rows[from].main + 1;
	if (at > from && at < to && span > lost)
		span -= lost;
	/* A revision bump makes a range longer than any page could be. */
	if (lost / span > end)
		return to - from;
	return 1 + (uint64_t)((double)lost * (double)(to - from) /
	                      (double)span);
}

static uint64_t count_unreplayed(const struct rescue *r)
{
	uint64_t count = 0;

	for (size_t i = raft_log_position(r->log, r->data.state.index + 1);
	     i < r->log->count; i++)
		count += rescue_match_writes(&r->log->entries[i], NULL);
	return count;
}

/* A lost revision after the compaction changed about one key. */
static uint64_t estimate_lost(const struct rescue *r)
{
	const struct rescue_data *d = &r->data;
	uint64_t count = 0;

	for (size_t i = 0; i < d->lost.count; i++) {
		const struct revision_set_range *range = &d->lost.ranges[i];
		const uint64_t first = range->from.main;
		const uint64_t last = range->to.main - (range->to.sub == 0);

		if (first <= d->compacted)
			count += estimate_compacted(
				d, first, last < d->compacted ? last
				                              : d->compacted);
		if (last > d->compacted)
			count += last - (first > d->compacted ? first - 1
			                                      : d->compacted);
	}
	return count;
}

static uint64_t count_unsure(const struct rescue *r)
{
	const struct row_store *s = &r->data.store;
	uint64_t from = r->doubt_from != 0 ? r->doubt_from : UINT64_MAX;
	uint64_t count = 0;

	if (r->data.doubt != NULL && r->data.doubt_from < from)
		from = r->data.doubt_from;
	for (size_t i = 0; i < s->list.count; i++)
		count += s->list.rows[i].main >= from &&
		         !s->list.rows[i].suspect && row_store_is_live(s, i);
	return count;
}

int rescue_affected(struct rescue *r, struct err *e)
{
	struct rescue_report *out = &r->report;
	const uint64_t lost = estimate_lost(r);

	if (offer_doubtful(r, e) < 0)
		return -1;
	out->affected = lost + out->wrong_keys;
	if (out->doubtful_count > out->affected)
		out->affected = out->doubtful_count;
	out->affected += count_unsure(r) + count_unreplayed(r);
	return name_keys(r, e);
}
