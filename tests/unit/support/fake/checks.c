/* checks.c - the checks and preparations that several scenario tests share. */
#include "checks.h"

#include <stdlib.h>

#include "servers.h"

const char *const checks_control_plane[] = {
	"etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler",
	NULL,
};

static const char *check_component(struct host *h, const char *name,
                                   bool wanted)
{
	const struct process *p = world_running(h, name);
	int node = world_number(h) + 1;

	if ((p != NULL) != wanted)
		return world_text("%s %s on node%d", name,
		                  wanted ? "does not run" : "still runs", node);
	if (p != NULL && !p->starts_at_boot && !world_by_kubeadm(h, name))
		return world_text("%s on node%d would not start at boot", name,
		                  node);
	return NULL;
}

static const char *check_node(struct host *h, const struct etcd *etcd)
{
	bool member = strchr(h->roles, 'e') != NULL;
	const char *problem = check_component(h, "etcd", member);

	for (int i = 1; problem == NULL && checks_control_plane[i] != NULL; i++)
		problem = check_component(h, checks_control_plane[i],
		                          strchr(h->roles, 'c') != NULL);
	if (problem == NULL)
		problem = check_component(h, "kubelet", true);
	if (problem == NULL && !world_by_kubeadm(h, "kubelet"))
		problem = check_component(h, "kube-proxy", true);
	if (problem != NULL)
		return problem;
	if (member && !world_votes(etcd, world_number(h)))
		return "an etcd host is not a voting member";
	return checks_is_cordoned(world_number(h)) ? "a node is cordoned" : 0;
}

const char *checks_cluster_runs(void)
{
	const struct etcd *etcd = world_live_etcd();
	const char *problem = NULL;

	if (etcd == NULL)
		return "etcd has no quorum";
	EACH(h, world.hosts)
		if (problem == NULL && h->roles != NULL)
			problem = check_node(h, etcd);
	return problem;
}

const char *checks_cluster_serves(void)
{
	const struct etcd *etcd = world_live_etcd();
	unsigned unavailable = 0;

	if (etcd == NULL)
		return "etcd has lost quorum";
	for (int i = 0; i < HOSTS; i++) {
		struct host *h = &world.hosts[i];

		if (world_votes(etcd, i) && h->data.hash != SCENARIO_LIVE_HASH)
			return "etcd has lost its data";
		unavailable += h->roles != NULL && strchr(h->roles, 'w') != 0 &&
		               !world_is_healthy(h, "kubelet");
	}
	for (int i = 1; checks_control_plane[i] != NULL; i++)
		if (world_count_healthy(checks_control_plane[i]) == 0)
			return world_text("no %s is healthy",
			                  checks_control_plane[i]);
	return unavailable > 1 ? "several workers are unavailable" : NULL;
}

const char *checks_controllers_started_last(void)
{
	for (int i = 0; i < HOSTS * HOSTS; i++) {
		const struct process *kubelet =
			world_running(&world.hosts[i / HOSTS], "kubelet");
		const struct process *manager = world_running(
			&world.hosts[i % HOSTS], "kube-controller-manager");

		if (kubelet != NULL && manager != NULL &&
		    manager->healthy_at_ms > 0 &&
		    manager->healthy_at_ms < kubelet->healthy_at_ms + REPORT_MS)
			return "the controllers can see a node's restart";
	}
	return NULL;
}

const char *checks_output_has(const char *text)
{
	return strstr(scenario_output(), text) != NULL ? NULL
	       : world_text("the output lacks '%s'", text);
}

/* Clients may have written to the data since. */
static bool continues(struct etcd_data now, const struct etcd_data *was)
{
	now.writes &= was->writes;
	return memcmp(&now, was, sizeof(now)) == 0;
}

bool checks_has_data(const struct host *h, const struct etcd_data *data)
{
	bool found = continues(h->data, data);

	EACH(s, h->swaps)
		found |= continues(s->old, data);
	return found;
}

bool checks_is_untouched(struct world *before, int host, const char *name)
{
	const struct process *was = world_running(&before->hosts[host], name);
	const struct process *is = world_running(&world.hosts[host], name);

	return was != NULL && is != NULL && was->starts == is->starts &&
	       was->config == is->config;
}

bool checks_abort_replaces_data(void)
{
	const struct etcd *etcd = world_live_etcd();

	for (int i = 0; etcd != NULL && i < HOSTS; i++)
		EACH(s, world.hosts[i].swaps)
			if (s->phase == DIR_SWAP_DONE && world_votes(etcd, i))
				return true;
	return false;
}

bool checks_restore_replaces_data(void)
{
	return !checks_abort_replaces_data();
}

bool checks_restore_is_complete(void)
{
	unsigned committed = 0;

	EACH(h, world.hosts)
		EACH(s, h->swaps)
			committed += s->phase == DIR_SWAP_ENDED &&
			             s->old.hash == SCENARIO_LIVE_HASH;
	return committed == 3;
}

bool checks_is_cordoned(int host)
{
	const char *node = world_object(
		world_text("/api/v1/nodes/node%d", host + 1));

	return node != NULL && strstr(node, "\"unschedulable\":true") != NULL;
}

unsigned checks_count_with(const char *component, const char *text)
{
	unsigned n = 0;

	EACH(h, world.hosts) {
		const struct process *p = world_running(h, component);

		n += p != NULL && strstr(p->config, text) != NULL;
	}
	return n;
}

void checks_edit(const char **text, const char *from, const char *to)
{
	const char *at = strstr(*text, from);

	assert_non_null(at);
	*text = world_text("%.*s%s%s", (int)(at - *text), *text, to,
	                   at + strlen(from));
}

/* Return the rest of the output's line after `text`. */
static const char *output_after(const char *text)
{
	const char *at = strstr(scenario_output(), text);

	if (at == NULL) {
		fail_msg("no '%s' in:\n%s", text, scenario_output());
		return "";
	}
	at += strlen(text);
	return world_keep(at, strcspn(at, "\n"));
}

const char *checks_undo_command(void)
{
	return output_after("undo: lifeboat ");
}

void checks_give_own_backups(const char *sample)
{
	struct etcd *etcd = world_live_etcd();
	const char *id;

	scenario_give_snapshots(&world.hosts[0], scenario_source(
		world_text("tests/data/released/%s", sample)));
	id = output_after("\"clusterId\":");
	etcd->id = strtoull(id + strspn(id, " \""), NULL, 16);
	EACH(h, world.hosts)
		if (h->data.cluster_id != 0)
			h->data.cluster_id = etcd->id;
}

void checks_power_off(struct host *h)
{
	h->troubles |= UNREACHABLE;
	EACH(p, h->containers)
		p->runs = false;
	EACH(k, h->kubeadm)
		k->live.runs = false;
}

void checks_remove_helpers(void)
{
	EACH(h, world.hosts)
		EACH(p, h->containers)
			if (p->name != NULL &&
			    strstr(p->name, HELPER) != NULL)
				(void)memset(p, 0, sizeof(*p));
}
