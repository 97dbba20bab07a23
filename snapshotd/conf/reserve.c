/* reserve.c - compares the setting `reserve` with the disk. */
#include "snapshotd/conf/reserve.h"

#include "util/base/units.h"

void reserve_warn(const struct settings *s, uint64_t db_bytes,
                  struct strvec *out)
{
	const struct disk_space_rule rule = settings_space_rule(s, db_bytes);
	struct disk_space_rule automatic = rule;
	struct disk_space space, advised;
	char text[DISK_SPACE_TEXT];
	struct err e = ERR_INIT;

	automatic.automatic = true;
	if (disk_space_read(&rule, s->dir, &space, &e) < 0 ||
	    disk_space_read(&automatic, s->dir, &advised, &e) < 0) {
		strvec_add(out, "%s", ERR_TEXT(&e));
		return;
	}
	/* The first snapshot is assumed not to compress. */
	if (disk_space_warns(&space, db_bytes, text))
		strvec_add(out, "%s", text);
	if (!rule.automatic && rule.bytes < advised.reserve_bytes)
		strvec_add(out, "'reserve' may be too small: 'auto' keeps %s "
		           "free %s",
		           units_format_bytes(advised.reserve_bytes, text),
		           advised.purpose);
}

int reserve_check_copy(const struct settings *s, const struct store *to,
                       uint64_t bytes, struct err *e)
{
	struct disk_space_rule rule = settings_space_rule(s, 0);
	const bool is_configured = !rule.automatic;
	struct disk_space space;

	if (to->path == NULL)
		return 0;
	rule.automatic = true;
	if (disk_space_read(&rule, to->path, &space, e) < 0)
		return -1;
	/* Some FUSE file systems report no size. */
	if (space.total_bytes == 0)
		return 0;
	/* A larger setting was chosen for the snapshot directory's disk. */
	if (is_configured && rule.bytes < space.reserve_bytes)
		rule.automatic = false;
	return disk_space_check(&rule, to->path, bytes, e);
}
