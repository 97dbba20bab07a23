/* settings.h - the option values of the backup commands and the daemon. */
#ifndef SNAPSHOTD_SETTINGS_H
#define SNAPSHOTD_SETTINGS_H

#include <signal.h>
#include <stdint.h>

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

/* The options that only `lifeboat daemon install` has. */
struct settings_install {
	char *ssh, *key_file;
	struct destination destination; /* `at` may also be a name */
	uint64_t timeout_factor;
	bool is_request;                /* this is a host of --ssh */
};

struct settings {
	struct cli *cli;
	char *config;                   /* path of snapshotd.yml */
	struct backup_flags backups;
	const char *config_read;        /* the file that was read, or NULL */
	struct settings_install install;
	/* etcd */
	struct etcd_flags etcd;
	char *host_root, *peer_cacert, *peer_cert, *peer_key;
	struct settings_discovery discovery;
	int64_t connect_timeout_ms, call_timeout_ms, slow_timeout_ms,
	        idle_timeout_ms;
	/* snapshots */
	char *dir, *node, *name, *cluster_config, *cluster_state, *recipients;
	char *node_files;
	int format, compression;
	uint64_t reserve_bytes;         /* use settings_space_rule() */
	bool allow_lower_revision, new_cluster, without_leader, low_priority;
	bool accept_reset;
	int64_t wait_compare_ms;
	bool full_compare;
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
	/* destinations */
	struct cli_rows dests;          /* of struct destination */
	char *dest, *to;
	int64_t reconcile_ms, read_back_ms;
	/* drills */
	int64_t drill_every_ms;         /* 0 disables drills */
	char *drill_etcd;               /* etcd binary */
	char *at, *timeline;
	uint64_t revision;
	char *identity;                 /* age identity file, or NULL */
	/* monitoring and output */
	char *listen, *ping_url, *ping_url_file;
	int log_format, log_level;
	bool json, dry_run, check, quiet;
	bool skip_snapshot;             /* for defrag */
	bool has_jitter;                /* it was set explicitly */
	bool has_endpoints;             /* endpoints were set explicitly */
	bool has_connection;            /* endpoints or a TLS file were set */
	bool connection_from_env;       /* only by ETCDCTL_ variables */
};

/* Set by SIGTERM and SIGINT to cancel the running operation. */
extern volatile sig_atomic_t settings_stop;

/* Return the configured node name, or the host name, which is put in `out`. */
const char *settings_node(const struct settings *s, char out[256]);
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

#endif
