/* cgroup.c - remove the cgroup limits that an earlier kubelet set. */
#include "cluster/rollout/cgroup.h"

#include <stdio.h>
#include <string.h>

#include "cluster/config/reservations.h"
#include "cluster/engine/component.h"
#include "cluster/hosts/agent.h"
#include "util/base/embed.h"

EMBED_FILE(remove_limits_script, "share/hosts/remove_limits.sh");

/* Add the arguments for one cgroup. systemd maps "/a-b" to "a-b.slice", which
 * is nested in a.slice. */
static void add_group(struct strvec *args, const char *group)
{
	const char *slash = strrchr(group, '/');
	char name[200], path[600] = "";
	size_t n;

	STR_COPY(name, slash == NULL ? group : slash + 1);
	n = strlen(name);
	if (n > 6 && strcmp(name + n - 6, ".slice") == 0)
		name[n - 6] = '\0';
	for (const char *dash = name; dash != NULL;) {
		size_t len = strlen(path);

		dash = strchr(dash + 1, '-');
		n = dash == NULL ? strlen(name) : (size_t)(dash - name);
		(void)snprintf(path + len, sizeof(path) - len, "/%.*s.slice",
		               (int)n, name);
	}
	strvec_add(args, "%s", group);
	strvec_add(args, "%s.slice", name);
	strvec_add(args, "%s", path);
}

static void find_obsolete(const struct session *session,
                          const struct config_node *node,
                          const struct observed_container *r,
                          struct strvec *args)
{
	static const char *const flags[] = {
		"system-reserved", "kube-reserved",
	};
	const char *enforced = observed_flag(r, "--enforce-node-allocatable");
	struct reservations_limit now[RESERVATIONS_LIMITS];
	int count = reservations_limits_on(&session->c, node, now);
	char flag[40];

	for (int i = 0; i < 2; i++) {
		const char *group;
		bool same = false;

		(void)snprintf(flag, sizeof(flag), "--%s-cgroup", flags[i]);
		group = observed_flag(r, flag);
		if (enforced == NULL || group == NULL)
			continue;
		for (int k = 0; k < count; k++)
			same = same || strcmp(now[k].group, group) == 0;
		if (!same && group[0] != '\0' &&
		    strstr(enforced, flags[i]) != NULL)
			add_group(args, group);
	}
}

/* A failure is only a warning, because the new kubelet also works with the old
 * limits. */
static void remove_limits(const struct session *session, struct fleet_host *h,
                          const struct strvec *args)
{
	struct err why = ERR_INIT;

	reporter_change(&session->events, h->node->address, "control groups",
	                "removing old limits");
	if (agent_shell(h, remove_limits_script,
	                (const char *const *)args->list, &why) < 0)
		reporter_warn(&session->events, h->node->address,
		              "cannot remove the previous kubelet's limits; "
		              "they apply until the host reboots: %s",
		              ERR_TEXT(&why));
}

int cgroup_free(const struct session *session, struct fleet_host *h,
                struct err *e)
{
	AUTO(observed_clear) struct observed all = OBSERVED_INIT;
	AUTO(strvec_clear) struct strvec args = STRVEC_INIT;

	if (component_read(h, "kubelet", &all, e) < 0)
		return -1;
	find_obsolete(session, h->node, &all.list[0], &args);
	if (strvec_check(&args, e) < 0)
		return -1;
	if (args.count > 0)
		remove_limits(session, h, &args);
	return 0;
}
