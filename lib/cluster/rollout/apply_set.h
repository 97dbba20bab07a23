/* apply_set.h - apply a set of Kubernetes objects, and delete those that were
 * removed from it.
 *
 * A ConfigMap in the cluster records what the last run applied. */
#pragma once

#include "cluster/rollout/addons_load.h"
#include "util/base/digest.h"

enum { APPLY_SET_NOTE = 600 };

struct apply_set {
	const struct session *session;
	const char *name;               /* of the ConfigMap, in kube-system */
	struct addons_load text;        /* the desired objects */
	char digest[DIGEST_HEX + 1];    /* covers all inputs */
	char note[APPLY_SET_NOTE];      /* extra data for the next run */
	char last_digest[DIGEST_HEX + 1], last_note[APPLY_SET_NOTE];
	struct strvec last;             /* kube_manifests_id() of each object */
	size_t failed, changed;
	struct err first;               /* the first failure */
};
#define APPLY_SET_INIT(s, map) { .session = (s), .name = (map), \
	.text = ADDONS_LOAD_INIT, .last = STRVEC_INIT }

/* Read what the last run applied, if there was one. Call apply_set_clear() even
 * on failure. */
int apply_set_read(struct apply_set *a, struct err *e) MUST_USE;
/* Apply all objects and delete the removed ones. A rejected object does not
 * block the others, but postpones the deletions, and makes the next run try
 * again. */
int apply_set_change(struct apply_set *a, struct err *e) MUST_USE;
void apply_set_clear(struct apply_set *a);
