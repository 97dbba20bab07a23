/* node_changes.h - detects changes to the files that snapshots include.
 *
 * These are the node files and the cluster state.  They are compared with the
 * checksums in a snapshot's manifest, which is readable without the age key. */
#pragma once

#include "snapshotd/conf/settings.h"
#include "util/pack/tar_entry.h"

struct node_changes {
	/* The checksum of each archive entry, or "" if it is not watched. */
	char parts[TAR_ENTRY_OTHER][DIGEST_HEX + 1];
	/* Checksums of all files, and of those that contain keys. */
	char all[DIGEST_HEX + 1], keys[DIGEST_HEX + 1];
	bool has_api_server;            /* its manifest is among the files */
	int64_t started_ns;             /* for node_backup_confirm() */
};

/* Do snapshots with these settings include any such file? */
bool node_changes_apply(const struct settings *s);
/* Describe the files as they are now. */
int node_changes_read(const struct settings *s, struct node_changes *out,
                      struct err *e) MUST_USE;
/* Return 1 if this node's newest intact snapshot has these files, 0 if it has
 * others or does not exist, or -1. */
int node_changes_are_saved(const struct settings *s,
                           const struct node_changes *now,
                           struct err *e) MUST_USE;
