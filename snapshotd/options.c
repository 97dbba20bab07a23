/* options.c - the options and commands of lifeboat-snapshotd. */
#include "snapshotd/options.h"

#include "backup/retention/retention_options.h"
#include "backup/source/location.h"
#include "snapshotd/cmd/commands.h"
#include "snapshotd/cmd/config_check.h"
#include "snapshotd/conf/settings.h"

enum {
	RUN = 1, SAVE = 2, LIST = 4, VERIFY = 8, PRUNE = 16, PIN = 32,
	DRILL = 64, COMPARE = 128, STATUS = 256, INSTALL = 512,
	UNINSTALL = 1024, DELETE = 2048, DEFRAG = 4096,
	TAKES = RUN | SAVE,
	CONNECTS = TAKES | COMPARE | DEFRAG,
	RETAINS = RUN | PRUNE,
	ALL = 1023 | DELETE | DEFRAG,
};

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
	  .offset = AT(config), .arg = "FILE", .cmds = ALL | UNINSTALL,
	  .help = "path to snapshotd.yml (default $LIFEBOAT_CONFIG, then "
	  "/etc/lifeboat/snapshotd.yml)" },
	{ .name = "dir", .similar = "directory path snapshot_dir",
	  .letter = 'd', .type = CLI_PATH, .offset = AT(dir),
	  .dflt = LOCATION_DIR, .arg = "DIR", .yaml = "dir", .cmds = ALL,
	  .help = "snapshot directory" },

	ETCD_FLAGS(AT(etcd), "127.0.0.1:2379", "etcd members to query; without "
	           "this and the TLS files, the etcd of this host is "
	           "discovered before the default is used",
	           IN_FILE, ALL, CONNECTS | INSTALL),
	{ .name = "host-root", .type = CLI_PATH, .offset = AT(host_root),
	  .arg = "DIR", .yaml = "host_root", .cmds = CONNECTS,
	  .help = "discover etcd in the host's files below this directory, or "
	  "'off' (default $" DISTRO_ROOT_ENV ", then /)" },
	{ .name = "peer-cacert", .type = CLI_PATH, .offset = AT(peer_cacert),
	  .arg = "FILE", .yaml = "peer_cacert", .cmds = CONNECTS,
	  .help = "CA certificate of the peer URLs, if it differs from "
	  "--cacert" },
	{ .name = "peer-cert", .type = CLI_PATH, .offset = AT(peer_cert),
	  .arg = "FILE", .yaml = "peer_cert", .cmds = CONNECTS,
	  .help = "etcd's peer certificate, to compare members that serve "
	  "clients only on loopback" },
	{ .name = "peer-key", .type = CLI_PATH, .offset = AT(peer_key),
	  .arg = "FILE", .yaml = "peer_key", .cmds = CONNECTS,
	  .help = "private key of the peer certificate" },
	{ .name = "connect-timeout", .type = CLI_SPAN,
	  .offset = AT(connect_timeout_ms), .dflt = "3s", .arg = "TIME",
	  .yaml = "timeouts.connect", .cmds = CONNECTS, .min = 100,
	  .max = 600000,
	  .help = "timeout for connecting to an etcd member" },
	{ .name = "call-timeout", .type = CLI_SPAN,
	  .offset = AT(call_timeout_ms), .dflt = "5s", .arg = "TIME",
	  .yaml = "timeouts.call", .cmds = CONNECTS, .min = 100, .max = 600000,
	  .help = "timeout for a short etcd request" },
	{ .name = "slow-timeout", .type = CLI_SPAN,
	  .offset = AT(slow_timeout_ms), .dflt = "60s", .arg = "TIME",
	  .yaml = "timeouts.slow", .cmds = CONNECTS, .min = 1000,
	  .max = 3600000,
	  .help = "timeout for an etcd member to hash its database" },
	{ .name = "idle-timeout", .type = CLI_SPAN,
	  .offset = AT(idle_timeout_ms), .dflt = "30s", .arg = "TIME",
	  .yaml = "timeouts.idle", .cmds = CONNECTS, .min = 1000,
	  .max = 3600000,
	  .help = "abort the snapshot if no data arrives for this long" },

	{ .name = "name", .letter = 'n', .type = CLI_TEXT, .offset = AT(name),
	  .arg = "NAME", .cmds = SAVE,
	  .help = "name of the snapshot; by default it is built from the "
	  "time, node and revision" },
	{ .name = "node", .type = CLI_TEXT, .offset = AT(node), .arg = "NAME",
	  .yaml = "node", .cmds = TAKES,
	  .help = "node name to record in snapshots; the default is the "
	  "host name" },
	{ .name = "format", .type = CLI_CHOICE, .offset = AT(format),
	  .dflt = "archive", .arg = "FORMAT", .yaml = "format",
	  .cmds = TAKES | PRUNE, .choices = formats,
	  .help = "file format (RKE can restore an rke-zip, which does not "
	  "include cluster.yml)" },
	{ .name = "compression", .type = CLI_CHOICE, .offset = AT(compression),
	  .dflt = "fast", .arg = "LEVEL", .yaml = "compression", .cmds = TAKES,
	  .choices = compressions,
	  .help = "compression level" },
	{ .name = "recipients", .similar = "encrypt encryption age",
	  .type = CLI_LIST, .offset = AT(recipients), .arg = "KEY,...",
	  .yaml = "recipients", .cmds = TAKES | INSTALL,
	  .help = "encrypt snapshots to these age public keys (age1...); "
	  "this host cannot decrypt them" },
	{ .name = "cluster-config", .type = CLI_PATH,
	  .offset = AT(cluster_config), .arg = "FILE", .yaml = "cluster_config",
	  .cmds = TAKES,
	  .help = "include this cluster.yml in every snapshot" },
	{ .name = "cluster-state", .type = CLI_PATH,
	  .offset = AT(cluster_state), .arg = "FILE", .yaml = "cluster_state",
	  .cmds = TAKES,
	  .help = "include this cluster state file, with its private keys, "
	  "in every snapshot" },
	{ .name = "node-files", .type = CLI_TEXT, .offset = AT(node_files),
	  .arg = "MODE", .yaml = "node_files", .cmds = TAKES | INSTALL,
	  .help = "include the node's CA keys, service account key and static "
	  "pods: 'auto' (the default) on a discovered kubeadm or kubespray "
	  "node, 'on' or 'off'; 'plaintext' is 'on', and also allows "
	  "unencrypted copies in destinations" },
	{ .name = "reserve", .type = CLI_SIZE, .offset = AT(reserve_bytes),
	  .dflt = "auto", .arg = "SIZE", .yaml = "reserve",
	  .cmds = TAKES | DRILL | DEFRAG | INSTALL,
	  .help = "disk space that snapshots, the change log and drills leave "
	  "free; 'auto' protects an etcd or a kubelet on the same disk" },
	{ .name = "low-priority", .alias = "gentle", .type = CLI_FLAG,
	  .offset = AT(low_priority), .yaml = "low_priority", .cmds = TAKES,
	  .yaml_alias = "gentle",
	  .help = "use one thread and the lowest CPU and I/O priority; "
	  "slower, but suits a busy host" },
	{ .name = "full-compare", .alias = "full-proof", .type = CLI_FLAG,
	  .offset = AT(full_compare), .yaml = "full_compare", .cmds = TAKES,
	  .yaml_alias = "full_proof",
	  .help = "if the database is too large to hash, compare by reading "
	  "each member's entire database; this does not block etcd clients" },
	{ .name = "full-compare-at", .alias = "full-proof-at", .type = CLI_TEXT,
	  .offset = AT(full_compare_at), .dflt = "0 3 * * *", .arg = "CRON",
	  .yaml = "full_compare_at", .cmds = RUN, .yaml_alias = "full_proof_at",
	  .help = "when to run a full comparison if no snapshot of the last "
	  "day could be compared otherwise, or 'off'" },
	{ .name = "wait-compare", .alias = "wait-proof", .type = CLI_SPAN,
	  .offset = AT(wait_compare_ms), .arg = "TIME", .cmds = SAVE | COMPARE,
	  .max = INT64_C(86400) * 1000,
	  .help = "wait this long for etcd's next compactions if the "
	  "members cannot be compared without blocking clients" },
	{ .name = "allow-lower-revision", .type = CLI_FLAG,
	  .offset = AT(allow_lower_revision), .cmds = SAVE,
	  .help = "accept a revision lower than that of the newest snapshot" },
	{ .name = "new-cluster", .type = CLI_FLAG, .offset = AT(new_cluster),
	  .cmds = SAVE,
	  .help = "accept a cluster ID that differs from that of the newest "
	  "snapshot" },
	{ .name = "accept-reset", .type = CLI_FLAG, .offset = AT(accept_reset),
	  .cmds = SAVE,
	  .help = "confirm that etcd was emptied on purpose; the health "
	  "check recovers, and 'latest' refers to the new data" },
	{ .name = "without-leader", .type = CLI_FLAG,
	  .offset = AT(without_leader), .cmds = SAVE,
	  .help = "accept a member that has no leader, to save its data "
	  "after quorum loss" },

	{ .name = "interval", .alias = "creation",
	  .similar = "every period frequency", .type = CLI_SPAN,
	  .offset = AT(interval_ms), .dflt = "12h", .arg = "TIME",
	  .yaml = "interval", .cmds = RUN | INSTALL, .min = 1000,
	  .max = INT64_C(366) * 86400 * 1000, .yaml_alias = "creation",
	  .help = "time between snapshots, aligned to the clock in UTC" },
	{ .name = "interval-hours", .type = CLI_COUNT,
	  .offset = AT(interval_hours), .arg = "HOURS",
	  .yaml = "interval_hours", .cmds = RUN, .max = 8784,
	  .help = "the interval in hours, as in RKE's backup_config" },
	{ .name = "cron", .similar = "schedule", .type = CLI_TEXT,
	  .offset = AT(cron), .arg = "EXPR", .yaml = "cron", .cmds = RUN,
	  .help = "take snapshots on this cron schedule instead of at an "
	  "interval: five fields, @daily or '@every 6h'" },
	{ .name = "timezone", .type = CLI_TEXT, .offset = AT(timezone),
	  .dflt = "UTC", .arg = "ZONE", .yaml = "timezone", .cmds = RUN,
	  .help = "time zone of the cron schedule" },
	{ .name = "jitter", .type = CLI_SPAN, .offset = AT(jitter_ms),
	  .dflt = "60s", .arg = "TIME", .yaml = "jitter", .cmds = RUN,
	  .max = 86400000,
	  .help = "delay snapshots by a fixed, per-node fraction of this "
	  "time, so that the nodes do not all start at once" },
	{ .name = "retries", .type = CLI_COUNT, .offset = AT(retries),
	  .dflt = "4", .arg = "N", .yaml = "retries", .cmds = RUN, .max = 100,
	  .help = "number of retries after a failed snapshot, before "
	  "waiting for the next scheduled one" },

#define X(type, field, key, option, dflt, help, name) \
	RETENTION_OPTION(type, option, AT(keep.field), dflt, RETAINS, key, help)
	RETENTION_RULES(X)
#undef X
	RETENTION_AT_LEAST("keep-at-least", AT(keep.at_least), RETAINS),
	{ .name = "delete-named", .type = CLI_FLAG, .offset = AT(delete_named),
	  .yaml = "retention.delete_named", .cmds = RETAINS | LIST,
	  .help = "apply the retention rules to named snapshots too, which "
	  "are otherwise kept" },

	{ .name = "pitr-window", .alias = "changes",
	  .similar = "pitr changelog", .type = CLI_SPAN,
	  .offset = AT(changes_ms), .dflt = "24h", .arg = "TIME",
	  .yaml = "pitr_window", .cmds = RUN,
	  .max = INT64_C(366) * 86400 * 1000, .yaml_alias = "changes.keep",
	  .help = "record a change log that allows point-in-time recovery "
	  "this far back; 0 disables it" },

	{ .name = "to", .type = CLI_LIST, .offset = AT(to), .arg = "DEST,...",
	  .cmds = SAVE,
	  .help = "copy the snapshot to these destinations instead of all "
	  "configured ones: names from snapshotd.yml, directories, "
	  "ssh://host/path or s3://bucket/prefix; '' copies it nowhere" },
	{ .name = "destination", .alias = "place", .type = CLI_TEXT,
	  .offset = AT(dest), .arg = "DEST",
	  .cmds = LIST | VERIFY | PIN | PRUNE | DELETE,
	  .help = "use this destination instead of the snapshot directory: "
	  "a name from snapshotd.yml, or a URL" },

	{ .name = "drill-every", .type = CLI_SPAN, .offset = AT(drill_every_ms),
	  .dflt = "0", .arg = "TIME", .yaml = "drill.every", .cmds = RUN,
	  .help = "interval between drills, which test that etcd starts "
	  "from the newest snapshot; 0 disables them" },
	{ .name = "etcd", .type = CLI_PATH, .offset = AT(drill_etcd),
	  .dflt = "etcd", .arg = "FILE", .yaml = "drill.etcd",
	  .cmds = RUN | DRILL,
	  .help = "etcd binary to use for drills" },
	{ .name = "identity", .letter = 'i', .type = CLI_PATH, .repeats = 1,
	  .offset = AT(identity), .arg = "FILE", .cmds = DRILL | VERIFY,
	  .help = "decrypt snapshots with the age identity (private key) in "
	  "this file or pipe, or - for standard input; may be repeated" },

	{ .name = "listen", .type = CLI_TEXT, .offset = AT(listen),
	  .dflt = "127.0.0.1:9420", .arg = "ADDRESS", .yaml = "listen",
	  .cmds = RUN | STATUS | INSTALL,
	  .help = "address of the daemon's status page, /metrics and "
	  "/healthz, or 'off'" },
	/* The URL is a secret, so no command accepts it as an argument. */
	{ .name = "ping-url", .similar = "ping heartbeat healthchecks",
	  .type = CLI_SECRET, .offset = AT(ping_url), .yaml = "ping_url",
	  .hidden = 1,
	  .help = "report the result of the health check to this URL of a "
	  "dead man's switch service, such as healthchecks.io" },
	{ .name = "ping-url-file", .type = CLI_PATH,
	  .offset = AT(ping_url_file), .arg = "FILE", .yaml = "ping_url_file",
	  .cmds = TAKES,
	  .help = "report success or failure to the dead man's switch URL in "
	  "this file, which only its owner may read" },
	{ .name = "log-format", .type = CLI_CHOICE, .offset = AT(log_format),
	  .dflt = "text", .arg = "FORMAT", .yaml = "log.format", .cmds = RUN,
	  .choices = log_formats,
	  .help = "log format" },
	{ .name = "log-level", .type = CLI_CHOICE, .offset = AT(log_level),
	  .dflt = "info", .arg = "LEVEL", .yaml = "log.level", .cmds = RUN,
	  .choices = log_levels,
	  .help = "lowest level that is logged" },

	{ .name = "check", .type = CLI_FLAG, .offset = AT(check), .cmds = RUN,
	  .help = "check the configuration, the files that it names, the "
	  "connection to etcd and write access to each destination, then "
	  "exit" },
	{ .name = "json", .type = CLI_FLAG, .offset = AT(json),
	  .cmds = RUN | SAVE | STATUS | LIST | VERIFY | PRUNE | DELETE |
	          DRILL | DEFRAG,
	  .help = "print the result as JSON" },
	{ .name = "quiet", .letter = 'q', .type = CLI_FLAG, .offset = AT(quiet),
	  .cmds = SAVE | LIST | VERIFY | DRILL,
	  .help = "print only warnings and errors; in a listing, print only "
	  "names" },
	{ .name = "dry-run", .type = CLI_FLAG, .offset = AT(dry_run),
	  .cmds = DELETE | PRUNE,
	  .help = "show what would be deleted and why, without deleting "
	  "anything" },
	{ .name = "dry-run", .type = CLI_FLAG, .offset = AT(dry_run),
	  .cmds = INSTALL | UNINSTALL | DEFRAG,
	  .help = "show what would be changed, without changing anything" },
	{ .name = "skip-snapshot", .type = CLI_FLAG,
	  .offset = AT(skip_snapshot), .cmds = DEFRAG,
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

static const struct cli_cmd cmds[] = {
	{ .name = "run", .args = "", .bit = RUN, .run = snapshotd_cmd_run,
	  .help = "run the backup daemon",
	  .example = "lifeboat-snapshotd run --config "
	  "/etc/lifeboat/snapshotd.yml",
	  .text = "The daemon takes snapshots on a schedule, records the "
	  "change log, copies both to the destinations, applies the "
	  "retention rules after each verified snapshot, and serves "
	  "metrics. It runs in the foreground.\n\n"
	  "SIGTERM stops it cleanly, even during a snapshot. SIGHUP reloads "
	  "the configuration. SIGUSR1 takes a snapshot immediately." },
	{ .name = "install", .args = "", .bit = INSTALL,
	  .run = snapshotd_cmd_install,
	  .help = "install and start the daemon as a systemd service",
	  .example = "lifeboat-snapshotd install",
	  .text = "The command finds the etcd of this host, writes "
	  "/etc/lifeboat/snapshotd.yml and the systemd unit, starts the "
	  "service, waits for the first snapshot and prints the status. If a "
	  "step fails, the earlier ones are rolled back. Without a package, "
	  "the executable is copied to /usr/local/bin.\n\n"
	  "Options are written to the configuration, unless that already has "
	  "settings: it is never overwritten. The command is safe to "
	  "repeat." },
	{ .name = "uninstall", .args = "", .bit = UNINSTALL,
	  .run = snapshotd_cmd_uninstall,
	  .help = "stop the backup daemon and remove its service",
	  .example = "lifeboat-snapshotd uninstall",
	  .text = "The command stops and disables the service, and removes "
	  "the unit and the executable if 'lifeboat daemon install' wrote "
	  "them. Snapshots and the configuration are kept." },
	{ .name = "save", .args = "", .bit = SAVE, .run = snapshotd_cmd_save,
	  .help = "take a snapshot now",
	  .example = "lifeboat-snapshotd save --name before-upgrade",
	  .text = "The database is read from the most up-to-date healthy "
	  "voting member, checked for corruption, and compared with every "
	  "voting member. For a large database the comparison is deferred "
	  "until etcd's next compactions.\n\n"
	  "If a member has different data, the exit code is 3. The snapshot "
	  "is kept, and is marked as diverged unless a quorum confirms it." },
	{ .name = "status", .args = "", .bit = STATUS,
	  .run = snapshotd_cmd_status,
	  .help = "show the status of the backup daemon",
	  .example = "lifeboat-snapshotd status",
	  .text = "The local daemon reports its last and next snapshot, the "
	  "snapshot directory, the destinations and the last drill. The "
	  "exit code is 1 if there is a problem. The status page at the "
	  "'listen' address shows the same information with a timeline." },
	{ .name = "list", .args = "", .bit = LIST, .run = snapshotd_cmd_list,
	  .help = "list snapshots",
	  .example = "lifeboat-snapshotd list --dir /opt/rke/etcd-snapshots",
	  .text = "Only the metadata of each file is read, not its database." },
	{ .name = "verify", .args = "[NAME|FILE...]", .max_args = -1,
	  .bit = VERIFY, .run = snapshotd_cmd_verify,
	  .help = "check snapshots for corruption",
	  .example = "lifeboat-snapshotd verify latest",
	  .text = "The checksum and every page, bucket and record of the "
	  "database are checked and compared with the manifest. Lifeboat "
	  "archives, RKE zip files and raw databases are supported. Without "
	  "arguments, all snapshots in the directory are checked. Damage is "
	  "noted in a verification record next to the file." },
	{ .name = "prove", .args = "[NAME]", .max_args = 1, .bit = COMPARE,
	  .run = snapshotd_cmd_compare,
	  .help = "compare unproven snapshots with the etcd members",
	  .example = "lifeboat-snapshotd prove --wait-compare 15m",
	  .text = "The command waits for etcd's next compactions, during "
	  "which each member hashes its keys anyway, and compares those "
	  "hashes with the pending snapshots. This does not block etcd "
	  "clients. The daemon does the same automatically. If a member has "
	  "different data, the exit code is 3." },
	{ .name = "drill", .args = "[NAME|FILE]", .max_args = 1, .bit = DRILL,
	  .run = snapshotd_cmd_drill,
	  .help = "test that etcd starts from a snapshot",
	  .example = "lifeboat-snapshotd drill --etcd /usr/local/bin/etcd",
	  .text = "The drill builds a data directory, starts an isolated "
	  "etcd on it, compares all keys, and cleans up. It needs an etcd "
	  "binary, and space for the database in the snapshot directory.\n\n"
	  "Without an argument, the newest verified snapshot is used. If "
	  "that one fails, older ones are tried and the exit code is 3." },
	{ .name = "defrag", .args = "", .bit = DEFRAG,
	  .run = snapshotd_cmd_defrag,
	  .help = "free space in etcd's database",
	  .example = "lifeboat-snapshotd defrag --dry-run",
	  .text = "See 'lifeboat help defrag'." },
	{ .name = "prune", .args = "", .bit = PRUNE, .run = snapshotd_cmd_prune,
	  .help = "delete snapshots according to the retention rules",
	  .example = "lifeboat-snapshotd prune --dry-run --keep 10 "
	  "--keep-daily 7",
	  .text = "The output shows why each file is kept or deleted. Named "
	  "snapshots and snapshots of other clusters are kept. A "
	  "destination can have its own rules in snapshotd.yml." },
	{ .name = "delete", .args = "NAME...", .min_args = 1, .max_args = -1,
	  .bit = DELETE, .run = snapshotd_cmd_delete,
	  .help = "delete snapshots by name",
	  .example = "lifeboat-snapshotd delete before-upgrade --dry-run",
	  .text = "Give whole names; 'latest' and prefixes are refused. The "
	  "output shows which recovery window is lost. Nothing is deleted if "
	  "one of the snapshots is pinned or was not written by Lifeboat, or "
	  "if no verified snapshot would remain. Copies in other locations "
	  "are kept." },
	{ .name = "pin", .args = "NAME...", .min_args = 1, .max_args = -1,
	  .bit = PIN, .run = snapshotd_cmd_pin,
	  .help = "protect snapshots from deletion",
	  .example = "lifeboat-snapshotd pin before-upgrade",
	  .text = "The retention rules never delete a pinned snapshot." },
	{ .name = "unpin", .args = "NAME...", .min_args = 1, .max_args = -1,
	  .bit = PIN, .run = snapshotd_cmd_unpin,
	  .help = "remove the protection from pinned snapshots",
	  .example = "lifeboat-snapshotd unpin before-upgrade",
	  .text = "The retention rules apply to them again." },
	{ .name = NULL },
};

static const struct cli_section sections[] = {
	ETCD_FLAGS_SECTION,
	{ "SEE ALSO", "lifeboat(8), and the manual in "
	  "/usr/share/doc/lifeboat" },
	{ .title = NULL },
};

const struct cli_program snapshotd_program = {
	.name = "lifeboat-snapshotd",
	.purpose = "back up a running etcd cluster",
	.text = "Takes etcd snapshots on demand or on a schedule, compares "
	"each one with the live members, and applies retention rules.\n\n"
	"lifeboat-snapshotd is a link to lifeboat(8) that keeps the command "
	"line of earlier builds. 'lifeboat --help' shows the current commands.",
	.example = "lifeboat-snapshotd save --name before-upgrade",
	.man_section = 8,
	.opts = opts, .tables = tables, .cmds = cmds, .sections = sections,
	.config_size = sizeof(struct settings),
	.config_offset = AT(config),
	.config_env = LOCATION_CONFIG_ENV, .config_file = SETTINGS_FILE,
	.names = LOCATION_DIR,
	.env = etcd_flags_env,
	.validate = config_check_config,
};
