/* apply_report.c - the result of `undelete --apply`. */
#include "restore/apply/apply_report.h"

#include <string.h>

#include "util/base/interrupt.h"
#include "util/base/shell_quote.h"
#include "util/cli/cli_json.h"

/* ---- text ---- */

/* Kubernetes creates the default ServiceAccount together with the namespace, so
 * its settings can only be restored by modifying it. */
static void print_account_patch(FILE *out, const struct apply_step *s)
{
	struct buf patch = BUF_INIT(BUF_MAX_TEXT);
	struct buf line = BUF_INIT(BUF_MAX_RPC);

	json_print(s->object, &patch, 0);
	buf_puts(&line, "kubectl patch serviceaccount default -n ");
	shell_quote(&line, json_text_at(s->object, "metadata.namespace"));
	buf_puts(&line, " --type=merge -p ");
	shell_quote(&line, patch.failed ? "" : patch.data);
	if (!patch.failed && !line.failed)
		(void)fprintf(out, "    to restore its settings, run this "
		              "command and restart the Pods that use it:\n"
		              "    %s\n", line.data);
	buf_close(&patch);
	buf_close(&line);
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

static void print_failure(FILE *out, const struct apply_step *s)
{
	char title[ESCAPE_MAX], shown[ESCAPE_LINES_MAX];

	(void)fprintf(out, "  %s: %s%s\n", object_export_title(&s->at, title),
	              s->state == APPLY_UNFINISHED
	              ? "created, but without its field managers and owners: "
	              : "",
	              escape_lines(reason_of(s), shown));
	if (s->state == APPLY_EXISTS &&
	    strcmp(s->resource, "serviceaccounts") == 0 &&
	    json_is_text(s->object, "metadata.name", "default"))
		print_account_patch(out, s);
}

int apply_report_summary(const struct apply_plan *p, struct err *e)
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
		print_failure(p->out, &p->steps[i]);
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

/* ---- JSON ---- */

static void put_step(struct jsonout *o, const struct apply_step *s,
                     _Bool applied)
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
	if (applied && s->state != APPLY_CREATED)
		jsonout_str(o, "reason", reason_of(s));
	jsonout_end(o);
}

int apply_report_json(const struct apply_plan *p, const struct live_cluster *c,
                      _Bool applied, struct err *e)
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
