/* export.c - `snapshot export`: write a point in time as a plain etcd
 * snapshot. */

#include "backup/datadir/snapshot_export.h"
#include "db/distro/distro.h"
#include "restore/cmd/data_dir_report.h"
#include "restore/cmd/export_steps.h"
#include "restore/conf/print_notice.h"
#include "restore/conf/query_flags.h"
#include "restore/conf/rewrite_flags.h"
#include "restore/objects/local_keys.h"
#include "restore/objects/secret_keys.h"
#include "util/base/interrupt.h"
#include "util/base/progress.h"
#include "util/base/shown.h"
#include "util/files/file.h"

struct export_flags {
	struct rewrite_flags rewrite;
	char *token_file;
};

static const struct cli_opt opts[] = {
	{ CLI_GROUP(rewrite_flags, export_flags, rewrite) },
	{ QUERY_FLAGS_TOKEN_FILE(export_flags) },
	{ .name = NULL },
};

struct export {
	const struct export_flags *s;
	struct k3s_bootstrap_token token;       /* `path` is NULL if unset */
	struct locator locator;
	char host_token[PATH_MAX];
	struct snapshot_export_report r;
};

/* Without --token-file, a restore on this host would use its own token. */
static void find_token(struct export *x)
{
	struct err why = ERR_INIT;
	int found = secret_keys_host_token(&x->token, x->host_token, &why);

	if (found == 1)
		return;
	if (found < 0) {
		err_join_hints(&why);
		buf_printf(&x->r.warnings, "%s\n", why.text);
	}
	buf_puts(&x->r.warnings, "the server token was not checked, and a "
	         "restore with a wrong one fails after it has replaced the "
	         "data; check it with --token-file\n");
}

/* k3s notices a wrong token only after it has replaced its data. */
static int check_token(void *arg, const struct keyspace *v, struct err *e)
{
	struct export *x = arg;
	AUTO(file_wipe) struct buf plain = BUF_INIT(BUF_MAX_RPC);

	if (x->s->token_file == NULL && k3s_bootstrap_exists(v))
		find_token(x);
	if (x->token.path == NULL ||
	    k3s_bootstrap_open(v, &x->token, &plain, e) == 0)
		return 0;
	if (x->s->token_file == NULL)
		(void)err_hint(e, "to export without this check, set "
		               DISTRO_ROOT_ENV "=off");
	return -1;
}

static int check_keys(void *arg, const struct keyspace *v, struct err *e)
{
	struct export *x = arg;

	if (check_token(x, v, e) < 0)
		return -1;
	return local_keys_check(&x->s->rewrite, &x->token, v, &x->r.warnings,
	                        e);
}

static void format_text(const struct snapshot_export_report *r,
                        const struct export_steps *steps, struct buf *b)
{
	buf_printf(b, "file         %s\n", SHOWN_NAME(steps->file));
	buf_printf(b, "revision     %" PRIu64, r->revision);
	if (r->revision != r->old_revision)
		buf_printf(b, ", bumped from %" PRIu64 ", which is marked "
		           "compacted", r->old_revision);
	buf_printf(b, "\nkeys         %" PRIu64 "\n", r->keys);
	buf_printf(b, "hash-kv      %" PRIu32 "\n", r->hash_kv);
	buf_printf(b, "size         %" PRIu64 " bytes\n", r->size_bytes);
	if (steps->token_file != NULL)
		buf_printf(b, "token        %s matches\n",
		           SHOWN_NAME(steps->token_file));
	export_steps_text(steps, b);
}

static void format_json(const struct snapshot_export_report *r,
                        const struct export_steps *steps, struct buf *b)
{
	struct jsonout j = JSONOUT_INIT(b, 1);

	jsonout_object(&j, NULL);
	jsonout_str(&j, "file", steps->file);
	jsonout_u64(&j, "bytes", r->size_bytes);
	jsonout_u64(&j, "sourceRevision", r->old_revision);
	jsonout_u64(&j, "revision", r->revision);
	jsonout_i64(&j, "compactRevision", r->compact_revision);
	jsonout_u64(&j, "keys", r->keys);
	jsonout_u64(&j, "hashKv", r->hash_kv);
	jsonout_str(&j, "tokenFile", steps->token_file);
	export_steps_json(steps, &j);
	data_dir_report_warnings_json(&j, &r->warnings);
	jsonout_end(&j);
}

static int print(const struct export *x, const char *output, struct err *e)
{
	char path[PATH_MAX];
	const struct export_steps steps = {
		.origin = x->r.origin, .file = path,
		.token_file = x->token.path,
	};
	struct buf b = BUF_INIT(BUF_MAX_TEXT);

	/* The steps must work from any directory. */
	if (realpath(output, path) == NULL)
		return err_sys(e, "cannot find '%s'", output);
	if (x->s->rewrite.json)
		format_json(&x->r, &steps, &b);
	else
		format_text(&x->r, &steps, &b);
	return cli_print(&b, e);
}

static int run(struct export *x, char **argv, struct err *e)
{
	const struct export_flags *s = x->s;
	struct snapshot_export_options o = {
		.output = argv[1], .identity = s->rewrite.backups.identity,
		.target = s->rewrite.target, .notice = print_notice,
		.bump_revision = s->rewrite.bump_revision,
		.compact = s->rewrite.compact,
		.safe_revision = s->rewrite.safe_revision,
		.clear_alarms = s->rewrite.clear_alarms,
		.skip_hash_check = s->rewrite.skip_hash_check,
		.check = check_keys, .arg = x,
	};

	if (s->rewrite.mark_compacted && s->rewrite.bump_revision == 0 &&
	    s->rewrite.safe_revision == NULL)
		return err_set(e, ERR_USAGE,
		               "--mark-compacted requires --bump-revision");
	if (s->token_file != NULL &&
	    k3s_bootstrap_read_token(&x->token, s->token_file, e) < 0)
		return -1;
	if (locator_find(&x->locator, argv[0], &o.backup, e) < 0 ||
	    snapshot_export_write(&o, &x->r, e) < 0)
		return -1;
	data_dir_report_warnings(&x->r.warnings);
	return s->rewrite.quiet && !s->rewrite.json ? 0 : print(x, o.output, e);
}

static int cmd_export(struct cli *cli, struct err *e)
{
	struct export x = {
		.s = cli->options, .r = SNAPSHOT_EXPORT_REPORT_INIT,
	};
	int code;

	(void)interrupt_by_signal();
	if (x.s->rewrite.quiet)
		progress_disable();
	x.locator = backup_flags_locator(&x.s->rewrite.backups,
	                                 x.s->rewrite.quiet, print_notice);
	code = run(&x, cli->args, e) == 0 ? 0 : cli_fail(e);
	locator_close(&x.locator);
	k3s_bootstrap_clear_token(&x.token);
	buf_close(&x.r.warnings);
	interrupt_end();
	return code;
}

const struct cli_cmd restore_cmd_export = {
	.name = "snapshot export", .args = "SNAPSHOT FILE", .min_args = 2,
	.max_args = 2, .reads_backups = true,
	.help = "write a point in time as a plain etcd snapshot",
	.example = "lifeboat snapshot export latest etcd.db --at 14:30 \\\n"
	"    --safe-revision now",
	.text = "FILE is a database with its SHA-256 checksum, as from "
	"'etcdctl snapshot save'. It is verified before it gets its name, and "
	"an existing file is never overwritten. The command then prints how to "
	"restore it with etcdutl, k3s, RKE2 or Talos, but does not stop or "
	"change them.\n\n"
	"These distributions do not bump the revision when they restore, so "
	"use '--safe-revision now'. Here, --bump-revision implies "
	"--mark-compacted.",
	.opts = opts, .size = sizeof(struct export_flags), .run = cmd_export,
};
