/* apply_finish.h - restore what a create request cannot set: an object's field
 * managers and owners, and the current revision of a StatefulSet. */
#pragma once

#include <pthread.h>
#include <semaphore.h>

#include "restore/apply/apply_plan.h"

/* Finishes one step on a second connection while the next one is created. */
struct apply_finish {
	struct live_cluster second;
	bool has_thread;
	pthread_t thread;
	sem_t begun, done;              /* each is posted once per step */
	struct apply_step *step;        /* that the thread works on, or NULL */
	struct apply_step copy;         /* which the thread changes instead */
	struct json *created;
};

/* Call apply_finish_close() afterwards. */
void apply_finish_open(struct apply_finish *f, const struct live_cluster *c);
/* Begin to finish a step if it needs no other object.  This frees `created`,
 * the response to its create request.  A failure is left to
 * apply_finish_range(). */
void apply_finish_early(struct apply_finish *f, struct apply_step *s,
                        struct live_cluster *c, struct json *created);
/* Wait for the last step, and record its result. */
void apply_finish_close(struct apply_finish *f);
/* Finish the created steps in [from, to), and record each result in its step.
 * Blocks, and retries temporary errors. */
void apply_finish_range(struct apply_plan *p, struct live_cluster *c,
                        size_t from, size_t to);
