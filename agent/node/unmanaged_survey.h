/* unmanaged_survey.h - describe a host that Lifeboat does not manage; requires
 * host_ns_enter(). */
#pragma once

#include "agent/node/unmanaged_etcd.h"
#include "util/formats/jsonout.h"

/* Write the object that cluster/unmanaged/unmanaged_check.h describes.  It
 * contains private keys. */
int unmanaged_survey_put(struct jsonout *o, const struct unmanaged_etcd *etcd,
                         struct err *e) MUST_USE;
/* Check whether the host has a kubelet that has joined a cluster. */
bool unmanaged_survey_has_kubelet(void);
/* Check whether a run has stopped a component, and not started it again. */
bool unmanaged_survey_has_stopped(void);
bool unmanaged_survey_forces_new_cluster(const struct launch *l);
/* Read the paths of the executable and the configuration file from
 * lifeboat-snapshotd.service.  Returns 1 on success, 0 if the unit is not
 * installed, and -1 on error. */
int unmanaged_survey_daemon(char program[PATH_MAX], char config[PATH_MAX],
                            struct err *e) MUST_USE;
/* Resolve the daemon's snapshot directory; "" if it does not exist. */
int unmanaged_survey_snapshot_dir(char out[PATH_MAX], struct err *e) MUST_USE;
