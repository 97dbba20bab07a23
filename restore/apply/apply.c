/* apply.c - `undelete --apply`: create the missing objects in a running
 * cluster. */
#include "restore/apply/apply.h"

#include "cluster/unmanaged/profile.h"
#include "restore/apply/apply_create.h"
#include "restore/apply/apply_plan.h"
#include "restore/apply/terminating.h"
#include "restore/deletions/accident_report.h"
#include "util/base/interrupt.h"
#include "util/base/shell_quote.h"
#include "util/cli/cli_hint.h"
#include "util/cli/cli_json.h"

int apply_connect(struct live_cluster *c, const struct undo_flags *s,
                  struct err *e)
{
	if (!s->apply && s->dry_run)
		return err_set(e, ERR_USAGE, "--dry-run requires --apply; a "
		               "manifest changes nothing anyway");
	if (!s->apply && (s->yes || s->other_cluster || s->context != NULL ||
	                  s->kubeconfig != NULL))
		return err_set(e, ERR_USAGE, "--yes, --kubeconfig, --context "
		               "and --other-cluster require --apply");
	if (!s->apply ||
	    live_cluster_open(c, s->kubeconfig, s->context, e) == 0)
		return 0;
	if (e->kind != ERR_USAGE)
		return -1;
	return err_hint(e, "to use kubectl instead, omit --apply and pass the "
	                "manifest to 'kubectl create -f'");
}

int apply_confirm(struct err *e)
{
	char answer[16];

	if (profile_choice.used != NULL)
		(void)fprintf(stderr, "Apply this plan from the backups of the "
		              "cluster %s? [y/N]: ", profile_choice.used->name);
	else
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

/* Kubernetes creates the default ServiceAccount together with the namespace, so
 * its settings can only be restored by modifying it. */
static void print_account_patch(FILE *out, const struct apply_step *s,
                                const struct undo_flags *f)
{
	AUTO(buf_close) struct buf patch = BUF_INIT(BUF_MAX_TEXT);
	AUTO(buf_close) struct buf line = BUF_INIT(BUF_MAX_RPC);

	json_print(s->object, &patch, false);
	buf_puts(&line, "kubectl patch serviceaccount default -n ");
	shell_quote(&line, json_text_at(s->object, "metadata.namespace"));
	buf_puts(&line, " --type=merge -p ");
	shell_quote(&line, patch.failed ? "" : patch.data);
	cli_hint_option(&line, "kubeconfig", f->kubeconfig);
	cli_hint_option(&line, "context", f->context);
	if (!patch.failed && !line.failed)
		(void)fprintf(out, "    to restore its settings, run this "
		              "command and restart the Pods that use it:\n"
		              "    %s\n", line.data);
}

static const char *reason_of(const struct apply_step *s)
{
	if (s->state == APPLY_EXISTS)
		return "an object of this name was created in the meantime, "
		       "and is left unchanged";
	if (s->why.kind == ERR_STOPPED)
		return "interrupted; the request may have succeeded";
	return s->why.kind == ERR_NONE ? "not attempted" : s->why.text;
}

static void print_failure(FILE *out, const struct apply_step *s,
                          const struct undo_flags *f)
{
	(void)fprintf(out, "  %s: %s%s\n", SHOWN_OBJECT(&s->at),
	              s->state == APPLY_UNFINISHED
	              ? "created, but without its field managers and owners: "
	              : "", SHOWN_LINES(reason_of(s)));
	if (s->state == APPLY_EXISTS &&
	    strcmp(s->resource, "serviceaccounts") == 0 &&
	    json_is_text(s->object, "metadata.name", "default"))
		print_account_patch(out, s, f);
}

/* Count the restored objects, and name the others.  Fails unless every step is
 * done. */
static int summarize(const struct apply_plan *p, const struct undo_flags *f,
                     struct err *e)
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
		(void)fprintf(p->out, "restored %zu of %zu missing objects\n",
		              created, missing);
	if (done == p->count)
		return 0;
	(void)fprintf(p->out, "not restored:\n");
	for (size_t i = 0; i < p->count; i++) {
		if (p->steps[i].state == APPLY_CREATED)
			continue;
		print_failure(p->out, &p->steps[i], f);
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

static void put_step(struct jsonout *o, const struct apply_step *s,
                     bool applied)
{
	static const char *const states[] = {
		[APPLY_PENDING] = "pending",
		[APPLY_UNFINISHED] = "unfinished",
		[APPLY_CREATED] = "restored",
		[APPLY_EXISTS] = "exists",
		[APPLY_FAILED] = "failed",
	};
	struct resource_key names;

	(void)resource_key_parse(&names, s->at.key, s->at.key_len);
	jsonout_object(o, NULL);
	jsonout_str(o, "resource", s->resource);
	jsonout_str(o, "namespace", names.space);
	jsonout_str(o, "name", names.name);
	jsonout_str(o, "action", s->only_rebinds ? "rebind"
	            : s->object != NULL ? "create" : "finish");
	jsonout_str(o, "state", states[s->state]);
	if (s->starts != NULL)
		jsonout_str(o, "starts", s->starts);
	if (applied && s->state != APPLY_CREATED)
		jsonout_str(o, "reason", reason_of(s));
	jsonout_end(o);
}

/* Print the steps and their states to standard output, on one line. */
static int print_json(const struct apply_plan *p, const struct live_cluster *c,
                      bool applied, struct err *e)
{
	struct buf line;
	struct jsonout o = cli_json_begin(&line);

	jsonout_str(&o, "server", c->client.server);
	jsonout_bool(&o, "applied", applied);
	jsonout_u64(&o, "recreated", p->replaced);
	jsonout_list(&o, "objects");
	for (size_t i = 0; i < p->count; i++)
		put_step(&o, &p->steps[i], applied);
	jsonout_end(&o);
	return cli_json_print(&o, e);
}

static int run_plan(struct apply_plan *p, struct live_cluster *c,
                    const struct undo_flags *s, bool json, struct err *e)
{
	const bool writes = p->count > 0 && !s->dry_run;
	const char *omitted = p->has_omitted ? ", apart from omitted objects"
	        : "";

	if (p->count > 0)
		apply_plan_print(p, c);
	else
		(void)fprintf(p->out, "nothing to restore%s\n", p->replaced > 0
		              ? ", but see the warnings about recreated objects"
		              : omitted);
	if (fflush(p->out) != 0)
		return err_sys(e, "cannot print the plan");
	if (writes && !s->yes && apply_confirm(e) < 0)
		return -1;
	if (writes) {
		(void)interrupt_by_signal();
		apply_create_all(p, c);
	}
	if (json && print_json(p, c, writes, e) < 0)
		return -1;
	return writes ? summarize(p, s, e) : 0;
}

int apply_run(struct live_cluster *c, struct deleted_objects *m,
              const struct deleted_state *found, struct err *e)
{
	const struct undo_flags *s = &m->query->undo;
	const bool json = m->query->s.json;
	AUTO(apply_plan_clear) struct apply_plan plan = {
		.is_copy = s->to_namespace != NULL,
		.out = json ? stderr : stdout,
	};

	live_cluster_attach(c, m);
	if (!s->other_cluster && live_cluster_check_identity(c, e) < 0)
		return -1;
	if (!plan.is_copy && deleted_state_check_live(found, m, e) < 0)
		return -1;
	if (terminating_wait(c, e) < 0 || apply_plan_make(&plan, c, e) < 0 ||
	    accident_report_others(&found->accident, m, e) < 0 ||
	    database_done(&m->d, e) < 0 || run_plan(&plan, c, s, json, e) < 0)
		return accident_choice_hint(&found->accident.search.choice, e);
	return 0;
}
