/* legacy_restore.c - the frozen command line of lifeboat-restore. */
#include "lifeboat/legacy.h"

#include "backup/source/location.h"
#include "restore/cmd/commands.h"
#include "restore/options.h"
#include "snapshotd/cmd/commands.h"
#include "snapshotd/options.h"

#define ETCD "endpoints cacert cert key user password-file "
#define PITR "at revision timeline "
#define OBJECTS "namespace all-namespaces encryption-config token-file " \
	"identity "
#define REWRITES PITR "safe-revision bump-revision mark-compacted compact " \
	"clear-alarms skip-hash-check accept-loss encryption-config/check " \
	"accept-missing-keys identity json quiet "

static const struct cli_opt opts[] = {
	LEGACY_NAME("name of this etcd member"),
	{ .name = "data-dir", .same_as = "data-dir", .letter = 'd',
	  .type = CLI_PATH, .arg = "DIR", .help = "data directory to create" },
	{ .name = "cluster", .same_as = "cluster", .alias = "config",
	  .type = CLI_PATH, .arg = "FILE", .help = "path to cluster.yml" },
	{ .name = NULL },
};

static const struct cli_cmd commands[] = {
	{ .name = "data-dir", LEGACY_FOR("restore data-dir"),
	  .args = "SNAPSHOT", .min_args = 1, .max_args = 1,
	  .handler = { &restore_schema, restore_cmd_data_dir,
		"data-dir wal-dir name initial-cluster initial-cluster-token "
		"initial-advertise-peer-urls server-version "
		"quota-backend-bytes owner status-hash fork disable-auth "
		REWRITES } },
	{ .name = "cluster", LEGACY_FOR("restore cluster"),
	  .handler = { &restore_schema, restore_cmd_cluster,
		"cluster snapshot ssh lost dry-run abort explicit-target "
		"other-cluster accept-loss/cluster " LEGACY_RESTORE } },
	{ .name = "rebuild", LEGACY_FOR("restore rebuild"),
	  .handler = { &restore_schema, restore_cmd_rebuild,
		"cluster snapshot " LEGACY_RESTORE } },
	{ .name = "member", LEGACY_FOR("member"), .args = "[MEMBER]",
	  .max_args = 1,
	  .handler = { &restore_schema, restore_cmd_member,
		"cluster ssh lost host " ETCD "start json " LEGACY_HOSTS } },
	{ .name = "drill", LEGACY_FOR("snapshot drill"),
	  .handler = { &restore_schema, restore_cmd_drill,
		"cluster snapshot host timeout-factor identity json quiet "
		LEGACY_S3 } },
	{ .name = "cleanup", LEGACY_FOR("restore cleanup"),
	  .handler = { &restore_schema, restore_cmd_cleanup,
		"cluster ssh lost timeout-factor" } },
	{ .name = "status", LEGACY_FOR("snapshot info"), .args = "SNAPSHOT",
	  .min_args = 1, .max_args = 1,
	  .handler = { &restore_schema, restore_cmd_info,
		PITR "for-version identity json" } },
	{ .name = "verify", LEGACY_FOR("snapshot verify"),
	  .args = "SNAPSHOT...", .min_args = 1, .max_args = -1,
	  .handler = { &snapshotd_schema_no_file, snapshotd_cmd_verify_files,
		"identity json quiet" } },
	{ .name = "unpack", LEGACY_FOR("snapshot extract"),
	  .args = "SNAPSHOT DIR", .min_args = 2, .max_args = 2,
	  .handler = { &restore_schema, restore_cmd_extract, "identity" } },
	{ .name = "export", LEGACY_FOR("snapshot export"),
	  .args = "SNAPSHOT FILE", .min_args = 2, .max_args = 2,
	  .handler = { &restore_schema, restore_cmd_export,
		REWRITES "token-file" } },
	{ .name = "doctor", LEGACY_FOR("doctor"), .args = "[DIR...]",
	  .max_args = -1,
	  .handler = { &restore_schema, restore_cmd_doctor,
		"wal-dir/doctor skip-rescue cluster " ETCD "accept-new-hosts "
		"json" } },
	{ .name = "rescue", LEGACY_FOR("rescue"), .args = "SOURCE...",
	  .min_args = 1, .max_args = -1,
	  .handler = { &restore_schema, restore_cmd_rescue,
		"output/file dry-run/rescue accept-loss/rescue identity "
		"json" } },
	{ .name = "ls", LEGACY_FOR("ls"), .args = "SNAPSHOT [KIND[/NAME]|/KEY]",
	  .min_args = 1, .max_args = 3,
	  .handler = { &restore_schema, restore_cmd_ls,
		OBJECTS PITR "accept-loss json" } },
	{ .name = "get", LEGACY_FOR("get"), .args = "SNAPSHOT KIND/NAME|/KEY",
	  .min_args = 2, .max_args = 3,
	  .handler = { &restore_schema, restore_cmd_get,
		OBJECTS PITR "accept-loss output show-secrets for-version" } },
	{ .name = "diff", LEGACY_FOR("diff"), .args = "A B [KIND[/NAME]|/KEY]",
	  .min_args = 2, .max_args = 4,
	  .handler = { &restore_schema, restore_cmd_diff,
		OBJECTS PITR "accept-loss until to-revision patch name-only "
		"show-secrets json" } },
	{ .name = "undelete", LEGACY_FOR("undelete"),
	  .args = "A [B] [KIND[/NAME]]", .min_args = 1, .max_args = 4,
	  .handler = { &restore_schema, restore_cmd_undelete,
		OBJECTS PITR "accept-loss salvage for-version all-kinds apply "
		"yes kubeconfig context other-cluster timeout-factor" } },
	{ .name = "log", LEGACY_FOR("log"),
	  .args = "DIR|SNAPSHOT [KIND[/NAME]|/KEY]", .min_args = 1,
	  .max_args = 3,
	  .handler = { &restore_schema, restore_cmd_log,
		OBJECTS "since until from-revision to-revision timeline last "
		"deletions expand patch follow top show-secrets json" } },
	{ .name = NULL },
};

const struct cli_program legacy_restore = {
	LEGACY_PROGRAM("lifeboat-restore",
	               "inspect etcd snapshots and restore from them"),
	.cmds = commands, .opts = opts, .names = LOCATION_DIR,
};
