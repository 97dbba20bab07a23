/* volume_snapshots.h - reconnect deleted VolumeSnapshots to their data.
 *
 * A VolumeSnapshot that is created as it was stored takes a new snapshot of its
 * PVC.  Its old VolumeSnapshotContent cannot be reused: the source is
 * immutable, and must be a snapshot handle.  The snapshot is therefore imported
 * through a new content with that handle, and the old one is not changed. */
#pragma once

#include "restore/objects/deleted_objects.h"

#define VOLUME_SNAPSHOTS_CONTENTS \
	"volumesnapshotcontents.snapshot.storage.k8s.io"

enum volume_snapshots_action {
	VOLUME_SNAPSHOTS_NONE,          /* the general rules apply */
	VOLUME_SNAPSHOTS_IMPORT,        /* restore the edited object */
	VOLUME_SNAPSHOTS_OMIT,
};

/* Select the retained contents of the selected VolumeSnapshots.  A failure is
 * passed to object_export_fail(). */
void volume_snapshots_add(struct deleted_objects *m);
/* If `one` is a VolumeSnapshot or a content, edit it for the import.  A content
 * may get another key, which `m` owns.  `notes` receives lines for the user. */
int volume_snapshots_adapt(struct deleted_objects *m, struct document *one,
                           enum volume_snapshots_action *out, struct buf *notes,
                           struct err *e) MUST_USE;
