/* compare.c - `lifeboat snapshot compare`: compare snapshots with the live etcd
 * members, if that check was deferred when they were taken. */

#include "snapshotd/cmd/commands.h"
#include "snapshotd/conf/discovery.h"
#include "snapshotd/repository/selection.h"
#include "util/cli/cli.h"
#include "util/cli/cli_json.h"

struct compare_flags {
	struct settings settings;
	int64_t wait_compare_ms;
	bool json;
};

static const struct cli_opt opts[] = {
	{ .name = "wait-compare", CLI_FIELD(compare_flags, wait_compare_ms),
	  .alias = "wait-proof", .arg = "TIME", .max = INT64_C(86400) * 1000,
	  .help = "wait this long for etcd's next compactions if the members "
	  "cannot be compared without blocking clients" },
	{ SETTINGS_OPTION(compare_flags, config) },
	{ SETTINGS_OPTION(compare_flags, dir) },
	{ SETTINGS_CONNECTION(compare_flags) },
	{ CLI_JSON(compare_flags) },
	{ .name = NULL },
};

enum { DEFAULT_WAIT_MS = 20 * 60000 };

void compare_print(const char *name, const struct sidecar_finding *f)
{
	(void)printf("%s\n%s: %s\n", name, verdict_word(f->verdict), f->text);
	(void)fflush(stdout);
}

/* The result is also in the verification record. */
static void print_json(const char *name, const struct sidecar_finding *f)
{
	struct err e = ERR_INIT;
	struct buf line;
	struct jsonout o = cli_json_begin(&line);

	jsonout_str(&o, "file", name);
	jsonout_str(&o, "verdict", verdict_word(f->verdict));
	jsonout_str(&o, "note", f->text);
	if (cli_json_print(&o, &e) < 0)
		cli_notice(ERR_TEXT(&e));
	(void)fflush(stdout);
}

static int check_result(const struct consistency_wait_result *r, bool json,
                        struct err *e)
{
	if (r->different > 0)
		return err_set(e, ERR_CORRUPT, "members hold different data");
	if (r->verified + r->diverged + r->unproven > 0)
		return 0;
	if (r->waiting > 0)
		return err_set(e, ERR_REMOTE, "snapshots still pending: "
		               "%u (%s)", r->waiting, r->why[0] != '\0' ? r->why
		               : "etcd has not been compacted yet");
	if (!json)
		(void)printf("no snapshot has a pending consistency check\n");
	return 0;
}

static int cmd_compare(struct cli *cli, struct err *e)
{
	struct compare_flags *f = cli->options;
	int64_t wait_ms = f->wait_compare_ms > 0 ? f->wait_compare_ms
	                                         : DEFAULT_WAIT_MS;
	AUTO(selection_close) struct selection sel = {};
	struct consistency_wait_result r;
	struct snapshot_file file;

	if (discovery_apply(&f->settings, e) < 0)
		return -1;
	discovery_report(&f->settings);
	selection_init(&sel, &f->settings, NULL);
	if (selection_find(&sel, cli->args[0], e) < 0)
		return -1;
	if (sel.s.dest != NULL)
		return err_set(e, ERR_USAGE, "'snapshot compare' needs a "
		               "snapshot in a local snapshot directory");
	if (sel.ref.name != NULL && backup_ref_file(&sel.ref, &file, e) < 0)
		return -1;
	consistency_wait_pending(&sel.s, sel.ref.name ? file.name : NULL,
	                         wait_ms, f->json ? print_json : compare_print,
	                         &r);
	*e = r.err;
	return r.ok ? check_result(&r, f->json, e) : -1;
}

const struct cli_cmd snapshotd_cmd_compare = {
	.name = "snapshot compare", .args = "[SNAPSHOT]", .max_args = 1,
	.similar = "prove",
	.help = "compare unproven snapshots with the etcd members",
	.example = "lifeboat snapshot compare --wait-compare 15m",
	.text = "The command waits for etcd's next compactions, during which "
	"each member hashes its keys anyway, and compares those hashes with "
	"the pending snapshots. This does not block etcd clients. The daemon "
	"does the same automatically. If a member has different data, the exit "
	"code is 3.",
	.opts = opts, .size = sizeof(struct compare_flags),
	.file = &settings_file, .run = cmd_compare,
};
