/* deleted_state.h - choose the two states that `undelete` compares when it is
 * given no snapshot, and explain the choice on standard error. */
#pragma once

#include "restore/deletions/accident_state.h"
#include "restore/deletions/deletion_search.h"
#include "restore/deletions/namespace_filter.h"
#include "restore/objects/query_args.h"

struct deleted_state {
	struct backups backups;         /* see backups.h for what to set */
	const struct query_args *query; /* set it too; borrowed */
	struct deletion_search search;
	struct selector subject;        /* of the search */
	struct accident_state accident;
	char application[ACCIDENTS_ID]; /* the accident of a named one */
	struct namespace_filter filter;
};

/* Find the last deletion of the object that `m->pick` names, the accident in
 * its namespace, or the deletions that --accident or --from-revision select.
 * Open the deleted objects as `m->d`, and the newest state as `m->now`.
 * ERR_MISSING if the backups have no such deletion.  Call deleted_state_close()
 * after closing `m`, even on failure. */
int deleted_state_open(struct deleted_state *t, struct deleted_objects *m,
                       struct err *e) MUST_USE;
/* `undelete --list`: print the accidents instead. */
int deleted_state_list(struct deleted_state *t, const struct deleted_objects *m,
                       struct err *e) MUST_USE;
/* If the namespace `m->pick.space` was deleted before the open state `m->d`,
 * set ERR_MISSING with the revision and return true.  Otherwise, including when
 * the history is unreadable, `e` is left unchanged. */
bool deleted_state_explain(struct deleted_objects *m,
                           const struct backup_ref *ref, struct err *e);
/* Call this once `m->now` queries the cluster.  Fails with ERR_REFUSED if the
 * object was recreated after the deletion that was found, and the cluster no
 * longer has that object.  Accepts a zeroed `t`. */
int deleted_state_check_live(const struct deleted_state *t,
                             struct deleted_objects *m, struct err *e) MUST_USE;
/* This accepts a zeroed `t` too. */
void deleted_state_close(struct deleted_state *t);
