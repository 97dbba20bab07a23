/* legacy_snapshotd.c - the frozen command line of lifeboat-snapshotd. */
#include "lifeboat/legacy.h"

#include "backup/source/location.h"
#include "snapshotd/cmd/commands.h"
#include "snapshotd/options.h"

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
	{ .name = NULL },
};

static const struct cli_cmd commands[] = {
	{ .name = "run", LEGACY_FOR("daemon run"),
	  .handler = { &snapshotd_schema, snapshotd_cmd_run,
		TAKES RETAINS "full-compare-at interval interval-hours cron "
		"timezone jitter retries pitr-window drill-every etcd listen "
		"log-format log-level check" } },
	{ .name = "install", LEGACY_FOR("daemon install"),
	  .handler = { &snapshotd_schema, snapshotd_cmd_install,
		ALL "user password-file recipients node-files reserve interval "
		"listen dry-run" } },
	{ .name = "uninstall", LEGACY_FOR("daemon uninstall"),
	  .handler = { &snapshotd_schema, snapshotd_cmd_uninstall,
		"config dry-run" } },
	{ .name = "save", LEGACY_FOR("snapshot save"),
	  .handler = { &snapshotd_schema, snapshotd_cmd_save,
		TAKES "name wait-compare allow-lower-revision new-cluster "
		"accept-reset without-leader to quiet" } },
	{ .name = "status", LEGACY_FOR("status"),
	  .handler = { &snapshotd_schema, snapshotd_cmd_status,
		ALL "listen json" } },
	{ .name = "list", LEGACY_FOR("snapshot list"),
	  .handler = { &snapshotd_schema, snapshotd_cmd_list,
		ALL "delete-named destination json quiet" } },
	{ .name = "verify", LEGACY_FOR("snapshot verify"),
	  .args = "[NAME|FILE...]", .max_args = -1,
	  .handler = { &snapshotd_schema, snapshotd_cmd_verify,
		ALL "destination identity json quiet" } },
	{ .name = "prove", LEGACY_FOR("snapshot compare"), .args = "[NAME]",
	  .max_args = 1,
	  .handler = { &snapshotd_schema, snapshotd_cmd_compare,
		CONNECTS "wait-compare" } },
	{ .name = "drill", LEGACY_FOR("snapshot drill"), .args = "[NAME|FILE]",
	  .max_args = 1,
	  .handler = { &snapshotd_schema, snapshotd_cmd_drill,
		ALL "reserve etcd identity json quiet" } },
	{ .name = "defrag", LEGACY_FOR("defrag"),
	  .handler = { &snapshotd_schema, snapshotd_cmd_defrag,
		CONNECTS "reserve json dry-run skip-snapshot" } },
	{ .name = "prune", LEGACY_FOR("snapshot prune"),
	  .handler = { &snapshotd_schema, snapshotd_cmd_prune,
		ALL RETAINS "format destination json dry-run/delete" } },
	{ .name = "delete", LEGACY_FOR("snapshot delete"), .args = "NAME...",
	  .min_args = 1, .max_args = -1,
	  .handler = { &snapshotd_schema, snapshotd_cmd_delete,
		ALL "destination json dry-run/delete" } },
	{ .name = "pin", LEGACY_FOR("snapshot pin"), .args = "NAME...",
	  .min_args = 1, .max_args = -1,
	  .handler = { &snapshotd_schema, snapshotd_cmd_pin,
		ALL "destination" } },
	{ .name = "unpin", LEGACY_FOR("snapshot unpin"), .args = "NAME...",
	  .min_args = 1, .max_args = -1,
	  .handler = { &snapshotd_schema, snapshotd_cmd_unpin,
		ALL "destination" } },
	{ .name = NULL },
};

const struct cli_program legacy_snapshotd = {
	LEGACY_PROGRAM("lifeboat-snapshotd",
	               "back up a running etcd cluster"),
	.cmds = commands, .opts = opts, .names = LOCATION_DIR,
	.config_file = LOCATION_CONFIG,
};
