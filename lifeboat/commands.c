/* commands.c - the command tree of lifeboat. */
#include "lifeboat/commands.h"

#include <stdio.h>
#include <string.h>

#include "backup/source/location.h"
#include "db/etcd/etcd_flags.h"
#include "lifeboat/translate.h"
#include "util/base/version.h"
#include "util/cli/cli_completion.h"

/* The options that say where a snapshot is; see source.h. */
#define LOCATION "config dir destination"
#define LOCATION_OR_CLUSTER LOCATION " cluster ssh accept-new-hosts"
/* Every command of the snapshotd backend accepts these options. They are
 * hidden, through `without`, from the commands that do not contact etcd. */
#define ETCD_OPTIONS "endpoints cacert cert key"
/* The options of the provision backend's "cert" command, by action. */
#define CREATE_OPTIONS "dry-run ca-cert ca-key ca-passphrase-file"
#define RECOVER_OPTIONS "snapshot identity"
#define ROTATE_OPTIONS "service rotate-ca drop-old-ca drop-old-tokens " \
                       "accept-new-hosts timeout-factor"

static const struct cli_opt opts[] = {
	{ .name = "cluster", .type = CLI_PATH, .arg = "FILE",
	  .help = "use the etcd hosts of this cluster.yml instead of the local "
	  "machine" },
	{ .name = "force", .type = CLI_FLAG,
	  .help = "confirm that a rollback will no longer be possible" },
	{ .name = NULL },
};

static int print(void (*generate)(const struct cli_program *, struct buf *))
{
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct err e = ERR_INIT;

	generate(frontend_program(), &text);
	return cli_print(&text, &e) < 0 ? cli_fail(&e) : 0;
}

static int print_version(struct invocation *inv)
{
	(void)inv;
	(void)puts("lifeboat " LIFEBOAT_VERSION);
	return 0;
}

static int print_completion(struct invocation *inv)
{
	const char *shell = inv->argv[0];

	if (strcmp(shell, "bash") == 0)
		return print(cli_completion_bash);
	if (strcmp(shell, "zsh") == 0)
		return print(cli_completion_zsh);
	if (strcmp(shell, "fish") == 0)
		return print(cli_completion_fish);
	return invocation_refuse("unknown shell '%.64s'; use bash, zsh or fish",
	                         shell);
}

/* The commands of a group must be adjacent. */
static const struct frontend_command commands[] = {
	{ .cmd = {
		.name = "status",
		.help = "show the status of the backups or of a cluster",
		.example = "lifeboat status",
		.text = "The local daemon reports its last and next snapshot, "
		"the snapshot directory, the destinations and the last drill. "
		"The exit code is 1 if there is a problem.\n\n"
		"With --cluster, or if the current directory has a "
		"cluster.yml, the command is the same as 'lifeboat cluster "
		"status'. To query the local daemon from such a directory, "
		"give --config or --listen.",
	  },
	  .route = {
		.backend = BACKEND_SNAPSHOTD, .command = "status",
		.without = ETCD_OPTIONS,
	  },
	  .cluster_route = {
		.backend = BACKEND_PROVISION, .command = "status",
	  },
	  .own = "cluster", .run = translate_local_or_cluster },
	{ .cmd = {
		.name = "doctor", .args = "[DIR...]", .max_args = -1,
		.example = "lifeboat doctor\n"
		"lifeboat doctor m1 m2 m3",
	  },
	  .route = {
		.backend = BACKEND_RESTORE, .command = "doctor",
	  },
	  .run = translate_doctor },
	{ .cmd = {
		.name = "defrag",
		.example = "lifeboat defrag --dry-run\n"
		"lifeboat defrag",
		.text = "The command takes a snapshot, compacts etcd's "
		"history, defragments one member at a time with the leader "
		"last, and disarms the NOSPACE alarm. A member blocks its "
		"clients while it is defragmented, so all members must be "
		"healthy before each one. --dry-run also shows what fills the "
		"database.\n\n"
		"The command works on the cluster.yml of --cluster or of the "
		"current directory. Without one, or with an option such as "
		"--endpoints, it finds etcd as 'lifeboat snapshot save' does.",
	  },
	  .route = {
		.backend = BACKEND_SNAPSHOTD, .command = "defrag",
	  },
	  .cluster_route = {
		.backend = BACKEND_PROVISION, .command = "defrag",
	  },
	  .own = "cluster", .run = translate_local_or_cluster },
	{ .cmd = {
		.name = "snapshot save", .args = "[NAME]", .max_args = 1,
		.example = "lifeboat snapshot save first",
		.text = "The database is read from the most up-to-date "
		"healthy voting member, checked for corruption, compared with "
		"every voting member, and copied to the destinations. For a "
		"large database the comparison is deferred; see 'lifeboat "
		"snapshot compare'. A snapshot with a NAME is exempt from the "
		"retention rules. With --cluster, a snapshot is taken on "
		"every etcd host.\n\n"
		"If a member has different data, the exit code is 3. The "
		"snapshot is kept, and is marked as diverged unless a quorum "
		"confirms it.",
	  },
	  .route = {
		.backend = BACKEND_SNAPSHOTD, .command = "save",
	  },
	  .cluster_route = {
		.backend = BACKEND_PROVISION, .command = "snapshot",
		.action = "save",
		.without = "output",
	  },
	  .own = "cluster", .run = translate_save },
	{ .cmd = {
		.name = "snapshot list", .alias = "snapshot ls",
		.args = "[DIR|DESTINATION]", .max_args = 1,
		.example = "lifeboat snapshot list\n"
		"lifeboat snapshot list s3://backups/prod",
		.text = "Only the metadata of each file is read, not its "
		"database. With --cluster, the list shows the snapshots on "
		"all etcd hosts and in the cluster's S3 bucket, and which of "
		"them have the same data.",
	  },
	  .route = {
		.backend = BACKEND_SNAPSHOTD, .command = "list",
		.without = ETCD_OPTIONS,
	  },
	  .cluster_route = {
		.backend = BACKEND_PROVISION, .command = "snapshot",
		.action = "list",
		.without = "name accept-reset output",
	  },
	  .own = "cluster ssh", .run = translate_list },
	{ .cmd = {
		.name = "snapshot info", .args = "SNAPSHOT", .min_args = 1,
		.max_args = 1,
		.example = "lifeboat snapshot info latest",
	  },
	  .route = {
		.backend = BACKEND_RESTORE, .command = "status",
	  },
	  .own = LOCATION_OR_CLUSTER, .run = translate_read },
	{ .cmd = {
		.name = "snapshot extract", .args = "SNAPSHOT DIR",
		.min_args = 2, .max_args = 2,
		.example = "lifeboat snapshot extract latest parts",
	  },
	  .route = {
		.backend = BACKEND_RESTORE, .command = "unpack",
	  },
	  .own = LOCATION_OR_CLUSTER, .run = translate_read },
	{ .cmd = {
		.name = "snapshot export", .args = "SNAPSHOT FILE",
		.min_args = 2, .max_args = 2,
		.example = "lifeboat snapshot export latest etcd.db --at 14:30 "
		"\\\n    --safe-revision now",
	  },
	  .route = {
		.backend = BACKEND_RESTORE, .command = "export",
	  },
	  .own = LOCATION_OR_CLUSTER, .run = translate_read },
	{ .cmd = {
		.name = "snapshot fetch", .args = "SNAPSHOT [FILE|DIR]",
		.min_args = 1, .max_args = 2,
		.help = "download a snapshot",
		.example = "lifeboat snapshot fetch latest\n"
		"lifeboat snapshot fetch s3://backups/prod/latest /var/tmp",
		.text = "A bare name is looked up on the etcd hosts and in "
		"the S3 bucket of cluster.yml, unless --dir or --destination "
		"is given. The snapshot is verified and then saved as FILE, "
		"in DIR, or in the current directory. An existing file is "
		"never overwritten.",
	  },
	  .route = {
		.backend = BACKEND_PROVISION, .command = "snapshot",
		.action = "fetch",
		.without = "name accept-reset output json",
	  },
	  .own = LOCATION, .borrowed = "cluster", .run = translate_fetch },
	{ .cmd = {
		.name = "snapshot verify", .args = "[SNAPSHOT...]",
		.max_args = -1,
		.example = "lifeboat snapshot verify latest",
	  },
	  .route = {
		.backend = BACKEND_SNAPSHOTD, .command = "verify",
		.without = ETCD_OPTIONS,
	  },
	  .cluster_route = {
		.backend = BACKEND_RESTORE, .command = "verify",
	  },
	  .own = "cluster ssh accept-new-hosts", .run = translate_in_store },
	{ .cmd = {
		.name = "snapshot compare", .args = "[SNAPSHOT]", .max_args = 1,
		.example = "lifeboat snapshot compare --wait-compare 15m",
	  },
	  .route = {
		.backend = BACKEND_SNAPSHOTD, .command = "prove",
	  },
	  .run = translate_in_store },
	{ .cmd = {
		.name = "snapshot drill", .args = "[SNAPSHOT]", .max_args = 1,
		.example = "lifeboat snapshot drill --etcd "
		"/usr/local/bin/etcd\n"
		"lifeboat snapshot drill --cluster cluster.yml",
		.text = "The drill builds a data directory, starts an "
		"isolated etcd on it, compares all keys, and cleans up. It "
		"needs an etcd binary, and space for the database in the "
		"snapshot directory. With --cluster, it runs on an etcd host "
		"and uses the cluster's own etcd version.\n\n"
		"Without an argument, the newest verified snapshot and the "
		"change log after it are tested. If that snapshot fails, "
		"older ones are tried and the exit code is 3.",
	  },
	  .route = {
		.backend = BACKEND_SNAPSHOTD, .command = "drill",
		.without = ETCD_OPTIONS,
	  },
	  .cluster_route = {
		.backend = BACKEND_RESTORE, .command = "drill",
		.without = "snapshot",
	  },
	  .own = "cluster", .run = translate_drill },
	{ .cmd = {
		.name = "snapshot prune",
		.example = "lifeboat snapshot prune --dry-run --keep 10 "
		"--keep-daily 7",
	  },
	  .route = {
		.backend = BACKEND_SNAPSHOTD, .command = "prune",
		.without = ETCD_OPTIONS,
	  } },
	{ .cmd = {
		.name = "snapshot delete", .args = "SNAPSHOT...", .min_args = 1,
		.max_args = -1,
		.example = "lifeboat snapshot delete before-upgrade --dry-run",
	  },
	  .route = {
		.backend = BACKEND_SNAPSHOTD, .command = "delete",
		.without = ETCD_OPTIONS,
	  },
	  .run = translate_in_store },
	{ .cmd = {
		.name = "snapshot pin", .args = "SNAPSHOT...", .min_args = 1,
		.max_args = -1,
		.example = "lifeboat snapshot pin before-upgrade",
	  },
	  .route = {
		.backend = BACKEND_SNAPSHOTD, .command = "pin",
		.without = ETCD_OPTIONS,
	  },
	  .run = translate_in_store },
	{ .cmd = {
		.name = "snapshot unpin", .args = "SNAPSHOT...", .min_args = 1,
		.max_args = -1,
		.example = "lifeboat snapshot unpin before-upgrade",
	  },
	  .route = {
		.backend = BACKEND_SNAPSHOTD, .command = "unpin",
		.without = ETCD_OPTIONS,
	  },
	  .run = translate_in_store },
	{ .cmd = {
		.name = "ls", .args = "[SNAPSHOT] [KIND[/NAME]|/KEY]",
		.max_args = 3,
		.example = "lifeboat ls deploy,svc -n shop",
	  },
	  .route = {
		.backend = BACKEND_RESTORE, .command = "ls",
	  },
	  .own = LOCATION_OR_CLUSTER, .run = translate_read },
	{ .cmd = {
		.name = "get", .args = "[SNAPSHOT] KIND/NAME|/KEY",
		.min_args = 1, .max_args = 3,
		.example = "lifeboat get configmap/settings -n shop --at 14:30",
	  },
	  .route = {
		.backend = BACKEND_RESTORE, .command = "get",
	  },
	  .own = LOCATION_OR_CLUSTER, .run = translate_read },
	{ .cmd = {
		.name = "diff", .args = "[A [B]] [KIND[/NAME]|/KEY]",
		.max_args = 4,
		.example = "lifeboat diff before-upgrade latest -n shop",
	  },
	  .route = {
		.backend = BACKEND_RESTORE, .command = "diff",
	  },
	  .own = LOCATION_OR_CLUSTER, .run = translate_read },
	{ .cmd = {
		.name = "log", .args = "[SNAPSHOT|DIR] [KIND[/NAME]|/KEY]",
		.max_args = 3,
		.example = "lifeboat log latest namespaces --since 14:00",
	  },
	  .route = {
		.backend = BACKEND_RESTORE, .command = "log",
	  },
	  .own = LOCATION_OR_CLUSTER, .run = translate_read },
	{ .cmd = {
		.name = "undelete", .args = "[A [B]] [KIND[/NAME]]",
		.max_args = 4,
		.example = "lifeboat undelete -n shop >shop.yml\n"
		"kubectl apply --server-side -f shop.yml",
		.text = "Without a snapshot, Lifeboat finds the last deletion "
		"of the object or namespace, and takes the state just before "
		"it, or the one that --at or --revision selects. Objects that "
		"exist in the newest backup are left out.\n\n"
		"With snapshots, the manifest contains the objects that are "
		"in A but not in B. B is a later snapshot, or a file with the "
		"output of 'kubectl get -A -o json' for all kinds. Without B, "
		"it contains all selected objects of A, including those that "
		"still exist.\n\n"
		"Objects that controllers recreate, such as the Pods of a "
		"Deployment, are omitted. Any remaining manual steps are "
		"printed to standard error.",
	  },
	  .route = {
		.backend = BACKEND_RESTORE, .command = "undelete",
	  },
	  .own = LOCATION_OR_CLUSTER, .run = translate_read },
	{ .cmd = {
		.name = "restore cluster", .args = "[SNAPSHOT]", .max_args = 1,
		.example = "lifeboat restore cluster latest --dry-run\n"
		"lifeboat restore cluster --at 14:30\n"
		"lifeboat restore cluster --ssh cp1,cp2,cp3",
		.text = "The command works on the hosts of a cluster.yml, "
		"including clusters built by RKE. With --ssh, it works on a "
		"kubeadm or kubespray cluster that has no cluster.yml, and "
		"SNAPSHOT defaults to 'latest'. It verifies the snapshot "
		"and stages the new data on every host before it stops the "
		"API servers and etcd. After the switch, every member must be "
		"healthy and have the restored data; otherwise the old data "
		"is put back.\n\n"
		"A bare name is looked up on the etcd hosts and in the S3 "
		"bucket of cluster.yml. 'latest' is the newest recoverable "
		"state. While etcd has quorum, 'latest' is refused: name a "
		"snapshot, or give --at or --revision.\n\n"
		"To resume an interrupted restore, run the same command "
		"again. To roll it back, use --abort. The old data is kept in "
		"the lifeboat-restore subdirectory of etcd's data directory "
		"until you run 'lifeboat restore cleanup'.",
	  },
	  .route = {
		.backend = BACKEND_RESTORE, .command = "cluster",
		.without = "snapshot",
	  },
	  .own = LOCATION, .run = translate_restore },
	{ .cmd = {
		.name = "restore rebuild", .args = "[SNAPSHOT]", .max_args = 1,
		.example = "lifeboat restore rebuild s3://backups/prod/latest",
	  },
	  .route = {
		.backend = BACKEND_RESTORE, .command = "rebuild",
		.without = "snapshot",
	  },
	  .own = LOCATION, .run = translate_restore },
	{ .cmd = {
		.name = "restore data-dir", .args = "SNAPSHOT", .min_args = 1,
		.max_args = 1,
		.example = "lifeboat restore data-dir latest --data-dir "
		"/var/lib/etcd-restored \\\n    --safe-revision now",
	  },
	  .route = {
		.backend = BACKEND_RESTORE, .command = "data-dir",
	  },
	  .own = LOCATION_OR_CLUSTER, .run = translate_read },
	{ .cmd = {
		.name = "restore cleanup",
		.example = "lifeboat restore cleanup",
	  },
	  .route = {
		.backend = BACKEND_RESTORE, .command = "cleanup",
	  },
	  .run = translate_cleanup },
	{ .cmd = {
		.name = "rescue", .args = "SOURCE...", .min_args = 1,
		.max_args = -1,
		.example = "lifeboat rescue /var/lib/etcd --dry-run\n"
		"lifeboat rescue m1 m2 m3 --output rescued.tar.zst",
	  },
	  .route = {
		.backend = BACKEND_RESTORE, .command = "rescue",
	  } },
	{ .cmd = {
		.name = "member list",
		.help = "list the etcd members and compare their data",
		.example = "P=/etc/kubernetes/pki/etcd\n"
		"lifeboat member list --endpoints https://10.0.0.11:2379 \\\n"
		"    --cacert $P/ca.crt --cert $P/server.crt --key "
		"$P/server.key",
		.text = "The command finds the etcd of this host, or uses "
		"--endpoints, and compares the cluster "
		"ID, leader and data of all members. A split brain or "
		"differing data gives exit code 3. With a cluster.yml, it is "
		"the same as 'lifeboat cluster status', which includes the "
		"members.",
	  },
	  .route = {
		.backend = BACKEND_RESTORE, .command = "member",
		.without = "host start ssh lost accept-new-hosts "
		           "timeout-factor",
	  },
	  .cluster_route = {
		.backend = BACKEND_PROVISION, .command = "status",
	  },
	  .run = translate_member_list },
	{ .cmd = {
		.name = "member replace", .args = "MEMBER", .min_args = 1,
		.max_args = 1,
		.help = "replace a failed or damaged etcd member",
		.example = "lifeboat member replace 10.0.0.13\n"
		"lifeboat member replace cp3 --ssh cp1,cp2,cp3",
		.text = "The old member is removed. The new one joins as a "
		"learner and is promoted once it is in sync, while the "
		"cluster keeps running. The command refuses if too few "
		"members would remain. To resume an interrupted replacement, "
		"run it again.\n\n"
		"With a cluster.yml or --ssh, MEMBER is the address or name of "
		"a host; its data is moved aside and etcd is restarted there. "
		"For any other etcd, run the command on a healthy "
		"member or give --endpoints, with a "
		"member name, ID or peer URL as MEMBER. The command then "
		"prints how to start the new member, and waits for it.",
	  },
	  .route = {
		.backend = BACKEND_RESTORE, .command = "member",
		.without = "host",
	  },
	  .run = translate_member_replace },
	{ .cmd = {
		.name = "daemon install",
		.example = "lifeboat daemon install",
	  },
	  .route = {
		.backend = BACKEND_SNAPSHOTD, .command = "install",
		.without = "config",
	  } },
	{ .cmd = {
		.name = "daemon uninstall",
		.example = "lifeboat daemon uninstall",
	  },
	  .route = {
		.backend = BACKEND_SNAPSHOTD, .command = "uninstall",
		.without = "config",
	  } },
	{ .cmd = {
		.name = "daemon run",
		.example = "lifeboat daemon run --config "
		"/etc/lifeboat/snapshotd.yml",
	  },
	  .route = {
		.backend = BACKEND_SNAPSHOTD, .command = "run",
		.without = "check json",
	  } },
	{ .cmd = {
		.name = "daemon check",
		.help = "check the daemon's configuration",
		.example = "lifeboat daemon check\n"
		"lifeboat daemon check --print-config",
		.text = "The command checks snapshotd.yml, the files and the "
		"directory that it names, the connection to etcd, and write "
		"access to each destination. It takes no snapshot. The exit "
		"code is 2 if the configuration is invalid. With "
		"--print-config, it prints the effective configuration "
		"instead.",
	  },
	  .route = {
		.backend = BACKEND_SNAPSHOTD, .command = "run",
		.without = "check",
	  },
	  .run = translate_daemon_check },
	{ .cmd = {
		.name = "cluster init",
		.example = "lifeboat cluster init",
	  },
	  .route = {
		.backend = BACKEND_PROVISION, .command = "init",
	  },
	  .borrowed = "cluster" },
	{ .cmd = {
		.name = "cluster check",
		.example = "lifeboat cluster check --hosts",
	  },
	  .route = {
		.backend = BACKEND_PROVISION, .command = "check",
	  },
	  .borrowed = "cluster" },
	{ .cmd = {
		.name = "cluster plan",
		.example = "lifeboat cluster plan --json",
	  },
	  .route = {
		.backend = BACKEND_PROVISION, .command = "plan",
	  },
	  .borrowed = "cluster" },
	{ .cmd = {
		.name = "cluster up",
		.example = "lifeboat cluster up --cluster prod/cluster.yml",
	  },
	  .route = {
		.backend = BACKEND_PROVISION, .command = "up",
	  },
	  .borrowed = "cluster" },
	{ .cmd = {
		.name = "cluster status",
		.example = "lifeboat cluster status",
	  },
	  .route = {
		.backend = BACKEND_PROVISION, .command = "status",
	  },
	  .borrowed = "cluster" },
	{ .cmd = {
		.name = "cluster adopt",
		.example = "lifeboat cluster adopt --kubeconfig admin.conf",
	  },
	  .route = {
		.backend = BACKEND_PROVISION, .command = "adopt",
	  },
	  .borrowed = "cluster" },
	{ .cmd = {
		.name = "cluster remove",
		.example = "lifeboat cluster remove\n"
		"lifeboat cluster remove --force",
	  },
	  .route = {
		.backend = BACKEND_PROVISION, .command = "remove",
	  },
	  .borrowed = "cluster" },
	{ .cmd = {
		.name = "cluster kubeconfig",
		.example = "lifeboat cluster kubeconfig --user anna --days 7 "
		">anna.yml",
	  },
	  .route = {
		.backend = BACKEND_PROVISION, .command = "kubeconfig",
	  },
	  .borrowed = "cluster" },
	{ .cmd = {
		.name = "cluster lb",
		.example = "lifeboat cluster lb >nginx.conf",
	  },
	  .route = {
		.backend = BACKEND_PROVISION, .command = "lb",
	  },
	  .borrowed = "cluster" },
	{ .cmd = {
		.name = "cluster finish-migration",
		.example = "lifeboat cluster finish-migration --dry-run\n"
		"lifeboat cluster finish-migration --force",
	  },
	  .route = {
		.backend = BACKEND_PROVISION, .command = "cleanup",
	  },
	  .own = "force", .borrowed = "cluster",
	  .run = translate_finish_migration },
	{ .cmd = {
		.name = "cert list",
		.help = "list certificates and their expiry dates",
		.example = "lifeboat cert list",
		.text = "The certificates and keys are stored in the cluster "
		"state next to cluster.yml: cluster.lifeboat, or else RKE's "
		"cluster.rkestate. No host is contacted. The exit code is 3 "
		"if a certificate has expired.",
	  },
	  .route = {
		.backend = BACKEND_PROVISION, .command = "cert",
		.action = "list",
		.without = CREATE_OPTIONS " " RECOVER_OPTIONS " " ROTATE_OPTIONS
		" key-type",
	  },
	  .borrowed = "cluster" },
	{ .cmd = {
		.name = "cert create",
		.help = "create the missing certificates",
		.example = "lifeboat cert create --dry-run",
		.text = "The command creates the certificates that 'lifeboat "
		"cluster plan' reports as missing, and writes "
		"cluster.lifeboat. RKE's cluster.rkestate is not modified, "
		"and no host is contacted.",
	  },
	  .route = {
		.backend = BACKEND_PROVISION, .command = "cert",
		.action = "create",
		.without = RECOVER_OPTIONS " " ROTATE_OPTIONS,
	  },
	  .borrowed = "cluster" },
	{ .cmd = {
		.name = "cert recover", .args = "SNAPSHOT", .min_args = 1,
		.max_args = 1,
		.help = "recover a lost cluster state from a snapshot",
		.example = "lifeboat cert recover s3://backups/prod/latest",
		.text = "The command writes cluster.lifeboat with the "
		"certificates and keys from a Lifeboat archive or an RKE zip "
		"file. No host is contacted; use 'lifeboat snapshot fetch' or "
		"scp to get a snapshot from one.",
	  },
	  .route = {
		.backend = BACKEND_PROVISION, .command = "cert",
		.action = "recover",
		.without = CREATE_OPTIONS " " ROTATE_OPTIONS
		" snapshot key-type",
	  },
	  .own = LOCATION, .borrowed = "cluster",
	  .run = translate_cert_recover },
	{ .cmd = {
		.name = "cert rotate",
		.help = "rotate certificates, the CA or keys",
		.example = "lifeboat cert rotate\n"
		"lifeboat cert rotate --service etcd",
		.text = "The command issues new certificates from the same CA "
		"and deploys them as 'lifeboat cluster up' does. The etcd "
		"members and API servers restart one at a time, so the API "
		"stays available.\n\n"
		"With --rotate-ca, a new CA is created as well. The old CA "
		"cross-signs it, so clients that trust only the old CA keep "
		"working until you run --drop-old-ca. Restart all pods that "
		"use the API before that.",
	  },
	  .route = {
		.backend = BACKEND_PROVISION, .command = "cert",
		.action = "rotate",
		.without = CREATE_OPTIONS " " RECOVER_OPTIONS,
	  },
	  .borrowed = "cluster" },
	/* Listed for the documentation only: the parser handles it. */
	{ .cmd = {
		.name = "help", .args = "[COMMAND]", .max_args = 2,
		.help = "show help for a command",
		.example = "lifeboat help snapshot save",
		.text = "This is the same as 'lifeboat COMMAND --help'.",
	  } },
	{ .cmd = {
		.name = "version",
		.help = "print the version",
		.example = "lifeboat version",
		.text = "This is the same as 'lifeboat --version'.",
	  },
	  .run = print_version },
	{ .cmd = {
		.name = "completion", .args = "bash|zsh|fish", .min_args = 1,
		.max_args = 1,
		.help = "print a shell completion script",
		.example = "source <(lifeboat completion bash)",
		.text = "The package installs these scripts, so you need this "
		"command only if you run Lifeboat from its build directory.",
	  },
	  .run = print_completion },
	{ .cmd = { .name = NULL } },
};

static const struct cli_section sections[] = {
	{ "NAMING A SNAPSHOT",
	  "A SNAPSHOT argument is a path, a URL (s3://bucket/prefix/NAME or "
	  "ssh://user@host:port/path/NAME), DESTINATION:NAME for a "
	  "destination in snapshotd.yml, or a bare name.\n\n"
	  "A bare name is looked up in --destination, in --dir, or on the "
	  "etcd hosts of --cluster. Without these options, it is looked up "
	  "in the snapshot directory that snapshotd.yml sets; 'restore "
	  "cluster', 'restore rebuild' and 'snapshot fetch' use the hosts "
	  "of cluster.yml instead. The extension may be omitted. In a "
	  "snapshot directory or destination, a unique prefix is enough.\n\n"
	  "In every location, 'latest' is the newest recoverable state: the "
	  "newest verified snapshot plus the change log. Commands that work "
	  "on the snapshot file alone (verify, extract, fetch, pin and "
	  "unpin) use the newest snapshot and report that." },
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

const struct frontend commands_frontend = {
	.program = {
		.name = "lifeboat",
		.purpose = "backup and disaster recovery for etcd and "
		"Kubernetes",
		.example = "lifeboat snapshot save first\n"
		"lifeboat undelete first -n shop >shop.yml",
		.text = "Lifeboat backs up etcd, and restores deleted "
		"Kubernetes objects, a failed etcd member or an entire "
		"cluster. It can also create and manage a cluster from a "
		"cluster.yml. It does not back up the contents of persistent "
		"volumes.",
		.man_section = 8, .sections = sections, .names = LOCATION_DIR,
		.config_file = LOCATION_CONFIG,
	},
	.commands = commands, .opts = opts, .prepare = translate_prepare,
};
