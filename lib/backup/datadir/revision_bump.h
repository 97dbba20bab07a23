/* revision_bump.h - choose the revision at which a restored etcd starts.
 *
 * A client that has seen a higher revision misses all changes until etcd gets
 * there again, and after data loss the last served revision may be unknown.
 * The safe revision is therefore derived from the time, and grows faster than
 * any etcd can write. */
#pragma once

#include "util/base/buf.h"
#include "util/base/err.h"

/* If all fields are zero, the revision is kept. */
struct revision_bump {
	uint64_t fixed;                 /* the value of --bump-revision */
	uint64_t time_s;                /* Unix time of the safe revision */
	bool is_now;                    /* that time is from the local clock */
	uint64_t recorded;              /* the highest revision in the backups;
	                                 * 0: unknown */
};

/* Return the bump to the safe revision for the current time. */
struct revision_bump revision_bump_now(void);
/* Read --bump-revision and --safe-revision, which may be 0 and NULL.  `runs` is
 * the number of commands that must arrive at the same revision.  Fails with
 * ERR_USAGE. */
int revision_bump_parse(struct revision_bump *out, uint64_t fixed,
                        const char *safe, size_t runs, struct err *e) MUST_USE;
bool revision_bump_is_set(const struct revision_bump *b);
/* Return whether the bump has a time, and that is within the last hour. */
bool revision_bump_is_recent(const struct revision_bump *b);
/* Return the amount to add to a database at `revision`.  Unless `is_now` is
 * set, it depends neither on the clock nor on `recorded`, so it is the same for
 * all members. */
uint64_t revision_bump_amount(const struct revision_bump *b, uint64_t revision);
/* Append a line if clients may have seen a higher revision than the one that a
 * database at `revision` gets. */
void revision_bump_warn(const struct revision_bump *b, uint64_t revision,
                        struct buf *lines);
