/* host_listing.h - a snapshot directory as the agent describes it.
 *
 * The JSON has the "directory" and a list of its "files".  Each is a catalog
 * entry.  "start" is the header of a change log, or a whole verification
 * record, in hex.  The last change log of a chain also has its "extent".
 * With "segments", its size may be only that of the first segment.
 * "orphans" names the change logs that lack their first segment (segments.h).
 * Docker logs the agent's output, so none of etcd's data may be added. */
#pragma once

#include "backup/catalog/catalog.h"
#include "backup/changelog/changelog_reader.h"
#include "util/formats/json.h"

enum { HOST_LISTING_MAX = 64 << 20, HOST_LISTING_START_MAX = 2048 };

/* Describe the local directory `dir`; "" stands for one that does not exist. */
int host_listing_print(const char *dir, struct buf *out,
                       struct err *e) MUST_USE;
/* Parse an item of "files", or its "extent" apart from `out->head`. */
int host_listing_entry(const struct json *j, struct catalog_entry *out,
                       struct err *e) MUST_USE;
int host_listing_extent(const struct json *j,
                        struct changelog_reader_extent *out,
                        struct err *e) MUST_USE;
