/* options.c - the options and commands of lifeboat-restore. */
#include "restore/options.h"

#include "backup/source/location.h"
#include "restore/cmd/commands.h"
#include "restore/conf/settings.h"
#include "util/cli/cli_timeouts.h"

enum { DATA_DIR = 1, CLUSTER = 2, CLEANUP = 4, LS = 8, GET = 16, DIFF = 32,
       UNDELETE = 64, STATUS = 128, VERIFY = 256, UNPACK = 512,
       REBUILD = 1024, MEMBER = 2048, DRILL = 4096, LOG = 8192,
       EXPORT = 16384, RESCUE = 1 << 20, DOCTOR = 1 << 21,
       PITR = DATA_DIR | STATUS | LS | GET | DIFF | UNDELETE | CLUSTER |
              EXPORT | REBUILD };

static const char *const outputs[] = { "yaml", "json", "raw", NULL };

#define AT(field) offsetof(struct settings, field)
#define NO_FILE(key) NULL               /* there is no configuration file */

static const struct cli_opt opts[] = {
	{ .name = "data-dir", .letter = 'd', .type = CLI_PATH,
	  .offset = AT(data_dir), .arg = "DIR", .cmds = DATA_DIR,
	  .help = "data directory to create; it must not exist or must be "
	  "empty, in which case it keeps its owner and mode" },
	{ .name = "wal-dir", .type = CLI_PATH, .offset = AT(wal_dir),
	  .arg = "DIR", .cmds = DATA_DIR,
	  .help = "write the WAL here instead of into the data directory; "
	  "etcd needs the same option" },
	{ .name = "wal-dir", .type = CLI_PATH, .offset = AT(wal_dir),
	  .arg = "DIR", .cmds = DOCTOR,
	  .help = "WAL directory of the given data directory, if etcd uses "
	  "--wal-dir" },
	{ .name = "skip-rescue", .type = CLI_FLAG, .hidden = 1,
	  .offset = AT(skip_rescue), .cmds = DOCTOR,
	  .help = "do not compute what a rescue would recover" },
	{ .name = "name", .letter = 'n', .type = CLI_TEXT, .offset = AT(name),
	  .dflt = "default", .arg = "NAME", .cmds = DATA_DIR,
	  .help = "name of this etcd member" },
	{ .name = "initial-cluster", .type = CLI_TEXT,
	  .offset = AT(initial_cluster),
	  .dflt = "default=http://localhost:2380", .arg = "NAME=URL,...",
	  .cmds = DATA_DIR,
	  .help = "all members of the restored cluster; must be the same on "
	  "every member" },
	{ .name = "initial-cluster-token", .type = CLI_TEXT,
	  .offset = AT(initial_cluster_token), .arg = "TEXT", .cmds = DATA_DIR,
	  .help = "token that distinguishes the restored cluster from "
	  "earlier ones; must be the same on every member; random by default" },
	{ .name = "initial-advertise-peer-urls", .type = CLI_TEXT,
	  .offset = AT(initial_advertise_peer_urls),
	  .dflt = "http://localhost:2380", .arg = "URL,...", .cmds = DATA_DIR,
	  .help = "peer URLs of this member, as given in --initial-cluster" },
	{ .name = "safe-revision", .type = CLI_TEXT,
	  .offset = AT(safe_revision), .arg = "TIME", .cmds = EXPORT | DATA_DIR,
	  .help = "start above any revision that etcd can have reached by "
	  "TIME, and make watchers list again; TIME is 'now' or, for several "
	  "members, the same output of 'date +%s' on each" },
	{ .name = "bump-revision", .type = CLI_COUNT,
	  .offset = AT(bump_revision), .dflt = "0", .arg = "N",
	  .cmds = EXPORT | DATA_DIR, .max = INT64_MAX / 2,
	  .help = "increase the revision by N, which may be too little after "
	  "an earlier restore; prefer --safe-revision" },
	{ .name = "mark-compacted", .type = CLI_FLAG,
	  .offset = AT(mark_compacted), .cmds = EXPORT | DATA_DIR,
	  .help = "mark the revisions before the bump as compacted, so that "
	  "watchers list again; use with --bump-revision" },
	{ .name = "compact", .type = CLI_FLAG, .offset = AT(compact),
	  .cmds = EXPORT | DATA_DIR,
	  .help = "defragment the database while writing it" },
	{ .name = "clear-alarms", .type = CLI_FLAG, .offset = AT(clear_alarms),
	  .cmds = EXPORT | DATA_DIR,
	  .help = "clear etcd alarms, which would make the cluster refuse "
	  "writes" },
	{ .name = "skip-hash-check", .alias = "no-digest", .type = CLI_FLAG,
	  .offset = AT(skip_hash_check), .cmds = EXPORT | DATA_DIR,
	  .help = "accept a database that has no checksum at its end" },
	{ .name = "status-hash", .type = CLI_COUNT, .offset = AT(status_hash),
	  .cmds = DATA_DIR, .max = UINT32_MAX, .hidden = 1, .arg = "N",
	  .help = "check this status hash instead of the digest" },
	{ .name = "accept-loss", .type = CLI_FLAG, .offset = AT(accept_loss),
	  .cmds = EXPORT | DATA_DIR | LS | GET | DIFF | UNDELETE,
	  .help = "use a member's database even if it is behind its WAL or "
	  "has stale or zeroed pages; the missing data is lost" },
	{ .name = "accept-loss", .type = CLI_FLAG, .offset = AT(accept_loss),
	  .cmds = RESCUE,
	  .help = "write the snapshot even if data is lost; the exit code is "
	  "still 3" },
	{ .name = "accept-loss", .type = CLI_FLAG, .offset = AT(accept_loss),
	  .cmds = CLUSTER,
	  .help = "let 'latest' restore the newest data that is left, even if "
	  "damaged or unreadable files of the members had more" },
	{ .name = "output", .alias = "output-file", .letter = 'o',
	  .type = CLI_PATH, .offset = AT(output_file), .arg = "FILE",
	  .cmds = RESCUE,
	  .help = "snapshot to create: NAME.tar.zst for an archive, or NAME.db "
	  "for a plain etcd snapshot" },
	{ .name = "dry-run", .type = CLI_FLAG, .offset = AT(dry_run),
	  .cmds = RESCUE,
	  .help = "show what can be recovered, but write no snapshot" },
	{ .name = "server-version", .type = CLI_TEXT,
	  .offset = AT(server_version), .arg = "X.Y", .cmds = DATA_DIR,
	  .help = "version of the etcd that will use the data; warns if the "
	  "snapshot is from a later version" },
	{ .name = "quota-backend-bytes", .type = CLI_SIZE,
	  .offset = AT(quota_backend_bytes), .dflt = "2GiB", .arg = "SIZE",
	  .cmds = DATA_DIR, .min = 1, .max = INT64_MAX,
	  .help = "quota of the etcd that will use the data; warns if the "
	  "database is larger, because etcd would refuse writes" },
	{ .name = "owner", .type = CLI_TEXT, .offset = AT(owner),
	  .arg = "USER:GROUP", .cmds = DATA_DIR,
	  .help = "owner of the created files, by name or ID; if root "
	  "restores into an empty directory, the default is that "
	  "directory's owner" },
	{ .name = "cluster", .alias = "config", .type = CLI_PATH,
	  .offset = AT(cluster_yml), .dflt = "cluster.yml", .arg = "FILE",
	  .cmds = CLUSTER | REBUILD | MEMBER | DRILL | CLEANUP | DOCTOR,
	  .help = "path to cluster.yml; the cluster state is stored next to "
	  "it" },
	{ .name = "ssh", .type = CLI_LIST, .offset = AT(ssh),
	  .arg = "HOST,...", .cmds = CLUSTER | MEMBER | CLEANUP,
	  .help = "work without a cluster.yml on these hosts of a kubeadm or "
	  "kubespray cluster, each as [USER@]HOST[:PORT]; name all etcd and "
	  "control plane nodes" },
	{ .name = "lost", .type = CLI_LIST, .offset = AT(lost),
	  .arg = "MEMBER,...", .cmds = CLUSTER | MEMBER | CLEANUP,
	  .help = "with --ssh, continue without these permanently lost "
	  "members, given by name or address" },
	{ .name = "host", .type = CLI_TEXT, .offset = AT(host),
	  .arg = "ADDRESS|NAME", .cmds = MEMBER | DRILL,
	  .help = "etcd host to use, as named in cluster.yml" },
	ETCD_FLAGS(AT(etcd), NULL, "running members of an etcd cluster that "
	           "has no cluster.yml", NO_FILE, MEMBER | DOCTOR,
	           MEMBER | DOCTOR),
	{ .name = "start", .type = CLI_TEXT, .offset = AT(start),
	  .arg = "COMMAND", .cmds = MEMBER,
	  .help = "start the new member with this shell command instead of "
	  "printing instructions; $FLAGS contains the additional etcd "
	  "options, which etcd ignores if it is started with --config-file" },
	{ .name = "accept-new-hosts", .type = CLI_FLAG,
	  .offset = AT(accept_new_hosts),
	  .cmds = CLUSTER | REBUILD | MEMBER | DOCTOR,
	  .help = "trust the SSH keys of hosts that are not in known_hosts "
	  "yet; a changed key is still refused" },
	CLI_TIMEOUTS_ROW(AT(timeout_factor), CLUSTER | REBUILD | MEMBER |
	                 DRILL | CLEANUP | UNDELETE),
	{ .name = "snapshot", .type = CLI_TEXT, .offset = AT(snapshot),
	  .arg = "FILE|NAME|latest", .cmds = CLUSTER | REBUILD | DRILL,
	  .help = "a file, an ssh:// or s3:// URL, or the name of a "
	  "snapshot on the hosts or in the S3 bucket of cluster.yml; "
	  "'latest' is the newest verified snapshot plus, if etcd has lost "
	  "quorum, the change log and the members' WALs" },
	{ .name = "dry-run", .type = CLI_FLAG, .offset = AT(dry_run),
	  .cmds = CLUSTER,
	  .help = "verify and stage the data on every host, then remove it "
	  "again; nothing is stopped" },
	{ .name = "abort", .type = CLI_FLAG, .offset = AT(abort),
	  .cmds = CLUSTER,
	  .help = "roll back an interrupted restore to the old data" },
	{ .name = "explicit-target", .type = CLI_FLAG, .hidden = 1,
	  .offset = AT(explicit_target), .cmds = CLUSTER,
	  .help = "refuse 'latest' while etcd has quorum" },
	{ .name = "other-cluster", .type = CLI_FLAG,
	  .offset = AT(other_cluster), .cmds = CLUSTER | UNDELETE,
	  .help = "accept a snapshot of a different cluster, such as one that "
	  "has another CA" },
	{ .name = "namespace", .letter = 'n', .type = CLI_TEXT,
	  .offset = AT(space), .arg = "NAME",
	  .cmds = LS | GET | DIFF | UNDELETE | LOG,
	  .help = "select only objects in this namespace" },
	{ .name = "all-namespaces", .letter = 'A', .type = CLI_FLAG,
	  .offset = AT(all_namespaces),
	  .cmds = LS | GET | DIFF | UNDELETE | LOG,
	  .help = "select objects in all namespaces, which is the default" },
	{ .name = "since", .type = CLI_TEXT, .offset = AT(since), .arg = "TIME",
	  .cmds = LOG,
	  .help = "show changes from this time on: 14:32, \"2026-12-24 "
	  "14:32:10\", RFC 3339, or an age such as 10m" },
	{ .name = "until", .type = CLI_TEXT, .offset = AT(until), .arg = "TIME",
	  .cmds = LOG | DIFF,
	  .help = "show changes up to this time" },
	{ .name = "from-revision", .type = CLI_COUNT,
	  .offset = AT(from_revision), .arg = "N", .cmds = LOG, .min = 1,
	  .max = INT64_MAX, .help = "show changes from this revision on" },
	{ .name = "to-revision", .type = CLI_COUNT, .offset = AT(to_revision),
	  .arg = "N", .cmds = LOG | DIFF, .min = 1, .max = INT64_MAX,
	  .help = "show changes up to and including this revision" },
	{ .name = "last", .similar = "tail max-count", .type = CLI_COUNT,
	  .offset = AT(last), .arg = "N", .cmds = LOG, .min = 1,
	  .max = INT64_MAX, .help = "show only the last N matching changes" },
	{ .name = "deletions", .similar = "deleted", .type = CLI_FLAG,
	  .offset = AT(deletions), .cmds = LOG,
	  .help = "show only deletions, and the updates that start one" },
	{ .name = "expand", .type = CLI_FLAG, .offset = AT(expand), .cmds = LOG,
	  .help = "list every object of a mass deletion, as 'lifeboat-restore "
	          "log' always does" },
	{ .name = "patch", .letter = 'p', .type = CLI_FLAG, .offset = AT(patch),
	  .cmds = LOG | DIFF,
	  .help = "show the fields of every created, changed and deleted "
	  "object" },
	{ .name = "name-only", .type = CLI_FLAG, .offset = AT(name_only),
	  .cmds = DIFF, .help = "list the objects without their fields" },
	{ .name = "follow", .letter = 'f', .type = CLI_FLAG,
	  .offset = AT(follow), .cmds = LOG,
	  .help = "keep running, and show new changes as they are recorded" },
	{ .name = "top", .type = CLI_FLAG, .offset = AT(top), .cmds = LOG,
	  .help = "show the kinds, objects and field managers with the most "
	  "writes, including leases and events" },
	{ .name = "at", .similar = "time target-time", .type = CLI_TEXT,
	  .offset = AT(at), .arg = "TIME", .cmds = PITR,
	  .help = "use the change log to recover the data as of this time: "
	  "14:32, \"2026-12-24 14:32:10\", RFC 3339, or an age such as 10m; "
	  "'latest' applies the whole log; with two snapshots, it applies "
	  "to the first" },
	{ .name = "revision", .type = CLI_COUNT, .offset = AT(revision),
	  .dflt = "0", .arg = "N", .cmds = PITR, .max = INT64_MAX,
	  .help = "recover the data as of this etcd revision; 0 is the "
	  "newest" },
	{ .name = "timeline", .type = CLI_TEXT, .offset = AT(timeline),
	  .arg = "ID", .cmds = PITR | LOG,
	  .help = "use this timeline, such as the one before a restore; "
	  "'lifeboat snapshot list' and 'lifeboat log' show the IDs" },
	{ .name = "output", .letter = 'o', .type = CLI_CHOICE,
	  .offset = AT(output), .dflt = "yaml", .arg = "FORMAT", .cmds = GET,
	  .choices = outputs,
	  .help = "output format; raw is the value as stored in etcd" },
	{ .name = "show-secrets", .type = CLI_FLAG, .offset = AT(show_secrets),
	  .cmds = GET | DIFF | LOG,
	  .help = "print the values of Secrets instead of hiding them" },
	{ .name = "for-version", .type = CLI_TEXT, .offset = AT(for_version),
	  .arg = "X.Y", .cmds = GET | UNDELETE | STATUS,
	  .help = "convert objects to the API versions that this Kubernetes "
	  "version serves; the default is the version that the cluster's "
	  "nodes report" },
	{ .name = "encryption-config", .type = CLI_PATH,
	  .offset = AT(encryption_config), .arg = "FILE",
	  .cmds = LS | DIFF | GET | UNDELETE | LOG,
	  .help = "decrypt Secrets with the keys in this file: the API "
	  "server's EncryptionConfiguration, or the cluster state" },
	{ .name = "encryption-config", .type = CLI_PATH,
	  .offset = AT(encryption_config), .arg = "FILE",
	  .cmds = DATA_DIR | EXPORT,
	  .help = "fail unless the keys in this file decrypt the Secrets: the "
	  "API server's EncryptionConfiguration, or the cluster state" },
	{ .name = "accept-missing-keys", .type = CLI_FLAG,
	  .offset = AT(accept_missing_keys),
	  .cmds = CLUSTER | REBUILD | DATA_DIR | EXPORT,
	  .help = "continue even if the API server cannot decrypt some "
	  "objects" },
	{ .name = "token-file", .type = CLI_PATH, .offset = AT(token_file),
	  .arg = "FILE", .cmds = EXPORT | LS | GET | DIFF | UNDELETE | LOG,
	  .help = "the server token of k3s or RKE2, which must match the "
	  "snapshot; it unlocks the snapshot's own keys for Secrets" },
	{ .name = "all-kinds", .type = CLI_FLAG, .offset = AT(all_kinds),
	  .cmds = UNDELETE,
	  .help = "confirm that B is a complete kubectl listing of all "
	  "kinds, so that a kind it lacks has no objects" },
	{ .name = "salvage", .type = CLI_FLAG, .offset = AT(salvage),
	  .cmds = UNDELETE,
	  .help = "read A, a damaged database or data directory, as 'lifeboat "
	  "rescue' does; if objects may be missing or outdated, the exit code "
	  "is 3 and --apply is refused" },
	{ .name = "apply", .type = CLI_FLAG, .offset = AT(apply),
	  .cmds = UNDELETE,
	  .help = "create the objects that are missing from the live cluster "
	  "instead of printing a manifest; shows the plan and asks for "
	  "confirmation" },
	{ .name = "yes", .type = CLI_FLAG, .offset = AT(yes), .cmds = UNDELETE,
	  .help = "do not ask for confirmation" },
	{ .name = "kubeconfig", .type = CLI_PATH, .offset = AT(kubeconfig),
	  .arg = "FILE", .cmds = UNDELETE,
	  .help = "kubeconfig for --apply; the default is $KUBECONFIG, the "
	  "one next to the cluster.yml in use, or ~/.kube/config" },
	{ .name = "context", .type = CLI_TEXT, .offset = AT(context),
	  .arg = "NAME", .cmds = UNDELETE,
	  .help = "kubeconfig context for --apply, instead of the current "
	  "one" },
	{ .name = "identity", .letter = 'i', .type = CLI_PATH, .repeats = 1,
	  .offset = AT(identity), .arg = "FILE",
	  .cmds = EXPORT | DATA_DIR | CLUSTER | REBUILD | DRILL | LS | GET |
	          DIFF | UNDELETE | STATUS | VERIFY | UNPACK | LOG | RESCUE,
	  .help = "decrypt snapshots with the age identity (private key) in "
	  "this file or pipe, or - for standard input; may be repeated" },
	{ .name = "json", .type = CLI_FLAG, .offset = AT(json),
	  .cmds = EXPORT | DATA_DIR | CLUSTER | REBUILD | MEMBER | DRILL | LS |
	          DIFF | STATUS | VERIFY | LOG | RESCUE | DOCTOR,
	  .help = "print the result as JSON" },
	{ .name = "quiet", .letter = 'q', .type = CLI_FLAG, .offset = AT(quiet),
	  .cmds = EXPORT | DATA_DIR | DRILL | VERIFY,
	  .help = "print only warnings and errors" },
	S3_FLAGS(AT(store), CLUSTER | REBUILD | DRILL),
	BACKUP_FLAGS(AT(backups)),
	{ .name = NULL },
};

static const struct cli_cmd cmds[] = {
	{ .name = "data-dir", .args = "SNAPSHOT", .min_args = 0, .max_args = 1,
	  .bit = DATA_DIR, .run = restore_cmd_data_dir,
	  .help = "create an etcd data directory from a snapshot",
	  .example = "lifeboat-restore data-dir latest --data-dir "
	  "/var/lib/etcd-restored",
	  .text = "SNAPSHOT is a Lifeboat archive, an RKE zip file, a "
	  "database from 'etcdctl snapshot save', or a copy of "
	  "member/snap/db from a stopped member. It is verified first. The "
	  "directory gets its final name only when it is complete, and the "
	  "next run cleans up after an interrupted one.\n\n"
	  "With several members, the cluster ID depends on the data, so "
	  "members that were restored from different data cannot form a "
	  "cluster." },
	{ .name = "cluster", .args = "", .bit = CLUSTER,
	  .run = restore_cmd_cluster,
	  .help = "restore all etcd members from a snapshot",
	  .example = "lifeboat-restore cluster --snapshot latest --dry-run",
	  .text = "The command works on the hosts of a cluster.yml, "
	  "including clusters built by RKE. It verifies the snapshot and "
	  "stages the new data on every host before it stops the API "
	  "servers and etcd. After the switch, every member must be healthy "
	  "and have the restored data; otherwise the old data is put "
	  "back.\n\n"
	  "To resume an interrupted restore, run the same command again. To "
	  "roll it back, use --abort. The old data is kept in the "
	  "lifeboat-restore subdirectory of etcd's data directory until you "
	  "run 'lifeboat restore cleanup'." },
	{ .name = "rebuild", .args = "", .bit = REBUILD, .run = cluster_rebuild,
	  .help = "rebuild a cluster on new hosts",
	  .example = "lifeboat-restore rebuild --snapshot "
	  "s3://backups/prod/latest",
	  .text = "Use this when all hosts are lost. It needs a snapshot, "
	  "and a cluster.yml with the addresses of the new hosts; 'lifeboat "
	  "snapshot extract' gets the old cluster.yml from the snapshot. "
	  "The keys also come from the snapshot, unless the cluster state "
	  "is next to cluster.yml. The CA does not change, so existing "
	  "kubeconfigs keep working if they point to a load balancer." },
	{ .name = "member", .args = "[MEMBER]", .max_args = 1, .bit = MEMBER,
	  .run = restore_cmd_member,
	  .help = "list etcd members, or replace a failed one",
	  .example = "lifeboat-restore member --host 10.0.0.13",
	  .text = "The old member is removed. The new one joins as a "
	  "learner and is promoted once it is in sync, while the cluster "
	  "keeps running. The command refuses if too few members would "
	  "remain. To resume an interrupted replacement, run it again.\n\n"
	  "With a cluster.yml, --host names the host; its data is moved "
	  "aside and etcd is restarted there. For any other etcd, such as "
	  "kubeadm's, give --endpoints and a member name, ID or peer URL. "
	  "The command then prints how to start the new member, and waits "
	  "for it.\n\n"
	  "Without MEMBER, it lists the members and compares their cluster "
	  "ID, leader and data. A split brain or differing data gives exit "
	  "code 3." },
	{ .name = "drill", .args = "", .bit = DRILL, .run = restore_cmd_drill,
	  .help = "test on a host that etcd starts from a snapshot",
	  .example = "lifeboat-restore drill --host 10.0.0.11",
	  .text = "The drill runs on one host of the cluster, without "
	  "affecting its services. It builds a data directory, starts the "
	  "cluster's etcd version on it without a network, counts and "
	  "hashes all keys, and cleans up.\n\n"
	  "Without --snapshot, the newest verified snapshot is used. If "
	  "that one fails, older ones are tried and the exit code is 3." },
	{ .name = "cleanup", .args = "", .bit = CLEANUP,
	  .run = restore_cmd_cleanup,
	  .help = "delete the old data that restores have kept",
	  .example = "lifeboat-restore cleanup",
	  .text = "A cluster restore keeps the data that it replaced on "
	  "every host. This command deletes that data for all restores that "
	  "have succeeded." },
	{ .name = "status", .args = "SNAPSHOT", .min_args = 0, .max_args = 1,
	  .bit = STATUS, .run = restore_cmd_info,
	  .help = "show the size and contents of a snapshot",
	  .example = "lifeboat-restore status latest",
	  .text = "The output has the hash, revision, key count and size, "
	  "as in 'etcdutl snapshot status', and the space used by each kind "
	  "and namespace. The whole file is verified." },
	{ .name = "verify", .args = "SNAPSHOT...", .min_args = 1,
	  .max_args = -1, .bit = VERIFY, .run = restore_cmd_verify,
	  .help = "check snapshots for corruption",
	  .example = "lifeboat-restore verify /opt/rke/etcd-snapshots/*.zip",
	  .text = "Every page, bucket and record is checked and compared "
	  "with the manifest, and the result of each check is printed." },
	{ .name = "unpack", .args = "SNAPSHOT DIR", .min_args = 2,
	  .max_args = 2, .bit = UNPACK, .run = restore_cmd_extract,
	  .help = "extract the files in a snapshot",
	  .example = "lifeboat-restore unpack latest parts",
	  .text = "The files are the database and, if the archive has them, "
	  "cluster.yml, the cluster state and the manifest. DIR is created "
	  "if necessary. Existing files are never overwritten." },
	{ .name = "export", .args = "SNAPSHOT FILE", .min_args = 2,
	  .max_args = 2, .bit = EXPORT, .run = restore_cmd_export,
	  .help = "write a point in time as a plain etcd snapshot",
	  .example = "lifeboat-restore export latest etcd.db --at 14:30",
	  .text = "FILE is a database with its SHA-256 checksum, as from "
	  "'etcdctl snapshot save'. It is verified before it gets its name, "
	  "and an existing file is never overwritten. The command then "
	  "prints how to restore it with etcdutl, k3s, RKE2 or Talos, but "
	  "does not stop or change them.\n\n"
	  "These distributions do not bump the revision when they restore, "
	  "so use '--safe-revision now'. Here, --bump-revision implies "
	  "--mark-compacted." },
	{ .name = "doctor", .args = "[DIR...]", .max_args = -1, .bit = DOCTOR,
	  .run = restore_cmd_doctor,
	  .help = "find out why etcd does not work, and what to do next",
	  .example = "lifeboat-restore doctor /var/lib/etcd",
	  .text = "The command checks etcd's files, disk, certificates, alarms "
	  "and members. It reports the cause, what can be recovered, and the "
	  "next command to run. It never changes etcd or its files.\n\n"
	  "Without arguments, it examines the hosts of the cluster.yml in "
	  "the current directory, or else the etcd of this host. Each DIR is "
	  "the data directory of a stopped member, or a copy of one. If etcd "
	  "uses --wal-dir, give each WAL directory directly after its data "
	  "directory.\n\n"
	  "The exit code is 3 if data is damaged or differs, and 1 for any "
	  "other problem." },
	{ .name = "rescue", .args = "SOURCE...", .min_args = 1, .max_args = -1,
	  .bit = RESCUE, .run = restore_cmd_rescue,
	  .help = "recover the data of an etcd that does not start",
	  .example = "lifeboat-restore rescue /var/lib/etcd --dry-run",
	  .text = "Each SOURCE is the data directory or WAL directory of a "
	  "stopped member, or a snapshot or change log file. Give a separate "
	  "WAL directory directly after its data directory. The command "
	  "salvages the intact pages of the databases, fills gaps from the "
	  "other sources, replays the WAL, and writes the result as a "
	  "snapshot. The sources are never modified.\n\n"
	  "The verdict is 'confirmed', 'complete', 'keys missing' or "
	  "'uncertain'. With the last two, the exit code is 3, and the "
	  "snapshot is written only with --accept-loss." },
	{ .name = "ls", .args = "SNAPSHOT [KIND[/NAME]|/KEY]", .min_args = 0,
	  .max_args = 3, .bit = LS, .run = restore_cmd_ls,
	  .help = "list the objects in a snapshot",
	  .example = "lifeboat-restore ls latest deploy,svc -n shop",
	  .text = "KIND is written as for kubectl: deploy, pods,svc, all, "
	  "boats.example.org, or the short name of a custom resource. /KEY "
	  "is a prefix of etcd keys. With --json, each line is one JSON "
	  "object." },
	{ .name = "get", .args = "SNAPSHOT KIND/NAME|/KEY", .min_args = 0,
	  .max_args = 3, .bit = GET, .run = restore_cmd_get,
	  .help = "print objects from a snapshot",
	  .example = "lifeboat-restore get latest configmap/settings -n shop",
	  .text = "Objects are printed as YAML without uid and "
	  "managedFields, so that 'kubectl apply' accepts them even if the "
	  "object has been recreated. '-o json' prints all fields." },
	{ .name = "diff", .args = "A B [KIND[/NAME]|/KEY]", .min_args = 0,
	  .max_args = 4, .bit = DIFF, .run = restore_cmd_diff,
	  .help = "compare two snapshots or points in time",
	  .example = "lifeboat-restore diff before-upgrade latest -n shop",
	  .text = "Objects that are only in B are marked with +, those only "
	  "in A with -, and changed ones with ~, followed by the fields that "
	  "differ. --at and --revision select a point in time for A; "
	  "--until and --to-revision select one for B." },
	{ .name = "undelete", .args = "A [B] [KIND[/NAME]]", .min_args = 0,
	  .max_args = 4, .bit = UNDELETE, .run = restore_cmd_undelete,
	  .help = "print a manifest that recreates deleted objects",
	  .example = "lifeboat-restore undelete latest -n shop >shop.yml\n"
	  "kubectl apply --server-side -f shop.yml",
	  .text = "The manifest contains the objects that are in snapshot A "
	  "but not in B. B is a later snapshot, or a file with the output "
	  "of 'kubectl get -A -o json' for all kinds. Without B, it "
	  "contains all selected objects of A, including those that still "
	  "exist.\n\n"
	  "Objects that controllers recreate, such as the Pods of a "
	  "Deployment, are omitted. Any remaining manual steps are printed "
	  "to standard error." },
	{ .name = "log", .args = "DIR|SNAPSHOT [KIND[/NAME]|/KEY]",
	  .min_args = 0, .max_args = 3, .bit = LOG, .run = restore_cmd_log,
	  .help = "show what changed in etcd, and when",
	  .example = "lifeboat-restore log latest namespaces --since 14:00",
	  .text = "The first argument selects the change log: a snapshot "
	  "directory, a destination, or a snapshot stored there, such as "
	  "'latest'. Each line shows the time, revision, operation, "
	  "namespace and object, and the field manager if the object "
	  "records it. Pass an earlier time to --at, or an "
	  "earlier revision to --revision, to recover the data from before "
	  "a change. Leases and events are shown only if KIND selects them." },
	{ .name = NULL },
};

static const struct cli_section sections[] = {
	ETCD_FLAGS_SECTION,
	{ "SEE ALSO", "lifeboat(8), and the manual in "
	  "/usr/share/doc/lifeboat" },
	{ .title = NULL },
};

const struct cli_program restore_program = {
	.name = "lifeboat-restore",
	.purpose = "inspect etcd snapshots and restore from them",
	.text = "Inspects etcd snapshots, and restores objects, members or "
	"whole clusters from them. A snapshot is given as a path, a name in "
	"the snapshot directory, DESTINATION:NAME, "
	"ssh://user@host:port/path/NAME or s3://bucket/prefix/NAME.\n\n"
	"lifeboat-restore is a link to lifeboat(8) that keeps the command "
	"line of earlier builds. 'lifeboat --help' shows the current commands.",
	.example = "lifeboat-restore undelete latest -n shop >shop.yml",
	.man_section = 8,
	.opts = opts, .cmds = cmds, .sections = sections,
	.env = etcd_flags_env,
	.config_size = sizeof(struct settings),
	.config_offset = AT(config), .names = LOCATION_DIR,
};
