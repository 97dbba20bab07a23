/* state_file.h - the state file that belongs to a cluster.yml.
 *
 * "cluster.lifeboat" takes precedence over RKE's "cluster.rkestate", which is
 * never modified. */
#pragma once

#include "cluster/certs/state.h"
#include "util/files/lock.h"

enum { STATE_FILE_PATH = 4096 };

/* Read the state file and return its path in `out_path`. ERR_MISSING means that
 * neither exists, as for a cluster that has not been created yet.  If
 * cluster.yml is missing as well, the message reports that instead. */
int state_file_read(const char *file, struct state *out,
                    char out_path[STATE_FILE_PATH], struct err *e) MUST_USE;
/* Build the path of Lifeboat's state file, whether or not it exists. */
int state_file_path(const char *file, char out[STATE_FILE_PATH], struct err *e)
	MUST_USE;
/* Build the path of the admin kubeconfig. As in RKE, it is
 * "kube_config_cluster.yml" next to "cluster.yml". */
int state_file_admin_path(const char *file, char out[STATE_FILE_PATH],
                          struct err *e) MUST_USE;
/* Take the exclusive lock on the state. Read the state after locking, because
 * another process may have replaced it. */
int state_file_lock(const char *file, struct lock *out, struct err *e) MUST_USE;
/* Call this when there is no state file. Fails with ERR_REFUSED if the cluster
 * appears to exist anyway, because a new CA would lock out its nodes. */
int state_file_check_new(const char *file, struct err *e) MUST_USE;
/* Fail with ERR_MISSING and a hint if the cluster.yml itself does not exist. */
int state_file_check_config(const char *file, struct err *e) MUST_USE;
