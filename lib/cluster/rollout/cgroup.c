/* cgroup.c - remove the cgroup limits that an earlier kubelet set. */
#include "cluster/rollout/cgroup.h"

#include <stdio.h>
#include <string.h>

#include "cluster/config/reservations.h"
#include "cluster/engine/component.h"
#include "cluster/hosts/agent.h"

/* A script for the host's shell. It also updates systemd, which would otherwise
 * restore the limits. It takes three arguments per cgroup: the name used in the
 * kubelet flag, the slice, and the slice's path. It handles cgroup v1 first,
 * then v2. */
#define REMOVE_LIMITS \
	"put() { [ ! -e \"$2\" ] || echo \"$1\" >\"$2\"; }\n" \
	"cd /sys/fs/cgroup\n" \
	"all='MemoryLimit=infinity CPUShares=1024'\n" \
	"[ ! -e cgroup.controllers ] ||\n" \
	"\tall='MemoryMax=infinity CPUWeight=100'\n" \
	"while [ $# -gt 0 ]; do\n" \
	"\tfor at in \"$1\" \"$3\"; do\n" \
	"\t\tput -1 \"memory/$at/memory.limit_in_bytes\"\n" \
	"\t\tput 1024 \"cpu/$at/cpu.shares\"\n" \
	"\t\tput max \"pids/$at/pids.max\"\n" \
	"\t\tput max \"./$at/memory.max\"\n" \
	"\t\tput 100 \"./$at/cpu.weight\"\n" \
	"\t\tput max \"./$at/pids.max\"\n" \
	"\tdone\n" \
	"\t[ ! -d /run/systemd/system ] || systemctl set-property \\\n" \
	"\t\t--runtime \"$2\" $all TasksMax=infinity\n" \
	"\tshift 3\n" \
	"done\n"

/* Add the arguments for one cgroup. systemd maps "/a-b" to "a-b.slice", which
 * is nested in a.slice. */
static void add_group(struct strvec *args, const char *group)
{
	const char *slash = strrchr(group, '/');
	char name[200], path[600] = "";
	size_t n;

	(void)snprintf(name, sizeof(name), "%s", slash == NULL ? group
	               : slash + 1);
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
                          const struct observed_container *r,
                          struct strvec *args)
{
	static const char *const flags[] = {
		"system-reserved", "kube-reserved",
	};
	const char *enforced = observed_flag(r, "--enforce-node-allocatable");
	struct reservations_limit now[RESERVATIONS_LIMITS];
	int count = reservations_limits(&session->c, now);
	char flag[40];

	for (int i = 0; i < 2; i++) {
		const char *group;
		_Bool same = 0;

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
	if (agent_shell(h, REMOVE_LIMITS, (const char *const *)args->list,
	                &why) < 0)
		reporter_warn(&session->events, h->node->address,
		              "cannot remove the previous kubelet's limits; "
		              "they apply until the host reboots: %.200s",
		              why.text);
}

int cgroup_free(const struct session *session, struct fleet_host *h,
                struct err *e)
{
	struct observed all = OBSERVED_INIT;
	struct strvec args = STRVEC_INIT;
	int rc = component_read(h, "kubelet", &all, e);

	if (rc == 0)
		find_obsolete(session, &all.list[0], &args);
	if (rc == 0)
		rc = strvec_check(&args, e);
	if (rc == 0 && args.count > 0)
		remove_limits(session, h, &args);
	strvec_clear(&args);
	observed_clear(&all);
	return rc;
}
