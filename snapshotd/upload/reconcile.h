/* reconcile.h - bring the snapshots in one destination in line with the
 * snapshot directory, and find out what it can restore afterwards. */
#ifndef SNAPSHOTD_RECONCILE_H
#define SNAPSHOTD_RECONCILE_H

#include "snapshotd/upload/inventory.h"
#include "snapshotd/upload/upload.h"

enum { RECONCILE_FILES = 1024 };

/* What one run leaves for the next, so that unchanged files are not downloaded
 * again.  Only the pages in use take up memory. */
struct reconcile_memory {
	struct inventory inventory;     /* valid after a run that `is_read` */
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
	struct inventory_options inventory;     /* only the slack is used */
};

struct reconcile_result {
	struct upload_result upload;
	bool is_read;                   /* the inventory was taken */
	bool had_snapshot;              /* a usable one existed locally */
};

void reconcile_forget(struct reconcile_memory *m);
/* The inventory is taken even if an upload fails.  The first error is
 * returned in out->upload. */
void reconcile_run(const struct reconcile_task *task,
                   struct reconcile_result *out);

#endif
