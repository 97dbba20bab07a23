/* defrag_space.c - estimates the space that a defragmentation needs.
 *
 * etcd copies its data to a new file before it deletes the old one.  If the
 * disk fills up meanwhile, etcd may panic, and leaves the partial copy. */
#include "cluster/members/defrag_space.h"

#include "backup/query/db_usage.h"
#include "db/etcd/disk_space.h"
#include "util/base/units.h"
#include "util/files/tempfile.h"

/* Very small rows, and those that just exceed a page, take this many times
 * their own size. */
enum { PAGE_OVERHEAD = 3 };

/* The pages in use include the history, which is compacted before the copy. */
static int exclude_history(const struct defrag_member *m, uint64_t *bytes,
                           struct err *e)
{
	struct db_usage usage;

	if (db_usage_read(&usage, m->client, 0, tempfile_dir(), e) < 0)
		return err_wrap(e, "%s is short of disk space, and its current "
		                "data cannot be measured", m->name);
	if (PAGE_OVERHEAD * usage.live_bytes < *bytes)
		*bytes = PAGE_OVERHEAD * usage.live_bytes;
	return 0;
}

int defrag_space_check(const struct defrag *d, struct defrag_member *m,
                       struct err *e)
{
	uint64_t copy = m->is.db_in_use > 0 ? m->is.db_in_use : m->is.db_size;
	uint64_t free_bytes = 0;
	char left[UNITS_TEXT], needed[UNITS_TEXT];
	const int known = d->free_space(d->arg, m, &free_bytes, e);

	if (known < 0 || (known && free_bytes < disk_space_for_repair(copy) &&
	                  free_bytes >= disk_space_for_repair(0) &&
	                  exclude_history(m, &copy, e) < 0))
		return -1;
	units_format_bytes(disk_space_for_repair(copy), needed);
	if (!known && !m->space_unknown)
		reporter_warn(d->events, m->name, "cannot check the free space "
		              "on this member's disk; it needs up to %s, or "
		              "etcd may crash", needed);
	m->space_unknown = !known;
	if (!known || free_bytes >= disk_space_for_repair(copy))
		return 0;
	(void)err_set(e, ERR_REFUSED, "not enough disk space to defragment %s: "
	              "%s free, but up to %s needed", m->name,
	              units_format_bytes(free_bytes, left), needed);
	return err_hint(e, "free space on the disk of its data directory, or "
	                "enlarge that disk, then run 'lifeboat defrag' again");
}
