/* timeline_lineage.h - tell a cluster's earlier timelines from those of another
 * cluster in the same store.  All functions take grouped timelines. */
#ifndef CATALOG_TIMELINE_LINEAGE_H
#define CATALOG_TIMELINE_LINEAGE_H

#include "backup/catalog/timelines.h"

/* Has a later timeline of the same cluster taken the place of `one`? */
bool timeline_lineage_has_successor(const struct timelines *t,
                                    const struct timelines_one *one);
/* Is `other` the last timeline of a different cluster than that of `one`? */
bool timeline_lineage_is_foreign(const struct timelines *t,
                                 const struct timelines_one *one,
                                 const struct timelines_one *other);

#endif
