/* on_hosts.h - run a backup command on the etcd hosts of --ssh.
 *
 * Each host runs the same command line from the agent bundle, with its own
 * snapshotd.yml, so the paths in the options refer to the hosts. */
#pragma once

#include "cluster/session/session.h"
#include "util/cli/cli.h"

struct on_hosts {
	char *ssh;
	bool accept_new_hosts;
	bool is_host;                   /* this is a host of --ssh */
};
extern const struct cli_group on_hosts_group;

struct on_hosts_run {
	struct session session;
	struct strvec words;            /* the command line, without --json */
};
#define ON_HOSTS_RUN_INIT { .session = SESSION_INIT }

/* Connect to the hosts.  One that is down keeps its error in the fleet.  Call
 * on_hosts_close() even on failure. */
int on_hosts_open(struct on_hosts_run *r, const struct cli *cli,
                  const struct on_hosts *f, struct err *e) MUST_USE;
void on_hosts_close(struct on_hosts_run *r);

/* Like cli_fail(), but on a host in the form that the operator's command reads
 * from standard error. */
int on_hosts_fail(const struct on_hosts *f, const struct err *e);
/* Send a host's warnings and progress to standard output, which leaves standard
 * error to the reason of a failure.  Return a descriptor for that, or -1. */
int on_hosts_merge_output(struct err *e) MUST_USE;
/* Write `e` to that descriptor if `rc` is negative, close it, and return the
 * exit code. */
int on_hosts_exit(int errors, int rc, const struct err *e);
