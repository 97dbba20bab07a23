/* extra_host.c - connect to a host that is not a node in cluster.yml, as a
 * fleet of one. */
#include "cluster/session/extra_host.h"

static const struct config_node *first_control_plane(const struct config *c)
{
	for (size_t i = 0; i < c->count; i++)
		if ((c->nodes[i].roles & CONFIG_CONTROL) != 0)
			return &c->nodes[i];
	return NULL;
}

int extra_host_open(struct extra_host *l, const struct session *session,
                    const struct config_node *n, struct err *e)
{
	const struct config_node *defaults = first_control_plane(&session->c);
	struct fleet_options o = session->fleet.options;

	l->node = *n;
	if (defaults != NULL && n->at == NULL) {
		l->node.at = defaults->at;
		if (n->port == NULL)
			l->node.port = defaults->port;
	}
	if (defaults != NULL && n->user == NULL)
		l->node.user = defaults->user;
	if (defaults != NULL && n->api_port == 0)
		l->node.api_port = defaults->api_port;
	l->c = (struct config){
		.file = session->c.file, .nodes = &l->node, .count = 1,
	};
	o.roles = 0;
	if (fleet_open(&l->fleet, &l->c, &o, e) < 0 ||
	    fleet_failure(&l->fleet, ~0U, e) < 0)
		return -1;
	/* The host may also be a node, where this run's own programs would
	 * otherwise be killed as orphans. */
	if (l->fleet.hosts->transport == &transport_sudo)
		(void)memcpy(l->fleet.hosts->run_id,
		             session->fleet.hosts->run_id,
		             sizeof(l->fleet.hosts->run_id));
	if (!o.changes)
		return 0;
	return l->fleet.hosts->transport->remove_orphans(l->fleet.hosts,
	                                                 &session->events, e);
}

void extra_host_close(struct extra_host *l)
{
	fleet_close(&l->fleet);
}
