/* recreate.h - turn the deleted objects of a snapshot into objects that an API
 * server accepts, and print them in creation order. */
#ifndef RESTORE_RECREATE_H
#define RESTORE_RECREATE_H

#include "restore/objects/undelete_hints.h"

/* Set `m` and `todo`, which are borrowed, and zero the rest. */
struct recreate {
	struct deleted_objects *m;
	struct undelete_hints *todo;
	struct tally remade, ended;     /* omitted objects, by resource */
	_Bool omitted_volume;           /* `todo` has the reason */
};

/* Print the objects that deleted_objects_choose() selected. An object that
 * fails is passed to object_export_fail(), and the others are still printed. */
void recreate_all(struct recreate *j);
/* Print the totals of the omitted objects to standard error. */
void recreate_report(struct recreate *j);
/* Print "TITLE: 2 pods, 1 secrets" to standard error, unless `t` is empty. The
 * tally is sorted by tally_sort(). */
void recreate_print_totals(const char *title, struct tally *t);
void recreate_clear(struct recreate *j);

#endif
