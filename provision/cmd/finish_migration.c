/* finish_migration.c - `cluster finish-migration`: remove RKE's containers and
 * keys after a migration, and move Lifeboat's services out of Docker. */

#include "cluster/engine/component.h"
#include "cluster/migrate/docker_exit.h"
#include "cluster/migrate/migrate.h"
#include "cluster/migrate/rke_cleanup.h"
#include "cluster/session/cluster_flags.h"

struct finish_flags {
	struct cluster_flags cluster;
	bool dry_run, force, json;
};

static const struct cli_opt opts[] = {
	{ .name = "dry-run", CLI_FIELD(finish_flags, dry_run),
	  .help = "show what would be done, without changing anything" },
	{ .name = "force", CLI_FIELD(finish_flags, force),
	  .help = "confirm that a rollback will no longer be possible" },
	{ CLI_GROUP(cluster_flags, finish_flags, cluster) },
	{ CLI_JSON(finish_flags) },
	{ .name = NULL },
};

static int find_proxy(struct fleet_host *h, void *arg, struct err *e)
{
	bool runs = false;
	int rc = component_runs(h, "kube-proxy", &runs, e);

	if (runs)
		__atomic_store_n((bool *)arg, true, __ATOMIC_RELAXED);
	return rc;
}

/* Without "engine: kubeadm", the next `up` would attempt the rollback that this
 * command makes impossible. */
static int check(struct session *session, struct err *e)
{
	bool unfinished = false;

	if (session->state.engine == ENGINE_RKE ||
	    session->k.engine == ENGINE_RKE) {
		(void)err_set(e, ERR_REFUSED, "%s",
		              session->state.engine == ENGINE_KUBEADM
		              ? "cluster.yml requests a rollback to RKE"
		              : "this cluster still runs on RKE's containers");
		return err_hint(e, "set 'engine: kubeadm' and run 'lifeboat "
		                "cluster up' first");
	}
	if (fleet_failure(&session->fleet, ~0U, e) < 0)
		return err_wrap(e, "nothing was removed");
	if (migrate_is_unfinished(session, &unfinished, e) < 0 ||
	    fleet_all(&session->fleet, ~0U, find_proxy, &unfinished, e) < 0)
		return -1;
	if (!unfinished)
		return 0;
	(void)err_set(e, ERR_REFUSED, "the migration to kubeadm is incomplete");
	return err_hint(e, "run 'lifeboat cluster up' to resume it");
}

/* Write the state first. From then on `up` cannot roll back, and a second run
 * removes whatever this one leaves. */
static int disable_rollback(struct session *session, struct err *e)
{
	struct rollout r = { .session = session };

	session->state.rke[0] = '\0';
	state_remove(&session->state, "kube-node");
	return session_save(session, e) < 0 ? -1 : rollout_steps_files(&r, e);
}

static void print_result(bool dry, size_t removed,
                         const struct docker_exit *docker)
{
	if (removed == 0)
		(void)printf("no RKE containers or keys remain\n");
	else
		(void)printf(dry ? "nothing was changed; without --dry-run, a "
		             "rollback to RKE becomes impossible\n"
		             : "the migration to kubeadm is complete and can "
		             "no longer be rolled back\n");
	if (docker->needed > 0)
		(void)printf("Docker is still needed on %zu host%s; resolve "
		             "the warnings above, and run this command again\n",
		             docker->needed, docker->needed == 1 ? "" : "s");
	else if (docker->freed > 0 && dry && removed + docker->moved > 0)
		(void)printf("without --dry-run, no host would need Docker "
		             "afterwards\n");
	else if (docker->freed > 0)
		(void)printf("Docker can be uninstalled from all nodes; keep "
		             "containerd\n");
}

static int check_confirmed(const struct finish_flags *s, struct err *e)
{
	if (s->force || s->dry_run)
		return 0;
	(void)err_set(e, ERR_REFUSED, "after 'cluster finish-migration', the "
	              "migration to kubeadm cannot be rolled back");
	return err_hint(e, "--dry-run shows what would be removed, and --force "
	                "removes it");
}

static int cmd_finish_migration(struct cli *cli, struct err *e)
{
	const struct finish_flags *s = cli->options;
	const struct fleet_options o =
		cluster_flags_fleet(&s->cluster, !s->dry_run);
	const char *file = s->cluster.file;
	AUTO(lock_drop) struct lock lock = LOCK_INIT;
	AUTO(session_close) struct session session = SESSION_INIT;
	struct docker_exit docker = { .moved = 0 };
	size_t count = 0;

	session.events.json = s->json;
	session.may_migrate = true;
	if (check_confirmed(s, e) < 0 ||
	    state_file_lock(file, &lock, e) < 0 ||
	    session_open(&session, file, &o, e) < 0 || check(&session, e) < 0)
		return -1;
	if ((!s->dry_run && disable_rollback(&session, e) < 0) ||
	    rke_cleanup_remove(&session, s->dry_run, &count, e) < 0 ||
	    docker_exit_run(&session, s->dry_run, &docker, e) < 0)
		return -1;
	if (s->json)
		reporter_end(&session.events, s->dry_run ? "dry run" : NULL,
		             count + docker.moved == 0 ? "unchanged" : "done");
	else
		print_result(s->dry_run, count, &docker);
	return 0;
}

const struct cli_cmd provision_cmd_finish_migration = {
	.name = "cluster finish-migration", .similar = "cleanup",
	.help = "finish a migration to kubeadm by removing RKE",
	.example = "lifeboat cluster finish-migration --dry-run\n"
	"lifeboat cluster finish-migration --force",
	.text = "The command removes RKE's stopped containers, its keys on the "
	"hosts, and the RBAC permissions of its jobs and of its shared kubelet "
	"certificate. This cannot be undone: the migration can no longer be "
	"rolled back.\n\n"
	"On hosts with containerd and passwordless sudo, it also moves "
	"Lifeboat's services out of Docker, so that Docker can be uninstalled. "
	"It names each host that still needs Docker, and the reason. It can be "
	"run again at any time.",
	.opts = opts, .size = sizeof(struct finish_flags),
	.run = cmd_finish_migration,
};
