/* drill.c - `lifeboat snapshot drill`: run a restore drill and report it. */

#include "backup/datadir/pitr.h"
#include "backup/verify/drill_attempt.h"
#include "cluster/backups/backup_flags.h"
#include "snapshotd/drill/drill.h"
#include "util/base/progress.h"
#include "util/base/shown.h"
#include "util/cli/cli.h"
#include "util/formats/jsonout.h"

struct drill_flags {
	struct settings settings;
	struct drill_source source;
	bool json, verbose;
};

static const struct cli_opt opts[] = {
	{ SETTINGS_OPTION(drill_flags, drill_etcd) },
	{ SETTINGS_OPTION(drill_flags, reserve_bytes) },
	{ SETTINGS_OPTION(drill_flags, config) },
	{ SETTINGS_OPTION(drill_flags, dir) },
	{ SETTINGS_DESTINATION(drill_flags) },
	{ CLI_GROUP(backup_flags, drill_flags, source.backups) },
	{ CLI_WITHOUT(drill_flags, source.backups.cluster) },
	{ CLI_GROUP(pitr, drill_flags, source.target) },
	{ CLI_JSON(drill_flags) },
	{ SETTINGS_QUIET(drill_flags) },
	{ CLI_VERBOSE(drill_flags) },
	{ .name = NULL },
};

/* A node's clock may be this far ahead without making the age unknown. */
enum { CLOCK_SKEW_MS = 60000 };

static const struct {
	const char *key, *label;
} check_names[DRILL_CHECKS] = {
	[DRILL_HASH] = { "hash", "hash" },
	[DRILL_RECIPIENTS] = { "recipients", "recipients" },
	[DRILL_SECRETS] = { "secrets", "Secrets" },
	[DRILL_NODE_FILES] = { "nodeFiles", "node files" },
};

static const char *const verdicts[] = {
	[DRILL_SKIPPED] = "skipped", [DRILL_PASSED] = "passed",
	[DRILL_FAILED] = "failed",
};

/* Return the age of the data when the drill began, or -1 if it is unknown. */
static int64_t data_age_ms(const struct drill_result *r)
{
	const int64_t age = r->began_ms - r->data_ms;

	if (r->data_ms == 0 || age < -CLOCK_SKEW_MS)
		return -1;
	return age > 0 ? age : 0;
}

static void put_findings(const struct drill_result *r, struct jsonout *o)
{
	const struct drill_findings *f = r->findings;
	char time[CLOCK_TEXT];

	clock_format_utc(r->data_ms * CLOCK_MS, time);
	jsonout_bool(o, "latest", r->is_latest);
	jsonout_i64(o, "durationMs", r->took_ms);
	jsonout_str(o, "dataTime", r->data_ms != 0 ? time : NULL);
	if (data_age_ms(r) < 0)
		jsonout_str(o, "dataAgeMs", NULL);
	else
		jsonout_i64(o, "dataAgeMs", data_age_ms(r));
	jsonout_object(o, "checks");
	for (size_t i = 0; i < DRILL_CHECKS; i++) {
		jsonout_object(o, check_names[i].key);
		jsonout_str(o, "result", verdicts[f->checks[i].verdict]);
		jsonout_str(o, "note", f->checks[i].note);
		jsonout_end(o);
	}
	jsonout_end(o);
	jsonout_bool(o, "receipt", f->has_receipt);
	jsonout_str(o, "receiptError", f->receipt_error.kind != ERR_NONE
	                               ? ERR_TEXT(&f->receipt_error) : NULL);
}

static int print_json(const struct drill_result *r, bool passed, struct err *e)
{
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct jsonout o = JSONOUT_INIT(&text, 1);

	jsonout_object(&o, NULL);
	jsonout_bool(&o, "ok", passed);
	jsonout_str(&o, "file", r->name);
	jsonout_str(&o, "version", r->version);
	jsonout_u64(&o, "revision", r->revision);
	jsonout_u64(&o, "replayed", r->replayed);
	jsonout_u64(&o, "keys", r->keys);
	jsonout_i64(&o, "buildMs", r->build_ms);
	jsonout_i64(&o, "startMs", r->start_ms);
	jsonout_list(&o, "failed");
	for (size_t i = 0; i < r->bad_count; i++) {
		jsonout_object(&o, NULL);
		jsonout_str(&o, "file", r->bad[i].name);
		jsonout_str(&o, "reason", r->bad[i].why);
		jsonout_str(&o, "why", r->bad[i].why);
		jsonout_end(&o);
	}
	jsonout_end(&o);
	put_findings(r, &o);
	jsonout_end(&o);
	return cli_print(&text, e);
}

static void print_findings(const struct drill_result *r)
{
	const struct drill_findings *f = r->findings;
	const int64_t data_ns = r->data_ms * CLOCK_MS;

	for (size_t i = 0; i < DRILL_CHECKS; i++)
		(void)printf("  %-11s %s: %s\n", check_names[i].label,
		             verdicts[f->checks[i].verdict],
		             SHOWN_LINES(f->checks[i].note));
	if (r->data_ms == 0)
		(void)puts("  data        of unknown age");
	else if (data_age_ms(r) < 0)
		(void)printf("  data        as of %s, which is in the future\n",
		             SHOWN_TIME(data_ns));
	else
		(void)printf("  data        as of %s, %s before the drill\n",
		             SHOWN_TIME(data_ns), SHOWN_SPAN(data_age_ms(r)));
	(void)printf("  duration    %s\n", SHOWN_SPAN(r->took_ms));
	if (f->has_receipt)
		(void)puts("  receipt     left in the destination; 'lifeboat "
		           "status' shows it within ten minutes");
}

static void print(const struct drill_result *r, bool is_verbose)
{
	char more[60] = "";

	if (r->replayed > 0)
		(void)snprintf(more, sizeof(more), " and %" PRIu64 " revision%s"
		               " after it", r->replayed,
		               r->replayed == 1 ? "" : "s");
	for (size_t i = 0; i < r->bad_count; i++)
		(void)printf("etcd does not start from %s: %s\n",
		             r->bad[i].name, r->bad[i].why);
	if (is_verbose)
		(void)printf("etcd %s starts from %s%s: %" PRIu64 " keys at "
		             "revision %" PRIu64 ", matching the snapshot; "
		             "data built in %.1f s, etcd started in %.1f s\n",
		             r->version, r->name, more, r->keys, r->revision,
		             (double)r->build_ms / 1000,
		             (double)r->start_ms / 1000);
	else
		(void)printf("  snapshot    %s%s\n", SHOWN_NAME(r->name), more);
	print_findings(r);
}

static void print_outcome(const struct drill_result *r, bool passed)
{
	unsigned skipped = 0;

	if (!passed) {
		(void)puts(DRILL_FAILED_LINE);
		return;
	}
	for (size_t i = 0; i < DRILL_CHECKS; i++)
		skipped += r->findings->checks[i].verdict == DRILL_SKIPPED;
	(void)printf(DRILL_PASSED_FORMAT, r->version, r->keys, r->revision);
	if (skipped > 0)
		(void)printf("; %u check%s skipped", skipped,
		             skipped == 1 ? "" : "s");
	(void)putchar('\n');
}

static int cmd_drill(struct cli *cli, struct err *e)
{
	const struct drill_flags *f = cli->options;
	const struct settings *s = &f->settings;
	struct drill_findings findings = { .receipt_error = ERR_INIT };
	struct drill_result r = { .err = ERR_INIT, .findings = &findings };
	const char *name = cli->args[0];
	struct progress bar;
	struct err why = ERR_INIT;
	bool passed;
	int code;

	if (s->quiet)
		progress_disable();
	progress_start_brief(&bar, 2, "drill", 0, false);
	drill_try(s, &f->source, name, &bar, &r);
	progress_end(&bar);
	passed = drill_record_outcome(&r, &why) == 0;
	if (r.ok && !f->json && !s->quiet)
		print(&r, f->verbose || cli->program->is_legacy);
	else if (r.ok && f->json && print_json(&r, passed, e) < 0)
		return -1;
	(void)fflush(stdout);           /* the result precedes the warning */
	if (findings.receipt_error.kind != ERR_NONE) {
		err_join_hints(&findings.receipt_error);
		notice_send(cli_notice, "warning: no receipt was left, so the "
		            "daemons will not report this drill: %s",
		            findings.receipt_error.text);
	}
	code = passed ? 0 : cli_fail(&why);
	if (!f->json && !s->quiet && !cli->program->is_legacy)
		print_outcome(&r, passed);
	return code;
}

const struct cli_cmd snapshotd_cmd_drill = {
	.name = "snapshot drill", .args = "[SNAPSHOT]", .max_args = 1,
	.operand = "snapshot",
	.help = "test a recovery from a backup in a temporary etcd",
	.example = "lifeboat snapshot drill --etcd /usr/local/bin/etcd\n"
	"lifeboat snapshot drill s3://backups/prod --identity backup.key\n"
	"lifeboat snapshot drill latest --at 14:32\n"
	"lifeboat snapshot drill --cluster cluster.yml",
	.text = "The drill restores the backup into an isolated etcd, compares "
	"its hash, decrypts the Secrets, checks that the node files suffice "
	"for a rebuild, and cleans up. It needs an etcd binary, and space for "
	"three times the database. A drill of a destination works in $TMPDIR, "
	"and leaves a receipt in the destination for the daemons to report.\n\n"
	"Without a snapshot's name or a point in time, the newest snapshot and "
	"the change log after it are tested. If that snapshot fails, older "
	"ones are tried and the exit code is 3.\n\n"
	"With --cluster, the drill runs on an etcd host, uses the cluster's "
	"own etcd version, and checks only the data.",
	.opts = opts, .size = sizeof(struct drill_flags),
	.file = &settings_file, .run = cmd_drill,
};
