/* query_flags.c - the options that select and read the objects of a backup. */
#include "restore/conf/query_flags.h"

static const struct cli_opt opts[] = {
	{ .name = "namespace", CLI_FIELD(query_flags, space), .letter = 'n',
	  .arg = "NAME", .help = "select only objects in this namespace" },
	{ .name = "all-namespaces", CLI_FIELD(query_flags, all_namespaces),
	  .letter = 'A',
	  .help = "select objects in all namespaces, which is the default" },
	{ .name = "selector", CLI_FIELD(query_flags, labels), .letter = 'l',
	  .arg = "LABELS",
	  .help = "select only objects with these labels, such as app=web" },
	{ CLI_GROUP(pitr, query_flags, target) },
	{ BACKUP_FLAGS_ACCEPT_LOSS(query_flags) },
	{ .name = "show-secrets", CLI_FIELD(query_flags, show_secrets),
	  .help = "print the values of Secrets instead of hiding them" },
	{ CLI_JSON(query_flags) },
	{ CLI_GROUP(backup_flags, query_flags, backups) },
	{ QUERY_FLAGS_ETCD_PREFIX(query_flags) },
	{ .name = "encryption-config",
	  CLI_PATH_FIELD(query_flags, encryption_config), .arg = "FILE",
	  .topic = CLI_KEYS,
	  .help = "decrypt Secrets with the keys in this file: the API "
	  "server's EncryptionConfiguration, or the cluster state" },
	{ QUERY_FLAGS_TOKEN_FILE(query_flags) },
	{ .name = NULL },
};

static void finish(struct cli *cli, void *values)
{
	struct query_flags *s = values;

	s->cli = cli;
}

const struct cli_group query_flags_group = { opts, finish };
