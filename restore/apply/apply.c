/* apply.c - `undelete --apply`: create the missing objects in a running
 * cluster. */
#include "restore/apply/apply.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "restore/apply/apply_create.h"
#include "restore/apply/terminating.h"
#include "util/base/interrupt.h"
#include "util/base/shell_quote.h"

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

/* ---- the summary ---- */

/* Kubernetes creates the default ServiceAccount together with the namespace, so
 * its settings can only be restored by modifying it. */
static void print_account_patch(const struct apply_step *s)
{
	struct buf patch = BUF_INIT(BUF_MAX_TEXT);
	struct buf line = BUF_INIT(BUF_MAX_RPC);

	json_print(s->object, &patch, 0);
	buf_puts(&line, "kubectl patch serviceaccount default -n ");
	shell_quote(&line, json_text_at(s->object, "metadata.namespace"));
	buf_puts(&line, " --type=merge -p ");
	shell_quote(&line, patch.failed ? "" : patch.data);
	if (!patch.failed && !line.failed)
		(void)printf("    to restore its settings, run this command "
		             "and restart the Pods that use it:\n    %s\n",
		             line.data);
	buf_close(&patch);
	buf_close(&line);
}

static void print_failure(const struct apply_step *s)
{
	const char *reason = s->why.text;
	char title[ESCAPE_MAX], shown[ESCAPE_LINES_MAX];

	if (s->state == APPLY_EXISTS)
		reason = "an object of this name was created in the meantime, "
		         "and is left unchanged";
	else if (s->why.kind == ERR_STOPPED)
		reason = "interrupted; the request may have succeeded";
	else if (s->why.kind == ERR_NONE)
		reason = "not attempted";
	(void)printf("  %s: %s%s\n", object_export_title(&s->at, title),
	             s->state == APPLY_UNFINISHED
	             ? "created, but without its field managers and owners: "
	             : "",
	             escape_lines(reason, shown));
	if (s->state == APPLY_EXISTS &&
	    strcmp(s->resource, "serviceaccounts") == 0 &&
	    json_is_text(s->object, "metadata.name", "default"))
		print_account_patch(s);
}

static int summarize(const struct apply_plan *p, struct err *e)
{
	enum err_kind kind = ERR_REFUSED;
	size_t done = 0, created = 0, missing = 0;

	for (size_t i = 0; i < p->count; i++) {
		const struct apply_step *s = &p->steps[i];

		done += s->state == APPLY_CREATED;
		missing += !s->only_rebinds;
		created += !s->only_rebinds && s->state == APPLY_CREATED;
	}
	if (missing > 0)
		(void)printf("restored %zu of %zu missing objects\n", created,
		             missing);
	if (done == p->count)
		return 0;
	(void)printf("not restored:\n");
	for (size_t i = 0; i < p->count; i++) {
		if (p->steps[i].state == APPLY_CREATED)
			continue;
		print_failure(&p->steps[i]);
		if (p->steps[i].why.kind == ERR_REMOTE)
			kind = ERR_REMOTE;
	}
	if (interrupt_check(e) < 0)
		return err_hint(e, "run the same command again to continue");
	(void)err_set(e, kind, "%zu of the objects were not restored",
	              p->count - done);
	return err_hint(e, "resolve the causes above, and run the same command "
	                "again; it does only what is still left");
}

/* ---- the command ---- */

static int run_plan(struct apply_plan *p, struct live_cluster *c,
                    const struct settings *s, struct err *e)
{
	if (p->count == 0) {
		(void)printf("nothing to restore%s\n", p->replaced > 0
		             ? ", but see the warnings about recreated objects"
		             : "");
		return 0;
	}
	apply_plan_print(p, c);
	if (fflush(stdout) != 0)
		return err_sys(e, "cannot print the plan");
	if (s->dry_run)
		return 0;
	if (!s->yes && apply_confirm(e) < 0)
		return -1;
	(void)interrupt_by_signal();
	apply_create_all(p, c);
	return summarize(p, e);
}

int apply_run(struct live_cluster *c, struct deleted_objects *m,
              const struct deleted_state *found, const struct settings *s,
              struct err *e)
{
	struct apply_plan plan = { .lists_omitted = s->show_omitted };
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
