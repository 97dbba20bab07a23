/* drift.h - the differences between the desired and the running containers.
 *
 * Flags, variables and binds are compared as sets.  The following differences
 * are ignored, because they must not cause a restart:
 *
 *  - etcd's --initial-cluster, -state and -token, which it reads only at its
 *    first start.  --initial-advertise-peer-urls is reported only together
 *    with other changes.
 *  - The "z" option of a bind.  SELinux labels the directory when a container
 *    is created, and RKE releases differ in their use of the option.
 *  - Variables, a user or an entrypoint that only the running container has,
 *    since they may come from the image.  Removing a variable from cluster.yml
 *    is therefore not detected.
 *  - The flags that kubeadm adds to a static pod, whatever their values.
 *
 * Containers that neither Lifeboat nor RKE created are ignored. */
#pragma once

#include "cluster/plan/desired.h"
#include "cluster/plan/observed.h"

/* The verdict, its JSON value, and the action that `up` would take. */
#define DRIFT_VERDICTS(X) \
	X(DRIFT_SAME, "same", "stays as it is") \
	X(DRIFT_STOPPED, "stopped", "would be started") \
	X(DRIFT_DIFFERENT, "different", "would be replaced") \
	X(DRIFT_MISSING, "missing", "would be created") \
	X(DRIFT_LEFT, "left", "would be removed")

enum drift_verdict {
#define X(verdict, word, fate) verdict,
	DRIFT_VERDICTS(X)
#undef X
	DRIFT_COUNT
};

struct drift_item {
	const char *name;               /* points into the compared
	                                 * containers */
	enum drift_verdict verdict;
	/* These may quote untrusted text, so escape them for a terminal. Values
	 * that may be secret are omitted. */
	struct strvec reasons;
};

struct drift {
	struct drift_item *list;        /* the desired containers come first */
	size_t count, room;
	size_t counts[DRIFT_COUNT];     /* by verdict */
};
#define DRIFT_INIT { .list = NULL }

/* Call drift_clear() on `out` even on failure. */
int drift_compare(const struct desired *d, const struct observed *r,
                  struct drift *out, struct err *e) MUST_USE;
void drift_clear(struct drift *d);

/* Return true if neither the plan nor kubeadm sets this argument of the static
 * pod `r`. */
bool drift_is_added_flag(const struct desired_container *d,
                         const struct observed_container *r, const char *flag);
/* Return true if RKE creates containers with this name. */
bool drift_is_rke(const char *name);
/* Return true if etcd reads this "--flag=value" only when its data directory is
 * empty. */
bool drift_is_for_first_start(const char *entry);

const char *drift_word(enum drift_verdict v);
const char *drift_action(enum drift_verdict v);
