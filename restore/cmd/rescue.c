/* rescue.c - `rescue`: recover the data of an etcd that does not start. */

#include "backup/archive/trust.h"
#include "backup/rescue/rescue.h"
#include "cluster/backups/backup_flags.h"
#include "restore/cmd/data_dir_report.h"
#include "restore/cmd/data_dir_steps.h"
#include "restore/cmd/rescue_summary.h"
#include "restore/conf/print_notice.h"
#include "util/base/interrupt.h"
#include "util/base/shell_quote.h"
#include "util/base/shown.h"
#include "util/cli/cli_hint.h"
#include "util/formats/jsonout.h"

struct rescue_flags {
	const struct cli *cli;
	struct backup_flags backups;
	char *output_file;
	bool dry_run, include_doubtful, json;
};

static const struct cli_opt opts[] = {
	{ .name = "output", CLI_PATH_FIELD(rescue_flags, output_file),
	  .alias = "output-file", .letter = 'o', .arg = "FILE",
	  .help = "snapshot to create: NAME.tar.zst for an archive, or NAME.db "
	  "for a plain etcd snapshot" },
	{ .name = "dry-run", CLI_FIELD(rescue_flags, dry_run),
	  .help = "show what can be recovered, but write no snapshot" },
	{ .name = "accept-loss", CLI_FIELD(rescue_flags, backups.accept_loss),
	  .help = "write the snapshot even if data is lost; the exit code is "
	  "still 3" },
	{ .name = "include-doubtful", CLI_FIELD(rescue_flags, include_doubtful),
	  .help = "after a loss, add the keys that only unreachable pages, "
	  "older backups or the WAL have; they may be stale or deleted" },
	{ CLI_GROUP(backup_flags, rescue_flags, backups) },
	{ CLI_JSON(rescue_flags) },
	{ .name = NULL },
};

#define LOCATIONS "dir destination ssh"

struct outcome {
	const struct rescue_report *report;
	const char *file;               /* NULL if none was written */
	uint32_t hash_kv;
};

static void format_next_steps(const char *file, struct buf *b)
{
	struct err unknown = ERR_INIT;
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
	if (trust_requires(NULL, &unknown) != 0)
		buf_puts(b, "The file is not signed, so add --accept-unsigned "
		         "to these commands.\n");
}

static void format_last_line(const struct outcome *o, struct buf *b)
{
	const struct rescue_report *r = o->report;

	buf_printf(b, "\n%s %" PRIu64 " key%s at revision %" PRIu64 "%s. %s\n",
	           o->file != NULL ? "Rescued" : "A rescue gives", r->keys,
	           r->keys == 1 ? "" : "s", r->revision,
	           rescue_has_loss(r) ? ", with a loss" : "",
	           r->unknown_end != NULL
	           ? "The end is unknown: later writes may be missing."
	           : "The WALs of a quorum have no later write.");
}

static void format_text(const struct outcome *o, struct buf *b)
{
	rescue_summary_format(o->report, b);
	if (o->file != NULL) {
		buf_printf(b, "hash-kv      %" PRIu32 "\nfile         %s\n",
		           o->hash_kv, SHOWN_NAME(o->file));
		format_next_steps(o->file, b);
	}
	format_last_line(o, b);
}

static void format_json(const struct outcome *o, struct buf *b)
{
	struct jsonout j = JSONOUT_INIT(b, 1);

	jsonout_object(&j, NULL);
	jsonout_str(&j, "file", o->file);
	if (o->file != NULL)
		jsonout_u64(&j, "hashKv", o->hash_kv);
	rescue_format_json(o->report, &j);
	jsonout_end(&j);
}

static int print(const struct rescue_flags *s, const struct outcome *o,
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

static int fail_with_loss(const struct rescue_flags *s, const struct outcome *o,
                          struct err *e)
{
	const struct rescue_report *r = o->report;

	(void)err_set(e, ERR_CORRUPT, "data is lost (verdict: %s%s)%s",
	              rescue_verdict_word(r->verdict),
	              r->unknown_end != NULL ? "; the end is unknown" : "",
	              o->file != NULL ? "; the rest was written"
	                              : "; no file was written");
	if (!s->backups.accept_loss)
		(void)err_fallback(e, "add the data directories of other "
		                   "members, snapshots or change logs, or pass "
		                   "--accept-loss");
	if (!s->backups.accept_loss &&
	    cli_first_typed(s->cli, LOCATIONS) != NULL)
		(void)err_hint(e, "a named snapshot comes without its change "
		               "log; 'lifeboat snapshot export' writes both "
		               "to a file that you can add");
	if (r->doubtful_omitted > 0)
		(void)err_hint(e, "--include-doubtful gives %" PRIu64 " more "
		               "key%s, which may be stale or deleted",
		               r->doubtful_omitted,
		               r->doubtful_omitted == 1 ? "" : "s");
	return -1;
}

/* One archive can hold the data directories of several histories. */
static bool has_command(const struct rescue_history *h)
{
	return h->is_usable && h->is_separable;
}

static void format_command(const struct cli *cli,
                           const struct rescue_history *h, struct buf *b)
{
	buf_puts(b, "lifeboat rescue");
	for (int i = 0; i < cli->n_args; i++) {
		if (!h->has_argument[i])
			continue;
		buf_puts(b, cli->args[i][0] == '-' ? " ./" : " ");
		shell_quote(b, cli->args[i]);
	}
	cli_hint_repeat(cli, CLI_SOURCE | CLI_KEYS,
	                "output dry-run accept-loss include-doubtful", b);
}

static void history_text(const struct cli *cli,
                         const struct rescue_history *h, size_t number,
                         struct buf *b)
{
	buf_printf(b, "history %-4zu ", number);
	rescue_history_describe(h, b);
	buf_puts(b, "\n");
	for (int i = 0, n = 0; i < cli->n_args; i++)
		if (h->has_argument[i])
			buf_printf(b, "%-12s %s\n", n++ == 0 ? "sources" : "",
			           SHOWN_NAME(cli->args[i]));
	if (h->reason.len > 0)
		buf_printf(b, "because      %s\n", h->reason.data);
	if (has_command(h)) {
		buf_puts(b, "\n    ");
		format_command(cli, h, b);
	} else {
		buf_printf(b, "%-12s %s", "", h->is_usable
		           ? "unpack the archive to rescue these directories"
		           : "these files are not enough for a rescue");
	}
	buf_puts(b, "\n\n");
}

static void history_json(const struct cli *cli,
                         const struct rescue_history *h, struct jsonout *j)
{
	AUTO(buf_close) struct buf command = BUF_INIT(BUF_MAX_RPC);

	jsonout_object(j, NULL);
	jsonout_list(j, "sources");
	for (int i = 0; i < cli->n_args; i++)
		if (h->has_argument[i])
			jsonout_str(j, NULL, cli->args[i]);
	jsonout_end(j);
	jsonout_u64(j, "revision", h->revision);
	jsonout_str(j, "reason", h->reason.len > 0 ? h->reason.data : NULL);
	if (has_command(h))
		format_command(cli, h, &command);
	jsonout_str(j, "command", command.len > 0 ? command.data : NULL);
	jsonout_end(j);
	j->b->failed |= command.failed;
}

/* Print each history with the command that rescues it, and add a hint to the
 * refusal in `e`.  find_snapshots() has put the arguments in the order of
 * rescue_history.has_argument.  Returns -1. */
static int fail_with_histories(const struct rescue_flags *s,
                               const struct rescue_report *r, struct err *e)
{
	struct buf b = BUF_INIT(BUF_MAX_RPC);
	struct jsonout j = JSONOUT_INIT(&b, 1);

	if (s->json) {
		jsonout_object(&j, NULL);
		jsonout_list(&j, "histories");
		for (size_t i = 0; i < r->history_count; i++)
			history_json(s->cli, &r->histories[i], &j);
		jsonout_end(&j);
		jsonout_end(&j);
	}
	for (size_t i = 0; !s->json && i < r->history_count; i++)
		history_text(s->cli, &r->histories[i], i + 1, &b);
	if (cli_print(&b, e) < 0)
		return -1;
	if (fflush(stdout) != 0)
		return err_sys(e, "cannot print the histories");
	return err_hint(e, "run the command of the history that your clients "
	                "used last; it may not have the highest revision");
}

static int explain_failure(const struct rescue_flags *s, const struct rescue *r,
                           struct err *e)
{
	if (e->sys == EIO)
		return err_hint(e, ERR_READ_HINT);
	if (e->kind == ERR_REFUSED && rescue_result(r)->history_count > 1)
		return fail_with_histories(s, rescue_result(r), e);
	return rescue_summary_fail(r, e);
}

static int run(const struct rescue_flags *s,
               const struct rescue_options *options, struct rescue **r,
               struct err *e)
{
	struct outcome o = { .file = NULL };
	const char *unused;

	if (s->output_file == NULL && !s->dry_run)
		return err_set(e, ERR_USAGE, "give --output FILE, or --dry-run "
		               "to see only what can be recovered");
	if (s->output_file != NULL && rescue_write_check(s->output_file, e) < 0)
		return -1;
	unused = cli_first_typed(s->cli, LOCATIONS);
	if (unused != NULL && options->stored_count == 0)
		(void)fprintf(stderr, "warning: --%s adds no backups by "
		              "itself; name a snapshot, such as 'latest'\n",
		              unused);
	if (rescue_new(r, options, e) < 0)
		return explain_failure(s, *r, e);
	o.report = rescue_result(*r);
	if (!s->dry_run &&
	    (s->backups.accept_loss || !rescue_has_loss(o.report))) {
		if (rescue_write(*r, s->output_file, &o.hash_kv, e) < 0)
			return -1;
		o.file = s->output_file;
	}
	if (print(s, &o, e) < 0)
		return -1;
	return rescue_has_loss(o.report) ? fail_with_loss(s, &o, e) : 0;
}

/* An argument that is not an existing path names a snapshot.  Move those behind
 * the paths in `argv`, and find them in `stored`. */
static int find_snapshots(struct locator *l, int argc, char **argv,
                          struct snapshot_file *stored,
                          struct rescue_options *o, struct err *e)
{
	if (stored == NULL)
		return err_nomem(e);
	for (int i = 0; i < argc; i++) {
		char *argument = argv[i], **names = argv + o->path_count;

		if (l->legacy || (backup_ref_name(argument) != NULL &&
		                  access(argument, F_OK) == 0)) {
			(void)memmove(names + 1, names,
			              o->stored_count * sizeof(*names));
			argv[o->path_count++] = argument;
		} else if (locator_find_file(l, argument,
		                             &stored[o->stored_count++],
		                             e) < 0) {
			return -1;
		}
	}
	return 0;
}

static int cmd_rescue(struct cli *cli, struct err *e)
{
	struct rescue_flags *s = cli->options;
	struct snapshot_file *stored = calloc((size_t)cli->n_args,
	                                      sizeof(*stored));
	struct rescue_options options = {
		.paths = cli->args, .stored = stored,
		.identity = s->backups.identity,
		.include_doubtful = s->include_doubtful,
	};
	struct locator l = backup_flags_locator(&s->backups, false,
	                                        print_notice);
	struct rescue *r = NULL;
	int code = 0;

	s->cli = cli;
	(void)interrupt_by_signal();
	if (find_snapshots(&l, cli->n_args, cli->args, stored, &options,
	                   e) < 0 ||
	    run(s, &options, &r, e) < 0)
		code = cli_fail(e);
	rescue_free(r);
	locator_close(&l);
	free(stored);
	interrupt_end();
	return code;
}

const struct cli_cmd restore_cmd_rescue = {
	.name = "rescue", .args = "SOURCE...", .min_args = 1, .max_args = -1,
	.help = "recover the data of an etcd that does not start",
	.example = "lifeboat rescue /var/lib/etcd --dry-run\n"
	"lifeboat rescue m1 m2 m3 --output rescued.tar.zst",
	.text = "Each SOURCE is the data directory or WAL directory of a "
	"stopped member, or a snapshot or change log file. Give a separate WAL "
	"directory directly after its data directory. The command salvages the "
	"intact pages of the databases, fills gaps from the other sources, "
	"replays the WAL, and writes the result as a snapshot. The sources are "
	"never modified.\n\n"
	"The verdict is 'confirmed', 'complete', 'keys missing' or "
	"'uncertain'. With the last two, the exit code is 3, and the snapshot "
	"is written only with --accept-loss. The last line says whether etcd "
	"may have acknowledged later writes.\n\n"
	"If the sources have different histories, as after a restore, the "
	"command prints a rescue command for each, and exits with 4.",
	.opts = opts, .size = sizeof(struct rescue_flags), .run = cmd_rescue,
};
