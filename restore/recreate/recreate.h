/* recreate.h - turn the deleted objects of a snapshot into objects that an API
 * server accepts, in creation order. Whatever changes is reported on standard
 * error. */
#pragma once

#include "restore/objects/custom_resource.h"
#include "restore/recreate/service_addresses.h"
#include "restore/recreate/undelete_hints.h"

/* Set `m` and `todo`, which are borrowed, and optionally `sink`. Zero the
 * rest. */
struct recreate {
	struct deleted_objects *m;
	struct undelete_hints *todo;
	/* If set, it receives the objects instead of standard output, and takes
	 * ownership of `object` even if it fails.  `one` has its metadata. */
	int (*sink)(void *arg, const struct document *one, unsigned rank,
	            struct json *object, struct err *e);
	void *arg;
	bool lists_omitted;             /* name each object that is omitted */

	struct custom_resource definition;
	struct service_addresses addresses;
	struct tally remade, ended;     /* omitted objects, by resource */
	struct tally ownerless, without_status;
	size_t replaced;                /* see replaced.h */
	bool has_omitted;               /* `todo` or a note has the reason */
};

/* Print the objects that deleted_objects_choose() selected. An object that
 * fails is passed to object_export_fail(), and the others are still printed. */
void recreate_all(struct recreate *j);
/* Print each line of `notes` to standard error as a note about `r`. */
void recreate_print_notes(const struct record *r, const struct buf *notes);
/* Print the totals of the omitted and changed objects to standard error. */
void recreate_report(struct recreate *j);
/* Print "TITLE: 2 pods, 1 secrets" to standard error, unless `t` is empty. The
 * tally is sorted by tally_sort(). */
void recreate_print_totals(const char *title, struct tally *t);
void recreate_clear(struct recreate *j);
