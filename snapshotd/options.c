/* options.c - the options of the backup commands and the daemon. */
#include "snapshotd/options.h"

#include <unistd.h>

#include "backup/datadir/pitr_flags.h"
#include "backup/retention/retention_options.h"
#include "backup/source/location.h"
#include "snapshotd/cmd/check.h"
#include "snapshotd/conf/settings.h"
#include "util/base/env.h"
#include "util/cli/cli_timeouts.h"

static const char *const formats[] = { "archive", "rke-zip", NULL };
static const char *const compressions[] = {
	"fast", "normal", "better", "best", NULL,
};
static const char *const log_formats[] = { "text", "json", NULL };
static const char *const log_levels[] = {
	"debug", "info", "warn", "error", NULL,
};

#define AT(field) offsetof(struct settings, field)
#define IN_FILE(key) key

static const struct cli_opt opts[] = {
	{ .name = "config", .letter = 'c', .type = CLI_PATH,
	  .offset = AT(config), .arg = "FILE",
	  .help = "path to snapshotd.yml (default $LIFEBOAT_CONFIG, then "
	  "/etc/lifeboat/snapshotd.yml)" },
	{ .name = "dir", .similar = "directory path snapshot_dir",
	  .letter = 'd', .type = CLI_PATH, .offset = AT(dir),
	  .dflt = LOCATION_DIR, .arg = "DIR", .yaml = "dir",
	  .help = "snapshot directory" },

	ETCD_FLAGS(AT(etcd), "127.0.0.1:2379", "etcd members to query; without "
	           "this and the TLS files, the etcd of this host is "
	           "discovered before the default is used", IN_FILE),
	{ .name = "host-root", .type = CLI_PATH, .offset = AT(host_root),
	  .arg = "DIR", .yaml = "host_root",
	  .help = "discover etcd in the host's files below this directory, or "
	  "'off' (default $" DISTRO_ROOT_ENV ", then /)" },
	{ .name = "peer-cacert", .type = CLI_PATH, .offset = AT(peer_cacert),
	  .arg = "FILE", .yaml = "peer_cacert",
	  .help = "CA certificate of the peer URLs, if it differs from "
	  "--cacert" },
	{ .name = "peer-cert", .type = CLI_PATH, .offset = AT(peer_cert),
	  .arg = "FILE", .yaml = "peer_cert",
	  .help = "etcd's peer certificate, to compare members that serve "
	  "clients only on loopback" },
	{ .name = "peer-key", .type = CLI_PATH, .offset = AT(peer_key),
	  .arg = "FILE", .yaml = "peer_key",
	  .help = "private key of the peer certificate" },
	{ .name = "connect-timeout", .type = CLI_SPAN,
	  .offset = AT(connect_timeout_ms), .dflt = "3s", .arg = "TIME",
	  .yaml = "timeouts.connect", .min = 100, .max = 600000,
	  .help = "timeout for connecting to an etcd member" },
	{ .name = "call-timeout", .type = CLI_SPAN,
	  .offset = AT(call_timeout_ms), .dflt = "5s", .arg = "TIME",
	  .yaml = "timeouts.call", .min = 100, .max = 600000,
	  .help = "timeout for a short etcd request" },
	{ .name = "slow-timeout", .type = CLI_SPAN,
	  .offset = AT(slow_timeout_ms), .dflt = "60s", .arg = "TIME",
	  .yaml = "timeouts.slow", .min = 1000, .max = 3600000,
	  .help = "timeout for an etcd member to hash its database" },
	{ .name = "idle-timeout", .type = CLI_SPAN,
	  .offset = AT(idle_timeout_ms), .dflt = "30s", .arg = "TIME",
	  .yaml = "timeouts.idle", .min = 1000, .max = 3600000,
	  .help = "abort the snapshot if no data arrives for this long" },

	{ .name = "name", .type = CLI_TEXT, .offset = AT(name), .arg = "NAME",
	  .help = "name of the snapshot; by default it is built from the "
	  "time, node and revision" },
	{ .name = "node", .type = CLI_TEXT, .offset = AT(node), .arg = "NAME",
	  .yaml = "node",
	  .help = "node name to record in snapshots; the default is the "
	  "host name" },
	{ .name = "format", .type = CLI_CHOICE, .offset = AT(format),
	  .dflt = "archive", .arg = "FORMAT", .yaml = "format",
	  .choices = formats,
	  .help = "file format (RKE can restore an rke-zip, which does not "
	  "include cluster.yml)" },
	{ .name = "compression", .type = CLI_CHOICE, .offset = AT(compression),
	  .dflt = "fast", .arg = "LEVEL", .yaml = "compression",
	  .choices = compressions,
	  .help = "compression level" },
	{ .name = "recipients", .similar = "encrypt encryption age",
	  .type = CLI_LIST, .offset = AT(recipients), .arg = "KEY,...",
	  .yaml = "recipients",
	  .help = "encrypt snapshots to these age public keys (age1...); "
	  "this host cannot decrypt them" },
	{ .name = "cluster-config", .type = CLI_PATH,
	  .offset = AT(cluster_config), .arg = "FILE", .yaml = "cluster_config",
	  .help = "include this cluster.yml in every snapshot" },
	{ .name = "cluster-state", .type = CLI_PATH,
	  .offset = AT(cluster_state), .arg = "FILE", .yaml = "cluster_state",
	  .help = "include this cluster state file, with its private keys, "
	  "in every snapshot" },
	{ .name = "node-files", .type = CLI_TEXT, .offset = AT(node_files),
	  .arg = "MODE", .yaml = "node_files",
	  .help = "include the node's CA keys, service account key and static "
	  "pods: 'auto' (the default) on a discovered kubeadm or kubespray "
	  "node, 'on' or 'off'; 'plaintext' is 'on', and also allows "
	  "unencrypted copies in destinations" },
	{ .name = "reserve", .type = CLI_SIZE, .offset = AT(reserve_bytes),
	  .dflt = "auto", .arg = "SIZE", .yaml = "reserve",
	  .help = "disk space that snapshots, the change log and drills leave "
	  "free; 'auto' protects an etcd or a kubelet on the same disk" },
	{ .name = "low-priority", .alias = "gentle", .type = CLI_FLAG,
	  .offset = AT(low_priority), .yaml = "low_priority",
	  .yaml_alias = "gentle",
	  .help = "use one thread and the lowest CPU and I/O priority; "
	  "slower, but suits a busy host" },
	{ .name = "full-compare", .alias = "full-proof", .type = CLI_FLAG,
	  .offset = AT(full_compare), .yaml = "full_compare",
	  .yaml_alias = "full_proof",
	  .help = "if the database is too large to hash, compare by reading "
	  "each member's entire database; this does not block etcd clients" },
	{ .name = "full-compare-at", .alias = "full-proof-at", .type = CLI_TEXT,
	  .offset = AT(full_compare_at), .dflt = "0 3 * * *", .arg = "CRON",
	  .yaml = "full_compare_at", .yaml_alias = "full_proof_at",
	  .help = "when to run a full comparison if no snapshot of the last "
	  "day could be compared otherwise, or 'off'" },
	{ .name = "wait-compare", .alias = "wait-proof", .type = CLI_SPAN,
	  .offset = AT(wait_compare_ms), .arg = "TIME",
	  .max = INT64_C(86400) * 1000,
	  .help = "wait this long for etcd's next compactions if the "
	  "members cannot be compared without blocking clients" },
	{ .name = "allow-lower-revision", .type = CLI_FLAG,
	  .offset = AT(allow_lower_revision),
	  .help = "accept a revision lower than that of the newest snapshot" },
	{ .name = "new-cluster", .type = CLI_FLAG, .offset = AT(new_cluster),
	  .help = "accept a cluster ID that differs from that of the newest "
	  "snapshot" },
	{ .name = "accept-reset", .type = CLI_FLAG, .offset = AT(accept_reset),
	  .help = "confirm that etcd was emptied on purpose; the health "
	  "check recovers, and 'latest' refers to the new data" },
	{ .name = "without-leader", .type = CLI_FLAG,
	  .offset = AT(without_leader),
	  .help = "accept a member that has no leader, to save its data "
	  "after quorum loss" },

	{ .name = "interval", .alias = "creation",
	  .similar = "every period frequency", .type = CLI_SPAN,
	  .offset = AT(interval_ms), .dflt = "12h", .arg = "TIME",
	  .yaml = "interval", .min = 1000, .max = INT64_C(366) * 86400 * 1000,
	  .yaml_alias = "creation",
	  .help = "time between snapshots, aligned to the clock in UTC" },
	{ .name = "interval-hours", .type = CLI_COUNT,
	  .offset = AT(interval_hours), .arg = "HOURS",
	  .yaml = "interval_hours", .max = 8784,
	  .help = "the interval in hours, as in RKE's backup_config" },
	{ .name = "cron", .similar = "schedule", .type = CLI_TEXT,
	  .offset = AT(cron), .arg = "EXPR", .yaml = "cron",
	  .help = "take snapshots on this cron schedule instead of at an "
	  "interval: five fields, @daily or '@every 6h'" },
	{ .name = "timezone", .type = CLI_TEXT, .offset = AT(timezone),
	  .dflt = "UTC", .arg = "ZONE", .yaml = "timezone",
	  .help = "time zone of the cron schedule" },
	{ .name = "jitter", .type = CLI_SPAN, .offset = AT(jitter_ms),
	  .dflt = "60s", .arg = "TIME", .yaml = "jitter", .max = 86400000,
	  .help = "delay snapshots by a fixed, per-node fraction of this "
	  "time, so that the nodes do not all start at once; unless it is "
	  "set, nodes that share a destination take turns instead" },
	{ .name = "retries", .type = CLI_COUNT, .offset = AT(retries),
	  .dflt = "4", .arg = "N", .yaml = "retries", .max = 100,
	  .help = "number of retries after a failed snapshot, before "
	  "waiting for the next scheduled one" },

#define X(type, field, key, option, dflt, help, name) \
	RETENTION_OPTION(type, option, AT(keep.field), dflt, key, help)
	RETENTION_RULES(X)
#undef X
	RETENTION_AT_LEAST("keep-at-least", AT(keep.at_least)),
	{ .name = "delete-named", .type = CLI_FLAG, .offset = AT(delete_named),
	  .yaml = "retention.delete_named",
	  .help = "apply the retention rules to named snapshots too, which "
	  "are otherwise kept" },

	{ .name = "pitr-window", .alias = "changes",
	  .similar = "pitr changelog", .type = CLI_SPAN,
	  .offset = AT(changes_ms), .dflt = "24h", .arg = "TIME",
	  .yaml = "pitr_window", .max = INT64_C(366) * 86400 * 1000,
	  .yaml_alias = "changes.keep",
	  .help = "record a change log that allows point-in-time recovery "
	  "this far back; 0 disables it" },

	{ .name = "to", .type = CLI_LIST, .offset = AT(to), .arg = "DEST,...",
	  .help = "copy the snapshot to these destinations instead of all "
	  "configured ones: names from snapshotd.yml, directories, "
	  "ssh://host/path or s3://bucket/prefix; '' copies it nowhere" },
	{ .name = "destination", .alias = "place", .type = CLI_TEXT,
	  .offset = AT(dest), .arg = "DEST",
	  .help = "use this destination instead of the snapshot directory: "
	  "a name from snapshotd.yml, or a URL" },

	{ .name = "reconcile-every", .type = CLI_SPAN,
	  .offset = AT(reconcile_ms), .dflt = "10m", .arg = "TIME",
	  .yaml = "reconcile.every", .min = 1000, .max = 86400000,
	  .help = "interval at which each destination is compared with the "
	  "snapshot directory, and repaired" },
	{ .name = "read-back-every", .type = CLI_SPAN,
	  .offset = AT(read_back_ms), .dflt = "24h", .arg = "TIME",
	  .yaml = "reconcile.read_back",
	  .help = "interval at which this node's newest copy in each "
	  "destination is downloaded and checked; 0 disables that" },

	PITR_FLAGS(AT(at), AT(revision), AT(timeline)),
	{ .name = "drill-every", .type = CLI_SPAN, .offset = AT(drill_every_ms),
	  .dflt = "0", .arg = "TIME", .yaml = "drill.every",
	  .help = "interval between drills, which test that etcd starts "
	  "from the newest snapshot; 0 disables them" },
	{ .name = "etcd", .type = CLI_PATH, .offset = AT(drill_etcd),
	  .dflt = "etcd", .arg = "FILE", .yaml = "drill.etcd",
	  .help = "etcd binary to use for drills" },
	{ .name = "identity", .letter = 'i', .type = CLI_PATH, .repeats = true,
	  .offset = AT(identity), .arg = "FILE",
	  .help = "decrypt snapshots with the age identity (private key) in "
	  "this file or pipe, or - for standard input; may be repeated" },

	{ .name = "listen", .type = CLI_TEXT, .offset = AT(listen),
	  .dflt = "127.0.0.1:9420", .arg = "ADDRESS", .yaml = "listen",
	  .help = "address of the daemon's status page, /metrics and "
	  "/healthz, or 'off'" },
	/* The URL is a secret, so no command accepts it as an argument. */
	{ .name = "ping-url", .similar = "ping heartbeat healthchecks",
	  .type = CLI_SECRET, .offset = AT(ping_url), .yaml = "ping_url",
	  .hidden = true,
	  .help = "report the result of the health check to this URL of a "
	  "dead man's switch service, such as healthchecks.io" },
	{ .name = "ping-url-file", .type = CLI_PATH,
	  .offset = AT(ping_url_file), .arg = "FILE", .yaml = "ping_url_file",
	  .help = "report success or failure to the dead man's switch URL in "
	  "this file, which only its owner may read" },
	{ .name = "log-format", .type = CLI_CHOICE, .offset = AT(log_format),
	  .dflt = "text", .arg = "FORMAT", .yaml = "log.format",
	  .choices = log_formats,
	  .help = "log format" },
	{ .name = "log-level", .type = CLI_CHOICE, .offset = AT(log_level),
	  .dflt = "info", .arg = "LEVEL", .yaml = "log.level",
	  .choices = log_levels,
	  .help = "lowest level that is logged" },

	{ .name = "ssh", .id = "ssh/install", .type = CLI_LIST,
	  .offset = AT(install.ssh), .arg = "HOST,...",
	  .help = "install on these etcd hosts instead of this machine, each "
	  "as [USER@]HOST[:PORT]" },
	{ .name = "ssh", .id = "ssh/status", .type = CLI_LIST,
	  .offset = AT(backups.ssh), .arg = "HOST,...",
	  .excludes = "dir listen destination",
	  .help = "ask the daemons on these etcd hosts, each as "
	  "[USER@]HOST[:PORT]" },
	{ .name = "destination", .id = "destination/install", .type = CLI_TEXT,
	  .offset = AT(install.destination.at), .arg = "DEST",
	  .help = "add or update this destination: s3://bucket/prefix, "
	  "ssh://host/path, a directory, or a name from snapshotd.yml" },
	{ .name = "s3-endpoint", .id = "s3-endpoint/install", .type = CLI_TEXT,
	  .offset = AT(install.destination.endpoint), .arg = "HOST",
	  .help = "host and port of an S3 service other than Amazon's" },
	{ .name = "s3-endpoint-ca", .id = "s3-endpoint-ca/install",
	  .type = CLI_PATH, .offset = AT(install.destination.ca), .arg = "FILE",
	  .help = "CA certificate for verifying the S3 service" },
	{ .name = "region", .id = "region/install", .type = CLI_TEXT,
	  .offset = AT(install.destination.region), .arg = "NAME",
	  .help = "region of the S3 bucket" },
	{ .name = "credentials-file", .similar = "access-key secret-key",
	  .type = CLI_PATH, .offset = AT(install.destination.keys),
	  .arg = "FILE", .excludes = "machine-role",
	  .help = "give the daemon the S3 credentials in this file, which has "
	  "the format of ~/.aws/credentials" },
	{ .name = "machine-role", .type = CLI_FLAG,
	  .offset = AT(install.destination.machine_role),
	  .help = "let the daemon use the IAM role of its cloud instance" },
	{ .name = "generate-key", .type = CLI_PATH,
	  .offset = AT(install.key_file), .arg = "FILE",
	  .help = "encrypt to the age key in this file, and create the file "
	  "if it does not exist" },
	{ .name = "identity", .id = "identity/install", .letter = 'i',
	  .type = CLI_PATH, .repeats = true, .offset = AT(identity),
	  .arg = "FILE",
	  .help = "encrypt to the public key of this existing age identity; "
	  "may be repeated" },
	{ .name = "request", .type = CLI_FLAG, .offset = AT(install.is_request),
	  .hidden = true, .help = "read a daemon_request from standard input" },
	CLI_TIMEOUTS_ROW(AT(install.timeout_factor)),

	{ .name = "check", .type = CLI_FLAG, .offset = AT(check),
	  .help = "check the configuration, the files that it names, the "
	  "connection to etcd and write access to each destination, then "
	  "exit" },
	{ .name = "json", .type = CLI_FLAG, .offset = AT(json),
	  .help = "print the result as JSON" },
	{ .name = "quiet", .letter = 'q', .type = CLI_FLAG, .offset = AT(quiet),
	  .help = "print only warnings and errors; in a listing, print only "
	  "names" },
	{ .name = "dry-run", .id = "dry-run/delete", .type = CLI_FLAG,
	  .offset = AT(dry_run),
	  .help = "show what would be deleted and why, without deleting "
	  "anything" },
	{ .name = "dry-run", .type = CLI_FLAG, .offset = AT(dry_run),
	  .help = "show what would be changed, without changing anything" },
	{ .name = "skip-snapshot", .type = CLI_FLAG,
	  .offset = AT(skip_snapshot),
	  .help = "do not take a snapshot first" },
	BACKUP_FLAGS(AT(backups)),
	{ .name = NULL },
};

static const struct cli_table tables[] = {
	{ .key = DESTINATION_KEY, .alias = DESTINATION_KEY_ALIAS,
	  .offset = AT(dests), .opts = destination_options,
	  .size = sizeof(struct destination),
	  .help = "every snapshot is copied to each of these destinations. "
	  "A destination without retention rules of its own uses those of "
	  "the snapshot directory" },
	{ .key = NULL },
};

static int find_file(struct cli *cli, struct err *e)
{
	cli->file = cli_typed(cli, "config");
	/* This machine's configuration does not describe other hosts. */
	if (cli->file != NULL || cli_typed(cli, "cluster") != NULL)
		return 0;
	if (cli->program->is_legacy)
		cli->file = env_get(LOCATION_CONFIG_ENV);
	else if (location_config_from_env(&cli->file, e) < 0)
		return -1;
	if (cli->file == NULL && access(SETTINGS_FILE, F_OK) == 0)
		cli->file = SETTINGS_FILE;
	return 0;
}

static void on_stop(int sig)
{
	(void)sig;
	settings_stop = 1;
}

static void set_signals(void)
{
	const struct sigaction stop = { .sa_handler = on_stop };

	(void)sigaction(SIGTERM, &stop, NULL);
	(void)sigaction(SIGINT, &stop, NULL);
	/* A file size limit or a closed pipe must not kill the process: it has
	 * to report the error and remove the unfinished file. */
	(void)signal(SIGXFSZ, SIG_IGN);
	(void)signal(SIGPIPE, SIG_IGN);
}

const struct cli_schema snapshotd_schema = {
	.opts = opts, .size = sizeof(struct settings), .tables = tables,
	.env = etcd_flags_env, .find_file = find_file,
	.finish = check_settings, .set_signals = set_signals,
};

const struct cli_schema snapshotd_schema_no_file = {
	.opts = opts, .size = sizeof(struct settings),
};
