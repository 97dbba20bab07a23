/* revert_plan.h - the objects that `revert` changes or leaves alone.
 *
 * A plan owns copies of all that it needs, so it outlives the backups, and
 * several selections can add to it before anything is written. */
#pragma once

#include "restore/apply/live_cluster.h"
#include "restore/conf/query_flags.h"
#include "restore/conf/undo_flags.h"

enum revert_state {
	REVERT_UNCHANGED,
	REVERT_PENDING,
	REVERT_UNFINISHED,              /* only the second write is missing */
	REVERT_DONE,
	REVERT_CONFLICT,
	REVERT_REJECTED,                /* by the API server's dry run */
	REVERT_FAILED,
	REVERT_SKIPPED,                 /* it is unsafe to revert */
	REVERT_CREATED,                 /* after the point in time */
	REVERT_DELETED,                 /* after the point in time */
};

struct revert_step {
	char *resource, *space, *name;  /* as in struct resource_key */
	char *path;                     /* in the API */
	bool is_named, is_kind_named;   /* by the selection */
	/* Whole objects at the start and at the end of the period, and now.
	 * `after` is NULL if the object did not exist. */
	struct json *before, *after, *live;
	struct json *merged;            /* what is, or was, written */
	const char *keeps_replicas;     /* the reason, or NULL */
	enum revert_state state;
	struct err_record why;          /* of a state that is not a success */
	struct strvec conflicts;        /* paths */
	struct strvec notes;
	size_t withheld;                /* changes; see revert_merge.c */
	bool lowers_replicas;           /* a StatefulSet had fewer before */
	bool is_written;                /* by this run */
	bool is_backed_up;              /* `live` is in the change log */
	char *saved_as;                 /* the file with `live`, or NULL */
};

struct revert_plan {
	struct query_flags s;
	struct undo_flags flags;        /* with the kubeconfig in use */
	struct live_cluster cluster;
	struct revert_step *steps;
	size_t count, capacity;
	struct tally ignored;           /* objects of controllers, by kind */
	struct strvec advice;           /* "REASON\nCOMMAND" */
	/* The commands that undo the writes, without their revisions. */
	struct strvec undo;
	struct buf undo_start;          /* up to the objects; empty: no log */
	/* A range of revisions that includes all written changes, or 0. */
	uint64_t first_write, last_write;
};

/* Append a step, or return NULL if memory runs out.  This invalidates all
 * pointers to steps. */
struct revert_step *revert_plan_add(struct revert_plan *p,
                                    const struct resource_key *n,
                                    struct err *e);
/* Remove the step that was added last. */
void revert_plan_drop(struct revert_plan *p);
/* Sort the steps so that configuration is written before workloads. */
void revert_plan_sort(struct revert_plan *p);
/* Has a step for this object been added? */
bool revert_plan_has(const struct revert_plan *p, const struct resource_key *n);
size_t revert_plan_count(const struct revert_plan *p, enum revert_state state);
/* Set the state of a step that is not written, and the reason. */
__attribute__((format(printf, 3, 4)))
void revert_plan_leave(struct revert_step *s, enum revert_state state,
                       const char *fmt, ...);
bool revert_plan_is(const struct revert_step *s, const char *resource);
/* Return the resourceVersion of an object, or 0. */
uint64_t revert_plan_revision(const struct json *object);
/* Format "deployments/web in namespace shop".  Returns `out`. */
const char *revert_plan_title(const struct revert_step *s,
                              char out[ESCAPE_MAX]);
#define SHOWN_STEP(s) revert_plan_title(s, (char[ESCAPE_MAX]){})
void revert_plan_clear(struct revert_plan *p);
