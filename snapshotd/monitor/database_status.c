/* database_status.c - describe how close etcd's database is to its quota. */
#include "snapshotd/monitor/database_status.h"

#include <stdio.h>
#include <string.h>

#include "db/etcd/etcd_quota.h"
#include "util/base/str.h"

_Bool database_status_warns(const struct database_status *s)
{
	return s->no_space || etcd_quota_is_near(s->size, s->quota);
}

void database_status_set_error(struct database_status *s, const struct err *e)
{
	str_copy_upto(s->why, sizeof(s->why), e->text, strcspn(e->text, "\n"));
}

const char *database_status_format(const struct database_status *s,
                                   char out[DATABASE_STATUS_TEXT])
{
	char size[ETCD_QUOTA_TEXT], usage[DB_USAGE_TEXT];

	(void)etcd_quota_format(s->size, s->quota, size);
	if (s->why[0] != '\0')
		(void)snprintf(usage, sizeof(usage), "unknown (%s)", s->why);
	else
		(void)db_usage_format(&s->usage, usage);
	if (!s->known || !database_status_warns(s))
		(void)snprintf(out, DATABASE_STATUS_TEXT, "%s",
		               s->known ? size : usage);
	else
		(void)snprintf(out, DATABASE_STATUS_TEXT, "etcd %s: %s; "
		               "largest parts: %s; run 'lifeboat defrag'",
		               s->no_space ? "rejects writes (NOSPACE alarm)"
		                           : "is nearly full", size, usage);
	return out;
}
