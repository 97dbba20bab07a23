/* revision_set.h - a set of revisions, stored as sorted, disjoint ranges.
 *
 * A revision is a main revision and a sub-revision; its tombstone flag is
 * ignored.  A range includes `from` and excludes `to`. */
#pragma once

#include "db/mvcc/revision.h"
#include "util/base/err.h"

#define REVISION_SET_END UINT64_MAX     /* the main revision after all others */

struct revision_set_range {
	struct revision from, to;
};

struct revision_set {
	struct revision_set_range *ranges;
	size_t count, capacity;
};
#define REVISION_SET_INIT { .ranges = NULL }

/* Return the first sub-revision of a main revision. */
static inline struct revision revision_set_at(uint64_t main_revision)
{
	return (struct revision){ .main = main_revision };
}

/* Compare like memcmp. */
static inline int revision_set_order(struct revision a, struct revision b)
{
	if (a.main != b.main)
		return a.main > b.main ? 1 : -1;
	return (a.sub > b.sub) - (a.sub < b.sub);
}

/* Adding or removing an empty range does nothing. */
int revision_set_add(struct revision_set *s, struct revision from,
                     struct revision to, struct err *e) MUST_USE;
int revision_set_remove(struct revision_set *s, struct revision from,
                        struct revision to, struct err *e) MUST_USE;
/* Remove the revisions from `from` up to `to` that are not in `except`. */
int revision_set_remove_except(struct revision_set *s, struct revision from,
                               struct revision to,
                               const struct revision_set *except, struct err *e)
	MUST_USE;
bool revision_set_has(const struct revision_set *s, struct revision r);
/* Return whether any revision from `from` up to `to` is in the set. */
bool revision_set_overlaps(const struct revision_set *s, struct revision from,
                           struct revision to);
/* Return whether all revisions from `from` up to `to` are in the set. */
bool revision_set_covers(const struct revision_set *s, struct revision from,
                         struct revision to);
void revision_set_close(struct revision_set *s);
