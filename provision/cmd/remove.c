/* remove.c - `cluster remove`: uninstall a cluster from its hosts. */

#include "backup/source/location.h"
#include "cluster/backups/snapshots_take.h"
#include "cluster/members/quorum.h"
#include "cluster/rollout/load_balancer.h"
#include "cluster/rollout/uninstall.h"
#include "cluster/session/cluster_flags.h"
#include "cluster/session/ownership.h"
#include "util/formats/jsonout.h"

struct remove_flags {
	struct cluster_flags cluster;
	bool force, purge, json;
};

static const struct cli_opt opts[] = {
	{ .name = "force", CLI_FIELD(remove_flags, force),
	  .help = "remove the cluster; without this option, only list what "
	  "would be removed" },
	{ .name = "purge", CLI_FIELD(remove_flags, purge),
	  .help = "also remove snapshots and images" },
	{ CLI_GROUP(cluster_flags, remove_flags, cluster) },
	{ CLI_JSON(remove_flags) },
	{ .name = NULL },
};

struct removal {
	const struct remove_flags *s;
	struct session session;
	struct uninstall clear;
	struct uninstall_count *of;     /* indexed by host number */
};

static int inspect_host(struct fleet_host *h, void *arg, struct err *e)
{
	const struct removal *j = arg;

	return ownership_look(&j->session, h, e) < 0 ? -1
	       : uninstall_look(h, &j->of[h->number], e);
}

static int print_json(const struct removal *j, struct err *e)
{
	struct buf text = BUF_INIT((size_t)64 << 20);
	struct jsonout o = JSONOUT_INIT(&text, 1);

	jsonout_list(&o, NULL);
	for (size_t i = 0; i < j->session.fleet.count; i++) {
		const struct fleet_host *h = &j->session.fleet.hosts[i];
		bool ok = h->err.kind == ERR_NONE;

		jsonout_object(&o, NULL);
		jsonout_str(&o, "host", h->node->address);
		jsonout_str(&o, "error", ok ? NULL : ERR_TEXT(&h->err));
		jsonout_u64(&o, "containers", j->of[i].own);
		jsonout_u64(&o, "podContainers", j->of[i].pods);
		jsonout_end(&o);
	}
	jsonout_end(&o);
	return cli_print(&text, e);
}

static void print_all(const struct removal *j)
{
	(void)printf("%-15s  %10s  %s\n", "HOST", "CONTAINERS",
	             "POD CONTAINERS");
	for (size_t i = 0; i < j->session.fleet.count; i++) {
		const struct fleet_host *h = &j->session.fleet.hosts[i];

		if (h->err.kind != ERR_NONE)
			(void)printf("%s\n", ERR_TEXT(&h->err));
		else
			(void)printf("%-15s  %10zu  %zu\n", h->node->address,
			             j->of[i].own, j->of[i].pods);
	}
	(void)printf("\nWith --force, these containers and the etcd data are "
	             "removed; %s.\n", j->s->purge
	             ? "so are snapshots and images" : "snapshots are kept");
}

static int list(struct removal *j, struct err *e)
{
	j->of = calloc(j->session.fleet.count + 1, sizeof(*j->of));
	if (j->of == NULL)
		return err_nomem(e);
	(void)fleet_each(&j->session.fleet, ~0U, inspect_host, j);
	if (j->s->json)
		return print_json(j, e);
	print_all(j);
	return 0;
}

/* Take a final snapshot. If that fails on any host, the etcd data is kept,
 * because that member may hold writes that the others lack. */
static void save_last(struct removal *j)
{
	size_t taken = 0, failed = 0;

	if (!quorum_has_leader(&j->session)) {
		reporter_warn(&j->session.events, "etcd",
		              "not available, so no final snapshot is taken; "
		              "the etcd data is kept");
		j->clear.keep_data = true;
		return;
	}
	reporter_step(&j->session.events, "last snapshot");
	snapshots_take(&j->session, NULL, false, NULL);
	for (size_t i = 0; i < j->session.fleet.count; i++) {
		const struct fleet_host *h = &j->session.fleet.hosts[i];

		if ((h->node->roles & CONFIG_ETCD) == 0)
			continue;
		taken += h->err.kind == ERR_NONE;
		failed += h->up && h->err.kind != ERR_NONE;
		if (h->err.kind != ERR_NONE)
			reporter_warn(&j->session.events, h->node->address,
			              "%s", ERR_TEXT(&h->err));
	}
	fleet_clear_errors(&j->session.fleet);
	j->clear.keep_data = taken == 0 || failed > 0;
	if (j->clear.keep_data)
		reporter_warn(&j->session.events, "etcd", "a final snapshot "
		              "failed, so the etcd data is kept");
}

static int report(const struct removal *j, struct err *e)
{
	const struct fleet *f = &j->session.fleet;
	size_t failed = 0;

	for (size_t i = 0; i < f->count; i++)
		if (f->hosts[i].err.kind != ERR_NONE) {
			failed++;
			(void)fprintf(stderr, "%s\n",
			              ERR_TEXT(&f->hosts[i].err));
		}
	if (failed > 0) {
		(void)err_set(e, ERR_REMOTE, "the cluster is not fully removed "
		              "from %zu of %zu hosts", failed, f->count);
		return err_hint(e, "run the command again when they are "
		                "reachable");
	}
	if (j->session.events.json)
		reporter_end(&j->session.events, NULL, "done");
	else
		(void)printf("the cluster is removed%s\n", j->s->purge ? ""
		             : "; its snapshots are in " LOCATION_DIR);
	return 0;
}

static int clear(struct removal *j, struct err *e)
{
	struct err why = ERR_INIT;

	j->clear = (struct uninstall){
		.session = &j->session,
		.purge = j->s->purge,
		.keep_owner = !j->s->purge,
	};
	/* A host of another cluster indicates that cluster.yml is wrong. */
	if (fleet_all(&j->session.fleet, ~0U, uninstall_check, &j->clear, e) <
	    0)
		return err_wrap(e, "nothing was removed");
	if (!j->s->purge)
		save_last(j);
	reporter_step(&j->session.events, "removing");
	(void)fleet_each(&j->session.fleet, ~0U, uninstall_host, &j->clear);
	if (load_balancer_host(&j->session, uninstall_balancer, &j->clear,
	                       &why) < 0)
		reporter_warn(&j->session.events, "load balancer", "%s",
		              ERR_TEXT(&why));
	return report(j, e);
}

static int cmd_remove(struct cli *cli, struct err *e)
{
	struct removal j = { .s = cli->options, .session = SESSION_INIT };
	struct fleet_options o = cluster_flags_fleet(&j.s->cluster, j.s->force);
	AUTO(lock_drop) struct lock lock = LOCK_INIT;
	int rc = -1;

	o.removes = true;
	j.session.events.json = j.s->json;
	if (state_file_lock(j.s->cluster.file, &lock, e) == 0 &&
	    session_open(&j.session, j.s->cluster.file, &o, e) == 0)
		rc = j.s->force ? clear(&j, e) : list(&j, e);
	free(j.of);
	session_close(&j.session);
	return rc;
}

const struct cli_cmd provision_cmd_remove = {
	.name = "cluster remove",
	.help = "remove a cluster from its hosts",
	.example = "lifeboat cluster remove\n"
	"lifeboat cluster remove --force",
	.text = "Without --force, the command only lists what would be "
	"removed. With --force, it takes a final snapshot and then removes the "
	"containers, pods, etcd data, firewall rules, and the cluster's files "
	"in /etc and /var/lib. Nothing is removed if any host belongs to "
	"another cluster.\n\n"
	"The snapshots in /opt/rke/etcd-snapshots and the local cluster state "
	"are kept, so that 'lifeboat restore rebuild' can recover the cluster.",
	.opts = opts, .size = sizeof(struct remove_flags), .run = cmd_remove,
};
