/* take_space.c - keep a snapshot from using the disk's reserve. */
#include "backup/take/take_run.h"

enum { RECHECK_BYTES = 8 << 20 };

/* The .rows file of an unproven snapshot (consistency_pending.h) adds 2 to 3%
 * of the database size. */
static uint64_t bytes_at_ratio(const struct take_run *t, double ratio)
{
	return (uint64_t)((ratio + 0.03) * (double)t->status.db_size) +
	       (1 << 20);
}

static int check(const struct take_run *t, uint64_t bytes, struct err *e)
{
	struct disk_space_rule rule = t->o->space;

	rule.db_bytes = t->status.db_size;
	return disk_space_check(&rule, t->o->dir, bytes, e);
}

/* Expect at most 1.5 times the previous compression ratio, or else no
 * compression. */
int take_space_check(struct take_run *t, struct err *e)
{
	const struct take_previous *p = &t->o->previous;
	double ratio = 1.0;

	if (p->image_bytes > 0)
		ratio = 1.5 * (double)p->file_bytes / (double)p->image_bytes;
	t->needed_bytes = bytes_at_ratio(t, ratio < 1.0 ? ratio : 1.0);
	return check(t, t->needed_bytes, e);
}

/* The data may compress worse than before, and others write to the disk too. */
int take_space_recheck(struct take_run *t, struct err *e)
{
	if (t->stage.size - t->checked_bytes < RECHECK_BYTES)
		return 0;
	t->checked_bytes = t->stage.size;
	if (check(t, 0, e) == 0)
		return 0;
	t->needed_bytes = bytes_at_ratio(t, 1.0);
	return -1;
}
