/* commands.c - declares each command of lifeboat, with its options. */
#include "lifeboat/commands.h"

#include <stdio.h>
#include <string.h>

#include "backup/retention/retention.h"
#include "cluster/backups/backup_flags.h"
#include "db/etcd/etcd_flags.h"
#include "lifeboat/advice.h"
#include "lifeboat/usage.h"
#include "provision/cmd/commands.h"
#include "provision/options.h"
#include "restore/cmd/commands.h"
#include "restore/options.h"
#include "snapshotd/cmd/commands.h"
#include "snapshotd/options.h"
#include "util/base/shell_quote.h"
#include "util/base/version.h"
#include "util/cli/cli_completion.h"
#include "util/formats/yaml.h"

/* Groups of options, from the options.c files.  Each ends with a space. */
#define HOSTS "accept-new-hosts timeout-factor "
#define CLUSTER "cluster json " HOSTS
#define ETCD "endpoints cacert cert key user password-file "
#define KEYS "exact " ETCD
#define KEYS_TEXT "/KEY, or key:KEY, is a prefix of etcd keys that do not " \
	"belong to Kubernetes. They are compared with the etcd of " \
	"--endpoints, snapshotd.yml or this host, and --apply writes them " \
	"there. Keys with a lease are skipped."
/* Where backups are read from.  The daemon's settings have their own fields for
 * the first three, because snapshotd.yml sets them too. */
#define STORED "config dir destination "
#define VERSIONS "versions-at/source "
#define LOCATION "config/source dir/source destination/source " VERSIONS
#define SSH "ssh/source accept-new-hosts/source "
#define SOURCE LOCATION "cluster/source " SSH "identity "
#define PITR "at revision timeline "
#define OBJECTS "namespace all-namespaces " SOURCE "encryption-config " \
	"token-file etcd-prefix "
#define REWRITES "safe-revision bump-revision mark-compacted compact " \
	"clear-alarms skip-hash-check accept-loss encryption-config/check " \
	"accept-missing-keys json quiet "
#define RESTORES LOCATION PITR "identity accept-missing-keys json " HOSTS \
	S3_FLAGS_IDS
#define CONNECTS ETCD "host-root peer-cacert peer-cert peer-key " \
	"connect-timeout call-timeout slow-timeout idle-timeout "
#define TAKES "config dir " CONNECTS "node format compression recipients " \
	"cluster-config cluster-state node-files reserve low-priority " \
	"full-compare ping-url-file "
#define RULE(type, field, key, option, dflt, help, name) option " "
#define RETENTION RETENTION_RULES(RULE) "keep-at-least delete-named "
#define DAEMON TAKES "full-compare-at interval interval-hours cron timezone " \
	"jitter retries " RETENTION "pitr-window drill-every etcd listen " \
	"reconcile-every read-back-every log-format log-level "

static const struct cli_schema empty_schema = {
	.opts = (const struct cli_opt[]){ { .name = NULL } }, .size = 1,
};

static int print(void (*generate)(const struct cli_program *, struct buf *))
{
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct err e = ERR_INIT;

	generate(&commands_program, &text);
	return cli_print(&text, &e) < 0 ? cli_fail(&e) : 0;
}

static int print_version(void *config, int argc, char **argv)
{
	(void)config;
	(void)argc;
	(void)argv;
	(void)puts("lifeboat " LIFEBOAT_VERSION);
	return 0;
}

/* The names are for a shell's word list, which would expand other text. */
static int print_destinations(void)
{
	const struct location_options o = { .config = NULL };
	const struct yaml_node *list;
	struct err e = ERR_INIT;
	struct yaml *file;

	if (location_read_config(&o, &file, &e) < 0)
		return cli_fail(&e);
	list = file != NULL ? yaml_get(yaml_root(file), "destinations") : NULL;
	for (const struct yaml_node *n = list != NULL ? list->first : NULL;
	     n != NULL; n = n->next) {
		const struct yaml_node *name = yaml_get(n, "name");

		if (name != NULL && name->kind == YAML_SCALAR &&
		    shell_quote_is_plain(name->text))
			(void)puts(name->text);
	}
	yaml_free(file);
	return 0;
}

static int print_completion(void *config, int argc, char **argv)
{
	const char *shell = argv[0];
	struct err e = ERR_INIT;

	(void)config;
	(void)argc;
	if (strcmp(shell, "bash") == 0)
		return print(cli_completion_bash);
	if (strcmp(shell, "zsh") == 0)
		return print(cli_completion_zsh);
	if (strcmp(shell, "fish") == 0)
		return print(cli_completion_fish);
	if (strcmp(shell, "destinations") == 0)
		return print_destinations();
	(void)err_set(&e, ERR_USAGE, "unknown shell '%.64s'; use bash, zsh or "
	              "fish", shell);
	return cli_fail_usage(&e);
}

/* The commands of a group must be adjacent. */
static const struct cli_cmd commands[] = {
	{ .name = "status", .default_cluster = BACKUP_FLAGS_CLUSTER,
	  .handler = { &snapshotd_schema, snapshotd_cmd_status,
		"config dir listen destination ssh/status "
		"accept-new-hosts/source json" },
	  .on_cluster = { &provision_schema, provision_cmd_status,
		"cluster/instead json " HOSTS },
	  .help = "show the status of the backups or of a cluster",
	  .example = "lifeboat status\n"
	  "lifeboat status --ssh cp1,cp2,cp3\n"
	  "lifeboat status --destination s3://backups/prod",
	  .text = "The local daemon reports its last and next snapshot, the "
	  "snapshot directory, what each destination can restore, and the "
	  "last drill. The exit code is 1 if the health check fails.\n\n"
	  "--ssh asks the daemon on each host, and --destination reads the "
	  "backups there without any daemon. Both show one row per member.\n\n"
	  "With --cluster, or if the current directory has a cluster.yml, the "
	  "command is the same as 'lifeboat cluster status'. To query the "
	  "local daemon from such a directory, give --config or --listen." },
	{ .name = "doctor", .args = "[DIR...]", .max_args = -1,
	  .handler = { &restore_schema, restore_cmd_doctor,
		"wal-dir/doctor cluster accept-new-hosts " ETCD "json" },
	  .help = "find out why etcd does not work, and what to do next",
	  .example = "lifeboat doctor\n"
	  "lifeboat doctor m1 m2 m3",
	  .text = "The command checks etcd's files, disk, certificates, alarms "
	  "and members. It reports the cause, what can be recovered, and the "
	  "next command to run. It never changes etcd or its files.\n\n"
	  "Without arguments, it examines the hosts of the cluster.yml in the "
	  "current directory, or else the etcd of this host. Each DIR is the "
	  "data directory of a stopped member, or a copy of one. If etcd uses "
	  "--wal-dir, give each WAL directory directly after its data "
	  "directory.\n\n"
	  "The exit code is 3 if data is damaged or differs, and 1 for any "
	  "other problem." },
	{ .name = "defrag", .default_cluster = BACKUP_FLAGS_CLUSTER,
	  .handler = { &snapshotd_schema, snapshotd_cmd_defrag,
		"dry-run skip-snapshot json config dir reserve " CONNECTS },
	  .on_cluster = { &provision_schema, provision_cmd_defrag,
		"cluster/instead dry-run skip-snapshot json " HOSTS },
	  .help = "free space in etcd's database",
	  .example = "lifeboat defrag --dry-run\n"
	  "lifeboat defrag",
	  .text = "The command takes a snapshot, compacts etcd's history, "
	  "defragments one member at a time with the leader last, and disarms "
	  "the NOSPACE alarm. A member blocks its clients while it is "
	  "defragmented, so all members must be healthy before each one. "
	  "--dry-run also shows what fills the database.\n\n"
	  "The command works on the cluster.yml of --cluster or of the current "
	  "directory. Without one, or with an option such as --endpoints, it "
	  "finds etcd as 'lifeboat snapshot save' does." },
	{ .name = "snapshot save", .args = "[NAME]", .max_args = 1,
	  .operand = "name", .check = usage_save,
	  .handler = { &snapshotd_schema, snapshotd_cmd_save,
		"name " TAKES "to wait-compare allow-lower-revision "
		"new-cluster accept-reset without-leader json quiet" },
	  .on_cluster = { &provision_schema, provision_cmd_save,
		"cluster/instead name accept-reset json " HOSTS S3_FLAGS_IDS },
	  .help = "take a snapshot now",
	  .example = "lifeboat snapshot save first",
	  .text = "The database is read from the most up-to-date healthy "
	  "voting member, checked for corruption, compared with every voting "
	  "member, and copied to the destinations. For a large database the "
	  "comparison is deferred; see 'lifeboat snapshot compare'. A snapshot "
	  "with a NAME is exempt from the retention rules. With --cluster, a "
	  "snapshot is taken on every etcd host.\n\n"
	  "If a member has different data, the exit code is 3. The snapshot is "
	  "kept, and is marked as diverged unless a quorum confirms it." },
	{ .name = "snapshot list", .alias = "snapshot ls",
	  .args = "[DIR|DESTINATION]", .max_args = 1, .check = usage_list,
	  .reads_backups = true,
	  .handler = { &snapshotd_schema, snapshotd_cmd_list,
		STORED VERSIONS SSH "delete-named json quiet" },
	  .on_cluster = { &provision_schema, provision_cmd_list,
		"cluster/instead json " HOSTS S3_FLAGS_IDS },
	  .help = "list snapshots",
	  .example = "lifeboat snapshot list\n"
	  "lifeboat snapshot list s3://backups/prod",
	  .text = "Only the metadata of each file is read, not its database. "
	  "With --cluster, the list shows the snapshots on all etcd hosts and "
	  "in the cluster's S3 bucket, and which of them have the same data." },
	{ .name = "snapshot info", .args = "[SNAPSHOT]", .max_args = 1,
	  .similar = "status",
	  .reads_backups = true,
	  .handler = { &restore_schema, restore_cmd_info,
		SOURCE PITR "etcd-prefix for-version json" },
	  .help = "show the size and contents of a snapshot",
	  .example = "lifeboat snapshot info latest",
	  .text = "The output has the hash, revision, key count and size, as "
	  "in 'etcdutl snapshot status', and the space used by each kind and "
	  "namespace. The whole file is verified." },
	{ .name = "snapshot extract", .args = "SNAPSHOT DIR", .min_args = 2,
	  .max_args = 2, .similar = "unpack",
	  .reads_backups = true,
	  .handler = { &restore_schema, restore_cmd_extract,
		SOURCE "files-of json" },
	  .help = "extract the files in a snapshot",
	  .example = "lifeboat snapshot extract latest parts",
	  .text = "The files are the database and, if the archive has them, "
	  "cluster.yml, the cluster state, the node files and the manifest. "
	  "DIR is created if necessary. Existing files are never "
	  "overwritten." },
	{ .name = "snapshot export", .args = "SNAPSHOT FILE", .min_args = 2,
	  .max_args = 2,
	  .reads_backups = true,
	  .handler = { &restore_schema, restore_cmd_export,
		SOURCE PITR REWRITES "token-file" },
	  .help = "write a point in time as a plain etcd snapshot",
	  .example = "lifeboat snapshot export latest etcd.db --at 14:30 \\\n"
	  "    --safe-revision now",
	  .text = "FILE is a database with its SHA-256 checksum, as from "
	  "'etcdctl snapshot save'. It is verified before it gets its name, "
	  "and an existing file is never overwritten. The command then prints "
	  "how to restore it with etcdutl, k3s, RKE2 or Talos, but does not "
	  "stop or change them.\n\n"
	  "These distributions do not bump the revision when they restore, so "
	  "use '--safe-revision now'. Here, --bump-revision implies "
	  "--mark-compacted." },
	{ .name = "snapshot fetch", .args = "SNAPSHOT [FILE|DIR]",
	  .min_args = 1, .max_args = 2,
	  .handler = { &provision_schema, provision_cmd_fetch,
		LOCATION "cluster/source " SSH "timeout-factor json "
		S3_FLAGS_IDS },
	  .help = "download a snapshot",
	  .example = "lifeboat snapshot fetch latest\n"
	  "lifeboat snapshot fetch s3://backups/prod/latest /var/tmp",
	  .text = "A bare name is looked up on the etcd hosts and in the S3 "
	  "bucket of cluster.yml, unless --dir or --destination is given. The "
	  "snapshot is verified and then saved as FILE, in DIR, or in the "
	  "current directory. An existing file is never overwritten." },
	{ .name = "snapshot verify", .args = "[SNAPSHOT...]", .max_args = -1,
	  .reads_backups = true,
	  .handler = { &snapshotd_schema, snapshotd_cmd_verify,
		STORED VERSIONS "cluster/source " SSH "identity json quiet" },
	  .help = "check snapshots for corruption",
	  .example = "lifeboat snapshot verify latest",
	  .text = "The checksum and every page, bucket and record of the "
	  "database are checked and compared with the manifest. Lifeboat "
	  "archives, RKE zip files and raw databases are supported. Without "
	  "arguments, all snapshots in the directory are checked. Damage is "
	  "noted in a verification record next to the file." },
	{ .name = "snapshot compare", .args = "[SNAPSHOT]", .max_args = 1,
	  .similar = "prove",
	  .handler = { &snapshotd_schema, snapshotd_cmd_compare,
		"wait-compare json config dir " CONNECTS },
	  .help = "compare unproven snapshots with the etcd members",
	  .example = "lifeboat snapshot compare --wait-compare 15m",
	  .text = "The command waits for etcd's next compactions, during which "
	  "each member hashes its keys anyway, and compares those hashes with "
	  "the pending snapshots. This does not block etcd clients. The daemon "
	  "does the same automatically. If a member has different data, the "
	  "exit code is 3." },
	{ .name = "snapshot drill", .args = "[SNAPSHOT]", .max_args = 1,
	  .operand = "snapshot",
	  .handler = { &snapshotd_schema, snapshotd_cmd_drill,
		STORED VERSIONS SSH PITR "etcd reserve identity json quiet" },
	  .on_cluster = { &restore_schema, restore_cmd_drill,
		"cluster/drill " LOCATION "host timeout-factor identity json "
		"quiet " S3_FLAGS_IDS },
	  .help = "test a recovery from a backup in a temporary etcd",
	  .example = "lifeboat snapshot drill --etcd /usr/local/bin/etcd\n"
	  "lifeboat snapshot drill s3://backups/prod --identity backup.key\n"
	  "lifeboat snapshot drill latest --at 14:32\n"
	  "lifeboat snapshot drill --cluster cluster.yml",
	  .text = "The drill restores the backup into an isolated etcd, "
	  "compares its hash, decrypts the Secrets, checks that the node files "
	  "suffice for a rebuild, and cleans up. It needs an etcd binary, and "
	  "space for three times the database. A drill of a destination works "
	  "in $TMPDIR, and leaves a receipt in the destination for the "
	  "daemons to report.\n\n"
	  "Without a snapshot's name or a point in time, the newest snapshot "
	  "and the change log after it are tested. If that snapshot fails, "
	  "older ones are tried and the exit code is 3.\n\n"
	  "With --cluster, the drill runs on an etcd host, uses the cluster's "
	  "own etcd version, and checks only the data." },
	{ .name = "snapshot prune",
	  .handler = { &snapshotd_schema, snapshotd_cmd_prune,
		STORED "format " RETENTION "dry-run/delete json" },
	  .help = "delete snapshots according to the retention rules",
	  .example = "lifeboat snapshot prune --dry-run --keep 10 --keep-daily "
	  "7",
	  .text = "The output shows why each file is kept or deleted. Named "
	  "snapshots and snapshots of other clusters are kept. A destination "
	  "can have its own rules in snapshotd.yml." },
	{ .name = "snapshot delete", .args = "SNAPSHOT...", .min_args = 1,
	  .max_args = -1,
	  .handler = { &snapshotd_schema, snapshotd_cmd_delete,
		STORED "dry-run/delete json" },
	  .help = "delete snapshots by name",
	  .example = "lifeboat snapshot delete before-upgrade --dry-run",
	  .text = "Give whole names; 'latest' and prefixes are refused. The "
	  "output shows which recovery window is lost. Nothing is deleted if "
	  "one of the snapshots is pinned or was not written by Lifeboat, or "
	  "if no verified snapshot would remain. Copies in other locations are "
	  "kept." },
	{ .name = "snapshot pin", .args = "SNAPSHOT...", .min_args = 1,
	  .max_args = -1,
	  .handler = { &snapshotd_schema, snapshotd_cmd_pin, STORED "json" },
	  .help = "protect snapshots from deletion",
	  .example = "lifeboat snapshot pin before-upgrade",
	  .text = "The retention rules never delete a pinned snapshot." },
	{ .name = "snapshot unpin", .args = "SNAPSHOT...", .min_args = 1,
	  .max_args = -1,
	  .reads_backups = true,
	  .handler = { &snapshotd_schema, snapshotd_cmd_unpin, STORED "json" },
	  .help = "remove the protection from pinned snapshots",
	  .example = "lifeboat snapshot unpin before-upgrade",
	  .text = "The retention rules apply to them again." },
	{ .name = "ls", .args = "[SNAPSHOT] [KIND[/NAME]...|/KEY]",
	  .max_args = -1,
	  .reads_backups = true,
	  .handler = { &restore_schema, restore_cmd_ls,
		OBJECTS PITR "selector output/ls no-headers accept-loss "
		"json" },
	  .help = "list the objects in a snapshot",
	  .example = "lifeboat ls deploy,svc -n shop",
	  .text = "KIND is written as for kubectl: deploy, pods,svc, all, "
	  "boats.example.org, or the short name of a custom resource. /KEY is "
	  "a prefix of etcd keys, and so is key:KEY, which needs no leading "
	  "slash. With --json, each line is one JSON object." },
	{ .name = "get", .args = "[SNAPSHOT] KIND/NAME...|/KEY", .min_args = 1,
	  .max_args = -1,
	  .reads_backups = true,
	  .handler = { &restore_schema, restore_cmd_get,
		OBJECTS PITR "selector output no-headers accept-loss "
		"show-secrets for-version json" },
	  .help = "print objects from a snapshot",
	  .example = "lifeboat get configmap/settings -n shop --at 14:30",
	  .text = "Objects are printed as YAML without uid and managedFields, "
	  "so that 'kubectl apply' accepts them even if the object has been "
	  "recreated. '-o json' prints all fields." },
	{ .name = "diff", .args = "[A [B]] [KIND[/NAME]|/KEY]", .max_args = 4,
	  .reads_backups = true,
	  .handler = { &restore_schema, restore_cmd_diff,
		OBJECTS PITR "until to-revision accept-loss patch name-only "
		"show-secrets json" },
	  .help = "compare two snapshots or points in time",
	  .example = "lifeboat diff before-upgrade latest -n shop",
	  .text = "Objects that are only in B are marked with +, those only in "
	  "A with -, and changed ones with ~, followed by the fields that "
	  "differ. --at and --revision select a point in time for A; --until "
	  "and --to-revision select one for B." },
	{ .name = "log", .args = "[SNAPSHOT|DIR] [KIND[/NAME]|/KEY]",
	  .max_args = 3,
	  .reads_backups = true,
	  .handler = { &restore_schema, restore_cmd_log,
		OBJECTS "since until from-revision to-revision timeline last "
		"deletions expand patch follow top show-secrets json" },
	  .help = "show what changed in etcd, and when",
	  .example = "lifeboat log latest namespaces --since 14:00",
	  .text = "The first argument selects the change log: a snapshot "
	  "directory, a destination, or a snapshot stored there, such as "
	  "'latest'. Each line shows the time, revision, operation, namespace "
	  "and object, and the field manager if the object records it. Pass an "
	  "earlier time to --at, or an earlier revision to --revision, to "
	  "recover the data from before a change. Leases and events are shown "
	  "only if KIND selects them." },
	{ .name = "undelete", .args = "[A [B]] [KIND[/NAME]...|/KEY]",
	  .max_args = -1,
	  .reads_backups = true,
	  .handler = { &restore_schema, restore_cmd_undelete,
		OBJECTS PITR KEYS "selector show-omitted accept-loss salvage "
		"list json from-revision/undelete to-revision/undelete "
		"for-version all-kinds apply dry-run/apply yes kubeconfig "
		"context other-cluster timeout-factor" },
	  .help = "recreate deleted objects or etcd keys",
	  .example = "lifeboat undelete --list\n"
	  "lifeboat undelete -n shop --apply",
	  .text = "With --apply, Lifeboat shows a plan, asks for confirmation "
	  "and creates the objects. Otherwise, it prints a manifest.\n\n"
	  "Without a snapshot, Lifeboat finds the last deletion of the "
	  "object, or the last burst of deletions in the namespace, and takes "
	  "each object as it was just before its deletion. --at and --revision "
	  "select one state instead. Objects that still exist are left out. "
	  "With --apply, Lifeboat looks for them in the cluster, and otherwise "
	  "in the newest backup.\n\n"
	  "With snapshots, the manifest contains the objects that are in A but "
	  "not in B. B is a later snapshot, or a file with the output of "
	  "'kubectl get -A -o json' for all kinds. Without B, it contains all "
	  "selected objects of A, including those that still exist.\n\n"
	  "Objects that controllers recreate, such as the Pods of a "
	  "Deployment, are omitted. Any remaining manual steps are printed to "
	  "standard error.\n\n" KEYS_TEXT },
	{ .name = "revert", .args = "[SNAPSHOT] [KIND[/NAME]...|/KEY]",
	  .max_args = -1, .similar = "undo rollback",
	  .reads_backups = true,
	  .handler = { &restore_schema, restore_cmd_revert,
		OBJECTS PITR KEYS "prune "
		"until/revert to-revision/revert selector "
		"skip-conflicts apply/revert dry-run/apply yes show-secrets "
		"json accept-loss kubeconfig context other-cluster "
		"timeout-factor" },
	  .help = "undo changes to objects in the live cluster",
	  .example = "lifeboat revert secret/db -n shop\n"
	  "lifeboat revert secret/db -n shop --at 14:30 --apply\n"
	  "lifeboat revert -n shop --at 14:30 --until 14:35",
	  .text = "The command undoes the changes that were made after the "
	  "snapshot, --at or --revision. Without one of these, it lists the "
	  "recorded versions of the selected objects. Without --apply, it only "
	  "shows the plan.\n\n"
	  "With --until or --to-revision, later changes are kept. A field that "
	  "was changed again later is a conflict: nothing is written, and the "
	  "exit code is 4.\n\n"
	  "Objects are never created or deleted. The plan lists the objects "
	  "and fields that are unsafe to revert, and leaves them unchanged. "
	  "After --apply, the command that undoes the revert is printed.\n\n"
	  KEYS_TEXT },
	{ .name = "restore cluster", .args = "[SNAPSHOT]", .max_args = 1,
	  .operand = "snapshot", .implies = "explicit-target",
	  .handler = { &restore_schema, restore_cmd_cluster,
		"cluster ssh lost dry-run abort other-cluster "
		"accept-loss/cluster include-doubtful history " RESTORES },
	  .help = "restore all etcd members from a snapshot",
	  .example = "lifeboat restore cluster latest --dry-run\n"
	  "lifeboat restore cluster --at 14:30\n"
	  "lifeboat restore cluster --ssh cp1,cp2,cp3",
	  .text = "The command works on the hosts of a cluster.yml, including "
	  "clusters built by RKE. With --ssh, it works on a kubeadm or "
	  "kubespray cluster that has no cluster.yml, and SNAPSHOT defaults to "
	  "'latest'. It verifies the snapshot and stages the new data on every "
	  "host before it stops the API servers and etcd. After the switch, "
	  "every member must be healthy and have the restored data; otherwise "
	  "the old data is put back.\n\n"
	  "A bare name is looked up on the etcd hosts and in the S3 bucket of "
	  "cluster.yml. 'latest' is the newest recoverable state. While etcd "
	  "has quorum, 'latest' is refused: name a snapshot, or give --at or "
	  "--revision.\n\n"
	  "To resume an interrupted restore, run the same command again. To "
	  "roll it back, use --abort. The old data is kept in the "
	  "lifeboat-restore subdirectory of etcd's data directory until you "
	  "run 'lifeboat restore cleanup'." },
	{ .name = "restore rebuild", .args = "[SNAPSHOT]", .max_args = 1,
	  .operand = "snapshot",
	  .handler = { &restore_schema, restore_cmd_rebuild,
		"cluster ssh/rebuild workers control-plane-endpoint "
		"advertise-addresses lost/rebuild abandon-old-cluster "
		"dry-run " RESTORES },
	  .help = "rebuild a cluster on new hosts",
	  .example = "lifeboat restore rebuild s3://backups/prod --identity "
	  "backup.key \\\n    --ssh cp1,cp2,cp3\n"
	  "lifeboat restore rebuild s3://backups/prod/latest",
	  .text = "Use this when all control plane nodes are lost. The CA does "
	  "not change, so existing kubeconfigs and tokens keep working. To "
	  "resume an interrupted rebuild, run the same command again. A "
	  "rebuild is refused while the old cluster's API responds or its "
	  "change log grows.\n\n"
	  "With --ssh, it rebuilds a kubeadm cluster on empty hosts that have "
	  "a container runtime, kubeadm and the kubelet. Their names, "
	  "addresses and number may differ from before. Each host gets a "
	  "former node's files, an etcd member and the backup daemon. The "
	  "surviving workers keep their Pods.\n\n"
	  "Otherwise it needs a cluster.yml with the addresses of the new "
	  "hosts; 'lifeboat snapshot extract' gets the old one from the "
	  "snapshot. The keys also come from the snapshot, unless the cluster "
	  "state is next to cluster.yml." },
	{ .name = "restore data-dir", .args = "[SNAPSHOT]", .max_args = 1,
	  .handler = { &restore_schema, restore_cmd_data_dir,
		"data-dir wal-dir name initial-cluster initial-cluster-token "
		"initial-advertise-peer-urls server-version "
		"quota-backend-bytes owner " SOURCE PITR REWRITES },
	  .help = "create an etcd data directory from a snapshot",
	  .example = "lifeboat restore data-dir latest --data-dir "
	  "/var/lib/etcd-restored \\\n"
	  "    --safe-revision now",
	  .text = "SNAPSHOT is a Lifeboat archive, an RKE zip file, a database "
	  "from 'etcdctl snapshot save', or a copy of member/snap/db from a "
	  "stopped member. It is verified first. The directory gets its final "
	  "name only when it is complete, and the next run cleans up after an "
	  "interrupted one.\n\n"
	  "With several members, the cluster ID depends on the data, so "
	  "members that were restored from different data cannot form a "
	  "cluster." },
	{ .name = "restore cleanup",
	  .handler = { &restore_schema, restore_cmd_cleanup,
		"cluster ssh lost timeout-factor json" },
	  .help = "delete the old data that restores have kept",
	  .example = "lifeboat restore cleanup",
	  .text = "A cluster restore keeps the data that it replaced on every "
	  "host. This command deletes that data for all restores that have "
	  "succeeded." },
	{ .name = "rescue", .args = "SOURCE...", .min_args = 1, .max_args = -1,
	  .handler = { &restore_schema, restore_cmd_rescue,
		"output/file dry-run/rescue accept-loss/rescue "
		"include-doubtful " SOURCE "json" },
	  .help = "recover the data of an etcd that does not start",
	  .example = "lifeboat rescue /var/lib/etcd --dry-run\n"
	  "lifeboat rescue m1 m2 m3 --output rescued.tar.zst",
	  .text = "Each SOURCE is the data directory or WAL directory of a "
	  "stopped member, or a snapshot or change log file. Give a separate "
	  "WAL directory directly after its data directory. The command "
	  "salvages the intact pages of the databases, fills gaps from the "
	  "other sources, replays the WAL, and writes the result as a "
	  "snapshot. The sources are never modified.\n\n"
	  "The verdict is 'confirmed', 'complete', 'keys missing' or "
	  "'uncertain'. With the last two, the exit code is 3, and the "
	  "snapshot is written only with --accept-loss. The last line says "
	  "whether etcd may have acknowledged later writes.\n\n"
	  "If the sources have different histories, as after a restore, the "
	  "command prints a rescue command for each, and exits with 4." },
	{ .name = "member list", .default_cluster = BACKUP_FLAGS_CLUSTER,
	  .handler = { &restore_schema, restore_cmd_member_list,
		ETCD "json" },
	  .on_cluster = { &provision_schema, provision_cmd_status,
		"cluster json " HOSTS },
	  .help = "list the etcd members and compare their data",
	  .example = "P=/etc/kubernetes/pki/etcd\n"
	  "lifeboat member list --endpoints https://10.0.0.11:2379 \\\n"
	  "    --cacert $P/ca.crt --cert $P/server.crt --key $P/server.key",
	  .text = "The command finds the etcd of this host, or uses "
	  "--endpoints, and compares the cluster ID, leader and data of all "
	  "members. A split brain or differing data gives exit code 3. With a "
	  "cluster.yml, it is the same as 'lifeboat cluster status', which "
	  "includes the members." },
	{ .name = "member replace", .args = "MEMBER", .min_args = 1,
	  .max_args = 1,
	  .handler = { &restore_schema, restore_cmd_member_replace,
		"cluster ssh lost advertise-addresses " HOSTS ETCD
		"start json" },
	  .help = "replace a failed or damaged etcd member",
	  .example = "lifeboat member replace 10.0.0.13\n"
	  "lifeboat member replace cp3 --ssh cp1,cp2,cp3",
	  .text = "The old member is removed. The new one joins as a learner "
	  "and is promoted once it is in sync, while the cluster keeps "
	  "running. The command refuses if too few members would remain. To "
	  "resume an interrupted replacement, run it again.\n\n"
	  "With a cluster.yml or --ssh, MEMBER is the address or name of a "
	  "host; its data is moved aside and etcd is restarted there. For any "
	  "other etcd, run the command on a healthy member or give "
	  "--endpoints, with a member name, ID or peer URL as MEMBER. The "
	  "command then prints how to start the new member, and waits for "
	  "it.\n\n"
	  "If --ssh includes empty hosts, they become kubeadm control plane "
	  "nodes, with a copy of a surviving node's files and its backup "
	  "daemon. MEMBER then lists one lost node or new host for each, "
	  "separated by commas." },
	{ .name = "daemon install",
	  .handler = { &snapshotd_schema, snapshotd_cmd_install,
		"ssh/install destination/install s3-endpoint/install "
		"s3-endpoint-ca/install region/install credentials-file "
		"machine-role recipients generate-key "
		"identity/install config dir " ETCD "node-files reserve "
		"interval listen dry-run accept-new-hosts/source "
		"timeout-factor json request" },
	  .help = "install and start the daemon as a systemd service",
	  .example = "lifeboat daemon install\n"
	  "lifeboat daemon install --ssh cp1,cp2 --destination s3://b/prod "
	  "-i age.key",
	  .text = "The command finds the etcd of this host, writes "
	  "/etc/lifeboat/snapshotd.yml and the systemd unit, starts the "
	  "service, and waits for a snapshot. With --destination or --ssh, it "
	  "also waits for a copy in every destination. If "
	  "a step fails, the host is rolled back. Without a package, the "
	  "executable is copied to /usr/local/bin. With --ssh, all hosts are "
	  "checked first, and then changed one at a time.\n\n"
	  "S3 settings that no option gives come from this machine's "
	  "snapshotd.yml, the AWS_ variables or ~/.aws. The hosts receive the "
	  "credentials, but never a private age key.\n\n"
	  "Run the command again to upgrade the daemon or to change the given "
	  "settings. Other settings and comments are kept, and the former file "
	  "is saved as snapshotd.yml.previous." },
	{ .name = "daemon uninstall",
	  .handler = { &snapshotd_schema, snapshotd_cmd_uninstall,
		"dry-run json" },
	  .help = "stop the backup daemon and remove its service",
	  .example = "lifeboat daemon uninstall",
	  .text = "The command stops and disables the service, and removes the "
	  "unit and the executable if 'lifeboat daemon install' wrote them. "
	  "Snapshots and the configuration are kept." },
	{ .name = "daemon run",
	  .handler = { &snapshotd_schema, snapshotd_cmd_run, DAEMON },
	  .help = "run the backup daemon",
	  .example = "lifeboat daemon run --config /etc/lifeboat/snapshotd.yml",
	  .text = "The daemon takes snapshots on a schedule, records the "
	  "change log, copies both to the destinations, applies the retention "
	  "rules after each verified snapshot, and serves metrics. It runs in "
	  "the foreground.\n\n"
	  "SIGTERM stops it cleanly, even during a snapshot. SIGHUP reloads "
	  "the configuration. SIGUSR1 takes a snapshot immediately." },
	{ .name = "daemon check", .implies = "check",
	  .handler = { &snapshotd_schema, snapshotd_cmd_check,
		DAEMON "json" },
	  .help = "check the daemon's configuration",
	  .example = "lifeboat daemon check\n"
	  "lifeboat daemon check --print-config",
	  .text = "The command checks snapshotd.yml, the files and the "
	  "directory that it names, the connection to etcd, and write access "
	  "to each destination. It takes no snapshot. The exit code is 2 if "
	  "the configuration is invalid. With --print-config, it prints the "
	  "effective configuration instead." },
	{ .name = "cluster init",
	  .handler = { &provision_schema, provision_cmd_init, "cluster" },
	  .help = "create a cluster.yml",
	  .example = "lifeboat cluster init",
	  .text = "On a terminal, the command prompts for the control plane "
	  "nodes, workers, SSH user, Kubernetes version and load balancer. "
	  "Otherwise it writes an example. An existing file is never "
	  "overwritten." },
	{ .name = "cluster check",
	  .handler = { &provision_schema, provision_cmd_check,
		CLUSTER "hosts" },
	  .help = "check a cluster.yml for errors",
	  .example = "lifeboat cluster check --hosts",
	  .text = "All errors and warnings are printed with their line and "
	  "column: keys that RKE silently ignores, invalid values, duplicate "
	  "nodes, overlapping address ranges and disabled snapshots. The hosts "
	  "are contacted only with --hosts." },
	{ .name = "cluster plan",
	  .handler = { &provision_schema, provision_cmd_plan,
		CLUSTER "node-size running" },
	  .help = "show what each node would run",
	  .example = "lifeboat cluster plan --json",
	  .text = "The containers of each node are computed from cluster.yml, "
	  "as RKE would. --json prints all arguments, variables and mounts, "
	  "except for values that may be secret. No host is contacted unless "
	  "'engine: kubeadm' was added or removed. In that case the output "
	  "shows the migration steps for each host, and anything that blocks "
	  "them (exit code 4).\n\n"
	  "With --running, the output shows how the existing containers "
	  "differ, and why; the order of flags is ignored. A replaced "
	  "container keeps its data, which is stored on the host. If a file "
	  "does not identify its node, give it as ADDRESS=FILE." },
	{ .name = "cluster up",
	  .handler = { &provision_schema, provision_cmd_up,
		CLUSTER "key-type" },
	  .help = "create or update a cluster to match cluster.yml",
	  .example = "lifeboat cluster up --cluster prod/cluster.yml",
	  .text = "The command connects to all hosts over SSH and applies the "
	  "differences one step at a time, checking every etcd member after "
	  "each step. It is safe to run at any time, and it resumes an "
	  "interrupted run. Keys are saved to cluster.lifeboat, next to "
	  "cluster.yml, before any host receives them.\n\n"
	  "With 'engine: kubeadm' in cluster.yml, it migrates a running "
	  "cluster to kubeadm while the API and all pods keep running. "
	  "Removing that line rolls the migration back." },
	{ .name = "cluster status",
	  .handler = { &provision_schema, provision_cmd_status, CLUSTER },
	  .help = "show the health of a cluster",
	  .example = "lifeboat cluster status",
	  .text = "The command queries all hosts, nodes and etcd members, and "
	  "changes nothing. It reports unreachable hosts, containers that "
	  "differ from cluster.yml, members with different data, nodes and "
	  "members that are not in cluster.yml, stale snapshots, and "
	  "certificates that expire soon. The exit code is 0 if there is no "
	  "problem, 3 if data differs, and 1 otherwise." },
	{ .name = "cluster adopt",
	  .handler = { &provision_schema, provision_cmd_adopt,
		"cluster kubeconfig ssh-user json " HOSTS },
	  .help = "create a cluster.yml for a kubeadm cluster",
	  .example = "lifeboat cluster adopt --kubeconfig admin.conf",
	  .text = "The nodes and the configuration are read from the API "
	  "server with --kubeconfig. The CA keys are copied from a control "
	  "plane node over SSH into cluster.lifeboat. The hosts need Docker or "
	  "passwordless sudo. Nothing in the cluster changes until you run "
	  "'lifeboat cluster up'." },
	{ .name = "cluster remove",
	  .handler = { &provision_schema, provision_cmd_remove,
		CLUSTER "force purge" },
	  .help = "remove a cluster from its hosts",
	  .example = "lifeboat cluster remove\n"
	  "lifeboat cluster remove --force",
	  .text = "Without --force, the command only lists what would be "
	  "removed. With --force, it takes a final snapshot and then removes "
	  "the containers, pods, etcd data, firewall rules, and the cluster's "
	  "files in /etc and /var/lib. Nothing is removed if any host belongs "
	  "to another cluster.\n\n"
	  "The snapshots in /opt/rke/etcd-snapshots and the local cluster "
	  "state are kept, so that 'lifeboat restore rebuild' can recover the "
	  "cluster." },
	{ .name = "cluster kubeconfig",
	  .handler = { &provision_schema, provision_cmd_kubeconfig,
		"cluster user group days" },
	  .help = "print a kubeconfig for the administrator or a user",
	  .example = "lifeboat cluster kubeconfig --user anna --days 7 "
	  ">anna.yml",
	  .text = "The administrator's kubeconfig gives full control of the "
	  "cluster. 'lifeboat cluster up' also writes it to "
	  "kube_config_cluster.yml.\n\n"
	  "With --user, the kubeconfig has only the permissions that RBAC "
	  "grants to that user or its groups, which is none at first. "
	  "Kubernetes cannot revoke it before it expires." },
	{ .name = "cluster lb",
	  .handler = { &provision_schema, provision_cmd_lb,
		"cluster port weight max-fails fail-timeout connect-timeout "
		"timeout" },
	  .help = "print an nginx.conf that balances the API servers",
	  .example = "lifeboat cluster lb >nginx.conf",
	  .text = "The configuration is for a load balancer in front of the "
	  "control plane nodes. Values that no option sets come from the "
	  "load_balancer key in cluster.yml, with which 'lifeboat cluster up' "
	  "can also run the load balancer for you. TLS is passed through, so "
	  "the load balancer's name must be in authentication.sans." },
	{ .name = "cluster finish-migration", .similar = "cleanup",
	  .handler = { &provision_schema, provision_cmd_finish_migration,
		CLUSTER "dry-run force/migration" },
	  .help = "finish a migration to kubeadm by removing RKE",
	  .example = "lifeboat cluster finish-migration --dry-run\n"
	  "lifeboat cluster finish-migration --force",
	  .text = "The command removes RKE's stopped containers, its keys on "
	  "the hosts, and the RBAC permissions of its jobs and of its shared "
	  "kubelet certificate. This cannot be undone: the migration can no "
	  "longer be rolled back.\n\n"
	  "On hosts with containerd and passwordless sudo, it also moves "
	  "Lifeboat's services out of Docker, so that Docker can be "
	  "uninstalled. It names each host that still needs Docker, and the "
	  "reason. It can be run again at any time." },
	{ .name = "cert list",
	  .handler = { &provision_schema, provision_cmd_cert_list,
		"cluster json" },
	  .help = "list certificates and their expiry dates",
	  .example = "lifeboat cert list",
	  .text = "The certificates and keys are stored in the cluster state "
	  "next to cluster.yml: cluster.lifeboat, or else RKE's "
	  "cluster.rkestate. No host is contacted. The exit code is 3 if a "
	  "certificate has expired." },
	{ .name = "cert create",
	  .handler = { &provision_schema, provision_cmd_cert_create,
		"cluster json dry-run key-type ca-cert ca-key "
		"ca-passphrase-file" },
	  .help = "create the missing certificates",
	  .example = "lifeboat cert create --dry-run",
	  .text = "The command creates the certificates that 'lifeboat cluster "
	  "plan' reports as missing, and writes cluster.lifeboat. RKE's "
	  "cluster.rkestate is not modified, and no host is contacted." },
	{ .name = "cert recover", .args = "SNAPSHOT", .min_args = 1,
	  .max_args = 1, .operand = "snapshot",
	  .handler = { &provision_schema, provision_cmd_cert_recover,
		"cluster " LOCATION SSH "identity json" },
	  .help = "recover a lost cluster state from a snapshot",
	  .example = "lifeboat cert recover s3://backups/prod/latest",
	  .text = "The command writes cluster.lifeboat with the certificates "
	  "and keys from a Lifeboat archive or an RKE zip file. No host is "
	  "contacted; use 'lifeboat snapshot fetch' or scp to get a snapshot "
	  "from one." },
	{ .name = "cert rotate",
	  .handler = { &provision_schema, provision_cmd_cert_rotate,
		CLUSTER "key-type service rotate-ca drop-old-ca "
		"drop-old-tokens" },
	  .help = "rotate certificates, the CA or keys",
	  .example = "lifeboat cert rotate\n"
	  "lifeboat cert rotate --service etcd",
	  .text = "The command issues new certificates from the same CA and "
	  "deploys them as 'lifeboat cluster up' does. The etcd members and "
	  "API servers restart one at a time, so the API stays available.\n\n"
	  "With --rotate-ca, a new CA is created as well. The old CA "
	  "cross-signs it, so clients that trust only the old CA keep working "
	  "until you run --drop-old-ca. Restart all pods that use the API "
	  "before that." },
	/* Listed for the documentation only: the parser handles it. */
	{ .name = "help", .args = "[COMMAND]", .max_args = 2,
	  .handler = { &empty_schema, NULL, "" },
	  .help = "show help for a command",
	  .example = "lifeboat help snapshot save",
	  .text = "This is the same as 'lifeboat COMMAND --help'." },
	{ .name = "version",
	  .handler = { &empty_schema, print_version, "" },
	  .help = "print the version",
	  .example = "lifeboat version",
	  .text = "This is the same as 'lifeboat --version'." },
	{ .name = "completion", .args = "bash|zsh|fish", .min_args = 1,
	  .max_args = 1,
	  .handler = { &empty_schema, print_completion, "" },
	  .help = "print a shell completion script",
	  .example = "source <(lifeboat completion bash)",
	  .text = "The package installs these scripts, so you need this "
	  "command only if you run Lifeboat from its build directory." },
	{ .name = NULL },
};

static const struct cli_section sections[] = {
	{ "NAMING A SNAPSHOT",
	  "A SNAPSHOT argument is a file, a location, a location with a name, "
	  "or a bare name. A location is a directory, a URL "
	  "(s3://bucket/prefix or ssh://user@host:port/path), or DESTINATION: "
	  "for a destination in snapshotd.yml. A name follows it as in "
	  "DIR/NAME, URL/NAME or DESTINATION:NAME. The extension may be "
	  "omitted, and a unique prefix is enough.\n\n"
	  "A bare name is looked up in --destination, in --dir, or on the etcd "
	  "hosts of --cluster or --ssh. Without these options, it is a file in "
	  "the current directory, or else a snapshot in the snapshot "
	  "directory. On a machine that has no snapshot directory, the "
	  "commands that read a snapshot's contents use the hosts of the "
	  "cluster.yml in the current directory. 'restore cluster', 'restore "
	  "rebuild' and 'snapshot fetch' always prefer those hosts.\n\n"
	  "'latest', or a location without a name, is the newest recoverable "
	  "state: the newest verified snapshot plus the change log. For a file "
	  "called latest, write ./latest. Commands that work on the snapshot "
	  "file alone (verify, extract, fetch, pin and unpin) use the newest "
	  "snapshot and report that. Given a location, 'snapshot verify' "
	  "checks all of its snapshots." },
	{ "ENVIRONMENT",
	  "LIFEBOAT_CONFIG names the snapshotd.yml if --config does not. Its "
	  "former name, LIFEBOAT_PLACES, is still accepted.\n\n"
	  "S3 endpoints and credentials are found as by the AWS tools, for "
	  "example in AWS_ENDPOINT_URL and ~/.aws/credentials. SSH connections "
	  "use your own ssh client and its configuration.\n\n"
	  ETCD_FLAGS_ENV_TEXT },
	{ "SIGNALS",
	  "SIGTERM and SIGINT stop a command. An unfinished snapshot is "
	  "discarded and leaves no files behind.\n\n"
	  "SIGHUP makes the daemon reload its configuration. If the new "
	  "configuration is invalid, the daemon logs the error and keeps "
	  "the old one. SIGUSR1 makes it take a snapshot immediately." },
	{ "FILES",
	  "/etc/lifeboat/snapshotd.yml is the default configuration "
	  "file.\n\n"
	  "/opt/rke/etcd-snapshots is the default snapshot directory. "
	  "Snapshots are named TIME-NODE-rREVISION.tar.zst. Hidden files "
	  "next to them hold pins (.pin), verification records (.remark), "
	  "pending comparisons (.rows), locks (.lock) and unfinished data "
	  "(.part). Standard tools can open an archive:\n\n"
	  "\ttar --zstd -xf NAME.tar.zst" },
	{ "OTHER PROGRAM NAMES",
	  "lifeboat-snapshotd, lifeboat-restore and lifeboat-provision are "
	  "links to lifeboat. They keep the commands, options and "
	  "machine-readable output of earlier builds, and have their own "
	  "man pages.\n\n"
	  "If you create a link named rke, it accepts RKE's commands up, "
	  "remove, cert rotate, etcd snapshot-save and etcd "
	  "snapshot-restore, with RKE's options. An option that has no "
	  "effect in Lifeboat produces a warning, and an unsupported one is "
	  "refused. 'rke --help' has the details.\n\n"
	  "\tln -s /usr/bin/lifeboat /usr/local/bin/rke" },
	{ "SEE ALSO",
	  "The manual is installed in /usr/share/doc/lifeboat. If etcd is "
	  "down, start with runbook.md." },
	{ .title = NULL },
};

static const struct cli_group groups[] = {
	{ "source options", STORED LOCATION "cluster/source " SSH
	  "etcd-prefix", true },
	{ "key options", "identity encryption-config token-file", true },
	{ "etcd connection options", CONNECTS, false },
	{ "Kubernetes connection options", "kubeconfig context", false },
	{ "options for the bucket of a cluster.yml", S3_FLAGS_IDS, false },
	{ .title = NULL },
};

const struct cli_program commands_program = {
	.name = "lifeboat",
	.purpose = "backup and disaster recovery for etcd and Kubernetes",
	.example = "lifeboat snapshot save first\n"
	"lifeboat undelete -n shop --apply",
	.text = "Lifeboat backs up etcd, and restores deleted Kubernetes "
	"objects, a failed etcd member or an entire cluster. It can also "
	"create and manage a cluster from a cluster.yml. It does not back up "
	"the contents of persistent volumes.",
	.man_section = 8, .sections = sections, .names = LOCATION_DIR,
	.groups = groups, .list_destinations = "completion destinations",
	.kinds = "all clusterrolebindings clusterroles configmaps crds "
	"cronjobs daemonsets deployments ingresses jobs namespaces "
	"networkpolicies nodes persistentvolumeclaims persistentvolumes pods "
	"replicasets rolebindings roles secrets serviceaccounts services "
	"statefulsets storageclasses",
	.config_file = LOCATION_CONFIG, .cmds = commands,
	.check = usage_config, .advise = advice_give,
};
