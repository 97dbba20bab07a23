/* dated_series.h - finds the newest snapshot of a cron job that runs etcdctl.
 *
 * Such files have no manifest, so only their names show that they belong to one
 * cluster.  The names must be equal up to a date that starts with the year, or
 * a Unix time, and differ only in digits after that, except those of a name
 * such as "prod2".  Their order must agree with the modification times. */
#pragma once

#include "backup/catalog/catalog.h"

/* Return the newest file, even if it is damaged, or NULL if there is none.  If
 * the snapshots are not one series, also set ERR_MISSING with the reason. */
const struct catalog_entry *dated_series_newest(const struct catalog *c,
                                                struct err *e);
/* Does the name contain such a date? */
bool dated_series_has_date(const char *name);
/* Is this a type of file in which a listing does not look for a database? */
bool dated_series_is_opaque(const struct catalog_entry *en);
