/* revert.c - `revert`: undo changes in a running cluster. */
#include "restore/cmd/commands.h"

#include <stdio.h>

#include "restore/keys/keys.h"
#include "restore/objects/query_each.h"
#include "restore/revert/revert.h"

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

/* ---- without a point in time ---- */

static bool has_start(const struct query_args *q)
{
	return settings_has_pitr(&q->s) ||
	       (q->given > 0 && !q->refs[0].is_location);
}

static int check_listing(const struct settings *s, struct err *e)
{
	if (!s->apply && s->until == NULL && s->to_revision == 0 &&
	    s->labels == NULL)
		return 0;
	(void)err_set(e, ERR_USAGE, "'revert' needs --at TIME, --revision N or "
	              "a snapshot to return to");
	return err_hint(e, "to list the versions, give only KIND/NAME and -n");
}

/* A whole namespace has too many changes to show their fields. */
static int list_versions(const struct query_args *q, int argc, char **argv)
{
	struct settings s = q->s;
	int code;

	s.patch = q->argc > 0;
	code = restore_cmd_log(&s, argc, argv);
	(void)fflush(stdout);
	if (code == 0)
		print_notice("hint: to return to a version, add --revision "
		             "with its revision; to undo a change, use the "
		             "revision before it");
	return code;
}

/* ---- the command ---- */

/* Add one selection to the plan in `s->shared`, or list its versions. */
static int add_selection(const struct settings *s, int argc, char **argv)
{
	struct revert_plan *plan = s->shared;
	struct err e = ERR_INIT;
	struct query_args q;
	int rc, code = 0;

	query_args_split(&q, s, 1, argc, argv);
	q.needs_cluster = q.given > 0 || settings_has_pitr(s);
	if (!s->other_cluster)
		live_cluster_select_prefix(&plan->cluster, &q.prefix);
	rc = check_selection(&q, &e);
	if (rc == 0 && q.needs_cluster)
		rc = query_args_locate(&q, &e);
	if (rc == 0 && has_start(&q))
		rc = revert_add(plan, &q, &e);
	else if (rc == 0 && (rc = check_listing(s, &e)) == 0)
		code = list_versions(&q, argc, argv);
	rc = query_args_finish(&q, rc, &e);
	return rc != 0 ? rc : code;
}

/* All selections form one plan, so that a conflict in one stops them all. */
static int revert_objects(const struct settings *given, int argc, char **argv)
{
	struct pitr start = settings_pitr(given), end = { .at = given->until };
	struct revert_plan plan = { .steps = NULL };
	char at[TIME_PARSE_TEXT], until[TIME_PARSE_TEXT];
	struct settings s = *given;
	struct err e = ERR_INIT;
	int code;

	/* A relative time must not move between the selections. */
	if (pitr_fix_time(&start, at, &e) < 0 ||
	    pitr_fix_time(&end, until, &e) < 0)
		return restore_fail(&e);
	s.at = start.at == at ? at : s.at;
	s.until = end.at == until ? until : s.until;
	s.shared = &plan;
	code = query_each_run(&s, argc, argv, add_selection);
	if (code == 0 && plan.s.cli != NULL && revert_run(&plan, &e) < 0)
		code = restore_fail(&e);
	revert_plan_clear(&plan);
	return code;
}

int restore_cmd_revert(void *config, int argc, char **argv)
{
	int code;

	if (keys_handle(KEYS_REVERT, config, argc, argv, &code))
		return code;
	return revert_objects(config, argc, argv);
}
