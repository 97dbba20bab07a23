/* dir_swap.h - replaces the contents of a directory, with rollback.
 *
 *	DIR/lifeboat-restore/ID/new     new contents, built by the caller
 *	DIR/lifeboat-restore/ID/old     previous contents
 *	DIR/lifeboat-restore/ID/phase   progress of the swap
 *	DIR/lifeboat-restore/ID/unused  exists until `new` is first moved in
 *
 * Only dir_swap_clean() deletes contents that may have been in use.
 *
 * Everything stays inside DIR, which may be a separate file system, so every
 * move is a rename. etcd ignores entries that it does not know. An interrupted
 * call is resumed by repeating it, or rolled back by dir_swap_rollback().
 * Nothing else may use the directory during a swap. */
#pragma once

#include "util/base/err.h"

#define DIR_SWAP_AREA "lifeboat-restore"
/* Contents that were rolled back are kept as the old contents of a committed
 * swap, whose ID has this suffix. */
#define DIR_SWAP_KEPT "-rolled-back"

/* The phases of a swap. dir_swap_apply() moves the old contents out (LEAVING)
 * and the new contents in (ENTERING). A rollback moves the new contents out
 * (RETURNING) and the old contents back in (REENTERING). ASIDE is the phase
 * during dir_swap_aside(), and ENDED means committed. */
enum dir_swap_phase {
	DIR_SWAP_BEGUN,
	DIR_SWAP_LEAVING,
	DIR_SWAP_ENTERING,
	DIR_SWAP_DONE,
	DIR_SWAP_RETURNING,
	DIR_SWAP_REENTERING,
	DIR_SWAP_ASIDE,
	DIR_SWAP_ENDED,
	DIR_SWAP_PHASES
};

struct dir_swap {
	char id[160];
	char directory[3072], area[3200], own[3400];    /* .../ID */
	enum dir_swap_phase phase;      /* as last read */
	bool kept;                      /* set by dir_swap_drop() */
};

/* Initialise `s` without any I/O. Fails with ERR_USAGE if `id` is not a valid
 * file name. */
int dir_swap_set(struct dir_swap *s, const char *directory, const char *id,
                 struct err *e) MUST_USE;
const char *dir_swap_phase_word(enum dir_swap_phase phase);

/* Create the working directory. Fails with ERR_BUSY if another swap in the same
 * directory is unfinished. */
int dir_swap_begin(struct dir_swap *s, struct err *e) MUST_USE;
/* Move the old contents aside and the new contents in, also after an
 * interrupted rollback. Fails with ERR_REFUSED if there are no new contents. */
int dir_swap_apply(struct dir_swap *s, struct err *e) MUST_USE;
/* Roll the swap back. Succeeds if it has not started, and fails with
 * ERR_REFUSED after dir_swap_commit() or dir_swap_aside(). */
int dir_swap_rollback(struct dir_swap *s, struct err *e) MUST_USE;
/* Move the old contents aside permanently, without replacing them. If this is
 * interrupted, the next dir_swap_begin() or dir_swap_aside() completes it. */
int dir_swap_aside(struct dir_swap *s, struct err *e) MUST_USE;
/* Commit the swap. The old contents are kept. */
int dir_swap_commit(struct dir_swap *s, struct err *e) MUST_USE;
/* End a swap that has not started or was rolled back. Its new contents are
 * deleted if they are known to be unused. Otherwise, they are kept (see
 * DIR_SWAP_KEPT), and s->kept is set. */
int dir_swap_drop(struct dir_swap *s, struct err *e) MUST_USE;
/* Remove the old contents of a committed swap. */
int dir_swap_clean(struct dir_swap *s, struct err *e) MUST_USE;

/* Call `visit` for each swap in the directory of `s`, until it returns
 * non-zero. */
int dir_swap_each(const struct dir_swap *s,
                  int (*visit)(struct dir_swap *one, void *arg, struct err *e),
                  void *arg, struct err *e) MUST_USE;
