/* checks.h - the checks and preparations that several scenario tests share. */
#pragma once

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "scenario.h"

/* These keys are much quicker to generate than RSA keys. */
#define UP "cluster up --key-type ecdsa-p256"

enum { EXIT_DAMAGED = 3, EXIT_REFUSED, EXIT_BUSY, EXIT_MISSING };

/* etcd and the three components of the control plane; NULL-terminated. */
extern const char *const checks_control_plane[];

/* ---- these return NULL or a problem, like a scenario_check ---- */

/* Every listed host runs the components of its roles and no others, and they
 * would start at boot.  All etcd hosts vote, and no node is cordoned. */
const char *checks_cluster_runs(void);
/* etcd has quorum and its original data, an API server and the controllers are
 * healthy, and at most one kubelet of a worker is not. */
const char *checks_cluster_serves(void);
/* An invariant: no controller manager starts before the kubelets report. */
const char *checks_controllers_started_last(void);
const char *checks_output_has(const char *text);

/* ---- questions ---- */

/* Check whether the host has this data, in use or moved aside. */
bool checks_has_data(const struct host *h, const struct etcd_data *data);
/* Check whether a component has been running without a restart since
 * `before`. */
bool checks_is_untouched(struct world *before, int host, const char *name);
/* For `replaces_data` of an exploration: a restore does so unless it resumes
 * with the data that etcd serves, and a rollback unless that is the old one. */
bool checks_restore_replaces_data(void);
bool checks_abort_replaces_data(void);
/* Check whether the three members have committed a restore. */
bool checks_restore_is_complete(void);
bool checks_is_cordoned(int host);
/* Count the hosts on which a component runs with this text in its command. */
unsigned checks_count_with(const char *component, const char *text);
/* The undo command in the last output, as an argument for scenario_run(). */
const char *checks_undo_command(void);

/* ---- preparations ---- */

/* Replace the first `from` in a string of the world. */
void checks_edit(const char **text, const char *from, const char *to);
/* Give the first host a directory of released samples, and give the running
 * etcd their cluster ID. */
void checks_give_own_backups(const char *sample);
void checks_power_off(struct host *h);
/* Remove the helper containers that a killed command has left. */
void checks_remove_helpers(void);
