/* unmanaged_daemon.h - install, upgrade or query the daemon on a host of --ssh.
 *
 * The host runs `lifeboat daemon install` from the agent bundle.  The service
 * gets its own copy of the program, so it outlasts unmanaged_close(). */
#pragma once

#include "cluster/hosts/fleet.h"
#include "cluster/hosts/reporter.h"
#include "cluster/unmanaged/daemon_request.h"

/* Apply `r` to the host, whose etcd must be running.  Blocks until a new
 * snapshot of that node is in each of its destinations.  After a failure the
 * host is rolled back; but see r->recovery.  Threads may share `r`, each with
 * its own host.  `events` receives the changes, and may be NULL. */
int unmanaged_daemon_install(struct fleet_host *h,
                             const struct daemon_request *r,
                             const struct reporter *events,
                             struct err *e) MUST_USE;
/* Run only the checks, and describe the host's etcd. */
struct unmanaged_daemon_etcd {
	uint64_t cluster_id, members;
};
int unmanaged_daemon_check(struct fleet_host *h, const struct daemon_request *r,
                           const struct reporter *events,
                           struct unmanaged_daemon_etcd *out,
                           struct err *e) MUST_USE;
/* Get the JSON output of `lifeboat COMMAND OPTION` on the host, whether or not
 * it has a healthy daemon.  Free *out with json_free(). */
int unmanaged_daemon_ask(struct fleet_host *h, const char *command,
                         const char *option, struct json **out,
                         struct err *e) MUST_USE;
/* Run `lifeboat WORDS...` on the host, with the time limit for a whole
 * database, and append its standard output to `output`. */
int unmanaged_daemon_call(struct fleet_host *h, const struct strvec *words,
                          struct buf *output, struct err *e) MUST_USE;
/* Report each line that `lifeboat daemon ...` has printed as a change. */
void unmanaged_daemon_report(const struct fleet_host *h, char *output,
                             const struct reporter *events);
