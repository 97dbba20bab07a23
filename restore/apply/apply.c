/* apply.c - `undelete --apply`: create the missing objects in a running
 * cluster. */
#include "restore/apply/apply.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "restore/apply/apply_create.h"
#include "restore/apply/apply_report.h"
#include "restore/apply/terminating.h"
#include "util/base/interrupt.h"

int apply_connect(struct live_cluster *c, const struct settings *s,
                  struct err *e)
{
	if (!s->apply && s->dry_run)
		return err_set(e, ERR_USAGE, "--dry-run requires --apply; a "
		               "manifest changes nothing anyway");
	if (!s->apply && (s->yes || s->other_cluster || s->context != NULL ||
	                  s->kubeconfig != NULL))
		return err_set(e, ERR_USAGE, "--yes, --kubeconfig, --context "
		               "and --other-cluster require --apply");
	if (!s->apply)
		return 0;
	if (s->for_version != NULL || s->all_kinds)
		return err_set(e, ERR_USAGE, "--for-version and --all-kinds "
		               "cannot be used with --apply, which asks the "
		               "cluster");
	if (live_cluster_open(c, s->kubeconfig, s->context, e) == 0)
		return 0;
	if (e->kind != ERR_USAGE)
		return -1;
	return err_hint(e, "to use kubectl instead, omit --apply and pass the "
	                "manifest to 'kubectl create -f'");
}

int apply_confirm(struct err *e)
{
	char answer[16];

	(void)fprintf(stderr, "Apply this plan? [y/N]: ");
	if (fgets(answer, sizeof(answer), stdin) == NULL) {
		(void)fprintf(stderr, "\n");
		(void)err_set(e, ERR_REFUSED, "no confirmation was received; "
		              "nothing was changed");
		return err_hint(e, "add --yes to apply the plan without "
		                "confirmation");
	}
	answer[strcspn(answer, "\r\n")] = '\0';
	if (strcasecmp(answer, "y") != 0 && strcasecmp(answer, "yes") != 0)
		return err_set(e, ERR_REFUSED, "not confirmed; nothing was "
		               "changed");
	return 0;
}

static int run_plan(struct apply_plan *p, struct live_cluster *c,
                    const struct settings *s, struct err *e)
{
	const _Bool writes = p->count > 0 && !s->dry_run;

	if (p->count > 0)
		apply_plan_print(p, c);
	else
		(void)fprintf(p->out, "nothing to restore%s\n", p->replaced > 0
		              ? ", but see the warnings about recreated objects"
		              : "");
	if (fflush(p->out) != 0)
		return err_sys(e, "cannot print the plan");
	if (writes && !s->yes && apply_confirm(e) < 0)
		return -1;
	if (writes) {
		(void)interrupt_by_signal();
		apply_create_all(p, c);
	}
	if (s->json && apply_report_json(p, c, writes, e) < 0)
		return -1;
	return writes ? apply_report_summary(p, e) : 0;
}

int apply_run(struct live_cluster *c, struct deleted_objects *m,
              const struct deleted_state *found, const struct settings *s,
              struct err *e)
{
	struct apply_plan plan = {
		.lists_omitted = s->show_omitted,
		.out = s->json ? stderr : stdout,
	};
	int rc;

	live_cluster_attach(c, m);
	if (!s->other_cluster && live_cluster_check_identity(c, e) < 0)
		return -1;
	if (deleted_state_check_live(found, m, e) < 0 ||
	    terminating_wait(c, e) < 0)
		return -1;
	rc = apply_plan_make(&plan, c, e);
	if (rc == 0)
		rc = database_done(&m->d, e);
	if (rc == 0)
		rc = run_plan(&plan, c, s, e);
	apply_plan_clear(&plan);
	return rc;
}
