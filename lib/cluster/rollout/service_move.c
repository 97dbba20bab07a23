/* service_move.c - replace a Docker container with a unit or a static pod. */
#include "cluster/rollout/service_move.h"

#include "cluster/engine/component.h"
#include "cluster/hosts/service_spec.h"
#include "cluster/hosts/transport_switch.h"

/* A container of the user's may have the same name, but is not managed. */
int service_move_is_pending(struct fleet_host *h, const char *name, bool *out,
                            struct err *e)
{
	AUTO(service_names_clear) struct service_names names = {};
	struct err ignored = ERR_INIT;
	struct fleet_host *docker = NULL;
	int rc;

	*out = false;
	/* The transport has warned about a Docker that does not respond. */
	if (h->transport != &transport_sudo ||
	    transport_switch_docker(h, &docker, &ignored) < 0 || docker == NULL)
		return 0;
	rc = docker->services->list(docker, &names, e);
	*out = strvec_has(&names.managed, name);
	return rc;
}

/* A static pod that an interrupted run left has been failing on its port, and
 * the kubelet delays its restarts.  It is therefore recreated. */
static int prepare(const struct engine_change *c, struct err *e)
{
	struct fleet_host *h = c->h;

	if (c->verdict == DRIFT_SAME)
		return 0;
	if (c->verdict != DRIFT_MISSING &&
	    h->services->remove(h, c->want->name, e) < 0)
		return -1;
	return h->services->create(h, c->want, c->digest, e);
}

/* Only one snapshot daemon can run, and the new one reads the changes that it
 * has missed from etcd.  The other services start before their container stops,
 * so that a killed run leaves the node with its network and its API proxy.
 * nginx retries for 2.5 seconds while its port is in use. */
static int take_over(const struct engine_change *c, struct fleet_host *docker,
                     struct err *e)
{
	const char *name = c->want->name;

	if (!c->want->runs)
		return 0;
	if (service_spec_kind_of(c->want) == SERVICE_SPEC_DAEMON &&
	    docker->services->stop(docker, name, c->grace_s, e) < 0)
		return -1;
	if (c->h->services->start(c->h, name, e) < 0 ||
	    docker->services->stop(docker, name, 0, e) < 0)
		return -1;
	return c->wait_healthy(c, e);
}

/* Neither form of the service holds data, and one is removed only after the
 * other has started. */
int service_move_apply(const struct engine_change *c, struct err *e)
{
	const char *name = c->want->name;
	struct fleet_host *docker = NULL;
	struct err why = ERR_INIT;
	int rc;

	if (transport_switch_docker(c->h, &docker, e) < 0 || prepare(c, e) < 0)
		return -1;
	if (take_over(c, docker, e) == 0)
		return docker->services->remove(docker, name, e);
	/* The new service stays unless the container has started. */
	rc = docker->services->start(docker, name, &why);
	if (rc == 0)
		rc = c->h->services->remove(c->h, name, &why);
	return component_finish_revert(c, rc, &why, e);
}
