/* host_files.h - some files of a host's folder of snapshots, fetched to here,
 * as a store that can be listed and read, and no more. */
#ifndef ROLLOUT_HOST_FILES_H
#define ROLLOUT_HOST_FILES_H

#include "formats/json.h"
#include "hosts/fleet.h"
#include "store/store.h"

/* `names` is a list of texts.  They come to nameless files, which go with
 * store_close(). */
int host_files_open(struct store **out, struct fleet_host *h,
                    const struct json *names, struct err *e) MUST_USE;

#endif
