/* cluster.c - `restore cluster` and `restore rebuild`: restore etcd on all
 * hosts. */

#include "cluster/backups/backup_flags.h"
#include "cluster/certs/state_file.h"
#include "cluster/unmanaged/profile_hosts.h"
#include "restore/cluster/rebuild.h"
#include "restore/conf/print_notice.h"

struct restore_flags {
	struct recovery_flags steps;
	struct backup_flags backups;
	struct s3_flags store;
	char *history;
	bool with_files;
	bool accept_missing_keys, json, other_cluster, include_doubtful;
	bool explicit_target, abandon_old_cluster, rehearse;
};

/* --cluster and --ssh name the hosts to restore, so they precede the source. */
static const struct cli_opt common_opts[] = {
	{ .name = "snapshot", CLI_FIELD(restore_flags, steps.snapshot),
	  .arg = "FILE|NAME|latest", .unlisted = true,
	  .help = "a file, an ssh:// or s3:// URL, or the name of a snapshot "
	  "on the hosts or in the S3 bucket of cluster.yml; 'latest' is the "
	  "newest verified snapshot plus, if etcd has lost quorum, the change "
	  "log and the members' WALs" },
	{ .name = "dry-run", CLI_FIELD(restore_flags, steps.dry_run),
	  .help = "verify and stage the data on every host, then remove it "
	  "again; nothing is stopped" },
	{ CLI_GROUP(cluster_flags, restore_flags, steps.cluster) },
	{ CLI_GROUP(cluster_flags_ssh, restore_flags, steps.ssh) },
	{ CLI_GROUP(pitr, restore_flags, steps.target) },
	{ .name = "accept-missing-keys",
	  CLI_FIELD(restore_flags, accept_missing_keys),
	  .help = "continue even if the API server cannot decrypt some "
	  "objects" },
	{ CLI_GROUP(backup_flags, restore_flags, backups) },
	{ CLI_JSON(restore_flags) },
	{ CLI_GROUP(s3_flags, restore_flags, store) },
	{ .name = NULL },
};

static const struct cli_group common = { .opts = common_opts };

static const struct cli_opt cluster_opts[] = {
	{ .name = "abort", CLI_FIELD(restore_flags, steps.abort),
	  .help = "roll back an interrupted restore to the old data" },
	{ .name = "with-files", CLI_FIELD(restore_flags, with_files),
	  .help = "with --ssh, also restore the manifests and kubelet settings "
	  "of that time, which rolls back an upgrade" },
	{ .name = "other-cluster", CLI_FIELD(restore_flags, other_cluster),
	  .help = "accept a snapshot of a different cluster, such as one that "
	  "has another CA" },
	{ .name = "accept-loss", CLI_FIELD(restore_flags, backups.accept_loss),
	  .help = "let 'latest' restore the newest data that is left, even if "
	  "damaged or unreadable files of the members had more" },
	{ .name = "include-doubtful",
	  CLI_FIELD(restore_flags, include_doubtful),
	  .help = "after a loss, add the keys that only unreachable pages, "
	  "older backups or the WAL have; they may be stale or deleted" },
	{ .name = "history", CLI_FIELD(restore_flags, history), .arg = "HOST",
	  .help = "if the members' files have different histories, let "
	  "'latest' keep that of this host" },
	{ .name = "explicit-target", CLI_FIELD(restore_flags, explicit_target),
	  .hidden = true, .unlisted = true,
	  .help = "refuse 'latest' while etcd has quorum" },
	{ .name = "common", .group = &common },
	{ .name = NULL },
};

static const struct cli_opt rebuild_opts[] = {
	{ .name = "ssh", CLI_LIST_FIELD(restore_flags, steps.ssh.hosts),
	  .arg = "HOST,...", .excludes = "cluster",
	  .help = "rebuild a kubeadm control plane on these empty hosts, each "
	  "as [USER@]HOST[:PORT]" },
	{ .name = "lost", CLI_LIST_FIELD(restore_flags, steps.ssh.lost),
	  .arg = "NODE,...",
	  .help = "with --ssh, do not wait for these permanently lost nodes" },
	{ .name = "workers", CLI_LIST_FIELD(restore_flags, steps.workers),
	  .arg = "HOST,...",
	  .help = "with --ssh, restart the kubelet on these surviving workers, "
	  "and give them any new endpoint" },
	{ .name = "control-plane-endpoint",
	  CLI_FIELD(restore_flags, steps.endpoint), .arg = "HOST[:PORT]",
	  .help = "with --ssh, change the address at which workers and clients "
	  "reach the API" },
	{ .name = "advertise-addresses",
	  CLI_LIST_FIELD(restore_flags, steps.addresses), .arg = "IP,...",
	  .help = "with --ssh, the node address of each empty host that has "
	  "several" },
	{ .name = "newest-files", CLI_FIELD(restore_flags, steps.newest_files),
	  .help = "with --ssh, use the newest node files even for the data of "
	  "an earlier time" },
	{ .name = "abandon-old-cluster",
	  CLI_FIELD(restore_flags, abandon_old_cluster),
	  .help = "replace the old cluster even if it still runs; never use "
	  "this for a trial" },
	{ .name = "rehearse", CLI_FIELD(restore_flags, rehearse),
	  .excludes = "workers lost control-plane-endpoint "
	  "abandon-old-cluster accept-missing-keys",
	  .help = "test the rebuild on one spare host while the cluster runs; "
	  "the copy is isolated, and removed afterwards" },
	{ .name = "keep-copy", CLI_FIELD(restore_flags, steps.keep),
	  .help = "with --rehearse, leave the isolated copy running" },
	{ .name = "discard", CLI_FIELD(restore_flags, steps.discard),
	  .excludes = "keep-copy",
	  .help = "with --rehearse, only remove an earlier copy" },
	{ .name = "common", .group = &common },
	{ .name = NULL },
};

static bool rebuilds(const struct recovery *r)
{
	return r->command == RECOVERY_REBUILD;
}

/* ---- the result ---- */

static void print_result(const struct recovery *r,
                         const struct recovery_flags *s)
{
	char revision[24];

	(void)snprintf(revision, sizeof(revision), "%llu",
	               (unsigned long long)r->revision);
	if (r->session.events.json && recovery_rebuilds_unmanaged(r))
		reporter_change(&r->session.events, NULL, "revision", revision);
	if (r->session.events.json)
		reporter_end(&r->session.events, s->dry_run ? "dry run" : NULL,
		             s->abort && !s->dry_run ? "undone" : "done");
	else if (s->abort && recovery_task_only_starts(r))
		(void)printf("no data had to be rolled back; the stopped "
		             "components %s started\n",
		             s->dry_run ? "would be" : "were");
	else if (s->abort && s->dry_run)
		(void)printf("nothing was changed; without --dry-run, the "
		             "restore '%s' is rolled back, and any writes to "
		             "its data are moved aside\n", r->id);
	else if (s->abort)
		(void)printf("the cluster was rolled back to its old data\n");
	else if (s->dry_run && rebuilds(r))
		(void)printf("ready to rebuild the cluster at revision %s; "
		             "no host was changed\n",
		             revision);
	else if (recovery_rebuilds_unmanaged(r))
		(void)printf("the cluster is rebuilt from revision %s; a "
		             "kubeconfig is in " KUBEADM_DIR "admin.conf on "
		             "%s\n", revision,
		             r->session.c.nodes[0].address);
	else if (s->dry_run)
		(void)printf("ready to restore revision %s; no service was "
		             "stopped. The restore makes the API unavailable "
		             "for about 30 seconds.\n",
		             revision);
	else
		(void)printf("the cluster is restored to revision %s%s\n",
		             revision, rebuilds(r) ? ""
		             : "; the old data is kept on the hosts");
}

/* ---- connecting to the cluster ---- */

/* For a rebuild, the snapshot may hold the only copy of the cluster state. */
static int read_keys(struct recovery *r, const struct recovery_flags *s,
                     char path[STATE_FILE_PATH], struct err *e)
{
	struct err why = ERR_INIT;

	if (state_file_read(s->cluster.file, &r->session.state, path,
	                    &why) == 0) {
		state_trust(&r->session.state);
		return 0;
	}
	path[0] = '\0';
	*e = why;
	if (!rebuilds(r) || why.kind != ERR_MISSING ||
	    recovery_source_fetch(r, s->snapshot, e) < 0)
		return -1;
	return state_recover(&(struct snapshot_file){
		.path = r->path, .label = "the snapshot", .is_own = true,
	}, NULL, &r->session.state, e);
}

/* Refuse a rebuild unless all hosts are empty. Hosts with an interrupted
 * rebuild count as empty, although they already have cluster components. */
static int check_rebuild(struct recovery *r, struct err *e)
{
	if (rebuilds(r) && recovery_count(r, RECOVERY_MOVED) > 0)
		r->new_hosts = r->session.fleet.count;
	if (!rebuilds(r) || r->new_hosts == r->session.fleet.count)
		return 0;
	(void)err_set(e, ERR_REFUSED, "%zu of the %zu hosts already have a "
	              "cluster installed; a rebuild needs empty hosts",
	              r->session.fleet.count - r->new_hosts,
	              r->session.fleet.count);
	return err_hint(e, "run 'lifeboat cluster up' to complete that "
	                "cluster, or 'lifeboat restore cluster' to restore a "
	                "snapshot to it");
}

/* A broken worker must not keep the control plane down. */
static int can_start(struct fleet_host *h, void *events, struct err *e)
{
	struct err why = ERR_INIT;

	if (unmanaged_can_start(h, &why) == 0)
		return 0;
	if (h->node->roles != CONFIG_WORKER || why.kind != ERR_REFUSED)
		return err_copy(e, &why);
	reporter_warn(events, "a worker may stay NotReady", "%s",
	              ERR_TEXT(&why));
	return 0;
}

/* A rollback must be possible even if the preflight would fail. */
static int open_unmanaged(struct recovery *r, const struct recovery_flags *s,
                          const struct fleet_options *o, struct err *e)
{
	struct unmanaged *u = &r->unmanaged;

	/* A rebuild has no old data to roll back to.  A member replacement must
	 * not block a restore, because it cannot finish without quorum. */
	if (unmanaged_open(u, &r->session, s->ssh.hosts, s->ssh.lost, o,
	                   e) < 0 ||
	    node_host_check_others(&(struct node_host_set){
			&r->session, u->check.surveys,
	    }, NODE_HOST_REPLACE, e) < 0)
		return -1;
	if (!s->abort &&
	    (fleet_all(&r->session.fleet, ~0U, can_start, &r->session.events,
	               e) < 0 || unmanaged_preflight(u, e) < 0))
		return -1;
	return recovery_inspect(r, e);
}

static int open_cluster(struct recovery *r, const struct recovery_flags *s,
                        const struct fleet_options *o, struct lock *lock,
                        struct err *e)
{
	char path[STATE_FILE_PATH] = "";

	if (s->ssh.hosts != NULL)
		return open_unmanaged(r, s, o, e);
	if (state_file_lock(s->cluster.file, lock, e) < 0)
		return -1;
	if (rebuilds(r) && access(s->cluster.file, F_OK) < 0) {
		(void)err_set(e, ERR_MISSING, "'%s' not found",
		              s->cluster.file);
		return err_hint(e, "for a kubeadm cluster, name the new hosts "
		                "with --ssh; otherwise extract the file with "
		                "'lifeboat snapshot extract SNAPSHOT DIR', "
		                "then update the host addresses in it");
	}
	if (session_read(&r->session, s->cluster.file, e) < 0 ||
	    read_keys(r, s, path, e) < 0 ||
	    session_connect(&r->session, o, e) < 0 ||
	    session_keep_running_etcd(&r->session, NULL, e) < 0 ||
	    recovery_inspect(r, e) < 0 || check_rebuild(r, e) < 0)
		return -1;
	if (r->new_hosts > 0 && !s->dry_run &&
	    session_settle(&r->session, CERT_RSA_2048, path, e) < 0)
		return -1;
	/* A dry run does not save the state that it has recovered. */
	if (path[0] == '\0')
		return tunnel_http_identity_open(&r->session.id,
		                                 &r->session.state, e);
	return session_log_in(&r->session, path, e);
}

static int run_on_hosts(struct recovery *r, const struct recovery_flags *s,
                        struct lock *lock, struct err *e)
{
	const struct fleet_options o = cluster_flags_fleet(&s->cluster, true);

	if (rebuilds(r) && s->ssh.hosts != NULL)
		return rebuild_run(r, s, &o, e);
	if (open_cluster(r, s, &o, lock, e) < 0)
		return -1;
	return s->dry_run ? recovery_task_dry_run(r, s, e)
	                  : recovery_task_run(r, s, e);
}

static int run(const struct cli *cli, enum recovery_command command,
               struct err *e)
{
	const struct restore_flags *f = cli->options;
	const struct recovery_flags *s = &f->steps;
	AUTO(lock_drop) struct lock lock = LOCK_INIT;
	AUTO(recovery_clear) struct recovery r = RECOVERY_INIT;

	r.session.events.json = f->json;
	r.session.store = &f->store;
	r.session.dry_run = s->dry_run;
	r.rollout.session = &r.session;
	r.identity = f->backups.identity;
	r.locator = backup_flags_locator(&f->backups, false, print_notice);
	r.target = s->target;
	r.other_cluster = f->other_cluster;
	r.accept_loss = f->backups.accept_loss;
	r.include_doubtful = f->include_doubtful;
	r.history = f->history;
	r.with_files = f->with_files;
	r.accept_missing_keys = f->accept_missing_keys;
	r.abandon_old_cluster = f->abandon_old_cluster;
	r.explicit_target = f->explicit_target;
	r.rehearses = f->rehearse;
	r.command = command;
	/* The default of --ssh is safe: it is refused while etcd has quorum. */
	if (s->snapshot == NULL && !s->abort && !s->discard &&
	    !pitr_is_asked(&r.target) && s->target.timeline == NULL &&
	    (s->ssh.hosts == NULL || (!f->explicit_target && !rebuilds(&r))))
		return err_set(e, ERR_USAGE, "no snapshot given; a restore "
		               "needs a target: a snapshot, 'latest', --at "
		               "TIME or --revision N");
	if (pitr_fix_time(&r.target, r.at, e) < 0 ||
	    cluster_flags_check_ssh(cli, e) < 0 ||
	    run_on_hosts(&r, s, &lock, e) < 0)
		return -1;
	if (r.rehearses)
		return 0;
	if (s->ssh.hosts != NULL && !s->dry_run && !s->abort &&
	    (rebuilds(&r) || s->ssh.lost != NULL))
		profile_hosts_update(&r.unmanaged, s->ssh.hosts);
	print_result(&r, s);
	return 0;
}

static int cmd_cluster(struct cli *cli, struct err *e)
{
	return run(cli, RECOVERY_CLUSTER, e);
}

const struct cli_cmd restore_cmd_cluster = {
	.name = "restore cluster", .args = "[SNAPSHOT]", .max_args = 1,
	.operand = "snapshot", .implies = "explicit-target",
	.help = "restore all etcd members from a snapshot",
	.example = "lifeboat restore cluster latest --dry-run\n"
	"lifeboat restore cluster --at 14:30\n"
	"lifeboat restore cluster --ssh cp1,cp2,cp3",
	.text = "The command works on the hosts of a cluster.yml, including "
	"clusters built by RKE. With --ssh, it works on a kubeadm or kubespray "
	"cluster that has no cluster.yml, and SNAPSHOT defaults to 'latest'. "
	"It verifies the snapshot and stages the new data on every host before "
	"it stops the API servers and etcd. After the switch, every member "
	"must be healthy and have the restored data; otherwise the old data is "
	"put back.\n\n"
	"A bare name is looked up on the etcd hosts and in the S3 bucket of "
	"cluster.yml. 'latest' is the newest recoverable state. While etcd has "
	"quorum, 'latest' is refused: name a snapshot, or give --at or "
	"--revision.\n\n"
	"To resume an interrupted restore, run the same command again. To roll "
	"it back, use --abort. The old data is kept in the lifeboat-restore "
	"subdirectory of etcd's data directory until you run 'lifeboat restore "
	"cleanup'.",
	.opts = cluster_opts, .size = sizeof(struct restore_flags),
	.run = cmd_cluster,
};

static int cmd_rebuild(struct cli *cli, struct err *e)
{
	const struct restore_flags *f = cli->options;

	if (f->rehearse && f->steps.ssh.hosts == NULL)
		return err_set(e, ERR_USAGE, "--rehearse needs --ssh SPARE");
	if (!f->rehearse && (f->steps.keep || f->steps.discard))
		return err_set(e, ERR_USAGE, "--keep-copy and --discard need "
		               "--rehearse");
	return run(cli, RECOVERY_REBUILD, e);
}

const struct cli_cmd restore_cmd_rebuild = {
	.name = "restore rebuild", .args = "[SNAPSHOT]", .max_args = 1,
	.operand = "snapshot",
	.help = "rebuild a cluster on new hosts",
	.example = "lifeboat restore rebuild s3://backups/prod --identity "
	"backup.key \\\n"
	"    --ssh cp1,cp2,cp3\n"
	"lifeboat restore rebuild s3://backups/prod/latest",
	.text = "Use this when all control plane nodes are lost. The CA does "
	"not change, so existing kubeconfigs and tokens keep working. To "
	"resume an interrupted rebuild, run the same command again. A rebuild "
	"is refused while the old cluster's API responds or its change log "
	"grows. To test a rebuild, use --rehearse.\n\n"
	"With --ssh, it rebuilds a kubeadm cluster on empty hosts that have a "
	"container runtime, kubeadm and the kubelet. Their names, addresses "
	"and number may differ from before. Each host gets a former node's "
	"files, an etcd member and the backup daemon. The surviving workers "
	"keep their Pods.\n\n"
	"Otherwise it needs a cluster.yml with the addresses of the new hosts; "
	"'lifeboat snapshot extract' gets the old one from the snapshot. The "
	"keys also come from the snapshot, unless the cluster state is next to "
	"cluster.yml.",
	.opts = rebuild_opts, .size = sizeof(struct restore_flags),
	.run = cmd_rebuild,
};
