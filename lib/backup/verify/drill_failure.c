/* drill_failure.c - the policy for snapshots that fail a drill. */
#include "backup/verify/drill_failure.h"

bool drill_failure_is_blamed(const struct err *why, bool bad_data)
{
	return why->kind == ERR_CORRUPT ||
	       (bad_data && why->kind != ERR_STOPPED);
}

bool drill_failure_is_wrong_key(const struct err *why)
{
	return why->kind == ERR_REFUSED && why->detail == ERR_DETAIL_WRONG_KEY;
}

void drill_failure_set(struct drill_failure *f, const char *name,
                       const struct err *why)
{
	STR_COPY(f->name, name);
	(void)err_brief(why, f->why, sizeof(f->why));
}

const struct catalog_entry *
drill_failure_next(struct catalog *all, const struct catalog_entry *failed)
{
	all->entries[failed - all->entries].excluded = true;
	return catalog_choose_usable(all, NULL);
}
