/* recovery_task.c - the order of the steps in a restore, a rollback and a dry
 * run. */

#include "restore/cluster/rebuild_guard.h"
#include "util/base/interrupt.h"

/* Appended to the ID under which a dry run stages data. */
#define DRY_RUN_SUFFIX "-dry"

/* ---- rollback ---- */

/* The end of a hint, which offers --abort only if it would be accepted. */
static const char *or_abort(const struct recovery *r)
{
	return r->committed || r->command != RECOVERY_CLUSTER ? ""
	       : ", or roll it back with --abort";
}

/* Move the old data back on every host, continuing past hosts that fail. */
static int roll_back(struct recovery *r, struct err *e)
{
	int rc;

	reporter_step(&r->session.events, "back to the old data");
	r->task = recovery_decide(r, true);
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
bool recovery_task_only_starts(const struct recovery *r)
{
	return r->session.c.unmanaged && r->id[0] == '\0' &&
	       unmanaged_was_stopped(&r->unmanaged);
}

/* Only the etcd hosts record an unfinished rollback, so a second run does not
 * find one that failed elsewhere. */
static int abort_restore(struct recovery *r, struct err *e)
{
	if (recovery_task_only_starts(r))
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
	if (!err_is_same(&why, e))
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
	if (!r->session.c.unmanaged && r->new_hosts == r->session.fleet.count &&
	    rebuild_guard_managed(r, e) < 0)
		return -1;
	if (!r->compared_files && !recovery_rebuilds_unmanaged(r))
		recovery_changes_report(r);
	recovery_source_keep_upload(r);
	if (r->session.dry_run)
		(void)snprintf(r->id + strlen(r->id),
		               sizeof(r->id) - strlen(r->id), DRY_RUN_SUFFIX);
	if (recovery_files_stage(r, e) < 0 ||
	    recovery_stage_new_hosts(r, e) < 0)
		return -1;
	reporter_step(&r->session.events, "new data");
	if (recovery_stage(r, e) < 0)
		return -1;
	return r->compared_files ? recovery_survivor_check_idle(r, e) : 0;
}

static int begin(struct recovery *r, const char *snapshot, struct err *e)
{
	/* An earlier restore may have stopped services, even if only one host
	 * still has its data. Once that is dropped, --abort no longer starts
	 * them. */
	bool may_be_stopped = r->id[0] != '\0' &&
	                      strstr(r->id, DRY_RUN_SUFFIX) == NULL;

	recovery_stage_drop(r);         /* left by an interrupted run */
	r->committed = false;
	if (fleet_failure(&r->session.fleet, CONFIG_ETCD, e) == 0 &&
	    prepare(r, snapshot, e) == 0)
		return 0;
	*interrupt_by_signal() = 0;     /* as in roll_back_failed() */
	fleet_clear_errors(&r->session.fleet);
	recovery_stage_drop(r);
	if (recovery_rebuilds_unmanaged(r))
		return r->rehearses ? -1 : err_hint(e, RECOVERY_REBUILD_HINT);
	if (r->command == RECOVERY_ADDRESSES)
		return err_hint(e, "the old data is unchanged");
	if (r->session.c.unmanaged && unmanaged_was_stopped(&r->unmanaged))
		return err_hint(e, "the old data is unchanged, and the "
		                "components that were already stopped stay "
		                "so; unless you stopped them yourself, "
		                "'lifeboat restore cluster --abort' starts "
		                "them");
	if (may_be_stopped && !r->session.c.unmanaged)
		return err_hint(e, "the old data is unchanged, but an "
		                "interrupted restore may have stopped "
		                "services: restore again, or run 'lifeboat "
		                "cluster up' to start them");
	return err_hint(e, "no service was stopped");
}

/* A destination's newest state changes once the new daemons write to it. */
static bool names_data(const struct recovery *r, const char *snapshot)
{
	if (recovery_rebuilds_unmanaged(r))
		return recovery_source_is_open(r) ||
		       (recovery_has_target(r) && !r->repeats);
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

int recovery_task_resume(struct recovery *r, const char *snapshot,
                         struct err *e)
{
	const char *wanted, *data;
	char id[sizeof(r->id)];

	STR_COPY(id, r->id);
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
	STR_COPY(r->id, id);
	return 0;
}

/* Some hosts are not part of the interrupted restore, because they were rolled
 * back or added to cluster.yml later. Bring the other hosts to a common state
 * first. */
static int unify_hosts(struct recovery *r, struct err *e)
{
	const bool keeps = r->task == RECOVERY_KEEP_FIRST;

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
	if (r->rehearses)
		return -1;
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
static int finish(struct recovery *r, const struct recovery_flags *s,
                  struct err *e)
{
	const int rc = run_last_steps(r, e);
	struct err why = ERR_INIT;

	if (rc < 0 && e->kind == ERR_STOPPED)
		return hint_at_resume(r, e);
	recovery_files_advise(r);
	if (r->command == RECOVERY_CLUSTER)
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

int recovery_task_run(struct recovery *r, const struct recovery_flags *s,
                      struct err *e)
{
	if (s->abort)
		return abort_restore(r, e);
	r->task = recovery_decide(r, false);
	if (r->task == RECOVERY_KEEP_FIRST || r->task == RECOVERY_UNDO_FIRST) {
		if (unify_hosts(r, e) < 0)
			return -1;
		r->task = RECOVERY_NEW;
	}
	if ((r->task == RECOVERY_NEW ? begin(r, s->snapshot, e)
	     : recovery_task_resume(r, s->snapshot, e)) < 0)
		return -1;
	reporter_step(&r->session.events, "etcd");
	/* Clients may have written to the data of an earlier run, so only the
	 * operator may roll that back. */
	if (recovery_switch(r, e) < 0)
		return r->task != RECOVERY_NEW ||
		       r->command == RECOVERY_ADDRESSES ||
		       recovery_rebuilds_unmanaged(r)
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
	                         recovery_decide(r, false) != RECOVERY_NEW))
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

/* This is a separate path, so that no option leads to a step that stops a
 * service or moves data. */
int recovery_task_dry_run(struct recovery *r, const struct recovery_flags *s,
                          struct err *e)
{
	if (s->abort)
		return recovery_task_only_starts(r) ? 0 : check_rollback(r, e);
	if (check_nothing_pending(r, e) < 0 || begin(r, s->snapshot, e) < 0)
		return -1;
	recovery_stage_drop(r);
	return fleet_failure(&r->session.fleet, CONFIG_ETCD, e);
}
