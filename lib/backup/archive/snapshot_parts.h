/* snapshot_parts.h - read the entries of a snapshot other than its database.
 *
 * Of an archive that Lifeboat wrote, only the two ends are downloaded and
 * decrypted, so the result says nothing about the database.  Any other file is
 * read completely.  The entries are checked against the manifest, if there is
 * one.  `identity` is as for snapshot_file_open(). */
#pragma once

#include "backup/archive/node_tar.h"
#include "backup/archive/snapshot_file.h"

struct snapshot_parts {
	/* By role.  The manifest is present only if it had to be unpacked. */
	struct buf parts[TAR_ENTRY_OTHER];
};

/* Initialise and fill `out`, which is empty after a failure.  Wipe it with
 * snapshot_parts_clear(). */
int snapshot_parts_read(const struct snapshot_file *f, const char *identity,
                        struct snapshot_parts *out, struct err *e) MUST_USE;
void snapshot_parts_clear(struct snapshot_parts *p);
/* Read the manifest of an archive or zip that Lifeboat wrote, without a key. */
struct manifest;
int snapshot_parts_manifest(const struct snapshot_file *f, struct manifest *out,
                            struct err *e) MUST_USE;
int snapshot_parts_stored_manifest(struct store *s, const char *name,
                                   struct manifest *out,
                                   struct err *e) MUST_USE;
/* Read the node files into the empty `out`.  Fails with ERR_MISSING only if the
 * snapshot has none. */
int snapshot_parts_node_files(const struct snapshot_file *f,
                              const char *identity, struct node_tar *out,
                              struct err *e) MUST_USE;
