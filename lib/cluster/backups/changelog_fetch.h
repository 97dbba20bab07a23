/* changelog_fetch.h - download files from a host's snapshot directory and
 * present them as a read-only store. */
#ifndef BACKUPS_CHANGELOG_FETCH_H
#define BACKUPS_CHANGELOG_FETCH_H

#include "backup/store/store.h"
#include "cluster/hosts/fleet.h"
#include "util/formats/json.h"

/* `names` is a JSON array of strings. The files are stored as anonymous
 * temporary files, which store_close() releases. */
int changelog_fetch_open(struct store **out, struct fleet_host *h,
                         const struct json *names, struct err *e) MUST_USE;
/* Download one file to an anonymous temporary file. The caller closes it. */
int changelog_fetch_file(struct fleet_host *h, const char *name, int *out_fd,
                         struct err *e) MUST_USE;

#endif
