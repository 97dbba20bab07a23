/* keys.c - choose the states that `undelete` and `revert` compare for plain
 * etcd keys. */
#include "restore/keys/keys.h"

#include "backup/datadir/database_open.h"
#include "restore/deletions/accident_list.h"
#include "restore/keys/keys_apply.h"
#include "restore/keys/keys_deleted.h"
#include "restore/keys/keys_print.h"
#include "restore/objects/records.h"
#include "util/base/shown.h"

struct keys {
	enum keys_command command;
	struct keys_args args;
	const struct query_flags *s;
	const struct undo_flags *undo;
	/* The state to return to, and the end of the period or else B. */
	struct database before, after;
	struct keys_history history;    /* if no state is given */
	struct keys_deleted found;
	struct keyspace deleted;
	struct keys_etcd etcd;
	struct keys_plan plan;
};

/* ---- keys or objects? ---- */

static int fail_empty(const struct keys *j, const char *where, struct err *e)
{
	const struct keys_args *a = &j->args;

	if (a->q.given > 0 && (a->may_be_kind || a->may_be_backup))
		return KEYS_OBJECTS;
	(void)err_set(e, ERR_MISSING, "%s no etcd key %s '%.200s'", where,
	              j->undo->exact ? "named" : "that starts with",
	              SHOWN_NAME(a->prefix));
	if (a->is_certain || a->q.given == a->backups)
		return -1;
	return err_hint(e, "no snapshot has this path either");
}

/* After a snapshot, a prefix of `undelete` may select Kubernetes objects. */
static int check_plain(const struct keys *j, const struct keyspace *v,
                       size_t *out_count, struct err *e)
{
	*out_count = 0;
	for (size_t i = 0; i < v->count; i++) {
		const struct record r = records_at(v, i);

		if (!keys_args_selects(&j->args, &r))
			continue;
		if (!keys_args_is_kubernetes(&r))
			++*out_count;
		else if (j->command == KEYS_UNDELETE && !j->args.is_certain &&
		         j->args.q.given > 0)
			return KEYS_OBJECTS;
		else
			return keys_args_refuse(&r, e);
	}
	return 0;
}

/* The other command reports a location that cannot be listed. */
static bool is_of_kubernetes(struct backup_set *set)
{
	struct err ignored = ERR_INIT;

	if (set == NULL || backup_set_list(set, &ignored) < 0)
		return false;
	for (size_t i = 0; i < set->snapshots.count; i++)
		if (set->snapshots.entries[i].kube_uid_crc != 0)
			return true;
	return false;
}

static void announce(const struct keys *j)
{
	if (j->args.may_be_kind)
		notice_send(print_notice, "reading '%.200s' as an etcd key; "
		            "for a Kubernetes object, add -n NAMESPACE",
		            SHOWN_NAME(j->args.prefix));
}

/* ---- a given state ---- */

static int open_state(struct keys *j, struct database *d,
                      const struct backup_ref *ref, struct pitr target,
                      struct err *e)
{
	const struct keyspace_options o =
		keys_args_view(&j->args, target.revision);

	d->in.identity = j->s->backups.identity;
	d->in.target = target;
	if (database_open(d, ref, &o, print_notice, e) < 0)
		return -1;
	return database_check(d, e);
}

static int open_end(struct keys *j, struct pitr end, struct err *e)
{
	if (open_state(j, &j->after, &j->args.q.refs[0], end, e) < 0)
		return -1;
	j->plan.after = &j->after.view;
	if (j->after.view.revision >= j->before.view.revision)
		return 0;
	return err_set(e, ERR_USAGE, "the period ends at revision %" PRIu64
	               ", before its start at %" PRIu64, j->after.view.revision,
	               j->before.view.revision);
}

static int compare(struct keys *j, struct err *e)
{
	const struct query_args *q = &j->args.q;

	if (q->given < 2) {
		if (keys_etcd_open(&j->etcd, j->s, &j->undo->etcd, e) < 0)
			return -1;
		return keys_plan_live(&j->plan, &j->etcd, e);
	}
	if (j->undo->apply)
		return err_set(e, ERR_REFUSED, "--apply compares with the live "
		               "etcd; omit the second snapshot");
	if (open_state(j, &j->after, &q->refs[1], (struct pitr){}, e) < 0)
		return -1;
	return keys_plan_stored(&j->plan, &j->after.view, e);
}

static int restore_state(struct keys *j, struct err *e)
{
	const struct query_flags *s = j->s;
	struct pitr start = s->target;
	struct pitr end = {
		.at = j->undo->until, .revision = j->undo->to_revision,
		.timeline = s->target.timeline,
	};
	char times[2][CLOCK_TEXT];
	size_t count;
	int rc;

	if (pitr_fix_time(&start, times[0], e) < 0 ||
	    pitr_fix_time(&end, times[1], e) < 0 ||
	    open_state(j, &j->before, &j->args.q.refs[0], start, e) < 0)
		return -1;
	rc = check_plain(j, &j->before.view, &count, e);
	if (rc != 0)
		return rc;
	if (count == 0 && !j->undo->prune)
		return fail_empty(j, "the selected state has", e);
	announce(j);
	j->plan.before = &j->before.view;
	if ((pitr_is_asked(&end) && open_end(j, end, e) < 0) ||
	    compare(j, e) < 0 || database_done(&j->before, e) < 0)
		return -1;
	return keys_apply_run(&j->plan, &j->etcd,
	                      keys_history_cluster_id(&j->before), e);
}

/* ---- no state is given ---- */

static int list_versions(struct keys *j, struct err *e)
{
	if (keys_history_previous(&j->history, e) < 0)
		return -1;
	if (j->history.count == 0)
		return fail_empty(j, "the newest backups have", e);
	announce(j);
	return keys_print_versions(&j->history, e);
}

static int list_accidents(struct keys *j, struct err *e)
{
	AUTO(buf_close) struct buf command = BUF_INIT(BUF_MAX_TEXT);

	announce(j);
	keys_args_command(&j->args, "undelete", &command);
	return accident_list_print(&j->found.choice, &j->history.log,
	                           j->history.since_ms, &command, e);
}

/* `remaining` selected keys are in the newest backup, and etcd may have lost
 * some of them since. */
static int restore_deleted(struct keys *j, size_t remaining, struct err *e)
{
	size_t count;
	int rc;

	j->plan.before = &j->history.newest.view;
	if ((remaining > 0 && !j->undo->list && compare(j, e) < 0) ||
	    keys_deleted_search(&j->found, &j->history, &j->plan, e) < 0)
		return -1;
	keys_plan_close(&j->plan);
	keys_etcd_close(&j->etcd);
	if (j->undo->list)
		return list_accidents(j, e);
	if (keys_deleted_choose(&j->found, &j->deleted, e) < 0)
		return -1;
	rc = check_plain(j, &j->deleted, &count, e);
	if (rc != 0)
		return rc;
	if (count + remaining == 0)
		return fail_empty(j, "the backups have", e);
	if (count == 0)
		return err_set(e, ERR_MISSING, "the backups show no deletion "
		               "of these keys, except for keys with a lease");
	announce(j);
	j->plan.before = &j->deleted;
	if (compare(j, e) < 0 ||
	    keys_apply_run(&j->plan, &j->etcd, j->history.cluster_id, e) < 0)
		return accident_choice_hint(&j->found.choice, e);
	return 0;
}

static int search(struct keys *j, struct err *e)
{
	size_t count;
	int rc;

	if (j->command == KEYS_REVERT && (j->undo->apply || j->undo->until !=
	                                  NULL || j->undo->to_revision != 0))
		return err_set(e, ERR_USAGE, "'revert' needs --at TIME, "
		               "--revision N or a snapshot to return to");
	if (keys_history_open(&j->history, &j->args, e) < 0)
		return -1;
	rc = check_plain(j, &j->history.state->view, &count, e);
	if (rc != 0)
		return rc;
	return j->command == KEYS_REVERT ? list_versions(j, e)
	                                 : restore_deleted(j, count, e);
}

/* ---- the command ---- */

static bool has_state(const struct keys *j)
{
	const struct query_args *q = &j->args.q;

	if (query_flags_has_pitr(j->s) || q->given > 1)
		return true;
	if (j->command == KEYS_UNDELETE)
		return q->refs[0].kind != BACKUP_NEWEST;
	return q->given > 0 && !q->refs[0].is_location;
}

static int run(struct keys *j, struct err *e)
{
	struct keys_args *a = &j->args;

	if (keys_args_check(j->s, true, e) < 0)
		return -1;
	if (j->undo->yes && !j->undo->apply)
		return err_set(e, ERR_USAGE, "--yes requires --apply");
	if (j->command == KEYS_UNDELETE && j->undo->to_revision != 0)
		return err_set(e, ERR_USAGE, "--to-revision does not apply to "
		               "deleted keys; use 'lifeboat revert'");
	if (query_args_locate(&a->q, e) < 0)
		return a->is_certain || e->kind != ERR_MISSING ? -1
		                                               : KEYS_OBJECTS;
	a->has_kubernetes = is_of_kubernetes(a->q.refs[0].set);
	if (a->may_be_kind && a->q.given > 0 && a->has_kubernetes)
		return KEYS_OBJECTS;
	if (j->command == KEYS_UNDELETE &&
	    undo_flags_check_search(j->s->cli, !has_state(j), e) < 0)
		return -1;
	return has_state(j) ? restore_state(j, e) : search(j, e);
}

int keys_handle(enum keys_command command, const struct query_flags *s,
                const struct undo_flags *undo, struct err *e)
{
	const bool undeletes = command == KEYS_UNDELETE;
	struct keys j = {
		.command = command, .s = &j.args.q.s, .undo = undo,
		.deleted = KEYSPACE_INIT,
		.before = DATABASE_INIT, .after = DATABASE_INIT,
		.plan = { .args = &j.args, .only_creates = undeletes },
	};
	int rc;

	if (!keys_args_split(&j.args, s, undo, undeletes ? 2 : 1,
	                     s->cli->n_args, s->cli->args))
		return keys_args_check(s, false, e) < 0 ? -1 : KEYS_OBJECTS;
	rc = run(&j, e);
	keys_plan_close(&j.plan);
	keys_etcd_close(&j.etcd);
	keyspace_close(&j.deleted);
	keys_deleted_close(&j.found);
	keys_history_close(&j.history);
	database_close(&j.before);
	database_close(&j.after);
	locator_close(&j.args.q.locator);
	if (rc == KEYS_OBJECTS)
		*e = (struct err)ERR_INIT;      /* the other command retries */
	return rc;
}
