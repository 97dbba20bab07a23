/* timeline_order.h - the order of timelines, despite one node's wrong clock.
 * The files must already be assigned to their timelines. */
#ifndef CATALOG_TIMELINE_ORDER_H
#define CATALOG_TIMELINE_ORDER_H

#include "backup/catalog/timelines.h"

/* Did `later` begin after the end of `one`? */
bool timeline_order_is_after(const struct timelines *t,
                             const struct timelines_one *later,
                             const struct timelines_one *one);
/* Do the files record that `later` has replaced `one`? */
bool timeline_order_replaces(const struct timelines *t,
                             const struct timelines_one *later,
                             const struct timelines_one *one);
/* Sort t->list, oldest first, and set `order_ms` and `abandoned`. */
void timeline_order_sort(struct timelines *t);

#endif
