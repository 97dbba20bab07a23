/* burst.h - group the deletions that belong to one accident.
 *
 * A burst is a series of deletions with pauses of at most BURST_PAUSE_MS.
 * Routine deletions never connect others, but belong to a burst that they
 * accompany.  Everything that is deleted while a Namespace or CRD is
 * Terminating belongs to its deletion, however long that takes. */
#ifndef RESTORE_BURST_H
#define RESTORE_BURST_H

#include "restore/deletions/deletion_log.h"

enum {
	BURST_PAUSE_MS = 3 * 60 * 1000,
	BURST_ROUTINE_MS = 10 * 1000,   /* before or after the other ones */
	/* Where objects are deleted all the time, a burst must end anyway. */
	BURST_LENGTH_MS = 30 * 60 * 1000,
};

#define BURST_DEFINITIONS "customresourcedefinitions.apiextensions.k8s.io"

/* Restricts a burst to a Namespace or CRD, called the container, and its
 * objects.  If neither is set, it covers the whole cluster. */
struct burst_scope {
	const char *space, *definition;
};

struct burst {
	uint64_t first, last;           /* revisions; 0: there is no burst */
	int64_t first_ms, last_ms;
	/* The deletion of the container; `first` is 0 if it has none. */
	struct deletion container;
	bool late;                      /* the pauses are not known */
};

bool burst_is_in_scope(const struct burst_scope *s,
                       const struct resource_key *n);
/* Does the deletion happen during the burst?  This ignores the scope. */
bool burst_has(const struct burst *b, const struct deletion *d);
/* Does one of the deletions of the key of `r`? */
bool burst_has_key(const struct burst *b, const struct deletion_log *l,
                   const struct record *r);

/* Find the last burst before the revision `before`, in what `l` has read. */
void burst_previous(const struct deletion_log *l, const struct burst_scope *s,
                    uint64_t before, struct burst *out);
/* The same, but read `l` until BURST_LENGTH_MS before the burst. */
int burst_search(struct deletion_log *l, const struct burst_scope *s,
                 uint64_t before, struct burst *out, struct err *e) MUST_USE;
/* Return the burst of all deletions in the scope that happen between two
 * revisions, and read `l` likewise. */
int burst_of_range(struct deletion_log *l, const struct burst_scope *s,
                   uint64_t first, uint64_t last, struct burst *out,
                   struct err *e) MUST_USE;
/* Widen `b` by the deletions outside its scope that are at most BURST_PAUSE_MS
 * away.  They do not connect to further ones. */
struct burst burst_surroundings(const struct deletion_log *l,
                                const struct burst_scope *s,
                                const struct burst *b);

#endif
