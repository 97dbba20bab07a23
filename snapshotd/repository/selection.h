/* selection.h - the snapshot that an argument of a backup command names. */
#pragma once

#include "snapshotd/conf/settings.h"

struct selection {
	struct backup_flags flags;
	struct locator locator;
	bool accepts_location;          /* in selection_find_snapshot() */
	/* Set by selection_find(): the reference, and the settings with `dir`
	 * or `dest` changed to its location. */
	struct backup_ref ref;
	struct settings s;
};

/* Every reference is to a stored snapshot, unless the caller changes the
 * locator.  `source` has the options that the settings lack, and may be NULL.
 * Call selection_close() afterwards. */
void selection_init(struct selection *sel, const struct settings *s,
                    const struct backup_flags *source);
/* Parse `arg`, which may be NULL, like locator_find(). */
int selection_find(struct selection *sel, const char *arg,
                   struct err *e) MUST_USE;
/* Like selection_find(), for commands that change the store.  A location
 * without a name is an error, and the path of a destination sets `dest`. */
int selection_find_snapshot(struct selection *sel, const char *arg,
                            struct err *e) MUST_USE;
void selection_close(struct selection *sel);
