/* accident_search.h - search the backups for the accidents that a selection of
 * Kubernetes objects has had, until older ones cannot change the choice. */
#pragma once

#include "restore/deletions/accident_choice.h"
#include "restore/deletions/deletion_log.h"
#include "restore/objects/deleted_objects.h"

struct accident_search {
	struct accident_choice choice;  /* open it first */
	struct deletion_log log;
	const char *space, *definition; /* the subject; at most one is set */
	bool has_older;                 /* backups that were not searched */
};

/* Search for the selection of `m`, and discard any earlier result.  With
 * --from-revision, the deletions in that range are chosen at once. */
int accident_search_run(struct accident_search *s, struct backups *b,
                        const struct deleted_objects *m, struct err *e)
	MUST_USE;
/* Is it the subject or one of its objects?  Without a subject, all are. */
bool accident_search_covers(const struct accident_search *s,
                            const struct resource_key *n);
void accident_search_close(struct accident_search *s);
