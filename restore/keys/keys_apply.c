/* keys_apply.c - the steps from a plan for plain keys to its result. */
#include "restore/keys/keys_apply.h"

#include "backup/datadir/database_open.h"
#include "restore/apply/apply.h"
#include "restore/keys/keys_print.h"
#include "util/base/clock.h"
#include "util/base/interrupt.h"
#include "util/files/atomic_file.h"
#include "util/files/file.h"

enum { KEYS_SAVE_NAME = 96 };

/* If the newest backup is unreadable, all values are saved.  The directory of a
 * single file is no location that the user has chosen. */
static bool open_newest(const struct keys_args *a, struct database *d)
{
	const struct keyspace_options o = keys_args_view(a, 0);
	struct backup_ref ref = a->q.refs[0];
	struct err ignored = ERR_INIT;

	if (ref.kind == BACKUP_FILE)
		return false;
	ref = backup_ref_in(ref.set, NULL);
	ref.set->announces = false;
	d->in.identity = a->q.s.backups.identity;
	return database_open(d, &ref, &o, database_no_notice, &ignored) == 0 &&
	       database_done(d, &ignored) == 0;
}

static bool is_recorded(const struct keyspace *newest, const struct record *r)
{
	struct record stored;

	if (newest == NULL)
		return false;
	stored = keys_plan_find(newest, r);
	return keys_plan_is_same(&stored, r);
}

static int write_record(struct atomic_file *f, const struct record *r,
                        struct err *e)
{
	AUTO(file_wipe) struct buf line = BUF_INIT(BUF_MAX_STATE);
	struct jsonout o = JSONOUT_INIT(&line, 0);

	jsonout_object(&o, NULL);
	keys_print_json_key(&o, r);
	keys_print_base64(&o, "valueBase64", r->value, r->value_len);
	jsonout_i64(&o, "modRevision", r->mod_revision);
	jsonout_end(&o);
	buf_puts(&line, "\n");
	if (buf_check(&line, e) < 0)
		return -1;
	return atomic_file_write(f, line.data, line.len, e);
}

static int write_all(const struct keys_plan *p, const struct keyspace *newest,
                     struct atomic_file *f, char *name, struct err *e)
{
	char time[CLOCK_TEXT];

	clock_format_compact(clock_wall_ns(), time);
	for (size_t i = 0; i < p->count; i++) {
		const struct keys_plan_step *s = &p->steps[i];

		if (!keys_plan_is_write(s) || s->action == KEYS_PLAN_CREATE ||
		    is_recorded(newest, &s->live))
			continue;
		if (name[0] == '\0') {
			(void)snprintf(name, KEYS_SAVE_NAME,
			               "lifeboat-revert-%s-%ld.jsonl", time,
			               (long)getpid());
			if (atomic_file_open(f, ".", name, 0600, e) < 0)
				return -1;
		}
		if (write_record(f, &s->live, e) < 0)
			return -1;
	}
	return name[0] != '\0' ? atomic_file_publish_as(f, name, e) : 0;
}

/* Write each value that the plan overwrites or deletes, and that the newest
 * backup lacks, to a new file with mode 0600 in the current directory.  Each
 * line is a JSON object.  `out_name` is "" if there is no such value. */
static int save_unrecorded(const struct keys_plan *p,
                           char out_name[KEYS_SAVE_NAME], struct err *e)
{
	AUTO(database_close) struct database newest = DATABASE_INIT;
	AUTO(atomic_file_close) struct atomic_file f = ATOMIC_FILE_INIT;

	out_name[0] = '\0';
	if (p->counts[KEYS_PLAN_UPDATE] + p->counts[KEYS_PLAN_DELETE] == 0)
		return 0;
	if (write_all(p, open_newest(p->args, &newest) ? &newest.view : NULL,
	              &f, out_name, e) == 0)
		return 0;
	out_name[0] = '\0';
	(void)err_wrap(e, "cannot save the live values that no backup has");
	return err_hint(e, "nothing was changed; run the command in a writable "
	                "directory");
}

struct application {
	const struct undo_flags *s;
	const struct keys_etcd *etcd;
	struct keys_plan *plan;
	struct keys_write write;
	FILE *out;                      /* for text */
	char saved[KEYS_SAVE_NAME];
	struct buf undo;
};

static bool writes(const struct undo_flags *s)
{
	return s->apply && !s->dry_run;
}

/* ---- before the first write ---- */

static int check_etcd(struct application *j, uint64_t cluster_id, struct err *e)
{
	const struct keys_plan *p = j->plan;
	struct err why = ERR_INIT;

	if (!j->s->other_cluster &&
	    keys_etcd_check_identity(j->etcd, cluster_id, p->before->revision,
	                             &why) < 0) {
		/* A plan without --apply is useful for another cluster too. */
		if (j->s->apply)
			return err_copy(e, &why);
		notice_send(print_notice, "warning: %s", ERR_TEXT(&why));
	}
	if (keys_plan_writes(p) == 0)
		return 0;
	if (j->s->apply &&
	    keys_etcd_check_members(j->etcd, p->counts[KEYS_PLAN_CREATE] +
	                            p->counts[KEYS_PLAN_UPDATE], p->put_bytes,
	                            e) < 0)
		return -1;
	return keys_write_prepare(&j->write, e);
}

static bool has_new_lease(const struct keys_plan *p)
{
	for (size_t i = 0; i < p->count; i++)
		if (p->steps[i].action == KEYS_PLAN_LEASED &&
		    p->steps[i].wanted.mod_revision != 0 &&
		    p->steps[i].wanted.lease == 0)
			return true;
	return false;
}

static int show_plan(const struct application *j, struct err *e)
{
	const size_t planned = j->write.planned;

	if (j->etcd->client != NULL)
		(void)fprintf(j->out, "etcd at %s, cluster %" PRIx64 ", "
		              "revision %" PRIu64 "\n",
		              etcd_client_url(j->etcd->client, 0),
		              j->etcd->cluster_id, j->etcd->revision);
	if (keys_print_plan(j->plan, j->out, e) < 0)
		return -1;
	if (planned == 1)
		(void)fprintf(j->out, "the change is one atomic transaction\n");
	else if (planned > 1)
		(void)fprintf(j->out, "the change is not atomic: it takes %zu "
		              "transactions, and clients see each of them\n",
		              planned);
	else if (j->plan->count == 0 && j->plan->only_creates)
		(void)fprintf(j->out, "nothing is missing\n");
	else if (keys_plan_writes(j->plan) == 0)
		(void)fprintf(j->out, "nothing to write\n");
	if (j->plan->counts[KEYS_PLAN_DIFFERS] > 0)
		(void)fprintf(j->out, "'lifeboat revert' also overwrites keys "
		              "that exist\n");
	if (has_new_lease(j->plan))
		(void)fprintf(j->out, "to restore a key that had no lease "
		              "before, delete it and run the command again\n");
	return fflush(j->out) == 0 ? 0 : err_sys(e, "cannot print the plan");
}

static int check_conflicts(const struct application *j, struct err *e)
{
	const size_t count = j->plan->counts[KEYS_PLAN_CONFLICT];

	if (count == 0 || j->s->skip_conflicts)
		return 0;
	(void)err_set(e, ERR_REFUSED, "%zu of the keys were changed again "
	              "after the period; nothing was changed", count);
	return err_hint(e, "add --skip-conflicts to revert only the others, or "
	                "omit the end of the period to overwrite them");
}

/* ---- the result ---- */

/* The command that undoes the revisions would undo their writes too. */
static bool is_interleaved(const struct keys_write *w)
{
	return w->last - w->first >= w->committed;
}

static int format_undo(struct application *j, struct err *e)
{
	const struct keys_write *w = &j->write;

	keys_args_command(j->plan->args, "revert", &j->undo);
	buf_printf(&j->undo, " --revision %" PRIu64 " --to-revision %" PRIu64
	           "%s%s", w->first - 1, w->last,
	           w->created > 0 ? " --prune" : "",
	           is_interleaved(w) ? "" : " --apply");
	return buf_check(&j->undo, e);
}

static void summarize(const struct application *j, size_t planned_keys,
                      size_t planned_conflicts)
{
	const struct keys_write *w = &j->write;
	size_t done = 0;

	for (size_t i = 0; i < j->plan->count; i++)
		done += j->plan->steps[i].is_done;
	if (j->plan->counts[KEYS_PLAN_CONFLICT] > planned_conflicts)
		keys_print_action(j->plan, KEYS_PLAN_CONFLICT, j->out);
	if (j->undo.len > 0)
		(void)fprintf(j->out, "to undo this, once the change log or a "
		              "new snapshot has revision %" PRIu64 ":\n  %s\n",
		              w->last, j->undo.data);
	if (j->undo.len > 0 && is_interleaved(w))
		(void)fprintf(j->out, "that also undoes what other clients "
		              "wrote between these revisions; review the whole "
		              "plan with --json before you add --apply\n");
	(void)fprintf(j->out, "%s %zu of %zu keys\n",
	              j->plan->only_creates ? "restored" : "reverted", done,
	              planned_keys);
}

static int write_keys(struct application *j, struct err *e)
{
	const size_t keys = keys_plan_writes(j->plan);
	const size_t conflicts = j->plan->counts[KEYS_PLAN_CONFLICT];
	struct err why = ERR_INIT;
	int rc;

	if (save_unrecorded(j->plan, j->saved, e) < 0)
		return -1;
	if (j->saved[0] != '\0')
		(void)fprintf(j->out, "saved the live values that no backup "
		              "has to %s\n", j->saved);
	(void)fflush(j->out);           /* the exit checks the stream */
	(void)interrupt_by_signal();
	rc = keys_write_run(&j->write, e);
	if (j->write.committed > 0 && format_undo(j, &why) < 0) {
		notice_send(print_notice, "warning: cannot show the command "
		            "that undoes this: %s", ERR_TEXT(&why));
		buf_clear(&j->undo);
	}
	summarize(j, keys, conflicts);
	if (rc == 0)
		return 0;
	return err_hint(e, "run the same command again for a plan of what is "
	                "left");
}

static int run(struct application *j, uint64_t cluster_id, struct err *e)
{
	const struct undo_flags *s = j->s;

	if (j->etcd->client != NULL && check_etcd(j, cluster_id, e) < 0)
		return -1;
	if ((!j->plan->args->q.s.json || (writes(s) && !s->yes)) &&
	    show_plan(j, e) < 0)
		return -1;
	keys_print_neighbours(j->plan);
	if (check_conflicts(j, e) < 0)
		return -1;
	if (keys_plan_writes(j->plan) == 0)
		return 0;
	if (!s->apply)
		notice_send(print_notice, "nothing was changed; to write the "
		            "keys, %s --apply", j->etcd->client != NULL
		            ? "add" : "replace the second snapshot with");
	if (!writes(s))
		return 0;
	if (!s->yes && apply_confirm(e) < 0)
		return -1;
	return write_keys(j, e);
}

int keys_apply_run(struct keys_plan *p, const struct keys_etcd *etcd,
                   uint64_t cluster_id, struct err *e)
{
	const struct undo_flags *s = &p->args->q.undo;
	const bool json = p->args->q.s.json;
	struct application j = {
		.s = s, .etcd = etcd, .plan = p,
		.write = { .plan = p, .client = etcd->client,
		           .plan_revision = (int64_t)etcd->revision },
		.out = json ? stderr : stdout,
		.undo = BUF_INIT(BUF_MAX_TEXT),
	};
	struct err why = ERR_INIT;
	int rc = keys_plan_check_exclusions(p, e) < 0 ? -1
	        : run(&j, cluster_id, e);
	const char *saved = j.saved[0] != '\0' ? j.saved : NULL;
	const char *undo = j.undo.len > 0 ? j.undo.data : NULL;

	if (json && keys_print_json(&j.write, saved, undo, rc < 0 ? e : NULL,
	                            &why) < 0 && rc == 0) {
		*e = why;
		rc = -1;
	}
	buf_close(&j.undo);
	(void)fflush(stdout);           /* before the caller prints `e` */
	return rc;
}
