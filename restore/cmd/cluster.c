/* cluster.c - `restore cluster` and `restore rebuild`: restore etcd on all
 * hosts. */
#include "restore/cmd/commands.h"

#include <stdio.h>
#include <unistd.h>

#include "cluster/certs/state_file.h"
#include "restore/cluster/rebuild.h"
#include "restore/conf/settings.h"
#include "util/base/interrupt.h"

static bool rebuilds(const struct recovery *r)
{
	return r->command == RECOVERY_REBUILD;
}

/* ---- the result ---- */

static void print_result(const struct recovery *r, const struct settings *s)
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
static int read_keys(struct recovery *r, const struct settings *s,
                     char path[STATE_FILE_PATH], struct err *e)
{
	struct err why = ERR_INIT;

	if (state_file_read(s->cluster_yml, &r->session.state, path, &why) == 0)
		return 0;
	path[0] = '\0';
	*e = why;
	if (!rebuilds(r) || why.kind != ERR_MISSING ||
	    recovery_source_fetch(r, s->snapshot, e) < 0)
		return -1;
	return state_recover(&(struct snapshot_file){
		.path = r->path, .label = "the snapshot",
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

/* A rollback must be possible even if the preflight would fail. */
static int open_unmanaged(struct recovery *r, const struct settings *s,
                          const struct fleet_options *o, struct err *e)
{
	struct unmanaged *u = &r->unmanaged;

	/* A rebuild has no old data to roll back to.  A member replacement must
	 * not block a restore, because it cannot finish without quorum. */
	if (unmanaged_open(u, &r->session, s->ssh, s->lost, o, e) < 0 ||
	    node_host_check_others(&(struct node_host_set){
			&r->session, u->check.surveys,
	    }, NODE_HOST_REPLACE, e) < 0 ||
	    (!s->abort && unmanaged_preflight(u, e) < 0))
		return -1;
	return recovery_inspect(r, e);
}

static int open_cluster(struct recovery *r, const struct settings *s,
                        const struct fleet_options *o, struct lock *lock,
                        struct err *e)
{
	char path[STATE_FILE_PATH] = "";

	if (s->ssh != NULL)
		return open_unmanaged(r, s, o, e);
	if (state_file_lock(s->cluster_yml, lock, e) < 0)
		return -1;
	if (rebuilds(r) && access(s->cluster_yml, F_OK) < 0) {
		(void)err_set(e, ERR_MISSING, "'%s' not found",
		              s->cluster_yml);
		return err_hint(e, "for a kubeadm cluster, name the new hosts "
		                "with --ssh; otherwise extract the file with "
		                "'lifeboat snapshot extract SNAPSHOT DIR', "
		                "then update the host addresses in it");
	}
	if (session_read(&r->session, s->cluster_yml, e) < 0 ||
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

static int run_on_hosts(struct recovery *r, const struct settings *s,
                        struct lock *lock, struct err *e)
{
	const struct fleet_options o = {
		.stop = interrupt_by_signal(),
		.accept_new = s->accept_new_hosts,
		.changes = true,
	};

	if (rebuilds(r) && s->ssh != NULL)
		return rebuild_run(r, s, &o, e);
	if (open_cluster(r, s, &o, lock, e) < 0)
		return -1;
	return s->dry_run ? recovery_task_dry_run(r, s, e)
	                  : recovery_task_run(r, s, e);
}

static int run(const struct settings *s, enum recovery_command command)
{
	struct recovery r = RECOVERY_INIT;
	struct lock lock = LOCK_INIT;
	struct err e = ERR_INIT;
	int rc = 0;

	r.session.events.json = s->json;
	r.session.store = &s->store;
	r.session.dry_run = s->dry_run;
	r.rollout.session = &r.session;
	r.identity = s->identity;
	r.locator = settings_locator(s);
	r.target = settings_pitr(s);
	r.other_cluster = s->other_cluster;
	r.accept_loss = s->accept_loss;
	r.include_doubtful = s->include_doubtful;
	r.history = s->history;
	r.accept_missing_keys = s->accept_missing_keys;
	r.abandon_old_cluster = s->abandon_old_cluster;
	r.explicit_target = s->explicit_target;
	r.command = command;
	/* The default of --ssh is safe: it is refused while etcd has quorum. */
	if (s->snapshot == NULL && !s->abort && !pitr_is_asked(&r.target) &&
	    s->timeline == NULL &&
	    (s->ssh == NULL || (!s->explicit_target && !rebuilds(&r))))
		rc = err_set(&e, ERR_USAGE, "no snapshot given; a restore "
		             "needs a target: a snapshot, 'latest', --at TIME "
		             "or --revision N");
	if (rc == 0)
		rc = pitr_fix_time(&r.target, r.at, &e);
	if (rc == 0)
		rc = settings_check_ssh(s, &e);
	if (rc == 0)
		rc = run_on_hosts(&r, s, &lock, &e);
	if (rc == 0)
		print_result(&r, s);
	recovery_clear(&r);
	lock_drop(&lock);
	return rc == 0 ? 0 : restore_fail(&e);
}

int restore_cmd_cluster(void *config, int argc, char **argv)
{
	(void)argc;
	(void)argv;
	return run(config, RECOVERY_CLUSTER);
}

int restore_cmd_rebuild(void *config, int argc, char **argv)
{
	(void)argc;
	(void)argv;
	return run(config, RECOVERY_REBUILD);
}
