/* settings.c - the keys of snapshotd.yml, and what is derived from them. */
#include "snapshotd/conf/settings.h"

#include <assert.h>

#include "backup/archive/trust.h"
#include "backup/retention/retention_options.h"
#include "backup/source/location.h"
#include "snapshotd/conf/discovery.h"
#include "util/base/env.h"
#include "util/base/str.h"
#include "util/cli/cli_value.h"
#include "util/files/file.h"

volatile sig_atomic_t settings_stop;

/* ---- the keys and options ---- */

static const char *const formats[] = { "archive", "rke-zip", NULL };
static const char *const compressions[] = {
	"fast", "normal", "better", "best", NULL,
};
static const char *const log_formats[] = { "text", "json", NULL };
static const char *const log_levels[] = {
	"debug", "info", "warn", "error", NULL,
};

#define AT(field) offsetof(struct settings, field)

static const struct cli_opt connection[] = {
	{ .name = "endpoints", CLI_LIST_FIELD(settings, etcd.endpoints),
	  .letter = 'e', .arg = "URL,...", .dflt = "127.0.0.1:2379",
	  .yaml = "endpoints", .topic = CLI_ETCD,
	  .help = "etcd members to query; without this and the TLS files, the "
	  "etcd of this host is discovered before the default is used" },
	{ CLI_GROUP(etcd_flags, settings, etcd) },
	{ .name = "host-root", CLI_PATH_FIELD(settings, host_root),
	  .arg = "DIR", .yaml = "host_root", .topic = CLI_ETCD,
	  .help = "discover etcd in the host's files below this directory, or "
	  "'off' (default $" DISTRO_ROOT_ENV ", then /)" },
	{ .name = "peer-cacert", CLI_PATH_FIELD(settings, peer_cacert),
	  .arg = "FILE", .yaml = "peer_cacert", .topic = CLI_ETCD,
	  .help = "CA certificate of the peer URLs, if it differs from "
	  "--cacert" },
	{ .name = "peer-cert", CLI_PATH_FIELD(settings, peer_cert),
	  .arg = "FILE", .yaml = "peer_cert", .topic = CLI_ETCD,
	  .help = "etcd's peer certificate, to compare members that serve "
	  "clients only on loopback" },
	{ .name = "peer-key", CLI_PATH_FIELD(settings, peer_key), .arg = "FILE",
	  .yaml = "peer_key", .topic = CLI_ETCD,
	  .help = "private key of the peer certificate" },
	{ .name = "connect-timeout", CLI_FIELD(settings, connect_timeout_ms),
	  .dflt = "3s", .arg = "TIME", .yaml = "timeouts.connect", .min = 100,
	  .max = 600000, .topic = CLI_ETCD,
	  .help = "timeout for connecting to an etcd member" },
	{ .name = "call-timeout", CLI_FIELD(settings, call_timeout_ms),
	  .dflt = "5s", .arg = "TIME", .yaml = "timeouts.call", .min = 100,
	  .max = 600000, .topic = CLI_ETCD,
	  .help = "timeout for a short etcd request" },
	{ .name = "slow-timeout", CLI_FIELD(settings, slow_timeout_ms),
	  .dflt = "60s", .arg = "TIME", .yaml = "timeouts.slow", .min = 1000,
	  .max = 3600000, .topic = CLI_ETCD,
	  .help = "timeout for an etcd member to hash its database" },
	{ .name = "idle-timeout", CLI_FIELD(settings, idle_timeout_ms),
	  .dflt = "30s", .arg = "TIME", .yaml = "timeouts.idle", .min = 1000,
	  .max = 3600000, .topic = CLI_ETCD,
	  .help = "abort the snapshot if no data arrives for this long" },
	{ .name = NULL },
};

const struct cli_group settings_connection = { .opts = connection };

static const struct cli_opt snapshots[] = {
	{ .name = "node", CLI_FIELD(settings, node), .arg = "NAME",
	  .yaml = "node",
	  .help = "node name to record in snapshots; the default is the host "
	  "name" },
	{ .name = "format", CLI_FIELD(settings, format), .dflt = "archive",
	  .arg = "FORMAT", .yaml = "format", .choices = formats,
	  .help = "file format (RKE can restore an rke-zip, which does not "
	  "include cluster.yml)" },
	{ .name = "compression", CLI_FIELD(settings, compression),
	  .dflt = "fast", .arg = "LEVEL", .yaml = "compression",
	  .choices = compressions, .help = "compression level" },
	{ .name = "recipients", CLI_LIST_FIELD(settings, recipients),
	  .similar = "encrypt encryption age", .arg = "KEY,...",
	  .yaml = "recipients",
	  .help = "encrypt snapshots to these age public keys (age1...); this "
	  "host cannot decrypt them" },
	{ .name = "signing-key-file", .arg = "FILE", .yaml = "signing_key_file",
	  CLI_PATH_FIELD(settings, signing_key_file),
	  .help = "sign encrypted backups with the Ed25519 private key in this "
	  "file, which all nodes share and only its owner may read" },
	{ .name = "signers", CLI_LIST_FIELD(settings, signers),
	  .arg = "KEY,...", .yaml = "signers",
	  .help = "use only the backups that one of these public keys "
	  "(ed25519:...) or the signing key has signed" },
	{ .name = "cluster-config", CLI_PATH_FIELD(settings, cluster_config),
	  .arg = "FILE", .yaml = "cluster_config",
	  .help = "include this cluster.yml in every snapshot" },
	{ .name = "cluster-state", CLI_PATH_FIELD(settings, cluster_state),
	  .arg = "FILE", .yaml = "cluster_state",
	  .help = "include this cluster state file, with its private keys, in "
	  "every snapshot" },
	{ .name = "node-files", CLI_FIELD(settings, node_files), .arg = "MODE",
	  .yaml = "node_files",
	  .help = "include the node's CA keys, service account key and static "
	  "pods: 'auto' (the default) on a discovered kubeadm or kubespray "
	  "node, 'on' or 'off'; 'plaintext' is 'on', and also allows "
	  "unencrypted copies in destinations" },
	{ .name = "reserve", CLI_SIZE_FIELD(settings, reserve_bytes),
	  .dflt = "auto", .arg = "SIZE", .yaml = "reserve",
	  .help = "disk space that snapshots, the change log and drills leave "
	  "free; 'auto' protects an etcd or a kubelet on the same disk" },
	{ .name = "low-priority", CLI_FIELD(settings, low_priority),
	  .alias = "gentle", .yaml = "low_priority", .yaml_alias = "gentle",
	  .help = "use one thread and the lowest CPU and I/O priority; slower, "
	  "but suits a busy host" },
	{ .name = "full-compare", CLI_FIELD(settings, full_compare),
	  .alias = "full-proof", .yaml = "full_compare",
	  .yaml_alias = "full_proof",
	  .help = "if the database is too large to hash, compare by reading "
	  "each member's entire database; this does not block etcd clients" },
	{ .name = NULL },
};

const struct cli_group settings_snapshots = { .opts = snapshots };

static const struct cli_opt opts[] = {
	{ .name = "config", CLI_PATH_FIELD(settings, config), .letter = 'c',
	  .arg = "FILE", .topic = CLI_SOURCE,
	  .help = "path to snapshotd.yml (default $LIFEBOAT_CONFIG, then "
	  "/etc/lifeboat/snapshotd.yml)" },
	{ .name = "dir", CLI_PATH_FIELD(settings, dir),
	  .similar = "directory path snapshot_dir", .letter = 'd',
	  .dflt = LOCATION_DIR, .arg = "DIR", .yaml = "dir",
	  .topic = CLI_SOURCE, .help = "snapshot directory" },
	{ .name = "connection", .group = &settings_connection },
	{ .name = "snapshots", .group = &settings_snapshots },
	{ .name = "full-compare-at", CLI_FIELD(settings, full_compare_at),
	  .alias = "full-proof-at", .dflt = "0 3 * * *", .arg = "CRON",
	  .yaml = "full_compare_at", .yaml_alias = "full_proof_at",
	  .help = "when to run a full comparison if no snapshot of the last "
	  "day could be compared otherwise, or 'off'" },
	{ .name = "interval", CLI_FIELD(settings, interval_ms),
	  .alias = "creation", .similar = "every period frequency",
	  .dflt = "12h", .arg = "TIME", .yaml = "interval", .min = 1000,
	  .max = INT64_C(366) * 86400 * 1000, .yaml_alias = "creation",
	  .help = "time between snapshots, aligned to the clock in UTC" },
	{ .name = "interval-hours", CLI_FIELD(settings, interval_hours),
	  .arg = "HOURS", .yaml = "interval_hours", .max = 8784,
	  .help = "the interval in hours, as in RKE's backup_config" },
	{ .name = "cron", CLI_FIELD(settings, cron), .similar = "schedule",
	  .arg = "EXPR", .yaml = "cron",
	  .help = "take snapshots on this cron schedule instead of at an "
	  "interval: five fields, @daily or '@every 6h'" },
	{ .name = "timezone", CLI_FIELD(settings, timezone), .dflt = "UTC",
	  .arg = "ZONE", .yaml = "timezone",
	  .help = "time zone of the cron schedule" },
	{ .name = "jitter", CLI_FIELD(settings, jitter_ms), .dflt = "60s",
	  .arg = "TIME", .yaml = "jitter", .max = 86400000,
	  .help = "delay snapshots by a fixed, per-node fraction of this time, "
	  "so that the nodes do not all start at once; unless it is set, nodes "
	  "that share a destination take turns instead" },
	{ .name = "retries", CLI_FIELD(settings, retries), .dflt = "4",
	  .arg = "N", .yaml = "retries", .max = 100,
	  .help = "number of retries after a failed snapshot; if etcd was "
	  "unreachable, the daemon also tries again as soon as the change log "
	  "reconnects, even with 0" },
#define X(type, field, key, option, dflt, help, name) \
	RETENTION_OPTION(type, option, AT(keep.field), dflt, key, help)
	RETENTION_RULES(X)
#undef X
	RETENTION_AT_LEAST("keep-at-least", AT(keep.at_least)),
	{ .name = "delete-named", CLI_FIELD(settings, delete_named),
	  .yaml = "retention.delete_named",
	  .help = "apply the retention rules to named snapshots too, which are "
	  "otherwise kept" },
	{ .name = "pitr-window", CLI_FIELD(settings, changes_ms),
	  .alias = "changes", .similar = "pitr changelog", .dflt = "72h",
	  .arg = "TIME", .yaml = "pitr_window",
	  .max = INT64_C(366) * 86400 * 1000, .yaml_alias = "changes.keep",
	  .help = "record a change log that allows point-in-time recovery this "
	  "far back; 0 disables it; the default shrinks to 24h when space is "
	  "short" },
	{ .name = "extra-snapshot-after", .yaml = "extra_snapshot_after",
	  CLI_SIZE_FIELD(settings, extra_after_bytes), .dflt = "auto",
	  .arg = "SIZE",
	  .help = "take an extra snapshot after this many bytes of changes, to "
	  "keep recovery fast; 0 disables that" },
	{ .name = "reconcile-every", CLI_FIELD(settings, reconcile_ms),
	  .dflt = "10m", .arg = "TIME", .yaml = "reconcile.every", .min = 1000,
	  .max = 86400000,
	  .help = "interval at which each destination is compared with the "
	  "snapshot directory, and repaired" },
	{ .name = "read-back-every", CLI_FIELD(settings, read_back_ms),
	  .dflt = "24h", .arg = "TIME", .yaml = "reconcile.read_back",
	  .help = "interval at which this node's newest copy in each "
	  "destination is downloaded and checked; 0 disables that" },
	{ .name = "drill-every", CLI_FIELD(settings, drill_every_ms),
	  .dflt = "0", .arg = "TIME", .yaml = "drill.every",
	  .help = "interval between drills, which test that etcd starts from "
	  "the newest snapshot; 0 disables them" },
	{ .name = "etcd", CLI_PATH_FIELD(settings, drill_etcd), .dflt = "etcd",
	  .arg = "FILE", .yaml = "drill.etcd",
	  .help = "etcd binary to use for drills" },
	{ .name = "cluster-name", CLI_FIELD(settings, cluster_name),
	  .arg = "NAME", .yaml = "cluster_name",
	  .help = "name of the cluster on the status page and the dashboard; "
	  "the default is etcd's cluster ID" },
	{ .name = "listen", CLI_FIELD(settings, listen),
	  .dflt = "127.0.0.1:9420", .arg = "ADDRESS", .yaml = "listen",
	  .help = "address of the daemon's status page, /metrics and /healthz, "
	  "or 'off'" },
	/* The URL is a secret, so no command accepts it as an argument. */
	{ .name = "ping-url", CLI_SECRET_FIELD(settings, ping_url),
	  .similar = "ping heartbeat healthchecks", .yaml = "ping_url",
	  .hidden = true, .unlisted = true,
	  .help = "report the result of the health check to this URL of a dead "
	  "man's switch service, such as healthchecks.io" },
	{ .name = "ping-url-file", CLI_PATH_FIELD(settings, ping_url_file),
	  .arg = "FILE", .yaml = "ping_url_file",
	  .help = "report success or failure to the dead man's switch URL in "
	  "this file, which only its owner may read" },
	{ .name = "log-format", CLI_FIELD(settings, log_format), .dflt = "text",
	  .arg = "FORMAT", .yaml = "log.format", .choices = log_formats,
	  .help = "log format" },
	{ .name = "log-level", CLI_FIELD(settings, log_level), .dflt = "info",
	  .arg = "LEVEL", .yaml = "log.level", .choices = log_levels,
	  .help = "lowest level that is logged" },
	{ .name = NULL },
};

static bool is_connection_from_env(const struct cli *cli)
{
	const struct cli_opt *all = cli->opts;

	for (size_t i = 0; all[i].name != NULL; i++)
		if (cli_has_word("endpoints cacert cert key", all[i].name) &&
		    cli->origins[i].from != CLI_FROM_DEFAULT &&
		    cli->origins[i].from != CLI_FROM_ENV)
			return false;
	return true;
}

/* A --dir may be a destination, unless the key was typed with it. */
static void set_trust(const struct settings *s)
{
	const bool is_own = cli_typed(s->cli, "dir") == NULL ||
	                    cli_typed(s->cli, "signing-key-file") != NULL;

	trust_set_settings(&(struct trust_settings){
		.signers = s->signers, .signing_key_file = s->signing_key_file,
		.dir = is_own ? s->dir : NULL,
	});
}

static void finish(struct cli *cli, void *values)
{
	struct settings *s = values;

	s->cli = cli;
	s->config_read = cli->file;
	s->has_jitter = cli_is_given(cli, "jitter");
	s->is_default_window = !cli_is_given(cli, "pitr-window");
	s->has_endpoints = cli_is_given(cli, "endpoints");
	s->has_connection = s->has_endpoints || str_is_set(s->etcd.cacert) ||
	                    str_is_set(s->etcd.cert) || str_is_set(s->etcd.key);
	s->connection_from_env = is_connection_from_env(cli);
	set_trust(s);
}

const struct cli_group settings_group = { opts, finish };

/* ---- the file ---- */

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

static void on_stop(int)
{
	settings_stop = 1;
}

int settings_check_stop(struct err *e)
{
	if (settings_stop != 0)
		return err_set(e, ERR_STOPPED, "stopped by a signal");
	return 0;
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

const struct cli_file settings_file = {
	.group = &settings_group, .tables = tables, .find = find_file,
	.set_signals = set_signals,
};

/* Refuse a reload that changes `dir` or `listen`: the daemon holds a lock in
 * that directory, and monitoring depends on that address. */
static int check_fixed(const struct settings *s, const struct settings *fresh,
                       struct err *e)
{
	if (strcmp(s->dir, fresh->dir) == 0 &&
	    strcmp(s->listen, fresh->listen) == 0)
		return 0;
	return err_set(e, ERR_REFUSED, "changing 'dir' or 'listen' requires a "
	               "restart");
}

int settings_reload(struct settings *s, struct schedule *schedule,
                    struct err *e)
{
	struct settings fresh, old = *s;

	assert(s->cli->target->size == sizeof(fresh));
	if (cli_load(s->cli, &fresh, e) < 0 || check_fixed(s, &fresh, e) < 0 ||
	    discovery_apply(&fresh, e) < 0 ||
	    settings_schedule(&fresh, schedule, e) < 0) {
		cli_unload(s->cli, &fresh);
		set_trust(s);
		return -1;
	}
	*s = fresh;
	cli_unload(s->cli, &old);
	return 0;
}

/* ---- derived values ---- */

int settings_schedule(const struct settings *s, struct schedule *out,
                      struct err *e)
{
	int64_t every_s = s->interval_hours != 0
	                  ? (int64_t)s->interval_hours * 3600
	                  : s->interval_ms / 1000;

	*out = (struct schedule)SCHEDULE_INIT;
	out->retries = (int)s->retries;
	if (s->cron != NULL ? schedule_cron(out, s->cron, s->timezone, e) < 0
	                    : schedule_every(out, every_s, e) < 0)
		return -1;
	schedule_spread(out, SETTINGS_NODE(s), s->jitter_ms / 1000);
	return 0;
}

bool settings_encrypts(const struct settings *s)
{
	return str_is_set(s->recipients);
}

const char *settings_node(const struct settings *s, char out[256])
{
	if (s->node != NULL && s->node[0] != '\0')
		return s->node;
	out[0] = '\0';
	(void)gethostname(out, 255);
	out[255] = '\0';
	return out;
}

enum settings_node_files settings_node_files(const struct settings *s)
{
	static const char *const words[] = { "auto", "off", "on", "plaintext" };
	enum settings_node_files mode = SETTINGS_NODE_FILES_AUTO;

	while (s->node_files != NULL && mode < SETTINGS_NODE_FILES_INVALID &&
	       strcmp(s->node_files, words[mode]) != 0)
		mode++;
	return mode;
}

struct disk_space_rule settings_space_rule(const struct settings *s,
                                           uint64_t db_bytes)
{
	const struct settings_discovery *d = &s->discovery;

	return (struct disk_space_rule){
		.automatic = s->reserve_bytes == CLI_VALUE_AUTO,
		.bytes = s->reserve_bytes,
		.host_root = distro_root(s->host_root),
		.data_dir = d->found ? d->etcd.data_dir : NULL,
		.wal_dir = d->found ? d->etcd.wal_dir : NULL,
		.db_bytes = db_bytes,
	};
}

void settings_take(const struct settings *s, const char *node,
                   const char *password, struct take_options *out)
{
	/* Levels above 9 would take noticeable CPU time away from etcd. */
	static const int zstd_levels[] = { -3, 1, 3, 9 };

	*out = (struct take_options){
		.etcd = etcd_flags_options(&s->etcd, password),
		.dir = s->dir,
		.node = node,
		.format = s->format == 0 ? TAKE_ARCHIVE : TAKE_RKE_ZIP,
		.level = zstd_levels[s->compression],
		.recipients = s->recipients,
		.signing_key_file = str_is_set(s->signing_key_file)
		                    ? s->signing_key_file : NULL,
		.full_compare = s->full_compare,
		.config_file = s->cluster_config,
		.state_file = s->cluster_state,
		.space = settings_space_rule(s, 0),
		.one_thread = s->low_priority,
	};
	out->etcd.peer_ca_file = s->peer_cacert;
	out->etcd.peer_cert_file = s->peer_cert;
	out->etcd.peer_key_file = s->peer_key;
	out->etcd.connect_ms = (unsigned)s->connect_timeout_ms;
	out->etcd.call_ms = (unsigned)s->call_timeout_ms;
	out->etcd.slow_ms = (unsigned)s->slow_timeout_ms;
	out->etcd.idle_ms = (unsigned)s->idle_timeout_ms;
	out->etcd.stop = &settings_stop;
}

struct etcd_client *settings_connect(const struct settings *s, struct err *e)
{
	AUTO(file_wipe) struct buf password = BUF_INIT(BUF_MAX_LINE);
	struct take_options o;

	if (etcd_flags_password(&s->etcd, &password, e) < 0)
		return NULL;
	settings_take(s, "", password.data, &o);
	return etcd_client_new(&o.etcd, e);
}
