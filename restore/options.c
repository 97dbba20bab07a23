/* options.c - the options of the restore and inspection commands. */
#include "restore/options.h"

#include "backup/datadir/pitr_flags.h"
#include "restore/conf/settings.h"
#include "util/cli/cli_timeouts.h"

/* In the order of enum settings_output.  `ls` has the last three. */
static const char *const outputs[] = {
	"yaml", "raw", "json", "name", "wide", NULL,
};

#define AT(field) offsetof(struct settings, field)
#define NO_FILE(key) NULL               /* there is no configuration file */

static const struct cli_opt opts[] = {
	{ .name = "data-dir", .type = CLI_PATH, .offset = AT(data_dir),
	  .arg = "DIR",
	  .help = "data directory to create; it must not exist or must be "
	  "empty, in which case it keeps its owner and mode" },
	{ .name = "wal-dir", .type = CLI_PATH, .offset = AT(wal_dir),
	  .arg = "DIR",
	  .help = "write the WAL here instead of into the data directory; "
	  "etcd needs the same option" },
	{ .name = "wal-dir", .id = "wal-dir/doctor", .type = CLI_PATH,
	  .offset = AT(wal_dir), .arg = "DIR",
	  .help = "WAL directory of the given data directory, if etcd uses "
	  "--wal-dir" },
	{ .name = "skip-rescue", .type = CLI_FLAG, .hidden = true,
	  .offset = AT(skip_rescue),
	  .help = "do not compute what a rescue would recover" },
	{ .name = "name", .type = CLI_TEXT, .offset = AT(name),
	  .dflt = "default", .arg = "NAME",
	  .help = "name of this etcd member" },
	{ .name = "initial-cluster", .type = CLI_TEXT,
	  .offset = AT(initial_cluster),
	  .dflt = "default=http://localhost:2380", .arg = "NAME=URL,...",
	  .help = "all members of the restored cluster; must be the same on "
	  "every member" },
	{ .name = "initial-cluster-token", .type = CLI_TEXT,
	  .offset = AT(initial_cluster_token), .arg = "TEXT",
	  .help = "token that distinguishes the restored cluster from "
	  "earlier ones; must be the same on every member; by default, it is "
	  "derived from the snapshot and --safe-revision, or random for a "
	  "single member" },
	{ .name = "initial-advertise-peer-urls", .type = CLI_TEXT,
	  .offset = AT(initial_advertise_peer_urls),
	  .dflt = "http://localhost:2380", .arg = "URL,...",
	  .help = "peer URLs of this member, as given in --initial-cluster" },
	{ .name = "safe-revision", .type = CLI_TEXT,
	  .offset = AT(safe_revision), .arg = "TIME",
	  .help = "start above any revision that etcd can have reached by "
	  "TIME, and make watchers list again; TIME is 'now' or, for several "
	  "members, the same output of 'date +%s' on each" },
	{ .name = "bump-revision", .type = CLI_COUNT,
	  .offset = AT(bump_revision), .dflt = "0", .arg = "N",
	  .max = INT64_MAX / 2,
	  .help = "increase the revision by N, which may be too little after "
	  "an earlier restore; prefer --safe-revision" },
	{ .name = "mark-compacted", .type = CLI_FLAG,
	  .offset = AT(mark_compacted),
	  .help = "mark the revisions before the bump as compacted, so that "
	  "watchers list again; use with --bump-revision" },
	{ .name = "compact", .type = CLI_FLAG, .offset = AT(compact),
	  .help = "defragment the database while writing it" },
	{ .name = "clear-alarms", .type = CLI_FLAG, .offset = AT(clear_alarms),
	  .help = "clear etcd alarms, which would make the cluster refuse "
	  "writes" },
	{ .name = "skip-hash-check", .alias = "no-digest", .type = CLI_FLAG,
	  .offset = AT(skip_hash_check),
	  .help = "accept a database that has no checksum at its end" },
	{ .name = "disable-auth", .type = CLI_FLAG, .offset = AT(disable_auth),
	  .hidden = true,
	  .help = "disable etcd's authentication, for a drill" },
	{ .name = "status-hash", .type = CLI_COUNT, .offset = AT(status_hash),
	  .max = UINT32_MAX, .hidden = true, .arg = "N",
	  .help = "check this status hash instead of the digest" },
	{ .name = "fork", .type = CLI_TEXT, .offset = AT(fork),
	  .hidden = true, .arg = "JSON",
	  .help = "the cause and the parent to record" },
	{ .name = "accept-loss", .type = CLI_FLAG, .offset = AT(accept_loss),
	  .help = "use a member's database even if it is behind its WAL or "
	  "has stale or zeroed pages; the missing data is lost" },
	{ .name = "accept-loss", .id = "accept-loss/rescue", .type = CLI_FLAG,
	  .offset = AT(accept_loss),
	  .help = "write the snapshot even if data is lost; the exit code is "
	  "still 3" },
	{ .name = "accept-loss", .id = "accept-loss/cluster", .type = CLI_FLAG,
	  .offset = AT(accept_loss),
	  .help = "let 'latest' restore the newest data that is left, even if "
	  "damaged or unreadable files of the members had more" },
	{ .name = "include-doubtful", .type = CLI_FLAG,
	  .offset = AT(include_doubtful),
	  .help = "after a loss, add the keys that only unreachable pages, "
	  "older backups or the WAL have; they may be stale or deleted" },
	{ .name = "history", .type = CLI_TEXT, .offset = AT(history),
	  .arg = "HOST",
	  .help = "if the members' files have different histories, let "
	  "'latest' keep that of this host" },
	{ .name = "output", .id = "output/file", .alias = "output-file",
	  .letter = 'o', .type = CLI_PATH, .offset = AT(output_file),
	  .arg = "FILE",
	  .help = "snapshot to create: NAME.tar.zst for an archive, or NAME.db "
	  "for a plain etcd snapshot" },
	{ .name = "dry-run", .id = "dry-run/rescue", .type = CLI_FLAG,
	  .offset = AT(dry_run),
	  .help = "show what can be recovered, but write no snapshot" },
	{ .name = "server-version", .type = CLI_TEXT,
	  .offset = AT(server_version), .arg = "X.Y",
	  .help = "version of the etcd that will use the data; warns if the "
	  "snapshot is from a later version" },
	{ .name = "quota-backend-bytes", .type = CLI_SIZE,
	  .offset = AT(quota_backend_bytes), .dflt = "2GiB", .arg = "SIZE",
	  .min = 1, .max = INT64_MAX,
	  .help = "quota of the etcd that will use the data; warns if the "
	  "database is larger, because etcd would refuse writes" },
	{ .name = "owner", .type = CLI_TEXT, .offset = AT(owner),
	  .arg = "USER:GROUP",
	  .help = "owner of the created files, by name or ID; if root "
	  "restores into an empty directory, the default is that "
	  "directory's owner" },
	BACKUP_FLAGS_TARGET(AT(cluster_yml)),
	{ .name = "cluster", .id = "cluster/drill", .type = CLI_PATH,
	  .offset = AT(cluster_yml), .arg = "FILE",
	  .help = "run the drill on an etcd host of this cluster.yml" },
	{ .name = "ssh", .type = CLI_LIST, .offset = AT(ssh), .arg = "HOST,...",
	  .excludes = "cluster endpoints start cacert cert key",
	  .help = "work without a cluster.yml on these hosts of a kubeadm or "
	  "kubespray cluster, each as [USER@]HOST[:PORT]; name all etcd and "
	  "control plane nodes" },
	{ .name = "lost", .type = CLI_LIST, .offset = AT(lost),
	  .arg = "MEMBER,...",
	  .help = "with --ssh, continue without these permanently lost "
	  "members, given by name or address" },
	{ .name = "ssh", .id = "ssh/rebuild", .type = CLI_LIST,
	  .offset = AT(ssh), .arg = "HOST,...", .excludes = "cluster",
	  .help = "rebuild a kubeadm control plane on these empty hosts, each "
	  "as [USER@]HOST[:PORT]" },
	{ .name = "lost", .id = "lost/rebuild", .type = CLI_LIST,
	  .offset = AT(lost), .arg = "NODE,...",
	  .help = "with --ssh, do not wait for these permanently lost nodes" },
	{ .name = "workers", .type = CLI_LIST, .offset = AT(workers),
	  .arg = "HOST,...",
	  .help = "with --ssh, restart the kubelet on these surviving workers, "
	  "and give them any new endpoint" },
	{ .name = "control-plane-endpoint", .type = CLI_TEXT,
	  .offset = AT(endpoint), .arg = "HOST[:PORT]",
	  .help = "with --ssh, change the address at which workers and clients "
	  "reach the API" },
	{ .name = "advertise-addresses", .type = CLI_LIST,
	  .offset = AT(addresses), .arg = "IP,...",
	  .help = "with --ssh, the node address of each empty host that has "
	  "several" },
	{ .name = "abandon-old-cluster", .type = CLI_FLAG,
	  .offset = AT(abandon_old_cluster),
	  .help = "replace the old cluster even if it still runs; never use "
	  "this for a trial" },
	{ .name = "host", .type = CLI_TEXT, .offset = AT(host),
	  .arg = "ADDRESS|NAME",
	  .help = "etcd host to use, as named in cluster.yml" },
	ETCD_FLAGS(AT(etcd), NULL, "client URLs of running etcd members",
	           NO_FILE),
	{ .name = "exact", .type = CLI_FLAG, .offset = AT(exact),
	  .help = "select one etcd key, not all keys that start with it" },
	{ .name = "prune", .type = CLI_FLAG, .offset = AT(prune),
	  .help = "also delete the selected etcd keys that were created "
	  "since" },
	{ .name = "start", .type = CLI_TEXT, .offset = AT(start),
	  .arg = "COMMAND",
	  .help = "start the new member with this shell command instead of "
	  "printing instructions; $FLAGS contains the additional etcd "
	  "options, which etcd ignores if it is started with --config-file" },
	BACKUP_FLAGS_NEW_HOSTS(NULL, AT(accept_new_hosts)),
	CLI_TIMEOUTS_ROW(AT(timeout_factor)),
	{ .name = "snapshot", .type = CLI_TEXT, .offset = AT(snapshot),
	  .arg = "FILE|NAME|latest",
	  .help = "a file, an ssh:// or s3:// URL, or the name of a "
	  "snapshot on the hosts or in the S3 bucket of cluster.yml; "
	  "'latest' is the newest verified snapshot plus, if etcd has lost "
	  "quorum, the change log and the members' WALs" },
	{ .name = "dry-run", .type = CLI_FLAG, .offset = AT(dry_run),
	  .help = "verify and stage the data on every host, then remove it "
	  "again; nothing is stopped" },
	{ .name = "abort", .type = CLI_FLAG, .offset = AT(abort),
	  .help = "roll back an interrupted restore to the old data" },
	{ .name = "explicit-target", .type = CLI_FLAG, .hidden = true,
	  .offset = AT(explicit_target),
	  .help = "refuse 'latest' while etcd has quorum" },
	{ .name = "other-cluster", .type = CLI_FLAG,
	  .offset = AT(other_cluster),
	  .help = "accept a snapshot of a different cluster, such as one that "
	  "has another CA" },
	{ .name = "namespace", .letter = 'n', .type = CLI_TEXT,
	  .offset = AT(space), .arg = "NAME",
	  .help = "select only objects in this namespace" },
	{ .name = "all-namespaces", .letter = 'A', .type = CLI_FLAG,
	  .offset = AT(all_namespaces),
	  .help = "select objects in all namespaces, which is the default" },
	{ .name = "since", .type = CLI_TEXT, .offset = AT(since), .arg = "TIME",
	  .help = "show changes from this time on: 14:32, \"2026-12-24 "
	  "14:32:10\", RFC 3339, or an age such as 10m" },
	{ .name = "until", .type = CLI_TEXT, .offset = AT(until), .arg = "TIME",
	  .help = "show changes up to this time" },
	{ .name = "from-revision", .type = CLI_COUNT,
	  .offset = AT(from_revision), .arg = "N", .min = 1, .max = INT64_MAX,
	  .help = "show changes from this revision on" },
	{ .name = "to-revision", .type = CLI_COUNT, .offset = AT(to_revision),
	  .arg = "N", .min = 1, .max = INT64_MAX,
	  .help = "show changes up to and including this revision" },
	{ .name = "last", .similar = "tail max-count", .type = CLI_COUNT,
	  .offset = AT(last), .arg = "N", .min = 1, .max = INT64_MAX,
	  .help = "show only the last N matching changes" },
	{ .name = "deletions", .similar = "deleted", .type = CLI_FLAG,
	  .offset = AT(deletions),
	  .help = "show only deletions, and the updates that start one" },
	{ .name = "expand", .type = CLI_FLAG, .offset = AT(expand),
	  .help = "list every object of a mass deletion, as 'lifeboat-restore "
	          "log' always does" },
	{ .name = "patch", .letter = 'p', .type = CLI_FLAG, .offset = AT(patch),
	  .help = "show the fields of every created, changed and deleted "
	  "object" },
	{ .name = "name-only", .type = CLI_FLAG, .offset = AT(name_only),
	  .help = "list the objects without their fields" },
	{ .name = "follow", .letter = 'f', .type = CLI_FLAG,
	  .offset = AT(follow),
	  .help = "keep running, and show new changes as they are recorded" },
	{ .name = "top", .type = CLI_FLAG, .offset = AT(top),
	  .help = "show the kinds, objects and field managers with the most "
	  "writes, including leases and events" },
	PITR_FLAGS(AT(at), AT(revision), AT(timeline)),
	{ .name = "output", .letter = 'o', .type = CLI_CHOICE,
	  .offset = AT(output), .dflt = "yaml", .arg = "FORMAT",
	  .choices = outputs,
	  .help = "output format; raw is the value as stored in etcd, and wide "
	  "the table of 'lifeboat ls'" },
	{ .name = "output", .id = "output/ls", .letter = 'o',
	  .type = CLI_CHOICE, .offset = AT(ls_output), .dflt = "wide",
	  .arg = "FORMAT", .choices = outputs + SETTINGS_JSON,
	  .help = "output format" },
	{ .name = "no-headers", .type = CLI_FLAG, .offset = AT(no_headers),
	  .help = "omit the first line of the table" },
	{ .name = "show-secrets", .type = CLI_FLAG, .offset = AT(show_secrets),
	  .help = "print the values of Secrets instead of hiding them" },
	{ .name = "files-of", .similar = "node", .type = CLI_TEXT,
	  .offset = AT(files_node), .arg = "NODE",
	  .help = "require the node files of the node with this name or "
	  "address; 'latest' then means that node's newest snapshot" },
	{ .name = "etcd-prefix", .type = CLI_TEXT, .offset = AT(etcd_prefix),
	  .arg = "PREFIX",
	  .help = "if several Kubernetes clusters share the etcd, read the one "
	  "whose API server has this --etcd-prefix" },
	{ .name = "for-version", .type = CLI_TEXT, .offset = AT(for_version),
	  .arg = "X.Y",
	  .help = "convert objects to the API versions that this Kubernetes "
	  "version serves; the default is the version that the cluster's "
	  "nodes report" },
	{ .name = "encryption-config", .type = CLI_PATH,
	  .offset = AT(encryption_config), .arg = "FILE",
	  .help = "decrypt Secrets with the keys in this file: the API "
	  "server's EncryptionConfiguration, or the cluster state" },
	{ .name = "encryption-config", .id = "encryption-config/check",
	  .type = CLI_PATH, .offset = AT(encryption_config), .arg = "FILE",
	  .help = "fail unless the keys in this file decrypt the Secrets: the "
	  "API server's EncryptionConfiguration, or the cluster state" },
	{ .name = "accept-missing-keys", .type = CLI_FLAG,
	  .offset = AT(accept_missing_keys),
	  .help = "continue even if the API server cannot decrypt some "
	  "objects" },
	{ .name = "token-file", .type = CLI_PATH, .offset = AT(token_file),
	  .arg = "FILE",
	  .help = "the server token of k3s or RKE2, which must match the "
	  "snapshot; it unlocks the snapshot's own keys for Secrets" },
	{ .name = "all-kinds", .type = CLI_FLAG, .offset = AT(all_kinds),
	  .help = "confirm that B is a complete kubectl listing of all "
	  "kinds, so that a kind it lacks has no objects" },
	{ .name = "salvage", .type = CLI_FLAG, .offset = AT(salvage),
	  .help = "read A, a damaged database or data directory, as 'lifeboat "
	  "rescue' does; if objects may be missing or outdated, the exit code "
	  "is 3 and --apply is refused" },
	{ .name = "selector", .letter = 'l', .type = CLI_TEXT,
	  .offset = AT(labels), .arg = "LABELS",
	  .help = "select only objects with these labels, such as app=web" },
	{ .name = "show-omitted", .type = CLI_FLAG, .offset = AT(show_omitted),
	  .help = "name each missing object that is not restored, and give the "
	  "reason" },
	{ .name = "list", .type = CLI_FLAG, .offset = AT(list),
	  .excludes = "apply at revision timeline from-revision to-revision "
	  "selector salvage dry-run",
	  .help = "show the recent bursts of deletions, each with the command "
	  "that undoes it" },
	{ .name = "from-revision", .id = "from-revision/undelete",
	  .type = CLI_COUNT, .offset = AT(from_revision), .arg = "N", .min = 1,
	  .max = INT64_MAX, .excludes = "at revision timeline",
	  .help = "undo the deletions from this revision on" },
	{ .name = "to-revision", .id = "to-revision/undelete",
	  .type = CLI_COUNT, .offset = AT(to_revision), .arg = "N", .min = 1,
	  .max = INT64_MAX,
	  .help = "with --from-revision, undo the deletions up to and "
	  "including this revision" },
	{ .name = "dry-run", .id = "dry-run/apply", .type = CLI_FLAG,
	  .offset = AT(dry_run),
	  .help = "with --apply, show the plan but change nothing" },
	{ .name = "apply", .type = CLI_FLAG, .offset = AT(apply),
	  .help = "create the objects that are missing from the live cluster "
	  "instead of printing a manifest; shows the plan and asks for "
	  "confirmation" },
	{ .name = "apply", .id = "apply/revert", .type = CLI_FLAG,
	  .offset = AT(apply),
	  .help = "carry out the plan after asking for confirmation" },
	{ .name = "until", .id = "until/revert", .type = CLI_TEXT,
	  .offset = AT(until), .arg = "TIME", .excludes = "to-revision",
	  .help = "undo only the changes up to this time, and keep later "
	  "ones" },
	{ .name = "to-revision", .id = "to-revision/revert", .type = CLI_COUNT,
	  .offset = AT(to_revision), .arg = "N", .min = 1, .max = INT64_MAX,
	  .help = "undo only the changes up to and including this revision" },
	{ .name = "skip-conflicts", .type = CLI_FLAG,
	  .offset = AT(skip_conflicts),
	  .help = "leave out each object that has a conflict, and revert the "
	  "others" },
	{ .name = "yes", .type = CLI_FLAG, .offset = AT(yes),
	  .help = "do not ask for confirmation" },
	{ .name = "kubeconfig", .type = CLI_PATH, .offset = AT(kubeconfig),
	  .arg = "FILE",
	  .help = "kubeconfig of the cluster; the default is $KUBECONFIG, "
	  "the one next to the cluster.yml in use, ~/.kube/config, or for root "
	  "/etc/kubernetes/admin.conf" },
	{ .name = "context", .type = CLI_TEXT, .offset = AT(context),
	  .arg = "NAME",
	  .help = "kubeconfig context to use instead of the current one" },
	{ .name = "identity", .letter = 'i', .type = CLI_PATH, .repeats = true,
	  .offset = AT(identity), .arg = "FILE",
	  .help = "decrypt snapshots with the age identity (private key) in "
	  "this file or pipe, or - for standard input; may be repeated" },
	{ .name = "json", .type = CLI_FLAG, .offset = AT(json),
	  .help = "print the result as JSON" },
	{ .name = "quiet", .letter = 'q', .type = CLI_FLAG, .offset = AT(quiet),
	  .help = "print only warnings and errors" },
	S3_FLAGS(AT(store)),
	BACKUP_FLAGS(AT(backups)),
	{ .name = NULL },
};

static void finish(struct cli *cli, void *config)
{
	struct settings *s = config;

	s->cli = cli;
	s->backups.legacy = cli->program->is_legacy;
}

const struct cli_schema restore_schema = {
	.opts = opts, .size = sizeof(struct settings), .finish = finish,
	.env = etcd_flags_env,
};
