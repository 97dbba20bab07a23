/* database_status.c - describe how close etcd's database is to its quota. */
#include "snapshotd/monitor/database_status.h"

#include "db/etcd/etcd_quota.h"
#include "util/base/units.h"

bool database_status_warns(const struct database_status *s)
{
	return s->no_space || etcd_quota_is_near(s->size, s->quota);
}

bool database_status_has_parts(const struct database_status *s)
{
	return database_status_warns(s) && s->parts.usage.count > 0;
}

static void format_warning(const struct database_status *s, const char *size,
                           char out[DATABASE_STATUS_TEXT])
{
	const char *state = s->no_space ? "rejects writes (NOSPACE alarm)"
	                                : "is nearly full";
	char bytes[UNITS_TEXT], usage[DB_USAGE_TEXT];
	char unused[UNITS_TEXT + 32] = "", why[DATABASE_STATUS_WHY + 32] = "";

	if (s->in_use > 0 && s->in_use <= s->size)
		(void)snprintf(unused, sizeof(unused), ", with %s in "
		               DB_USAGE_UNUSED,
		               units_format_bytes(s->size - s->in_use, bytes));
	if (database_status_has_parts(s)) {
		(void)snprintf(out, DATABASE_STATUS_TEXT, "etcd %s: %s%s; "
		               "largest parts in snapshot %s: %s; run "
		               "'lifeboat defrag'", state, size, unused,
		               s->parts.snapshot,
		               db_usage_format(&s->parts.usage, usage));
		return;
	}
	if (s->parts.why[0] != '\0')
		(void)snprintf(why, sizeof(why), "; largest parts unknown (%s)",
		               s->parts.why);
	(void)snprintf(out, DATABASE_STATUS_TEXT, "etcd %s: %s%s%s; run "
	               "'lifeboat defrag --dry-run' to see what fills it",
	               state, size, unused, why);
}

const char *database_status_format(const struct database_status *s,
                                   char out[DATABASE_STATUS_TEXT])
{
	char size[ETCD_QUOTA_TEXT];

	(void)etcd_quota_format(s->size, s->quota, size);
	if (!s->known)
		(void)snprintf(out, DATABASE_STATUS_TEXT, "unknown (%s)",
		               s->why);
	else if (database_status_warns(s))
		format_warning(s, size, out);
	else
		(void)snprintf(out, DATABASE_STATUS_TEXT, "%s", size);
	return out;
}
