/* migrate.h - migrate a cluster from RKE's containers to kubeadm, or roll it
 * back.
 *
 * The steps in rollout/ replace one component at a time and keep the data in
 * place. This module adds the preparation, checks and cleanup around them.
 * Progress is read from the hosts, so the next run resumes an interrupted
 * one. */
#pragma once

#include "cluster/migrate/postcheck.h"
#include "cluster/rollout/rollout_steps.h"

enum migrate_direction { MIGRATE_NONE, MIGRATE_TO_KUBEADM, MIGRATE_ROLLBACK };

struct migrate {
	struct session *session;
	enum migrate_direction way;
	struct postcheck postcheck;
};
#define MIGRATE_INIT { .postcheck = POSTCHECK_INIT }

/* Determine the direction; `session` must be connected. Fails with ERR_REFUSED
 * if a rollback is requested but impossible. Call migrate_clear() even on
 * failure. */
int migrate_find(struct migrate *h, struct session *session,
                 struct err *e) MUST_USE;
/* Check whether this is the first run of a migration, to which the checks of
 * precheck.h apply. */
bool migrate_is_new(const struct migrate *h);
/* Take a snapshot, and record the Kubernetes version for a rollback in the
 * state. `session` must be logged in with the previous keys. */
int migrate_begin(struct migrate *h, struct err *e) MUST_USE;
/* Call this once the hosts have their images and files. It installs the
 * migration checks in `r` and, unless this is a rollback, migrates the
 * kubelets, on which all other components depend. */
int migrate_kubelets(struct migrate *h, struct rollout *r,
                     struct err *e) MUST_USE;
/* Call this after all steps. After a rollback, it removes kubeadm's files and
 * keys. */
int migrate_end(struct migrate *h, struct rollout *r, struct err *e) MUST_USE;
void migrate_clear(struct migrate *h);

/* Check whether Docker still runs a component on any connected host. */
int migrate_is_unfinished(struct session *session, bool *out,
                          struct err *e) MUST_USE;
/* Check whether the cluster can be rolled back to RKE's containers of version
 * `to`. */
bool migrate_can_roll_back(const struct state *s, const struct version *to);
