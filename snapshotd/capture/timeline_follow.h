/* timeline_follow.h - find the timeline that the change log writer is on. */
#pragma once

#include "backup/archive/timeline.h"
#include "backup/changelog/changelog_reader.h"
#include "db/etcd/etcd_client.h"

struct timeline_follow {
	const char *dir;
	struct etcd_client *client;
	size_t endpoint;
	const struct changelog_reader_extent *log;  /* last file, or zeros */
	bool log_differs;       /* etcd has other rows at the end of `log` */
	bool will_compare;      /* the caller compares those rows next */
};

/* Compare etcd with the directory's timeline, and begin a new one if etcd has
 * left it.  Needs a quorum.  For `*out_resumed`, see timelines_item. */
int timeline_follow_find(const struct timeline_follow *f,
                         struct timeline_id *out, uint32_t *out_resumed,
                         struct err *e) MUST_USE;
/* ERR_REFUSED when a snapshot has shown that etcd is no longer on `id`. */
int timeline_follow_check(const char *dir, struct timeline_id id,
                          struct err *e) MUST_USE;
