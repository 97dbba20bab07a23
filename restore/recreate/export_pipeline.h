/* export_pipeline.h - decode, adapt and print the selected objects, in up to
 * two threads.
 *
 * The threads decode and format batches of objects in parallel, and take turns
 * for the steps that depend on the order. A batch stays with one thread: moving
 * decoded objects to another CPU costs as much as decoding them. */
#pragma once

#include "restore/objects/deleted_objects.h"

struct export_pipeline {
	struct deleted_objects *m;
	/* Called for each object by rank, and within a rank in the order of the
	 * view. Calls never overlap, and must not change the view or the ranks.
	 * It may edit or take `one->json`. Returns 1 to print the object, which
	 * it must have converted (see object_export.h), 0 to omit it, or -1. */
	int (*adapt)(void *arg, struct document *one, unsigned rank,
	             struct err *e);
	void *arg;
	bool single_thread;             /* use only the calling thread */
};

/* Print the objects that deleted_objects_choose() selected. An object that
 * fails is passed to object_export_fail(), and the others are still printed. */
void export_pipeline_run(const struct export_pipeline *p);
