/* undelete_hints.h - the manual steps that follow an undelete. They are printed
 * to standard error after the manifest, as complete commands where possible. */
#pragma once

#include "restore/objects/deleted_objects.h"
#include "util/formats/json.h"

/* In the order in which they are printed.  The comments describe the volumes
 * that undelete_hints_volume() adds. */
enum undelete_hints_list {
	UNDELETE_HINTS_RETENTION,       /* its disk needs the policy Retain */
	UNDELETE_HINTS_DETACH,
	UNDELETE_HINTS_REPLACE,
	UNDELETE_HINTS_DELETED_DISKS,
	UNDELETE_HINTS_TAKEN,
	UNDELETE_HINTS_EXCLUDED,        /* but its claim is restored */
	UNDELETE_HINTS_IN_USE,          /* Terminating, with a live claim */
	UNDELETE_HINTS_WAIT,
	UNDELETE_HINTS_REBIND,          /* it waits for the old claim */
	UNDELETE_HINTS_RESET_POLICY,    /* printed without its policy Delete */
	UNDELETE_HINTS_FINALIZERS,
	UNDELETE_HINTS_LISTS,
};

struct undelete_hints {
	struct buf lists[UNDELETE_HINTS_LISTS];  /* one item per line */
	struct tally spaces;            /* namespaces in UNDELETE_HINTS_WAIT */
	size_t definitions, custom, big;
};

/* Call undelete_hints_close() afterwards. */
void undelete_hints_init(struct undelete_hints *t);
/* Record that the object was printed. */
void undelete_hints_add(struct undelete_hints *t, const struct document *one);
void undelete_hints_volume(struct undelete_hints *t,
                           enum undelete_hints_list list, const char *volume);
/* The live object is deleted with the owner at `index` in its references.  Add
 * the owners of one object from the last to the first. */
void undelete_hints_detach(struct undelete_hints *t,
                           const struct resource_key *n, size_t index,
                           const char *owner_uid);
/* A recreated claim has `new_volume`, which may be "".  Once the claim is
 * deleted, the command `restore` binds it to its old volume. */
void undelete_hints_replace(struct undelete_hints *t,
                            const struct resource_key *claim,
                            const char *new_volume, const char *restore);
/* The volume is omitted, because its disk was deleted with the claim. */
void undelete_hints_deleted_disk(struct undelete_hints *t, const char *volume,
                                 const char *space, const char *claim);
/* The volume now belongs to another claim, "NAMESPACE/NAME". */
void undelete_hints_volume_taken(struct undelete_hints *t, const char *volume,
                                 const char *claim);
/* A printed object has this current state: wait for it if it is terminating. */
int undelete_hints_wait(struct undelete_hints *t, const struct resource_key *n,
                        enum live_objects_state state, struct err *e) MUST_USE;
/* Fails if a list is incomplete. */
int undelete_hints_print(const struct undelete_hints *t,
                         const struct deleted_objects *m, struct err *e)
	MUST_USE;
void undelete_hints_close(struct undelete_hints *t);
