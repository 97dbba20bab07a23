/* rescue.c - `rescue`: recover the data of an etcd that does not start. */
#include "restore/cmd/commands.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "backup/rescue/rescue.h"
#include "restore/cmd/data_dir_report.h"
#include "restore/cmd/data_dir_steps.h"
#include "restore/cmd/rescue_summary.h"
#include "restore/conf/settings.h"
#include "util/base/escape.h"
#include "util/base/interrupt.h"
#include "util/base/shell_quote.h"
#include "util/formats/jsonout.h"

struct outcome {
	const struct rescue_report *report;
	const char *file;               /* NULL if none was written */
	uint32_t hash_kv;
};

static void format_next_steps(const char *file, struct buf *b)
{
	char path[PATH_MAX + 2];

	/* A bare name would be looked up among the snapshots. */
	(void)snprintf(path, sizeof(path), "%s%s",
	               strchr(file, '/') == NULL ? "./" : "", file);
	buf_puts(b, "\nTo print the manifests of one namespace:\n"
	         "  lifeboat undelete ");
	shell_quote(b, path);
	buf_puts(b, " -n NAMESPACE\n"
	         "To restore a cluster that has a cluster.yml:\n"
	         "  lifeboat restore cluster ");
	shell_quote(b, path);
	buf_puts(b, "\nFor kubeadm or kubespray, add --ssh HOST1,HOST2,HOST3.\n"
	         "For k3s, RKE2, Talos or OpenShift, this prints the steps:\n"
	         "  lifeboat snapshot export ");
	shell_quote(b, path);
	buf_puts(b, " exported.db --safe-revision now\nFor any other etcd:\n");
	data_dir_steps_restore(path, b);
}

static void format_text(const struct outcome *o, struct buf *b)
{
	char shown[ESCAPE_MAX];

	rescue_summary_format(o->report, b);
	if (o->file == NULL)
		return;
	buf_printf(b, "hash-kv      %" PRIu32 "\nfile         %s\n", o->hash_kv,
	           escape_name(o->file, shown));
	format_next_steps(o->file, b);
}

static void format_json(const struct outcome *o, struct buf *b)
{
	struct jsonout j = JSONOUT_INIT(b, 1);

	jsonout_object(&j, NULL);
	jsonout_str(&j, "file", o->file);
	if (o->file != NULL)
		jsonout_u64(&j, "hashKv", o->hash_kv);
	rescue_report_json(o->report, &j);
	jsonout_end(&j);
}

static int print(const struct settings *s, const struct outcome *o,
                 struct err *e)
{
	struct buf b = BUF_INIT(BUF_MAX_RPC);

	data_dir_report_warnings(&o->report->warnings);
	if (s->json)
		format_json(o, &b);
	else
		format_text(o, &b);
	if (cli_print(&b, e) < 0)
		return -1;
	/* The error about a loss must come after the report. */
	return fflush(stdout) == 0 ? 0 : err_sys(e, "cannot print the report");
}

static int fail_with_loss(const struct settings *s, const struct outcome *o,
                          struct err *e)
{
	(void)err_set(e, ERR_CORRUPT, "data is lost (verdict: %s)%s",
	              rescue_verdict_word(o->report->verdict),
	              o->file != NULL ? "; the rest was written"
	                              : "; no file was written");
	if (s->accept_loss)
		return -1;
	return err_hint(e, "add the data directories of other members, "
	                "snapshots or change logs, or pass --accept-loss");
}

static int run(const struct settings *s, const struct rescue_options *options,
               struct rescue **r, struct err *e)
{
	struct outcome o = { .file = NULL };

	if (s->output_file == NULL && !s->dry_run)
		return err_set(e, ERR_USAGE, "give --output FILE, or --dry-run "
		               "to see only what can be recovered");
	if (s->output_file != NULL && rescue_write_check(s->output_file, e) < 0)
		return -1;
	if (rescue_new(r, options, e) < 0)
		return e->sys == EIO ? err_hint(e, ERR_READ_HINT)
		                     : rescue_summary_fail(*r, e);
	o.report = rescue_result(*r);
	if (!s->dry_run && (s->accept_loss || !rescue_has_loss(o.report))) {
		if (rescue_write(*r, s->output_file, &o.hash_kv, e) < 0)
			return -1;
		o.file = s->output_file;
	}
	if (print(s, &o, e) < 0)
		return -1;
	return rescue_has_loss(o.report) ? fail_with_loss(s, &o, e) : 0;
}

/* An argument that is not an existing path names a snapshot.  Move those from
 * `argv` to `stored`. */
static int find_snapshots(struct locator *l, int argc, char **argv,
                          struct snapshot_file *stored,
                          struct rescue_options *o, struct err *e)
{
	if (stored == NULL)
		return err_nomem(e);
	for (int i = 0; i < argc; i++)
		if (l->legacy || (backup_ref_name(argv[i]) != NULL &&
		                  access(argv[i], F_OK) == 0))
			argv[o->path_count++] = argv[i];
		else if (locator_find_file(l, argv[i],
		                           &stored[o->stored_count++], e) < 0)
			return -1;
	return 0;
}

int restore_cmd_rescue(void *config, int argc, char **argv)
{
	const struct settings *s = config;
	struct snapshot_file *stored = calloc((size_t)argc, sizeof(*stored));
	struct rescue_options options = {
		.paths = argv, .stored = stored, .identity = s->identity,
	};
	struct locator l = settings_locator(s);
	struct rescue *r = NULL;
	struct err e = ERR_INIT;
	int code = 0;

	(void)interrupt_by_signal();
	if (find_snapshots(&l, argc, argv, stored, &options, &e) < 0 ||
	    run(s, &options, &r, &e) < 0)
		code = restore_fail(&e);
	rescue_free(r);
	locator_close(&l);
	free(stored);
	interrupt_end();
	return code;
}
