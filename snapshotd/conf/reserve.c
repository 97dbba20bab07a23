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

	automatic.automatic = 1;
	if (disk_space_read(&rule, s->dir, &space, &e) < 0 ||
	    disk_space_read(&automatic, s->dir, &advised, &e) < 0) {
		strvec_add(out, "%s", e.text);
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
