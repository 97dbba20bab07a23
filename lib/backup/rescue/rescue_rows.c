/* rescue_rows.c - compares the newest rows that two sources have in common. */
#include "backup/rescue/rescue_rows.h"

#include "backup/changelog/changelog_format.h"
#include "util/files/disk.h"

/* The search for the newest row that two sources share skips this many. */
enum { UNSHARED_ROWS_MAX = 1 << 16 };

struct row_pair {
	size_t at[2];                   /* the search continues before these */
	const struct row_store_row *row[2];
};

/* Rows from another input's WAL are no evidence about the history of `s`, and
 * neither are those of entries that a later leader may have replaced. */
static uint64_t end_of(const struct rescue_source *s)
{
	if (!s->derived)
		return s->state.revision;
	if (!rescue_has_own_replay(s) ||
	    s->state.revision < s->own_revision + s->uncommitted)
		return s->own_revision;
	return s->state.revision - s->uncommitted;
}

static struct row_pair pair_at(const struct rescue_source *a, uint64_t a_end,
                               const struct rescue_source *b, uint64_t b_end)
{
	const uint64_t end = a_end < b_end ? a_end : b_end;

	return (struct row_pair){ .at = {
		row_store_position(&a->rows, revision_set_at(end + 1)),
		row_store_position(&b->rows, revision_set_at(end + 1)),
	} };
}

static struct row_pair start_pair(const struct rescue_source *a,
                                  const struct rescue_source *b)
{
	return pair_at(a, end_of(a), b, end_of(b));
}

bool rescue_rows_follow_gap(const struct rescue_source *s, uint64_t revision)
{
	return s->kind == RESCUE_DATABASE && revision > s->compacted + 1 &&
	       !revision_set_has(&s->covered, revision_set_at(revision - 1));
}

/* A tombstone does not repeat its revision, so a flipped bit can move it. */
static bool is_intact(const struct rescue_source *s,
                      const struct row_store_row *row)
{
	return !row->has_zeros &&
	       (!row->tombstone || !rescue_rows_follow_gap(s, row->main));
}

/* Move to the previous revision at which both sources have an intact row. */
static bool previous_pair(const struct rescue_source *a,
                          const struct rescue_source *b, struct row_pair *p)
{
	for (unsigned n = 0;
	     p->at[0] > 0 && p->at[1] > 0 && n < UNSHARED_ROWS_MAX; n++) {
		int order;

		p->row[0] = &a->rows.rows[p->at[0] - 1];
		p->row[1] = &b->rows.rows[p->at[1] - 1];
		order = revision_set_order(row_store_revision(p->row[0]),
		                           row_store_revision(p->row[1]));
		p->at[0] -= order >= 0;
		p->at[1] -= order <= 0;
		if (order == 0 && is_intact(a, p->row[0]) &&
		    is_intact(b, p->row[1]))
			return true;
	}
	return false;
}

static bool has_checksum(const struct rescue_source *s,
                         const struct row_store_row *row)
{
	return s->verified || row->main > s->own_revision;
}

static bool may_be_damaged_copy(const struct row_store_row *a,
                                const struct row_store_row *b)
{
	return a->len == b->len &&
	       (rescue_looks_damaged(a->value, b->value, a->len) ||
	        rescue_looks_damaged(b->value, a->value, a->len));
}

/* If only the first block of a page is stale, a row begins in it and ends with
 * other data.  The rest of that page is then unreadable, unless that is its
 * last row. */
static bool may_be_torn(const struct rescue_source *s,
                        const struct row_store_row *row,
                        const struct row_store_row *original)
{
	const size_t head = -(uintptr_t)row->value % DISK_BLOCK;
	const struct record parsed = row_store_record(row);
	const struct revision next = { .main = row->main, .sub = row->sub + 1 };

	return !has_checksum(s, row) &&
	       (!revision_set_has(&s->covered, next) ||
	        rescue_end_may_be_stale(s)) &&
	       row->len == original->len && head < row->len &&
	       parsed.value_len > 0 && parsed.value <= row->value + head &&
	       memcmp(row->value, original->value, head) == 0;
}

/* Once two histories have separated, their newest rows differ.  Damage is as
 * likely in any other row, and changes little. */
static bool have_other_rows(const struct rescue_source *a,
                            const struct rescue_source *b, struct row_pair p)
{
	if (!previous_pair(a, b, &p) || row_store_equal(p.row[0], p.row[1]))
		return false;
	if ((has_checksum(a, p.row[0]) && has_checksum(b, p.row[1])) ||
	    (!may_be_damaged_copy(p.row[0], p.row[1]) &&
	     !may_be_torn(a, p.row[0], p.row[1]) &&
	     !may_be_torn(b, p.row[1], p.row[0])))
		return true;
	return previous_pair(a, b, &p) && !row_store_equal(p.row[0], p.row[1]);
}

bool rescue_rows_refute(const struct rescue_source *a,
                        const struct rescue_source *b)
{
	const uint64_t stored = b->derived ? b->own_revision : end_of(b);

	return have_other_rows(a, b, pair_at(a, a->state.revision, b, stored));
}

bool rescue_rows_share_from(const struct rescue_source *a, size_t first,
                            const struct rescue_source *b)
{
	struct row_pair p = start_pair(a, b);

	return previous_pair(a, b, &p) && p.at[0] >= first &&
	       row_store_equal(p.row[0], p.row[1]);
}

bool rescue_rows_share_newest(const struct rescue_source *a,
                              const struct rescue_source *b)
{
	return rescue_rows_share_from(a, 0, b);
}

/* A change log records the checksum of the revision before its first one. */
static bool starts_elsewhere(const struct rescue_source *log,
                             const struct rescue_source *s)
{
	const struct revision from = revision_set_at(log->after);
	const struct revision to = revision_set_at(log->after + 1);
	const size_t first = row_store_position(&s->rows, from);
	const size_t end = row_store_position(&s->rows, to);
	uint32_t crc = 0;

	if (log->after_crc == 0 || log->after <= s->compacted || first == end ||
	    log->after > end_of(s) ||
	    !revision_set_covers(&s->covered, from, to))
		return false;
	for (size_t i = first; i < end; i++) {
		const struct row_store_row *row = &s->rows.rows[i];
		const struct revision at = row_store_revision(row);

		/* Only the newest rows are unlikely enough to be damaged. */
		if (row->has_zeros ||
		    (!has_checksum(s, row) && row->main < s->state.revision))
			return false;
		crc = changelog_format_crc(crc, &at, row->value, row->len);
	}
	return crc != log->after_crc;
}

const char *rescue_rows_compare(const struct rescue_source *a,
                                const struct rescue_source *b)
{
	if (have_other_rows(a, b, start_pair(a, b)) || starts_elsewhere(a, b) ||
	    starts_elsewhere(b, a))
		return "have different changes at the same revision";
	return NULL;
}
