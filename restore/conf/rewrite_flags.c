/* rewrite_flags.c - the options of `restore data-dir` and `snapshot export`. */
#include "restore/conf/rewrite_flags.h"

static const struct cli_opt opts[] = {
	{ CLI_GROUP(backup_flags, rewrite_flags, backups) },
	{ CLI_GROUP(pitr, rewrite_flags, target) },
	{ .name = "safe-revision", CLI_FIELD(rewrite_flags, safe_revision),
	  .arg = "TIME",
	  .help = "start above any revision that etcd can have reached by "
	  "TIME, and make watchers list again; TIME is 'now' or, for several "
	  "members, the same output of 'date +%s' on each" },
	{ .name = "bump-revision", CLI_FIELD(rewrite_flags, bump_revision),
	  .dflt = "0", .arg = "N", .max = INT64_MAX / 2,
	  .help = "increase the revision by N, which may be too little after "
	  "an earlier restore; prefer --safe-revision" },
	{ .name = "mark-compacted", CLI_FIELD(rewrite_flags, mark_compacted),
	  .help = "mark the revisions before the bump as compacted, so that "
	  "watchers list again; use with --bump-revision" },
	{ .name = "compact", CLI_FIELD(rewrite_flags, compact),
	  .help = "defragment the database while writing it" },
	{ .name = "clear-alarms", CLI_FIELD(rewrite_flags, clear_alarms),
	  .help = "clear etcd alarms, which would make the cluster refuse "
	  "writes" },
	{ .name = "skip-hash-check", CLI_FIELD(rewrite_flags, skip_hash_check),
	  .alias = "no-digest",
	  .help = "accept a database that has no checksum at its end" },
	{ BACKUP_FLAGS_ACCEPT_LOSS(rewrite_flags) },
	{ .name = "encryption-config",
	  CLI_PATH_FIELD(rewrite_flags, encryption_config), .arg = "FILE",
	  .help = "fail unless the keys in this file decrypt the Secrets: the "
	  "API server's EncryptionConfiguration, or the cluster state" },
	{ .name = "accept-missing-keys",
	  CLI_FIELD(rewrite_flags, accept_missing_keys),
	  .help = "continue even if the API server cannot decrypt some "
	  "objects" },
	{ CLI_JSON(rewrite_flags) },
	{ CLI_QUIET(rewrite_flags) },
	{ .name = NULL },
};

const struct cli_group rewrite_flags_group = { .opts = opts };
