/* unmanaged.h - a session with a cluster that has no cluster.yml, because
 * kubeadm or kubespray manages it.
 *
 * The hosts come from --ssh.  Their roles, addresses and credentials are read
 * from them, so that the usual restore and member replacement can run.  The
 * configuration of the hosts never changes: components are only stopped and
 * started, and Lifeboat's programs are removed when the session ends. */
#pragma once

#include "cluster/session/session.h"
#include "cluster/unmanaged/unmanaged_check.h"
#include "cluster/unmanaged/url_list.h"

struct unmanaged {
	struct session *session;        /* NULL until it is opened */
	struct unmanaged_check check;
	struct strvec addresses;        /* that the nodes point to */
	/* "HOST OLD=NEW" for each address that a host's files are about to
	 * replace.  The tunnels lead to the new one. */
	struct strvec moved;
	size_t probed;                  /* bytes of check.omitted */
	bool *has_tunnels;              /* by host number */
	const char *down_hint;          /* if the command has no --lost */
	bool locked, logged_in;
};
#define UNMANAGED_INIT { .session = NULL }

/* Only connect to those of `hosts` that are up; each counts as an etcd host.
 * Without o->changes, the agent runs from a private directory, which the host
 * removes when the connection ends.  Call session_close() even on failure. */
int unmanaged_connect(struct session *session, const char *hosts,
                      const struct fleet_options *o, struct err *e) MUST_USE;
/* Connect to all of `hosts`, lock them, and check that they are one whole
 * cluster apart from the members in `lost`, which may be NULL.  Even on
 * failure, call unmanaged_close() and then session_close(). */
int unmanaged_open(struct unmanaged *u, struct session *session,
                   const char *hosts, const char *lost,
                   const struct fleet_options *o, struct err *e) MUST_USE;
/* The two halves of unmanaged_open(), for commands that set up hosts in
 * between.  The second ignores the hosts that are marked in `absent`, which may
 * be NULL, and can be called again to add them. */
int unmanaged_lock(struct unmanaged *u, struct session *session,
                   const char *hosts, const char *lost,
                   const struct fleet_options *o, struct err *e) MUST_USE;
int unmanaged_discover(struct unmanaged *u, const bool *absent,
                       struct err *e) MUST_USE;
/* Survey all hosts again, and log in with the certificates that they have now.
 * Pointers into the earlier surveys become invalid. */
int unmanaged_refresh(struct unmanaged *u, struct err *e) MUST_USE;
/* Also check that the components can start again, that no API server is
 * missing, and that the lost members are down. */
int unmanaged_preflight(struct unmanaged *u, struct err *e) MUST_USE;
/* Run the checks of rebuild/node_start.h on a host. */
int unmanaged_can_start(struct fleet_host *h, struct err *e) MUST_USE;
/* Fail if a member that was omitted since the last call accepts connections. */
int unmanaged_probe_lost(struct unmanaged *u, struct err *e) MUST_USE;
/* Return 1 and set `out` if an etcd host can connect to one of `urls`, a list
 * as in url_list.h; otherwise 0, or -1 on failure. */
int unmanaged_find_listener(const struct unmanaged *u, const char *urls,
                            struct url_list_item *out, struct err *e) MUST_USE;
/* Fail if a firewall or a missing route keeps the host from one of `urls`. */
int unmanaged_can_reach(struct fleet_host *h, const char *urls,
                        struct err *e) MUST_USE;
/* Find an etcd host by its address, host name or member name. */
int unmanaged_etcd_host(const struct unmanaged *u, const char *name,
                        struct fleet_host **out, struct err *e) MUST_USE;
/* Check whether an earlier run had left components stopped. */
bool unmanaged_was_stopped(const struct unmanaged *u);
void unmanaged_close(struct unmanaged *u);
