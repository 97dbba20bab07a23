/* drill_failure.h - decides when a failed drill counts against its snapshot.
 *
 * Local drills and drills on a cluster's hosts both try the newest snapshot,
 * continue with an older one if the snapshot is to blame, and report the
 * failures. The etcd binary or its host may be the real cause, so only a
 * verification marks a snapshot as damaged (verify_record.h). */
#pragma once

#include "backup/catalog/catalog.h"
#include "backup/catalog/sidecar.h"

/* A snapshot that etcd did not start from. */
struct drill_failure {
	char name[STORE_NAME_MAX + 1];
	char why[SIDECAR_TEXT_MAX + 1];
};

/* Can the snapshot be the cause of `why`? A full disk, a timeout or a killed
 * process is no evidence against it. `bad_data` says that etcd exited because
 * of its data. */
bool drill_failure_is_blamed(const struct err *why, bool bad_data);
/* Did a file fail because none of the given age keys decrypts it? */
bool drill_failure_is_wrong_key(const struct err *why);
void drill_failure_set(struct drill_failure *f, const char *name,
                       const struct err *why);
/* Exclude the entry `failed` of `all`.  Returns the snapshot that "latest"
 * selects without it, or NULL. */
const struct catalog_entry *
drill_failure_next(struct catalog *all, const struct catalog_entry *failed);
