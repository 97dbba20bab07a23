/* change_summary.h - describe an entry of the change log in one line. */
#pragma once

#include "backup/changelog/changelog_index.h"
#include "db/mvcc/record.h"
#include "db/mvcc/revision.h"
#include "db/objects/resource_key.h"

struct change_summary {
	struct record record;
	const char *verb;               /* "create", "update", "delete" */
	bool ending;                    /* the object has a deletionTimestamp */
	bool is_plain_key;              /* see selector_is_plain_key() */
	struct resource_key names;      /* empty if the key is not an object */
};

/* `value` is the value of the row, and must outlive `out`. */
void change_summary_read(struct change_summary *out, const struct revision *r,
                         const void *value, size_t len);
/* Format as "update namespaces/shop (being deleted)" or "delete pods/web in
 * shop". */
void change_summary_text(const struct change_summary *c, char *out,
                         size_t size);
/* Is it a lease renewal or an event, which Kubernetes writes all the time? */
bool change_summary_is_routine(const struct resource_key *n);
/* If the next change after `p` is routine, replace it with the first later one
 * that is not.  `p` stays as it is if there is none nearby, or on failure. */
int change_summary_skip_routine(struct changelog_index *l,
                                const struct changelog_index_chain *c,
                                struct changelog_index_point *p, struct err *e)
	MUST_USE;
