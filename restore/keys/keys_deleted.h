/* keys_deleted.h - find the accidents of the selected keys, and the last value
 * of each key in the chosen ones.
 *
 * Keys with a lease expire all the time, so their deletions are routine. */
#pragma once

#include "restore/deletions/accident_choice.h"
#include "restore/keys/keys_history.h"
#include "restore/keys/keys_plan.h"

struct keys_deleted {
	struct keys_history *h;
	struct accident_choice choice;
	struct deletion *list;          /* by key, and then by revision */
	size_t count;
	struct spill_array bulk;
	struct spill_arena records;
};

/* Search `h`, which is newly opened.  The keys that `unrecorded` would create
 * were deleted after the newest backup.  `s` starts zeroed; call
 * keys_deleted_close() even on failure. */
int keys_deleted_search(struct keys_deleted *s, struct keys_history *h,
                        const struct keys_plan *unrecorded, struct err *e)
	MUST_USE;
/* Choose an accident, and explain it on standard error.  `out` is a sorted view
 * that points into `s`, and is empty if there is none.  Call keyspace_close()
 * even on failure. */
int keys_deleted_choose(struct keys_deleted *s, struct keyspace *out,
                        struct err *e) MUST_USE;
void keys_deleted_close(struct keys_deleted *s);
