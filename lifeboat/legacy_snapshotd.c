/* legacy_snapshotd.c - the frozen command line of lifeboat-snapshotd. */
#include "lifeboat/legacy.h"

#include "backup/source/location.h"

#define ALL "config dir endpoints cacert cert key "
#define CONNECTS ALL "user password-file host-root peer-cacert peer-cert " \
	"peer-key connect-timeout call-timeout slow-timeout idle-timeout "
#define TAKES CONNECTS "node format compression recipients cluster-config " \
	"cluster-state node-files reserve low-priority full-compare " \
	"ping-url-file json "
#define RETAINS "keep retention keep-hourly keep-daily keep-weekly " \
	"keep-monthly keep-at-least delete-named "

static const struct cli_opt opts[] = {
	LEGACY_NAME("name of the snapshot"),
	{ .name = "check", .type = CLI_FLAG,
	  .help = "check the configuration, the files that it names, the "
	  "connection to etcd and write access to each destination, then "
	  "exit" },
	{ .name = NULL },
};

static int choose_check(struct cli *cli, struct err *e)
{
	if (cli_first_typed(cli, "check") != NULL) {
		cli->target = &snapshotd_cmd_check;
		return 0;
	}
	if (cli_first_typed(cli, "json") == NULL)
		return 0;
	(void)err_set(e, ERR_USAGE,
	              "the daemon has no result to print as JSON");
	return err_hint(e, "for JSON logs, use --log-format json");
}

static const struct cli_cmd *const commands[] = {
	LEGACY("run", LEGACY_FOR("daemon run"), .choose = choose_check,
	  .targets = { &snapshotd_cmd_run, &snapshotd_cmd_check },
	  .frozen = TAKES RETAINS "full-compare-at interval interval-hours "
	  "cron timezone jitter retries pitr-window drill-every etcd listen "
	  "log-format log-level check"),
	LEGACY("install", LEGACY_FOR("daemon install"),
	  .targets = { &snapshotd_cmd_install },
	  .frozen = ALL "user password-file recipients node-files reserve "
	  "interval listen dry-run"),
	LEGACY("uninstall", LEGACY_FOR("daemon uninstall"),
	  .targets = { &snapshotd_cmd_uninstall }, .frozen = "config dry-run"),
	LEGACY("save", LEGACY_FOR("snapshot save"),
	  .targets = { &snapshotd_cmd_save },
	  .frozen = TAKES "name wait-compare allow-lower-revision new-cluster "
	  "accept-reset without-leader to quiet"),
	LEGACY("status", LEGACY_FOR("status"),
	  .targets = { &snapshotd_cmd_status }, .frozen = ALL "listen json"),
	LEGACY("list", LEGACY_FOR("snapshot list"),
	  .targets = { &snapshotd_cmd_list },
	  .frozen = ALL "delete-named destination json quiet"),
	LEGACY("verify", LEGACY_FOR("snapshot verify"),
	  .args = "[NAME|FILE...]", .max_args = -1,
	  .targets = { &snapshotd_cmd_verify },
	  .frozen = ALL "destination identity json quiet"),
	LEGACY("prove", LEGACY_FOR("snapshot compare"), .args = "[NAME]",
	  .max_args = 1, .targets = { &snapshotd_cmd_compare },
	  .frozen = CONNECTS "wait-compare"),
	LEGACY("drill", LEGACY_FOR("snapshot drill"), .args = "[NAME|FILE]",
	  .max_args = 1, .targets = { &snapshotd_cmd_drill },
	  .frozen = ALL "reserve etcd identity json quiet"),
	LEGACY("defrag", LEGACY_FOR("defrag"),
	  .targets = { &snapshotd_cmd_defrag },
	  .frozen = CONNECTS "reserve json dry-run skip-snapshot"),
	LEGACY("prune", LEGACY_FOR("snapshot prune"),
	  .targets = { &snapshotd_cmd_prune },
	  .frozen = ALL RETAINS "format destination json dry-run"),
	LEGACY("delete", LEGACY_FOR("snapshot delete"), .args = "NAME...",
	  .min_args = 1, .max_args = -1, .targets = { &snapshotd_cmd_delete },
	  .frozen = ALL "destination json dry-run"),
	LEGACY("pin", LEGACY_FOR("snapshot pin"), .args = "NAME...",
	  .min_args = 1, .max_args = -1, .targets = { &snapshotd_cmd_pin },
	  .frozen = ALL "destination"),
	LEGACY("unpin", LEGACY_FOR("snapshot unpin"), .args = "NAME...",
	  .min_args = 1, .max_args = -1, .targets = { &snapshotd_cmd_unpin },
	  .frozen = ALL "destination"),
	NULL,
};

const struct cli_program legacy_snapshotd = {
	LEGACY_PROGRAM("lifeboat-snapshotd",
	               "back up a running etcd cluster"),
	.cmds = commands, .opts = opts, .names = LOCATION_DIR,
	.config_file = LOCATION_CONFIG,
};
