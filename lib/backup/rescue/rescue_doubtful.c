/* rescue_doubtful.c - collects the keys that a lost range may have had.
 *
 * The leaves below a lost branch page are intact, and free pages and older
 * backups have rows too.  But such a row looks the same as one that a
 * compaction has since deleted, together with the tombstone of its key.  A row
 * is known to be deleted only if some page or backup has rows on both sides of
 * it, and lacks it.  It then becomes a tombstone, which hides the older rows of
 * its key.  The other rows are marked as suspect. */
#include <stdlib.h>

#include "backup/rescue/rescue_run.h"
#include "util/base/array.h"
#include "util/base/interrupt.h"

struct gatherer {
	const struct rescue_data *d;
	struct row_store_list rows;
	struct revision_set_range *gaps;        /* that have no live row */
	size_t gap_count, gap_capacity;
	struct revision next;           /* after the previous row; 0: none */
};

/* ---- gathering ---- */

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

/* ---- combining ---- */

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

	if (g->gaps != NULL)
		qsort(g->gaps, g->gap_count, sizeof(*g->gaps), by_start);
	if (g->rows.rows != NULL)
		qsort(g->rows.rows, g->rows.count, sizeof(*g->rows.rows),
		      by_revision);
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

int rescue_doubtful(struct rescue *r, struct row_store *out, struct err *e)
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
