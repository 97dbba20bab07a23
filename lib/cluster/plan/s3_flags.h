/* s3_flags.h - the S3 options of RKE's snapshot commands, which override
 * s3backupconfig in cluster.yml. */
#pragma once

#include "cluster/config/object_store.h"
#include "util/cli/cli.h"

/* One string per s3backupconfig key; NULL if the option was not given. */
struct s3_flags {
#define X(name) char *name;
	OBJECT_STORE_TEXTS(X)
#undef X
	bool on;
};
extern const struct cli_group s3_flags_group;

/* Override the S3 settings of `c` with the options that were given. */
int s3_flags_apply(const struct s3_flags *f, struct config *c,
                   struct err *e) MUST_USE;
