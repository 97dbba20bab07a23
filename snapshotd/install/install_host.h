/* install_host.h - installs, changes or removes the service on this host, and
 * prints each step. */
#pragma once

#include "snapshotd/install/install_config.h"
#include "snapshotd/install/install_input.h"
#include "snapshotd/install/install_verify.h"
#include "snapshotd/install/systemctl.h"

struct install_host {
	/* The caller sets these two, and zeroes the rest. */
	struct install_flags *f;
	struct install_input *input;
	const struct daemon_request *request;
	size_t members;                 /* of etcd */
	struct install_plan plan;
	struct install_verify verify;
	struct systemctl_state before;
	bool restarts;                  /* or only reloads the service */
};

/* Check the host, apply the request to the settings, and plan the changes.
 * Return 1 if the daemon of `lifeboat cluster up` leaves nothing to do.  Call
 * install_host_close() even on failure. */
int install_host_prepare(struct install_host *in, struct err *e) MUST_USE;
/* Make the changes and wait for a backup, or roll them back.  A dry run only
 * prints them. */
int install_host_apply(struct install_host *in, struct err *e) MUST_USE;
void install_host_close(struct install_host *in);

int install_host_remove(const struct settings *s, bool json, bool dry_run,
                        struct err *e) MUST_USE;
