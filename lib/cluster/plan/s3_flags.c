/* s3_flags.c - the S3 options of RKE's snapshot commands. */
#include "cluster/plan/s3_flags.h"

#include "cluster/plan/node_files_s3.h"
#include "util/files/file.h"
#include "util/formats/jsonout.h"

static const char otherwise[] =
	"without a cluster.yml, give an s3:// URL, and set AWS_ENDPOINT_URL, "
	"AWS_CA_BUNDLE, AWS_REGION and AWS_SHARED_CREDENTIALS_FILE as needed";

static const struct cli_opt opts[] = {
	{ .name = "s3", CLI_FIELD(s3_flags, on), .otherwise = otherwise,
	  .topic = CLI_BUCKET,
	  .help = "fail unless an S3 bucket is configured, by options or by "
	  "s3backupconfig in cluster.yml" },
	{ .name = "s3-endpoint", CLI_FIELD(s3_flags, endpoint), .arg = "HOST",
	  .otherwise = otherwise, .topic = CLI_BUCKET,
	  .help = "host and port of the S3 service; like the other S3 options, "
	  "it overrides s3backupconfig" },
	{ .name = "s3-endpoint-ca", CLI_PATH_FIELD(s3_flags, custom_ca),
	  .arg = "FILE", .otherwise = otherwise, .topic = CLI_BUCKET,
	  .help = "CA certificate for verifying the S3 service" },
	{ .name = "bucket-name", CLI_FIELD(s3_flags, bucket_name),
	  .arg = "NAME", .otherwise = otherwise, .topic = CLI_BUCKET,
	  .help = "name of the S3 bucket" },
	{ .name = "region", CLI_FIELD(s3_flags, region), .arg = "NAME",
	  .otherwise = otherwise, .topic = CLI_BUCKET,
	  .help = "region of the S3 bucket" },
	{ .name = "folder", CLI_FIELD(s3_flags, folder), .arg = "PREFIX",
	  .otherwise = otherwise, .topic = CLI_BUCKET,
	  .help = "key prefix in the S3 bucket" },
	{ .name = "access-key", CLI_FIELD(s3_flags, access_key), .arg = "KEY",
	  .otherwise = otherwise, .topic = CLI_BUCKET,
	  .help = "access key for S3" },
	{ .name = "secret-key", CLI_SECRET_FIELD(s3_flags, secret_key),
	  .arg = "KEY", .otherwise = otherwise, .topic = CLI_BUCKET,
	  .help = "secret key for S3; s3backupconfig is safer than the command "
	  "line" },
	{ .name = NULL },
};

const struct cli_group s3_flags_group = { .opts = opts };

int s3_flags_apply(const struct s3_flags *f, struct config *c, struct err *e)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	AUTO(buf_close) struct buf ca = BUF_INIT(BUF_MAX_TEXT);
	struct jsonout o = JSONOUT_INIT(&text, 0);
	char address[NODE_FILES_S3_ADDRESS];
	struct s3_flags given = *f;

	/* The option names a file, but the key holds the PEM text itself. */
	if (f->custom_ca != NULL && file_read(f->custom_ca, &ca, e) < 0)
		return -1;
	given.custom_ca = ca.data;
	jsonout_object(&o, NULL);
#define X(name) \
	if (given.name != NULL) \
		jsonout_str(&o, #name, given.name);
	OBJECT_STORE_TEXTS(X)
#undef X
	jsonout_end(&o);
	if (buf_check(&text, e) < 0 ||
	    yaml_parse(&c->store, "options", text.data, text.len, e) < 0)
		return -1;
	node_files_s3_address(c, address);
	if (f->on && address[0] == '\0')
		return err_set(e, ERR_USAGE, "--s3 needs --bucket-name, or "
		               "s3backupconfig in cluster.yml");
	return 0;
}
