/* s3_flags.h - the S3 options of RKE's snapshot commands, which override
 * s3backupconfig in cluster.yml. */
#ifndef PLAN_S3_FLAGS_H
#define PLAN_S3_FLAGS_H

#include "cluster/config/object_store.h"
#include "util/cli/cli.h"

/* One string per s3backupconfig key; NULL if the option was not given. */
struct s3_flags {
#define X(name) char *name;
	OBJECT_STORE_TEXTS(X)
#undef X
	bool on;
};

#define S3_FLAGS_OTHERWISE "without a cluster.yml, give an s3:// URL, and " \
	"set AWS_ENDPOINT_URL, AWS_CA_BUNDLE, AWS_REGION and " \
	"AWS_SHARED_CREDENTIALS_FILE as needed"

/* Rows for a schema; `at` is the offset of the struct. */
#define S3_FLAGS_ROW(flag, kind, at, field, value, text) \
	{ .name = flag, .type = kind, .arg = value, .help = text, \
	  .otherwise = S3_FLAGS_OTHERWISE, \
	  .offset = (at) + offsetof(struct s3_flags, field) }
#define S3_FLAGS(at) \
	S3_FLAGS_ROW("s3", CLI_FLAG, at, on, NULL, "fail unless an S3 bucket " \
		"is configured, by options or by s3backupconfig in " \
		"cluster.yml"), \
	S3_FLAGS_ROW("s3-endpoint", CLI_TEXT, at, endpoint, "HOST", \
		"host and port of the S3 service; like the other S3 options, " \
		"it overrides s3backupconfig"), \
	S3_FLAGS_ROW("s3-endpoint-ca", CLI_PATH, at, custom_ca, "FILE", \
		"CA certificate for verifying the S3 service"), \
	S3_FLAGS_ROW("bucket-name", CLI_TEXT, at, bucket_name, "NAME", \
		"name of the S3 bucket"), \
	S3_FLAGS_ROW("region", CLI_TEXT, at, region, "NAME", \
		"region of the S3 bucket"), \
	S3_FLAGS_ROW("folder", CLI_TEXT, at, folder, "PREFIX", \
		"key prefix in the S3 bucket"), \
	S3_FLAGS_ROW("access-key", CLI_TEXT, at, access_key, "KEY", \
		"access key for S3"), \
	S3_FLAGS_ROW("secret-key", CLI_SECRET, at, secret_key, "KEY", \
		"secret key for S3; s3backupconfig is safer than the command " \
		"line")
#define S3_FLAGS_IDS "s3 s3-endpoint s3-endpoint-ca bucket-name region " \
	"folder access-key secret-key "

/* Override the S3 settings of `c` with the options that were given. */
int s3_flags_apply(const struct s3_flags *f, struct config *c,
                   struct err *e) MUST_USE;

#endif
