/* keys_plan.h - decide what happens to each selected key.
 *
 * Whole values are compared.  B is the state to return to, X the state at the
 * end of the period that is undone, and L the live state.  A key keeps L if B
 * equals X or L.  It gets B if L equals X, and is a conflict otherwise.  Large
 * plans are spilled to disk. */
#pragma once

#include "db/mvcc/spill_arena.h"
#include "restore/keys/keys_args.h"
#include "restore/keys/keys_etcd.h"
#include "util/base/strvec.h"

enum keys_plan_action {
	KEYS_PLAN_CREATE, KEYS_PLAN_UPDATE, KEYS_PLAN_DELETE,
	KEYS_PLAN_LEASED,               /* in B or L */
	KEYS_PLAN_NEWER,                /* not in B, and --prune is not set */
	KEYS_PLAN_DIFFERS,              /* undelete overwrites nothing */
	KEYS_PLAN_CONFLICT,
	KEYS_PLAN_ACTIONS
};

struct keys_plan_step {
	/* A record of an absent key has only `key`, and mod_revision 0. */
	struct record wanted, live;
	enum keys_plan_action action;
	bool is_done;
};

struct keys_plan {
	/* Set these first.  The views are sorted, and borrowed. */
	const struct keys_args *args;
	const struct keyspace *before;  /* B */
	const struct keyspace *after;   /* X, or NULL if that is L */
	bool only_creates;

	struct keys_plan_step *steps;   /* in key order */
	size_t count, counts[KEYS_PLAN_ACTIONS];
	struct strvec matched;          /* the values of --exclude that did */
	uint64_t put_bytes;             /* of the keys and values */
	struct spill_array bulk;
	struct spill_arena copies;      /* of the live records */
	size_t next;                    /* in B */
	bool is_open;
};

/* Compare with the live etcd, or with a backup that stands for it.  ERR_REFUSED
 * if a selected key belongs to Kubernetes.  Call keys_plan_close() even on
 * failure; the plan can then be made again. */
int keys_plan_live(struct keys_plan *p, struct keys_etcd *etcd, struct err *e)
	MUST_USE;
int keys_plan_stored(struct keys_plan *p, const struct keyspace *now,
                     struct err *e) MUST_USE;
/* Fail with ERR_MISSING if an --exclude matched no key of B or L. */
int keys_plan_check_exclusions(const struct keys_plan *p, struct err *e)
	MUST_USE;
void keys_plan_close(struct keys_plan *p);

static inline bool keys_plan_is_write(const struct keys_plan_step *s)
{
	return s->action <= KEYS_PLAN_DELETE;
}

size_t keys_plan_writes(const struct keys_plan *p);
/* Are both keys absent, or do they have the same value? */
bool keys_plan_is_same(const struct record *a, const struct record *b);
/* Look up the key of `r` in the sorted view `v`. */
struct record keys_plan_find(const struct keyspace *v, const struct record *r);
struct record keys_plan_record(const struct etcd_kv_pair *pair);
