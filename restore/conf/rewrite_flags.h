/* rewrite_flags.h - the options of `restore data-dir` and `snapshot export`. */
#pragma once

#include "backup/datadir/pitr.h"
#include "cluster/backups/backup_flags.h"

struct rewrite_flags {
	struct backup_flags backups;
	struct pitr target;
	char *safe_revision, *encryption_config;
	uint64_t bump_revision;
	bool mark_compacted, compact, clear_alarms, skip_hash_check;
	bool accept_missing_keys, json, quiet;
};
extern const struct cli_group rewrite_flags_group;
