/* settings.h - the option values of the cluster management commands. */
#ifndef PROVISION_SETTINGS_H
#define PROVISION_SETTINGS_H

#include "cluster/backups/backup_flags.h"
#include "cluster/plan/s3_flags.h"

struct settings {
	const struct cli *cli;
	char *cluster_yml;
	struct backup_flags backups;
	bool json, hosts, accept_new_hosts;
	char *node_size, *running;
	bool dry_run, force, purge, rotate_ca, drop_old_ca,
	     drop_old_tokens;
	int key_type;                   /* enum cert_key */
	int service;                    /* index into settings_services */
	char *ca_cert, *ca_key, *ca_passphrase_file;
	char *snapshot, *identity;      /* for cert recover */
	char *name, *output;            /* for snapshot save and fetch */
	bool accept_reset;
	bool skip_snapshot;             /* for defrag */
	struct s3_flags store;          /* overrides s3backupconfig */
	char *user, *group;             /* for kubeconfig */
	char *kubeconfig, *ssh_user;    /* for adopt */
	uint64_t days;
	uint64_t timeout_factor;        /* --timeout-factor */
	uint64_t listen, weight, max_fails;
	int64_t fail_timeout_ms, connect_timeout_ms, timeout_ms;
};

/* The values of --service.  The first one selects all certificates. */
extern const char *const settings_services[];
/* The two values that select a key instead of certificates. */
#define SETTINGS_TOKENS "tokens"
#define SETTINGS_SECRETS "secrets"

/* Print `e` to standard error and return its exit code. */
int provision_fail(const struct err *e);

#endif
