/* legacy_restore.c - the frozen command line of lifeboat-restore. */
#include "lifeboat/legacy.h"

#include "backup/source/location.h"

#define ETCD "endpoints cacert cert key user password-file "
#define PITR "at revision timeline "
#define OBJECTS "namespace all-namespaces encryption-config token-file " \
	"identity "
#define REWRITES PITR "safe-revision bump-revision mark-compacted compact " \
	"clear-alarms skip-hash-check accept-loss encryption-config " \
	"accept-missing-keys identity json quiet "

static const struct cli_opt opts[] = {
	LEGACY_NAME("name of this etcd member"),
	{ .name = "data-dir", .same_as = "data-dir", .letter = 'd',
	  .type = CLI_PATH, .arg = "DIR", .help = "data directory to create" },
	{ .name = "cluster", .same_as = "cluster", .alias = "config",
	  .type = CLI_PATH, .arg = "FILE", .help = "path to cluster.yml" },
	{ .name = NULL },
};

static const struct cli_cmd *const commands[] = {
	LEGACY("data-dir", LEGACY_FOR("restore data-dir"), .args = "SNAPSHOT",
	  .min_args = 1, .max_args = 1, .targets = { &restore_cmd_data_dir },
	  .frozen = "data-dir wal-dir name initial-cluster "
	  "initial-cluster-token initial-advertise-peer-urls server-version "
	  "quota-backend-bytes owner status-hash fork disable-auth " REWRITES),
	LEGACY("cluster", LEGACY_FOR("restore cluster"),
	  .targets = { &restore_cmd_cluster },
	  .frozen = "cluster snapshot ssh lost dry-run abort explicit-target "
	  "other-cluster accept-loss " LEGACY_RESTORE),
	LEGACY("rebuild", LEGACY_FOR("restore rebuild"),
	  .targets = { &restore_cmd_rebuild },
	  .frozen = "cluster snapshot " LEGACY_RESTORE),
	LEGACY("member", LEGACY_FOR("member"), .args = "[MEMBER]",
	  .max_args = 1, .targets = { &restore_cmd_member },
	  .frozen = "cluster ssh lost host " ETCD "start json " LEGACY_HOSTS),
	LEGACY("drill", LEGACY_FOR("snapshot drill"),
	  .targets = { &restore_cmd_drill },
	  .frozen = "cluster snapshot host timeout-factor identity json quiet "
	  LEGACY_S3),
	LEGACY("cleanup", LEGACY_FOR("restore cleanup"),
	  .targets = { &restore_cmd_cleanup },
	  .frozen = "cluster ssh lost timeout-factor"),
	LEGACY("status", LEGACY_FOR("snapshot info"), .args = "SNAPSHOT",
	  .min_args = 1, .max_args = 1, .targets = { &restore_cmd_info },
	  .frozen = PITR "for-version identity json"),
	LEGACY("verify", LEGACY_FOR("snapshot verify"), .args = "SNAPSHOT...",
	  .min_args = 1, .max_args = -1,
	  .targets = { &snapshotd_cmd_verify_files },
	  .frozen = "identity json quiet"),
	LEGACY("unpack", LEGACY_FOR("snapshot extract"), .args = "SNAPSHOT DIR",
	  .min_args = 2, .max_args = 2, .targets = { &restore_cmd_extract },
	  .frozen = "identity"),
	LEGACY("export", LEGACY_FOR("snapshot export"), .args = "SNAPSHOT FILE",
	  .min_args = 2, .max_args = 2, .targets = { &restore_cmd_export },
	  .frozen = REWRITES "token-file"),
	LEGACY("doctor", LEGACY_FOR("doctor"), .args = "[DIR...]",
	  .max_args = -1, .targets = { &restore_cmd_doctor },
	  .frozen = "wal-dir skip-rescue cluster " ETCD "accept-new-hosts "
	  "json"),
	LEGACY("rescue", LEGACY_FOR("rescue"), .args = "SOURCE...",
	  .min_args = 1, .max_args = -1, .targets = { &restore_cmd_rescue },
	  .frozen = "output dry-run accept-loss identity json"),
	LEGACY("ls", LEGACY_FOR("ls"), .args = "SNAPSHOT [KIND[/NAME]|/KEY]",
	  .min_args = 1, .max_args = 3, .targets = { &restore_cmd_ls },
	  .frozen = OBJECTS PITR "accept-loss json"),
	LEGACY("get", LEGACY_FOR("get"), .args = "SNAPSHOT KIND/NAME|/KEY",
	  .min_args = 2, .max_args = 3, .targets = { &restore_cmd_get },
	  .frozen = OBJECTS PITR "accept-loss output show-secrets for-version"),
	LEGACY("diff", LEGACY_FOR("diff"), .args = "A B [KIND[/NAME]|/KEY]",
	  .min_args = 2, .max_args = 4, .targets = { &restore_cmd_diff },
	  .frozen = OBJECTS PITR "accept-loss until to-revision patch "
	  "name-only show-secrets json"),
	LEGACY("undelete", LEGACY_FOR("undelete"),
	  .args = "A [B] [KIND[/NAME]]", .min_args = 1, .max_args = 4,
	  .targets = { &restore_cmd_undelete },
	  .frozen = OBJECTS PITR "accept-loss salvage for-version all-kinds "
	  "apply yes kubeconfig context other-cluster timeout-factor"),
	LEGACY("log", LEGACY_FOR("log"),
	  .args = "DIR|SNAPSHOT [KIND[/NAME]|/KEY]", .min_args = 1,
	  .max_args = 3, .targets = { &restore_cmd_log },
	  .frozen = OBJECTS "since until from-revision to-revision timeline "
	  "last deletions expand patch follow top show-secrets json"),
	NULL,
};

const struct cli_program legacy_restore = {
	LEGACY_PROGRAM("lifeboat-restore",
	               "inspect etcd snapshots and restore from them"),
	.cmds = commands, .opts = opts, .names = LOCATION_DIR,
};
