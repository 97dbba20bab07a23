/* query_flags.h - the options that select and read the objects of a backup. */
#pragma once

#include "backup/datadir/pitr.h"
#include "cluster/backups/backup_flags.h"
#include "restore/conf/print_notice.h"

struct query_flags {
	const struct cli *cli;
	struct backup_flags backups;
	struct pitr target;
	char *space;                    /* namespace */
	char *labels;                   /* a label selector */
	char *etcd_prefix, *encryption_config, *token_file;
	bool all_namespaces, show_secrets, json;
	bool has_several_spaces;        /* set by query_each_run() */
};
extern const struct cli_group query_flags_group;

/* Rows for fields that commands have outside this group. */
#define QUERY_FLAGS_FOR_VERSION(owner) \
	.name = "for-version", CLI_FIELD(owner, for_version), .arg = "X.Y", \
	.help = "convert objects to the API versions that this Kubernetes " \
	"version serves; the default is the version that the cluster's nodes " \
	"report"
#define QUERY_FLAGS_ETCD_PREFIX(owner) \
	.name = "etcd-prefix", CLI_FIELD(owner, etcd_prefix), .arg = "PREFIX", \
	.topic = CLI_SOURCE, \
	.help = "if several Kubernetes clusters share the etcd, read the one " \
	"whose API server has this --etcd-prefix"
#define QUERY_FLAGS_TOKEN_FILE(owner) \
	.name = "token-file", CLI_PATH_FIELD(owner, token_file), \
	.arg = "FILE", .topic = CLI_KEYS, \
	.help = "the server token of k3s or RKE2, which must match the " \
	"snapshot; it unlocks the snapshot's own keys for Secrets"

/* Return the selected namespace, or NULL for all namespaces. */
static inline const char *query_flags_namespace(const struct query_flags *s)
{
	return s->all_namespaces ? NULL : s->space;
}

static inline bool query_flags_has_pitr(const struct query_flags *s)
{
	return s->target.at != NULL || s->target.revision != 0 ||
	       s->target.timeline != NULL;
}
