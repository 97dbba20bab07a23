/* cluster.c - `restore cluster` and `restore rebuild`: restore etcd on all
 * hosts. */
#include "restore/cmd/commands.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster/certs/state_file.h"
#include "restore/cluster/rebuild.h"
#include "restore/conf/settings.h"
#include "util/base/interrupt.h"

/* Appended to the ID under which a dry run stages data. */
#define DRY_RUN_SUFFIX "-dry"

static _Bool rebuilds(const struct recovery *r)
{
	return r->command == RECOVERY_REBUILD;
}

/* ---- rollback ---- */

/* The end of a hint, which offers --abort only if it would be accepted. */
static const char *or_abort(const struct recovery *r)
{
	return r->committed || rebuilds(r) ? ""
	       : ", or roll it back with --abort";
}

/* Move the old data back on every host, continuing past hosts that fail. */
static int roll_back(struct recovery *r, struct err *e)
{
	int rc;

	reporter_step(&r->session.events, "back to the old data");
	r->task = recovery_decide(r, 1);
	if (r->session.c.unmanaged)
		return recovery_unmanaged_roll_back(r, e);
	recovery_switch_back(r);
	rc = recovery_restart(r, e);
	/* Drop the staged data last, because it shows a later run that the
	 * rollback is unfinished. A quorum with the old data also shows it. */
	if (2 * recovery_count(r, RECOVERY_MOVED) <
	    fleet_count(&r->session.fleet, CONFIG_ETCD))
		recovery_stage_drop(r);
	return rc < 0 ? -1 : recovery_restart_nodes(r, e);
}

/* A rollback is impossible once any member has committed the new data. */
static int check_rollback(const struct recovery *r, struct err *e)
{
	if (r->id[0] == '\0') {
		(void)err_set(e, ERR_MISSING, "there is no interrupted "
		              "restore to roll back");
		if (r->session.c.unmanaged)
			return -1;
		return err_hint(e, "if an earlier rollback left services "
		                "stopped, run 'lifeboat cluster up' to start "
		                "them");
	}
	if (!r->committed)
		return 0;
	return err_set(e, ERR_REFUSED, "the data is restored, but the final "
	               "steps have not run: run the command again with "
	               "'latest' in place of --abort");
}

/* With --ssh, --abort also starts the components of a restore whose staged data
 * is gone. */
static _Bool is_only_stopped(const struct recovery *r)
{
	return r->session.c.unmanaged && r->id[0] == '\0' &&
	       unmanaged_was_stopped(&r->unmanaged);
}

/* Only the etcd hosts record an unfinished rollback, so a second run does not
 * find one that failed elsewhere. */
static int abort_restore(struct recovery *r, struct err *e)
{
	if (is_only_stopped(r))
		return recovery_unmanaged_release(r, e);
	if (check_rollback(r, e) < 0)
		return -1;
	if (roll_back(r, e) == 0)
		return 0;
	if (r->session.c.unmanaged)
		return err_hint(e, "fix that host, and run the command again; "
		                "if it finds nothing to roll back, the "
		                "rollback is complete");
	return err_hint(e, "run the command again; if it finds nothing to roll "
	                "back, run 'lifeboat cluster up' to start the "
	                "remaining services");
}

/* Roll back a new restore that failed with `e` before it started an API server.
 * A signal that interrupted the restore must not interrupt the rollback too. */
static int roll_back_failed(struct recovery *r, struct err *e)
{
	struct err why = ERR_INIT;

	*interrupt_by_signal() = 0;
	if (roll_back(r, &why) == 0)
		return err_hint(e,
		                "the cluster was rolled back to its old data");
	if (strcmp(why.text, e->text) != 0)
		(void)err_wrap(e, "the rollback is incomplete (%.150s)",
		               why.text);
	return err_hint(e, "%sfix the cause, then rerun the command with "
	                "--abort", recovery_count(r, RECOVERY_MOVED) > 1 ? ""
	                : "the other hosts were rolled back; ");
}

/* ---- restoring ---- */

static int prepare(struct recovery *r, const char *snapshot, struct err *e)
{
	if (!recovery_rebuilds_unmanaged(r))
		reporter_step(&r->session.events, "snapshot");
	if (recovery_source(r, snapshot, e) < 0)
		return -1;
	if (!r->compared_files && !recovery_rebuilds_unmanaged(r))
		recovery_survivor_changes(r);
	if (r->session.dry_run)
		(void)snprintf(r->id + strlen(r->id),
		               sizeof(r->id) - strlen(r->id), DRY_RUN_SUFFIX);
	if (recovery_stage_new_hosts(r, e) < 0)
		return -1;
	reporter_step(&r->session.events, "new data");
	if (recovery_stage(r, e) < 0)
		return -1;
	return recovery_source_check_current(r, e);
}

static int begin(struct recovery *r, const char *snapshot, struct err *e)
{
	/* An earlier restore may have stopped services, even if only one host
	 * still has its data. Once that is dropped, --abort no longer starts
	 * them. */
	_Bool may_be_stopped = r->id[0] != '\0' &&
	                       strstr(r->id, DRY_RUN_SUFFIX) == NULL;

	recovery_stage_drop(r);         /* left by an interrupted run */
	r->committed = 0;
	if (fleet_failure(&r->session.fleet, CONFIG_ETCD, e) == 0 &&
	    prepare(r, snapshot, e) == 0)
		return 0;
	*interrupt_by_signal() = 0;     /* as in roll_back_failed() */
	fleet_clear_errors(&r->session.fleet);
	recovery_stage_drop(r);
	if (recovery_rebuilds_unmanaged(r))
		return err_hint(e, RECOVERY_REBUILD_HINT);
	if (r->session.c.unmanaged && unmanaged_was_stopped(&r->unmanaged))
		return err_hint(e, "the old data is unchanged, but an "
		                "interrupted command has stopped services: "
		                "restore again, or start them with --abort");
	if (may_be_stopped && !r->session.c.unmanaged)
		return err_hint(e, "the old data is unchanged, but an "
		                "interrupted restore may have stopped "
		                "services: restore again, or run 'lifeboat "
		                "cluster up' to start them");
	return err_hint(e, "no service was stopped");
}

/* A destination's newest state changes once the new daemons write to it. */
static _Bool names_data(const struct recovery *r, const char *snapshot)
{
	if (recovery_rebuilds_unmanaged(r))
		return r->file >= 0 || (recovery_has_target(r) && !r->repeats);
	return backup_ref_name(snapshot) != NULL || pitr_is_asked(&r->target) ||
	       r->target.timeline != NULL;
}

static const char *how_to_complete(const struct recovery *r)
{
	if (recovery_rebuilds_unmanaged(r))
		return "repeating its command, or this one without a snapshot "
		       "name, --at, --revision and --timeline";
	return "restoring 'latest'";
}

/* Resume the interrupted restore if it used the same data. */
static int resume(struct recovery *r, const char *snapshot, struct err *e)
{
	const char *wanted, *data;
	char id[sizeof(r->id)];

	(void)snprintf(id, sizeof(id), "%s", r->id);
	if (names_data(r, snapshot) && recovery_source(r, snapshot, e) < 0)
		return err_hint(e, "the restore '%s' is unfinished; %s "
		                "completes it without a snapshot", id,
		                how_to_complete(r));
	wanted = strstr(r->id, "-r");
	data = strstr(id, "-r");
	if (data == NULL || wanted == NULL || strcmp(wanted, data) != 0) {
		(void)err_set(e, ERR_BUSY,
		              "another restore, '%s', is unfinished", id);
		return err_hint(e, "complete it by %s, which keeps that "
		                "restore's target%s", how_to_complete(r),
		                or_abort(r));
	}
	r->revision = strtoull(data + 2, NULL, 10);
	(void)snprintf(r->id, sizeof(r->id), "%s", id);
	return 0;
}

/* Some hosts are not part of the interrupted restore, because they were rolled
 * back or added to cluster.yml later. Bring the other hosts to a common state
 * first. */
static int unify_hosts(struct recovery *r, struct err *e)
{
	const _Bool keeps = r->task == RECOVERY_KEEP_FIRST;

	reporter_warn(&r->session.events, "restore", "'%s' cannot be resumed, "
	              "because some etcd hosts are not part of it; it is %s, "
	              "and a new restore begins", r->id,
	              keeps ? "committed" : "rolled back");
	if (keeps)
		return recovery_switch_keep(r, e);
	recovery_switch_back(r);
	return fleet_failure(&r->session.fleet, CONFIG_ETCD, e);
}

static int hint_at_resume(const struct recovery *r, struct err *e)
{
	return err_hint(e, "the restore is unfinished, and all data is kept: "
	                "run the command again to resume it%s", or_abort(r));
}

/* The steps that other commands can also do. Their failure does not prevent the
 * commit, or one broken worker would keep the restore unfinished. */
static int run_last_steps(struct recovery *r, struct err *e)
{
	if (!r->session.c.unmanaged && recovery_restart_nodes(r, e) < 0)
		return -1;
	reporter_step(&r->session.events, "snapshots");
	return recovery_snapshot(r, e);
}

/* The commit comes last, because the same command then starts a new restore. */
static int finish(struct recovery *r, const struct settings *s, struct err *e)
{
	const int rc = run_last_steps(r, e);
	struct err why = ERR_INIT;

	if (rc < 0 && e->kind == ERR_STOPPED)
		return hint_at_resume(r, e);
	if (!rebuilds(r))
		recovery_undo_report(r, s);
	/* A host may have committed although its response was lost. */
	if (recovery_switch_keep(r, rc == 0 ? e : &why) < 0)
		return err_hint(e, "the data is restored; run the command "
		                "again only if it reports an unfinished "
		                "restore with --dry-run");
	if (rc == 0)
		return 0;
	return err_hint(e, "the data is restored, and another restore would "
	                "discard new writes; fix the cause, then %s",
	                r->session.c.unmanaged ? "take a snapshot on that host"
	                : "run 'lifeboat cluster up' and take a snapshot");
}

static int restore(struct recovery *r, const struct settings *s, struct err *e)
{
	if (s->abort)
		return abort_restore(r, e);
	r->task = recovery_decide(r, 0);
	if (r->task == RECOVERY_KEEP_FIRST || r->task == RECOVERY_UNDO_FIRST) {
		if (unify_hosts(r, e) < 0)
			return -1;
		r->task = RECOVERY_NEW;
	}
	if ((r->task == RECOVERY_NEW ? begin(r, s->snapshot, e)
	                             : resume(r, s->snapshot, e)) < 0)
		return -1;
	reporter_step(&r->session.events, "etcd");
	/* Clients may have written to the data of an earlier run, so only the
	 * operator may roll that back. */
	if (recovery_switch(r, e) < 0)
		return r->task != RECOVERY_NEW || recovery_rebuilds_unmanaged(r)
		       ? hint_at_resume(r, e) : roll_back_failed(r, e);
	reporter_step(&r->session.events, "control plane and nodes");
	if (recovery_restart(r, e) < 0 ||
	    recovery_restart_new_hosts(r, e) < 0 ||
	    (r->session.c.unmanaged && recovery_unmanaged_finish(r, e) < 0))
		return hint_at_resume(r, e);
	if (!recovery_rebuilds_unmanaged(r))
		return finish(r, s, e);
	return recovery_switch_keep(r, e) < 0 ? hint_at_resume(r, e) : 0;
}

/* ---- a dry run ---- */

/* Staging would discard or complete the work of an interrupted command.  Even
 * data that is only staged counts: that restore may have stopped the control
 * plane, and --abort finds it by this data. */
static int check_nothing_pending(const struct recovery *r, struct err *e)
{
	if (r->id[0] != '\0' && (strstr(r->id, DRY_RUN_SUFFIX) == NULL ||
	                         recovery_decide(r, 0) != RECOVERY_NEW))
		return err_set(e, ERR_BUSY, "the restore '%s' is unfinished: "
		               "run it again%s", r->id, or_abort(r));
	for (size_t i = 0; i < r->session.c.count; i++)
		if (r->of[i].half_replaced)
			return err_set(e, ERR_BUSY, "%s: a member replacement "
			               "was interrupted; run 'lifeboat member "
			               "replace' again to complete it",
			               r->session.c.nodes[i].address);
	return 0;
}

/* Runs instead of restore(), so that no option leads to a step that stops a
 * service or moves data. */
static int dry_run(struct recovery *r, const struct settings *s, struct err *e)
{
	if (s->abort)
		return is_only_stopped(r) ? 0 : check_rollback(r, e);
	if (check_nothing_pending(r, e) < 0 || begin(r, s->snapshot, e) < 0)
		return -1;
	recovery_stage_drop(r);
	return fleet_failure(&r->session.fleet, CONFIG_ETCD, e);
}

/* ---- the result ---- */

static void print_result(const struct recovery *r, const struct settings *s)
{
	if (r->session.events.json)
		reporter_end(&r->session.events, s->dry_run ? "dry run" : NULL,
		             s->abort && !s->dry_run ? "undone" : "done");
	else if (s->abort && is_only_stopped(r))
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
		(void)printf("ready to rebuild the cluster at revision %llu; "
		             "no host was changed\n",
		             (unsigned long long)r->revision);
	else if (recovery_rebuilds_unmanaged(r))
		(void)printf("the cluster is rebuilt from revision %llu; a "
		             "kubeconfig is in " KUBEADM_DIR "admin.conf on "
		             "%s\n", (unsigned long long)r->revision,
		             r->session.c.nodes[0].address);
	else if (s->dry_run)
		(void)printf("ready to restore revision %llu; no service was "
		             "stopped. The restore makes the API unavailable "
		             "for about 30 seconds.\n",
		             (unsigned long long)r->revision);
	else
		(void)printf("the cluster is restored to revision %llu%s\n",
		             (unsigned long long)r->revision, rebuilds(r) ? ""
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
	return session_log_in(&r->session, path, e);
}

static int rebuild_unmanaged(struct rebuild *b, const struct fleet_options *o,
                             struct err *e)
{
	if (rebuild_open(b, o, e) < 0 ||
	    (!b->resumes && rebuild_plan(b, e) < 0))
		return -1;
	if (b->s->dry_run)
		return 0;
	if (rebuild_discover(b, e) < 0 ||
	    (b->committed ? resume(b->r, b->s->snapshot, e)
	                  : restore(b->r, b->s, e)) < 0)
		return -1;
	return rebuild_finish(b, e);
}

static int run_on_hosts(struct recovery *r, const struct settings *s,
                        struct lock *lock, struct err *e)
{
	const struct fleet_options o = {
		.stop = interrupt_by_signal(),
		.accept_new = s->accept_new_hosts,
		.changes = 1,
	};

	if (rebuilds(r) && s->ssh != NULL) {
		struct rebuild b = { .r = r, .s = s };
		const int rc = rebuild_unmanaged(&b, &o, e);

		node_host_clear(&b.hosts);
		return rc;
	}
	if (open_cluster(r, s, &o, lock, e) < 0)
		return -1;
	return s->dry_run ? dry_run(r, s, e) : restore(r, s, e);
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
	r.accept_missing_keys = s->accept_missing_keys;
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
