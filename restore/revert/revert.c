/* revert.c - undo changes to Kubernetes objects in a running cluster. */
#include "restore/revert/revert.h"

#include "restore/apply/apply.h"
#include "restore/deletions/dependents.h"
#include "restore/objects/controller_owned.h"
#include "restore/revert/revert_advice.h"
#include "restore/revert/revert_report.h"
#include "restore/revert/revert_select.h"
#include "restore/revert/revert_write.h"
#include "util/base/interrupt.h"

/* This comes first, so that a wrong kubeconfig fails at once. */
static int connect_once(struct revert_plan *p, const struct query_args *q,
                        struct err *e)
{
	const struct undo_flags *s = &q->undo;

	if (p->s.cli != NULL)
		return 0;
	if (q->s.json && s->apply && !s->yes && !s->dry_run)
		return err_set(e, ERR_USAGE, "--json with --apply requires "
		               "--yes; to review the plan, omit --apply");
	if (live_cluster_open(&p->cluster, s->kubeconfig, s->context, e) < 0) {
		live_cluster_close(&p->cluster);
		p->cluster = (struct live_cluster){ .m = NULL };
		return -1;
	}
	p->cluster.manager = OWN_MANAGER_REVERT;
	p->s = q->s;
	p->flags = *s;
	/* The default from a cluster.yml lasts only as long as `s`. */
	if (s->kubeconfig != NULL &&
	    (p->flags.kubeconfig = strdup(s->kubeconfig)) == NULL)
		return err_nomem(e);
	return 0;
}

static int add_steps(struct revert_plan *p, struct revert_source *src,
                     struct err *e)
{
	const size_t first = p->count;
	const size_t pending = revert_plan_count(p, REVERT_PENDING);

	live_cluster_attach(&p->cluster, &src->m);
	if ((!p->flags.other_cluster &&
	     live_cluster_check_identity(&p->cluster, e) < 0) ||
	    dependents_exclude(&src->m, e) < 0 ||
	    revert_select_run(p, src, e) < 0 ||
	    database_done(&src->m.d, e) < 0 ||
	    (src->is_end_open && database_done(&src->end, e) < 0))
		return -1;
	if (!p->flags.apply || p->flags.dry_run || p->flags.other_cluster ||
	    revert_plan_count(p, REVERT_PENDING) == pending ||
	    !revert_source_has_log(src))
		return 0;
	revert_source_find_live(src, p, first);
	return revert_advice_prepare_undo(p, src, e);
}

int revert_add(struct revert_plan *p, struct query_args *q, struct err *e)
{
	AUTO(revert_source_close) struct revert_source src = REVERT_SOURCE_INIT;
	int rc = -1;

	src.q = q;
	if (connect_once(p, q, e) == 0 && revert_source_open(&src, e) == 0)
		rc = add_steps(p, &src, e);
	p->cluster.m = NULL;
	return rc;
}

static size_t count_writes(const struct revert_plan *p)
{
	return revert_plan_count(p, REVERT_PENDING) +
	       revert_plan_count(p, REVERT_UNFINISHED);
}

static size_t count_blockers(const struct revert_plan *p)
{
	return revert_plan_count(p, REVERT_CONFLICT) +
	       revert_plan_count(p, REVERT_REJECTED);
}

/* Count the steps in this state that leave a change in place. */
static size_t count_withheld(const struct revert_plan *p,
                             enum revert_state state)
{
	size_t count = 0;

	for (size_t i = 0; i < p->count; i++)
		count += p->steps[i].state == state && p->steps[i].withheld > 0;
	return count;
}

/* A skipped object does not count if its controller was reverted. */
static size_t count_skipped(const struct revert_plan *p)
{
	size_t count = 0;

	for (size_t i = 0; i < p->count; i++) {
		const char *owner = json_text_at(
			controller_owned_owner(p->steps[i].live), "uid");
		bool counts = p->steps[i].state == REVERT_SKIPPED;

		for (size_t k = 0; counts && k < p->count; k++)
			counts = p->steps[k].state != REVERT_DONE ||
			        !json_is_text(p->steps[k].live, "metadata.uid",
			                      owner);
		count += counts;
	}
	return count;
}

/* A named object that cannot be reverted must not look like a success. */
static int check_named(const struct revert_plan *p, struct err *e)
{
	for (size_t i = 0; i < p->count; i++) {
		const struct revert_step *s = &p->steps[i];

		if (s->is_named &&
		    (s->state == REVERT_SKIPPED || s->state == REVERT_DELETED))
			return err_set(e, s->state == REVERT_DELETED
			               ? ERR_MISSING : ERR_REFUSED,
			               "%.150s cannot be reverted: %.250s; "
			               "nothing was changed", SHOWN_STEP(s),
			               s->why.text);
	}
	return 0;
}

/* --skip-conflicts does not apply if no named object would be left. */
static int check_blockers(const struct revert_plan *p, struct err *e)
{
	const size_t count = count_blockers(p);

	if (count == 0 || (p->flags.skip_conflicts &&
	                   (count < p->count || !p->steps[0].is_named)))
		return 0;
	(void)err_set(e, ERR_REFUSED, "%zu of the objects cannot be reverted, "
	              "because of a conflict or a rejected dry run; nothing "
	              "was changed", count);
	return err_hint(e, "%scorrect these objects by hand; an immutable "
	                "field changes only if you recreate the object",
	                count_writes(p) > 0 ? "add --skip-conflicts to revert "
	                "only the other objects, or " : "");
}

/* The objects may change while the user reads the plan. */
static int confirm(struct revert_plan *p, struct err *e)
{
	if (p->flags.yes)
		return 0;
	if (apply_confirm(e) < 0 || revert_write_refresh(p, e) < 0)
		return -1;
	if (check_blockers(p, e) == 0)
		return 0;
	revert_report_blockers(p);
	return -1;
}

/* The change log may be absent, or may never record these versions.  A saved
 * StatefulSet may have fewer replicas than the reverted one. */
static int advise_replacing(struct revert_plan *p, struct err *e)
{
	for (size_t i = 0; i < p->count; i++) {
		const struct revert_step *s = &p->steps[i];

		if (s->saved_as == NULL || s->state != REVERT_DONE ||
		    revert_advice_deletes_claims(s->live))
			continue;
		if (revert_advice_run(p, "to return to a saved version, which "
		                      "also discards later changes", "",
		                      (const char *[]){
			"kubectl", "replace", "-f", s->saved_as, NULL }, e) < 0)
			return -1;
	}
	return 0;
}

static int summarize(const struct revert_plan *p, struct err *e)
{
	const size_t done = revert_plan_count(p, REVERT_DONE);
	const size_t failed = count_writes(p) +
	                      revert_plan_count(p, REVERT_FAILED);
	const size_t left = failed +
	                    (p->flags.skip_conflicts ? 0 : count_blockers(p));
	const size_t changed = done + failed + count_blockers(p) +
	                       count_skipped(p) +
	                       count_withheld(p, REVERT_UNCHANGED);
	const size_t partly = count_withheld(p, REVERT_DONE);
	enum err_kind kind = ERR_REFUSED;

	if (!p->s.json) {
		revert_report_result(p);
		(void)printf("reverted %zu of %zu changed objects", done,
		             changed);
		if (partly > 0)
			(void)printf(", %zu of them only in part; see the "
			             "notes in the plan", partly);
		(void)printf("\n");
	}
	if (interrupt_check(e) < 0)
		return err_hint(e, "run the same command again to continue");
	if (left == 0)
		return 0;
	for (size_t i = 0; i < p->count; i++)
		if (p->steps[i].why.kind == ERR_REMOTE)
			kind = ERR_REMOTE;
	(void)err_set(e, kind, "%zu of the objects were not reverted", left);
	return err_hint(e, "resolve the causes, and run the same command "
	                "again; it does only what is still left");
}

static void print_conclusion(const struct revert_plan *p)
{
	const size_t writes = count_writes(p);

	if (writes > 0)
		(void)printf("%zu object%s to revert; %s\n", writes,
		             writes == 1 ? "" : "s", p->flags.apply
		             ? "nothing was changed, because of --dry-run"
		             : "add --apply to carry out this plan");
	else if (p->count > revert_plan_count(p, REVERT_UNCHANGED) ||
	         count_withheld(p, REVERT_UNCHANGED) > 0 || p->advice.count > 0)
		(void)printf("nothing to revert, apart from what is skipped "
		             "above\n");
	else
		(void)printf("nothing to revert\n");
}

static int carry_out(struct revert_plan *p, bool *out_applied, struct err *e)
{
	if (check_named(p, e) < 0 || check_blockers(p, e) < 0)
		return -1;
	if (!p->flags.apply || p->flags.dry_run || count_writes(p) == 0) {
		if (!p->s.json)
			print_conclusion(p);
		return 0;
	}
	if (confirm(p, e) < 0 || revert_write_save(p, e) < 0)
		return -1;
	if (!p->s.json)
		revert_report_saved(p);
	*out_applied = true;
	(void)interrupt_by_signal();
	revert_write_all(p);
	if (advise_replacing(p, e) < 0 || revert_advice_undo(p, e) < 0)
		return -1;
	return summarize(p, e);
}

int revert_run(struct revert_plan *p, struct err *e)
{
	bool applied = false;
	int rc;

	revert_plan_sort(p);
	if (revert_write_check(p, e) < 0)
		return -1;
	revert_advice_pods(p);
	if (!p->s.json && revert_report_plan(p, e) < 0)
		return -1;
	rc = carry_out(p, &applied, e);
	if (p->s.json && revert_report_json(p, applied, e) < 0)
		return -1;
	(void)fflush(stdout);
	return rc;
}
