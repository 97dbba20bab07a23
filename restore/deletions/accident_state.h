/* accident_state.h - the state that has the objects of the chosen accident. */
#pragma once

#include "restore/deletions/accident_search.h"
#include "restore/deletions/last_versions.h"

#define ACCIDENT_STATE_HINT "repeat the command when the change log " \
	"has caught up, which takes seconds; without a running daemon, give " \
	"'latest' as the first argument"

struct accident_state {
	struct accident_search search;
	struct spill_arena versions;    /* see last_versions_apply() */
};

/* Open a state before the chosen deletions as `m->d`, give the objects their
 * last versions, and exclude all others from the selection.  Returns 1, or 0 if
 * no such state can be recovered.  Deletions before the recovery window are
 * left out with a warning. */
int accident_state_open(struct accident_state *a, struct deleted_objects *m,
                        struct err *e) MUST_USE;
/* Undo that, and forget the choice.  `m->d` is closed. */
void accident_state_discard(struct accident_state *a,
                            struct deleted_objects *m);
/* Were these cluster-scoped objects deleted along with the chosen ones? */
bool accident_state_is_neighbour(const struct accident_state *a,
                                 const struct accident *one);
/* Fail with ERR_REFUSED if the cluster lacks an object of the newest backup,
 * which may be the real accident or a newer version of a chosen object. */
int accident_state_check_live(const struct accident_state *a,
                              struct deleted_objects *m, struct err *e)
	MUST_USE;
void accident_state_close(struct accident_state *a);
