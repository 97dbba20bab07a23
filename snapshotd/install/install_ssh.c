/* install_ssh.c - checks all hosts, and then changes them in turn. */
#include "snapshotd/install/install_ssh.h"

#include <inttypes.h>
#include <stdlib.h>

#include "cluster/session/cluster_lock.h"
#include "cluster/unmanaged/unmanaged.h"
#include "cluster/unmanaged/unmanaged_daemon.h"

struct host_checks {
	const struct daemon_request *request;
	const struct reporter *events;
	uint64_t *cluster_ids;          /* one per host */
};

static int check_host(struct fleet_host *h, void *arg, struct err *e)
{
	const struct host_checks *c = arg;

	return unmanaged_daemon_check(h, c->request, c->events,
	                              &c->cluster_ids[h->number], e);
}

static int check_all(struct fleet *f, struct host_checks *c, struct err *e)
{
	const uint64_t *ids = c->cluster_ids;

	if (fleet_all(f, ~0U, check_host, c, e) < 0)
		return -1;
	for (size_t i = 1; i < f->count; i++)
		if (ids[i] != ids[0])
			return err_set(e, ERR_REFUSED, "%s and %s belong to "
			               "different etcd clusters (%" PRIx64
			               " and %" PRIx64 ")",
			               f->hosts[0].node->address,
			               f->hosts[i].node->address, ids[0],
			               ids[i]);
	return 0;
}

int install_ssh_prepare(struct session *session, const struct settings *s,
                        const struct daemon_request *r, struct err *e)
{
	/* Without `changes`, the agent runs from a private directory, and
	 * leaves the programs of a managed host alone. */
	const struct fleet_options options = {
		.accept_new = s->backups.accept_new_hosts,
		.stop = &settings_stop,
	};
	struct host_checks checks = {
		.request = r, .events = s->dry_run ? &session->events : NULL,
	};
	int rc;

	session->events.json = s->json;
	if (unmanaged_connect(session, s->install.ssh, &options, e) < 0 ||
	    fleet_failure(&session->fleet, ~0U, e) < 0)
		return -1;
	reporter_step(&session->events, "checking the hosts");
	if (!s->dry_run && cluster_lock_take(session, e) < 0)
		return -1;
	checks.cluster_ids = calloc(session->fleet.count, sizeof(uint64_t));
	if (checks.cluster_ids == NULL)
		return err_nomem(e);
	rc = check_all(&session->fleet, &checks, e);
	free(checks.cluster_ids);
	return rc < 0 ? err_hint(e, "no host was changed") : 0;
}

int install_ssh_apply(struct session *session, const struct daemon_request *r,
                      struct err *e)
{
	struct fleet *f = &session->fleet;

	reporter_step(&session->events, "installing the daemons");
	for (size_t i = 0; i < f->count; i++)
		if (unmanaged_daemon_install(&f->hosts[i], r, &session->events,
		                             e) < 0)
			return err_hint(e, "finished %zu of %zu hosts; run the "
			                "command again to continue", i,
			                f->count);
	return 0;
}
