/* db_check.c - runs the phases of an etcd database check. */
#include "db/mvcc/db_check.h"

#include "db/mvcc/db_check_buckets.h"
#include "db/mvcc/db_check_leaf.h"

int db_check_open(struct db_check *check, uint64_t image_size, bool exact,
                  const char *spill_dir, struct err *e)
{
	const struct scan_owner owner = {
		.leaf = db_check_leaf_take,
		.edge = db_check_leaf_edge,
		.arg = check,
	};

	check->at = -1;
	check->sum.compact_revision = -1;
	check->sum.scheduled_compact = -1;
	if (row_index_open(&check->rows, spill_dir, e) < 0)
		return -1;
	return scan_open(&check->scan, &owner, image_size, exact, spill_dir,
	                 &check->findings, e);
}

int db_check_feed(struct db_check *check, const void *data, size_t len,
                  struct err *e)
{
	return scan_feed(&check->scan, data, len, e);
}

void db_check_close(struct db_check *check)
{
	scan_close(&check->scan);
	row_index_close(&check->rows);
	check_errors_close(&check->findings);
	db_check_zeros_close(&check->zeroed);
	buf_close(&check->members);
}

int64_t db_check_effective_compaction(const struct db_check_summary *sum)
{
	return sum->scheduled_compact > sum->compact_revision
	               ? sum->scheduled_compact : sum->compact_revision;
}

/* If the check stopped at a limit of this program but had already found damage,
 * report the damage instead of ERR_LIMIT. */
static int give_up(const struct db_check *check, struct err *e)
{
	struct err found = ERR_INIT;

	if (e->kind == ERR_LIMIT &&
	    check_errors_check(&check->findings, &found) < 0)
		*e = found;
	return -1;
}

int db_check_finish(struct db_check *check, struct err *e)
{
	struct db_check_summary *s = &check->sum;
	int64_t compact;

	if (scan_end(&check->scan, e) < 0 || row_index_map(&check->rows, e) < 0)
		return -1;
	s->page_size = check->scan.meta.page_size;
	s->pages = check->scan.meta.pages;
	s->txid = check->scan.meta.txid;
	if (db_check_buckets_walk(check, e) < 0 ||
	    buf_check(&check->members, e) < 0 ||
	    scan_walk_account(&check->scan, &s->free_pages, e) < 0)
		return give_up(check, e);
	/* Free the page summaries, because the next step needs the memory. */
	scan_release(&check->scan);
	if (row_index_finish(&check->rows, &s->rows, &check->findings, e) < 0)
		return -1;
	compact = db_check_effective_compaction(s);
	s->revision = s->rows.revision;
	if (compact > 0 && (uint64_t)compact > s->revision)
		s->revision = (uint64_t)compact;
	/* An empty store is at revision 1. */
	if (s->revision == 0)
		s->revision = 1;
	return 0;
}

int db_check_hash_kv(struct db_check *check, uint64_t revision,
                     int64_t compact_revision, uint32_t *out_hash,
                     struct err *e)
{
	return row_index_hash(&check->rows, revision, compact_revision,
	                      out_hash, e);
}
