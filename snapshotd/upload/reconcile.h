/* reconcile.h - bring the snapshots in one destination in line with the
 * snapshot directory, and find out what it can restore afterwards. */
#pragma once

#include "snapshotd/upload/inventory.h"
#include "snapshotd/upload/upload.h"

enum { RECONCILE_FILES = 4096 };

/* What one run leaves for the next, so that unchanged files are not downloaded
 * again.  Only the pages in use take up memory. */
struct reconcile_memory {
	struct inventory inventory;     /* valid after a run that `is_read` */
	/* reconcile_mark() of the newest snapshot that the run knows, or 0. */
	_Atomic uint64_t newest;
	struct changelog_links links;
	size_t count;
	struct catalog_entry files[RECONCILE_FILES];
};

struct reconcile_task {
	const struct settings *settings;
	const struct destination *dest;
	struct reconcile_memory *memory;
	/* A run that prunes decides from a catalog that it has read itself. */
	bool prunes, may_repair, reads_back;
	bool is_full;                   /* as the change log's upload found */
	const char *fresh;              /* a snapshot to upload first, or "" */
	const char *last_seen;          /* the caller's newest snapshot */
	struct inventory_options inventory;     /* only the slack is used */
};

struct reconcile_result {
	struct upload_result upload;
	bool is_read;                   /* the inventory was taken */
	bool had_snapshot;              /* a usable one existed locally */
};

/* Return a checksum that is not 0. */
uint64_t reconcile_mark(const char *name);
void reconcile_forget(struct reconcile_memory *m);
/* The inventory is taken even if an upload fails.  The first error is
 * returned in out->upload. */
void reconcile_run(const struct reconcile_task *task,
                   struct reconcile_result *out);
