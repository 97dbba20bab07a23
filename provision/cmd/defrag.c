/* defrag.c - `lifeboat defrag` for the etcd hosts of a cluster.yml. */

#include "cluster/backups/snapshots_take.h"
#include "cluster/hosts/agent.h"
#include "cluster/members/defrag.h"
#include "cluster/members/member.h"
#include "cluster/session/cluster_flags.h"

struct cluster_defrag_flags {
	struct cluster_flags cluster;
	bool dry_run, skip_snapshot, json;
};

static const struct cli_opt opts[] = {
	{ CLUSTER_FLAGS_INSTEAD(cluster_defrag_flags) },
	{ CLI_GROUP(cluster_flags, cluster_defrag_flags, cluster) },
	{ .name = "dry-run", CLI_FIELD(cluster_defrag_flags, dry_run),
	  .help = "show what would be done, without changing anything" },
	{ .name = "skip-snapshot",
	  CLI_FIELD(cluster_defrag_flags, skip_snapshot),
	  .help = "do not take a snapshot first" },
	{ CLI_JSON(cluster_defrag_flags) },
	{ .name = NULL },
};

/* One snapshot is enough, but no host may have found diverged members. */
static int save(void *arg, struct err *e)
{
	struct session *session = arg;
	size_t taken = 0;

	snapshots_take(session, NULL, true, NULL);
	for (size_t i = 0; i < session->fleet.count; i++) {
		const struct fleet_host *h = &session->fleet.hosts[i];

		if ((h->node->roles & CONFIG_ETCD) == 0)
			continue;
		if (h->err.kind == ERR_NONE) {
			reporter_change(&session->events, h->node->address,
			                "snapshot", "saved");
			taken++;
			continue;
		}
		*e = h->err;
		if (e->kind == ERR_CORRUPT || e->kind == ERR_STOPPED)
			return -1;
		reporter_warn(&session->events, h->node->address, "no snapshot "
		              "was taken: %s", FLEET_REASON(h));
	}
	if (taken > 0)
		return 0;
	(void)err_set(e, e->kind, "no host could take a snapshot");
	return err_hint(e, "--skip-snapshot continues without one");
}

static int free_space(void *arg, const struct defrag_member *m,
                      uint64_t *out_bytes, struct err *e)
{
	struct session *session = arg;
	struct member found;

	for (size_t i = 0; i < session->fleet.count; i++) {
		struct fleet_host *h = &session->fleet.hosts[i];

		if (strcmp(h->node->address, m->name) != 0)
			continue;
		if (agent_bundle_send(h, &session->own, e) < 0 ||
		    member_find(session, h, &found, e) < 0 ||
		    agent_free_space(h, found.is.data, out_bytes, e) < 0)
			return err_wrap(e, "cannot check the disk space");
		return 1;
	}
	return 0;
}

static int add_members(struct defrag *d, const struct session *session,
                       struct err *e)
{
	for (size_t i = 0; i < session->fleet.count; i++) {
		const struct fleet_host *h = &session->fleet.hosts[i];

		if ((h->node->roles & CONFIG_ETCD) == 0)
			continue;
		if (!h->up)
			return err_from(e, ERR_REFUSED, &h->err,
			                "all etcd hosts must be reachable");
		if (defrag_add(d, h->node->address,
		               member_client(h, &session->id, e), e) < 0)
			return -1;
	}
	return 0;
}

static int cmd_defrag(struct cli *cli, struct err *e)
{
	const struct cluster_defrag_flags *s = cli->options;
	const struct fleet_options o =
		cluster_flags_fleet(&s->cluster, !s->dry_run);
	AUTO(session_close) struct session session = SESSION_INIT;
	AUTO(defrag_close) struct defrag d = {
		.events = &session.events, .dry_run = s->dry_run,
		.snapshot = s->skip_snapshot ? NULL : save, .arg = &session,
		.free_space = free_space, .host_root = "off",
	};

	session.events.json = s->json;
	if (session_open(&session, s->cluster.file, &o, e) < 0 ||
	    add_members(&d, &session, e) < 0 || defrag_run(&d, e) < 0)
		return -1;
	if (s->json)
		reporter_end(&session.events, s->dry_run ? "dry run" : NULL,
		             "done");
	else
		(void)printf("%s\n", d.summary);
	return 0;
}

/* `lifeboat defrag` with a cluster.yml. */
const struct cli_cmd provision_cmd_defrag = {
	.opts = opts, .size = sizeof(struct cluster_defrag_flags),
	.run = cmd_defrag,
};
