/* settings.h - the settings of snapshotd.yml, which options can override. */
#pragma once

#include "backup/schedule/schedule.h"
#include "backup/source/destination.h"
#include "backup/take/take.h"
#include "cluster/backups/backup_flags.h"
#include "db/distro/distro.h"
#include "db/etcd/etcd_flags.h"
#include "util/cli/cli.h"

#define SETTINGS_FILE "/etc/lifeboat/snapshotd.yml"

/* The result of discovery_apply(). */
struct settings_discovery {
	/* The connection settings were taken from the field `etcd` below. */
	bool found;
	bool pending;                   /* an etcd may still appear */
	int64_t checked_ms;
	struct distro_etcd etcd;
	struct err warning;             /* why the default is used instead */
	/* ETCDCTL_ variables name the etcd of this kubeadm or kubespray node,
	 * and snapshots include its files. */
	bool named_node;
	const char *omission;           /* why they lack such files, or NULL */
};

enum settings_node_files {
	SETTINGS_NODE_FILES_AUTO, SETTINGS_NODE_FILES_OFF,
	SETTINGS_NODE_FILES_ON, SETTINGS_NODE_FILES_PLAINTEXT,
	SETTINGS_NODE_FILES_INVALID,
};

struct settings {
	struct cli *cli;
	char *config;                   /* path of snapshotd.yml */
	const char *config_read;        /* the file that was read, or NULL */
	/* etcd */
	struct etcd_flags etcd;
	char *host_root, *peer_cacert, *peer_cert, *peer_key;
	struct settings_discovery discovery;
	int64_t connect_timeout_ms, call_timeout_ms, slow_timeout_ms,
	        idle_timeout_ms;
	/* snapshots */
	char *dir, *node, *cluster_config, *cluster_state, *recipients;
	char *node_files, *signing_key_file, *signers;
	int format, compression;
	uint64_t reserve_bytes;         /* use settings_space_rule() */
	bool low_priority, full_compare;
	char *full_compare_at;          /* cron, or "off" */
	/* schedule */
	int64_t interval_ms;
	uint64_t interval_hours;        /* as in RKE; 0 if not set */
	char *cron, *timezone;
	int64_t jitter_ms;
	uint64_t retries;
	/* retention */
	struct retention_rules keep;
	bool delete_named;              /* prune named snapshots too */
	int64_t changes_ms;             /* PITR window; 0 disables the log */
	bool is_default_window;
	uint64_t extra_after_bytes;     /* see extra_snapshot.h */
	/* destinations */
	struct cli_rows dests;          /* of struct destination */
	int64_t reconcile_ms, read_back_ms;
	/* drills */
	int64_t drill_every_ms;         /* 0 disables drills */
	char *drill_etcd;               /* etcd binary */
	/* monitoring */
	char *cluster_name, *listen, *ping_url, *ping_url_file;
	int log_format, log_level;
	bool has_jitter;                /* it was set explicitly */
	bool has_endpoints;             /* endpoints were set explicitly */
	bool has_connection;            /* endpoints or a TLS file were set */
	bool connection_from_env;       /* only by ETCDCTL_ variables */
	/* These have no key, and no row in the group. */
	char *dest;                     /* a destination in place of `dir` */
	char *to;                       /* a list in place of `dests` */
	bool quiet, once;
};

/* A command that reads `settings_file` has a first member named `settings`.
 * It accepts all keys as options with CLI_GROUP(), or some with these rows. */
extern const struct cli_file settings_file;
extern const struct cli_group settings_group, settings_connection,
                              settings_snapshots;
#define SETTINGS_OPTION(owner, field) CLI_PART(settings, owner, settings, field)
#define SETTINGS_CONNECTION(owner) \
	.name = "connection", .group = &settings_connection, \
	CLI_OFFSET(struct settings, owner, settings)
#define SETTINGS_SNAPSHOTS(owner) \
	.name = "snapshots", .group = &settings_snapshots, \
	CLI_OFFSET(struct settings, owner, settings)
#define SETTINGS_DESTINATION(owner) \
	.name = "destination", .alias = "place", .arg = "DEST", \
	CLI_FIELD(owner, settings.dest), .topic = CLI_SOURCE, \
	.help = "use this destination instead of the snapshot directory: a " \
	"name from snapshotd.yml, or a URL"
#define SETTINGS_QUIET(owner) \
	.name = "quiet", .letter = 'q', CLI_FIELD(owner, settings.quiet), \
	.help = "print only warnings and errors; in a listing, print only names"

/* Set by SIGTERM and SIGINT to cancel the running operation. */
extern volatile sig_atomic_t settings_stop;
/* Fail with ERR_STOPPED if that flag is set. */
int settings_check_stop(struct err *e) MUST_USE;

/* Does `recipients` name any key? */
bool settings_encrypts(const struct settings *s);
/* Return the configured node name, or the host name, which is put in `out`. */
const char *settings_node(const struct settings *s, char out[256]);
/* The same without a buffer; see shown.h. */
#define SETTINGS_NODE(s) settings_node(s, (char[256]){})
enum settings_node_files settings_node_files(const struct settings *s);
/* Return the rule for the disk space to leave free, which borrows from `s`. */
struct disk_space_rule settings_space_rule(const struct settings *s,
                                           uint64_t db_bytes);
/* Fill in the options for take_snapshot().  They borrow from the arguments. */
void settings_take(const struct settings *s, const char *node,
                   const char *password, struct take_options *out);
/* Create a client for the configured etcd, or return NULL. */
struct etcd_client *settings_connect(const struct settings *s,
                                     struct err *e) MUST_USE;
/* Read the file again, and compute the new schedule.  The command line still
 * overrides it.  On failure `s` is unchanged. */
int settings_reload(struct settings *s, struct schedule *schedule,
                    struct err *e) MUST_USE;
/* Compute the snapshot schedule. */
int settings_schedule(const struct settings *s, struct schedule *out,
                      struct err *e) MUST_USE;
