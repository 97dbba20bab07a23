/* apply_plan.h - the objects that `undelete --apply` creates, in order. Making
 * a plan does not change the cluster. */
#pragma once

#include "restore/apply/ownership.h"

enum apply_state {
	APPLY_PENDING,
	APPLY_UNFINISHED,               /* see apply_finish.h */
	APPLY_CREATED,
	APPLY_EXISTS,                   /* something else created it first */
	APPLY_FAILED,
};

struct apply_step {
	struct record at;               /* borrowed from the snapshot */
	char *resource;                 /* as in struct resource_key */
	struct json *object;            /* NULL: an earlier run created it */
	char old_uid[OBJECT_UID];
	struct ownership ownership;
	char *held_revision;            /* see rollouts.h; or NULL */
	unsigned held_checks;           /* in a row that found it in place */
	const struct json *claim;       /* in `object`; see dependents.c */
	const char *starts;             /* see namespace_copy_starts() */
	bool needs_own_webhook;         /* which its namespace does not serve */
	bool is_custom;
	bool last;                      /* it has the rank of webhooks */
	bool only_rebinds;              /* `object` is a live, pending claim */
	/* For a claim whose released volume is still reserved for the old
	 * claim, the UID of that claim; otherwise "". */
	char old_claim_uid[64];
	enum apply_state state;
	struct err_record why;          /* of the last attempt */
};

struct apply_plan {
	struct apply_step *steps;
	size_t count, capacity;
	bool is_copy;                   /* set by the caller */
	FILE *out;                      /* set by the caller; for the text */
	bool has_omitted;               /* see recreate.h */
	size_t replaced;                /* see replaced.h */
};

/* Fill the zeroed plan with the chosen objects of `c`, and print the warnings
 * about them. Fails if one cannot be exported, and with ERR_REFUSED if the user
 * lacks an RBAC permission that the plan needs. Call apply_plan_clear() even on
 * failure. */
int apply_plan_make(struct apply_plan *p, struct live_cluster *c,
                    struct err *e) MUST_USE;
void apply_plan_print(const struct apply_plan *p, const struct live_cluster *c);
/* Format the API path of the volume of a claim. */
void apply_plan_volume_path(const struct apply_step *claim,
                            char out[LIVE_CLUSTER_PATH]);
/* Does `ref`, the claimRef of a volume, have the claim's namespace and name? */
bool apply_plan_is_reserved(const struct apply_step *claim,
                            const struct json *ref);
void apply_plan_clear(struct apply_plan *p);
