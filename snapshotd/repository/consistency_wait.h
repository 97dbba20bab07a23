/* consistency_wait.h - compare snapshots with the members at etcd's next
 * compactions. */
#pragma once

#include "backup/catalog/sidecar.h"
#include "snapshotd/conf/settings.h"

struct consistency_wait_result {
	bool ok;
	struct err err;                 /* the error, unless `ok` */
	unsigned verified, diverged, unproven;  /* results of this call */
	unsigned different;             /* of those, with a differing member */
	unsigned waiting;               /* for another compaction */
	char why[SIDECAR_TEXT_MAX + 1];  /* why one still waits, or "" */
};

/* Wait until a pending snapshot in the directory has been compared, none is
 * pending, or `wait_ms` have passed. If `name` is not NULL, consider only that
 * snapshot. Each result is stored in the snapshot's verification record, and
 * passed to `on_finding` unless that is NULL. */
void consistency_wait_pending(const struct settings *s, const char *name,
                              int64_t wait_ms,
                              void (*on_finding)(const char *name,
                                           const struct sidecar_finding *f),
                              struct consistency_wait_result *out);
