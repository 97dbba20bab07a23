/* revert.c - `revert`: undo changes in a running cluster. */

#include "restore/cmd/commands.h"
#include "restore/conf/query_flags.h"
#include "restore/conf/undo_flags.h"
#include "restore/keys/keys.h"
#include "restore/objects/query_each.h"
#include "restore/revert/revert.h"
#include "util/base/clock.h"

struct revert_flags {
	struct query_flags query;
	struct undo_flags undo;
};

static const struct cli_opt opts[] = {
	{ .name = "apply", CLI_FIELD(revert_flags, undo.apply),
	  .help = "carry out the plan after asking for confirmation" },
	{ .name = "until", CLI_FIELD(revert_flags, undo.until), .arg = "TIME",
	  .excludes = "to-revision",
	  .help = "undo only the changes up to this time, and keep later "
	  "ones" },
	{ .name = "to-revision", CLI_FIELD(revert_flags, undo.to_revision),
	  .arg = "N", .min = 1, .max = INT64_MAX,
	  .help = "undo only the changes up to and including this revision" },
	{ .name = "skip-conflicts",
	  CLI_FIELD(revert_flags, undo.skip_conflicts),
	  .help = "leave out each object that has a conflict, and revert the "
	  "others" },
	{ .name = "prune", CLI_FIELD(revert_flags, undo.prune),
	  .help = "also delete the selected etcd keys that were created "
	  "since" },
	{ CLI_GROUP(query_flags, revert_flags, query) },
	{ CLI_GROUP(undo_flags, revert_flags, undo) },
	{ .name = NULL },
};

static int check_selection(const struct query_args *q, struct err *e)
{
	struct selector pick;

	if (query_args_select(q, &pick, e) < 0)
		return -1;
	if (q->argc == 0 && pick.space == NULL && q->s.labels == NULL)
		return err_set(e, ERR_USAGE, "'revert' needs KIND/NAME, "
		               "-n NAMESPACE or -l LABELS");
	if (pick.prefix != NULL)
		return err_set(e, ERR_USAGE, "select Kubernetes objects as "
		               "KIND/NAME, not by their etcd key");
	return 0;
}

static bool has_start(const struct query_args *q)
{
	return query_flags_has_pitr(&q->s) ||
	       (q->given > 0 && !q->refs[0].is_location);
}

static int check_listing(const struct query_args *q, struct err *e)
{
	if (!q->undo.apply && q->undo.until == NULL &&
	    q->undo.to_revision == 0 && q->s.labels == NULL)
		return 0;
	(void)err_set(e, ERR_USAGE, "'revert' needs --at TIME, --revision N or "
	              "a snapshot to return to");
	return err_hint(e, "to list the versions, give only KIND/NAME and -n");
}

/* A whole namespace has too many changes to show their fields. */
static int list_versions(const struct query_args *q, int argc, char **argv,
                         struct err *e)
{
	const int code = log_show(&q->s, q->argc > 0, argc, argv, e);

	(void)fflush(stdout);
	if (code == 0)
		print_notice("hint: to return to a version, add --revision "
		             "with its revision; to undo a change, use the "
		             "revision before it");
	return code;
}

struct selections {
	struct undo_flags undo;
	struct revert_plan plan;
};

/* Add one selection to the plan, or list its versions. */
static int add_selection(const struct query_flags *s, int argc, char **argv,
                         void *arg)
{
	struct selections *all = arg;
	struct revert_plan *plan = &all->plan;
	struct err e = ERR_INIT;
	struct query_args q;
	int rc, code = 0;

	query_args_split(&q, s, 1, argc, argv);
	q.undo = all->undo;
	q.needs_cluster = q.given > 0 || query_flags_has_pitr(s);
	if (!q.undo.other_cluster)
		live_cluster_select_prefix(&plan->cluster, &q.prefix);
	rc = check_selection(&q, &e);
	if (rc == 0 && q.needs_cluster)
		rc = query_args_locate(&q, &e);
	if (rc == 0 && has_start(&q))
		rc = revert_add(plan, &q, &e);
	else if (rc == 0 && (rc = check_listing(&q, &e)) == 0)
		code = list_versions(&q, argc, argv, &e);
	rc = query_args_finish(&q, rc, &e);
	return rc != 0 ? rc : code;
}

/* All selections form one plan, so that a conflict in one stops them all. */
static int revert_objects(const struct revert_flags *f, int argc, char **argv,
                          struct err *e)
{
	struct selections all = { .undo = f->undo };
	struct pitr end = { .at = f->undo.until };
	char at[CLOCK_TEXT], until[CLOCK_TEXT];
	struct query_flags s = f->query;
	int code;

	/* A relative time must not move between the selections. */
	if (pitr_fix_time(&s.target, at, e) < 0 ||
	    pitr_fix_time(&end, until, e) < 0)
		return -1;
	if (end.at == until)
		all.undo.until = until;
	code = query_each_run(&s, argc, argv, add_selection, &all, e);
	if (code == 0 && all.plan.s.cli != NULL && revert_run(&all.plan, e) < 0)
		code = -1;
	revert_plan_clear(&all.plan);
	return code;
}

static int cmd_revert(struct cli *cli, struct err *e)
{
	struct revert_flags *f = cli->options;
	const int rc = keys_handle(KEYS_REVERT, &f->query, &f->undo, e);

	if (rc != KEYS_OBJECTS)
		return rc;
	return revert_objects(f, cli->n_args, cli->args, e);
}

const struct cli_cmd restore_cmd_revert = {
	.name = "revert", .args = "[SNAPSHOT] [KIND[/NAME]...|/KEY]",
	.max_args = -1, .similar = "undo rollback", .reads_backups = true,
	.help = "undo changes to objects in the live cluster",
	.example = "lifeboat revert secret/db -n shop\n"
	"lifeboat revert secret/db -n shop --at 14:30 --apply\n"
	"lifeboat revert -n shop --at 14:30 --until 14:35",
	.text = "The command undoes the changes that were made after the "
	"snapshot, --at or --revision. Without one of these, it lists the "
	"recorded versions of the selected objects. Without --apply, it only "
	"shows the plan.\n\n"
	"With --until or --to-revision, later changes are kept. A field that "
	"was changed again later is a conflict: nothing is written, and the "
	"exit code is 4.\n\n"
	"Objects are never created or deleted. The plan lists the objects and "
	"fields that are unsafe to revert, and leaves them unchanged. After "
	"--apply, the command that undoes the revert is printed.\n\n"
	UNDO_FLAGS_KEYS_TEXT,
	.opts = opts, .size = sizeof(struct revert_flags), .run = cmd_revert,
};
