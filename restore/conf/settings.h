/* settings.h - the option values of the restore and inspection commands. */
#ifndef RESTORE_SETTINGS_H
#define RESTORE_SETTINGS_H

#include <stdint.h>

#include "backup/datadir/pitr.h"
#include "cluster/backups/backup_flags.h"
#include "cluster/plan/s3_flags.h"
#include "db/etcd/etcd_flags.h"
#include "restore/conf/print_notice.h"

struct settings {
	const struct cli *cli;
	void *shared;                   /* by the runs of query_each_run() */
	struct backup_flags backups;
	char *data_dir, *wal_dir;
	char *name, *initial_cluster, *initial_cluster_token;
	char *initial_advertise_peer_urls;
	char *server_version, *owner, *safe_revision;
	uint64_t bump_revision, quota_backend_bytes, status_hash;
	bool disable_auth;
	bool mark_compacted, compact, clear_alarms, skip_hash_check, json,
		quiet;
	bool accept_loss, include_doubtful, skip_rescue;
	char *history;                  /* the host whose history is kept */
	char *output_file;
	char *cluster_yml, *snapshot, *host;
	char *ssh, *lost, *workers, *addresses;         /* comma-separated */
	char *endpoint;                 /* of the control plane */
	bool dry_run, abort, other_cluster, accept_new_hosts;
	bool abandon_old_cluster;
	bool accept_missing_keys;
	bool explicit_target;           /* refuse a plain "latest" while etcd
	                                 * has quorum */
	char *space;                    /* namespace */
	bool all_namespaces;
	char *etcd_prefix;
	char *encryption_config, *token_file;
	uint64_t revision;
	char *at, *since, *until;       /* times, not yet parsed */
	uint64_t from_revision, to_revision, last;      /* 0: not set */
	bool patch, name_only, deletions, expand, follow, top;
	char *timeline, *fork;
	int output;                     /* enum settings_output */
	int ls_output;                  /* the same, minus SETTINGS_JSON */
	bool no_headers;
	bool show_secrets;
	char *files_node;               /* whose node files to extract */
	char *for_version;              /* Kubernetes version; NULL selects the
	                                 * cluster's own */
	bool all_kinds, salvage, show_omitted, list;
	char *labels;                   /* a label selector */
	bool exact, prune;              /* for plain etcd keys */
	char *identity;
	struct s3_flags store;
	struct etcd_flags etcd;
	uint64_t timeout_factor;        /* --timeout-factor */
	char *start;                    /* shell command */
	bool apply, yes, skip_conflicts;
	char *kubeconfig, *context;
};

/* Return the selected namespace, or NULL for all namespaces. */
static inline const char *settings_namespace(const struct settings *s)
{
	return s->all_namespaces ? NULL : s->space;
}

/* Return the point in time that --at, --revision and --timeline select. */
static inline struct pitr settings_pitr(const struct settings *s)
{
	return (struct pitr){
		.at = s->at, .revision = s->revision, .timeline = s->timeline,
	};
}

/* Return the locator for the options.  Call locator_close() afterwards. */
static inline struct locator settings_locator(const struct settings *s)
{
	struct locator l =
		backup_flags_locator(&s->backups, s->quiet, print_notice);

	l.accepts_loss = s->accept_loss;
	return l;
}

static inline bool settings_has_pitr(const struct settings *s)
{
	return s->at != NULL || s->revision != 0 || s->timeline != NULL;
}

/* Fail with ERR_USAGE if an option that needs --ssh is given without it. */
int settings_check_ssh(const struct settings *s, struct err *e) MUST_USE;
/* Fail with ERR_MISSING if --cluster names a file that does not exist. */
int settings_check_cluster(const struct settings *s, struct err *e) MUST_USE;

enum settings_output {
	SETTINGS_YAML, SETTINGS_RAW, SETTINGS_JSON, SETTINGS_NAME,
	SETTINGS_WIDE,
};

/* Print `e` to standard error and return its exit code. */
int restore_fail(const struct err *e);

#endif
