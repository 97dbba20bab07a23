/* destination.c - the keys of a backup destination, and how to open one. */
#include "backup/source/destination.h"

#include "backup/retention/retention_options.h"
#include "backup/store/store_url.h"
#include "util/base/str.h"
#include "util/cli/cli_value.h"
#include "util/cli/cli_yaml.h"

/* In the order of enum s3_style. */
static const char *const addressings[] = { "auto", "path", "host", NULL };

#define OF(field) offsetof(struct destination, field)

enum { URL, NAME };

const struct cli_opt destination_options[] = {
	[URL] =
	{ .name = "url", .similar = "path dir address uri bucket",
	  .type = CLI_PATH, .offset = OF(at), .yaml = "url", .yaml_alias = "at",
	  .help = "a directory such as an NFS mount, "
	  "ssh://user@host:port/path, s3://bucket/prefix or "
	  "azure://container/prefix" },
	[NAME] =
	{ .name = "name", .type = CLI_TEXT, .offset = OF(name), .yaml = "name",
	  .help = "name for logs, metrics and --destination; the default is "
	  "the URL" },
	{ .name = "endpoint", .type = CLI_TEXT, .offset = OF(endpoint),
	  .yaml = "endpoint",
	  .help = "host and port of an S3 service other than Amazon's, or of "
	  "another Azure cloud; prefix it with http:// to connect without "
	  "TLS" },
	{ .name = "region", .type = CLI_TEXT, .offset = OF(region),
	  .yaml = "region",
	  .help = "region of the S3 bucket" },
	{ .name = "account", .similar = "storage_account account_name",
	  .type = CLI_TEXT, .offset = OF(account), .yaml = "account",
	  .help = "name of the Azure storage account" },
	{ .name = "ca", .similar = "cacert ca_file", .type = CLI_PATH,
	  .offset = OF(ca), .yaml = "ca",
	  .help = "CA certificate for verifying the object store, instead of "
	  "the system's CAs" },
	{ .name = "credentials-file",
	  .similar = "credentials access_key secret_key", .type = CLI_PATH,
	  .offset = OF(keys), .yaml = "credentials_file", .yaml_alias = "keys",
	  .help = "file with the S3 credentials, in the format of "
	  "~/.aws/credentials, or with AZURE_STORAGE_SAS_TOKEN=... or "
	  "AZURE_STORAGE_KEY=...; readable only by its owner" },
	{ .name = "machine-role", .type = CLI_FLAG, .offset = OF(machine_role),
	  .yaml = "machine_role",
	  .help = "use the IAM role or Azure managed identity of this cloud "
	  "instance" },
	{ .name = "proxy", .similar = "https_proxy http_proxy",
	  .type = CLI_TEXT, .offset = OF(proxy), .yaml = "proxy",
	  .help = "reach the object store through this proxy, such as "
	  "http://[USER@]HOST:PORT; 'off' ignores HTTPS_PROXY too" },
	{ .name = "proxy-password-file", .type = CLI_PATH,
	  .offset = OF(proxy_password_file), .yaml = "proxy_password_file",
	  .help = "file with the proxy user's password, readable only by its "
	  "owner" },
	{ .name = "addressing", .type = CLI_CHOICE, .offset = OF(addressing),
	  .dflt = "auto", .yaml = "addressing", .choices = addressings,
	  .help = "whether S3 requests name the bucket in the path or in "
	  "the host name" },
	{ .name = "sse", .similar = "server_side_encryption encryption",
	  .type = CLI_TEXT, .offset = OF(sse), .yaml = "sse",
	  .help = "ask S3 to encrypt new objects: AES256 (SSE-S3) or aws:kms "
	  "(SSE-KMS)" },
	{ .name = "sse-kms-key-id", .similar = "kms_key kms_key_id",
	  .type = CLI_TEXT, .offset = OF(sse_kms_key_id),
	  .yaml = "sse_kms_key_id",
	  .help = "ID, alias or ARN of the key for aws:kms; the default is "
	  "the service's own key" },
	{ .name = "append-only", .type = CLI_FLAG, .offset = OF(append_only),
	  .yaml = "append_only",
	  .help = "never delete anything from this destination" },
	{ .name = "changes-every", .type = CLI_SPAN, .offset = OF(changes_ms),
	  .dflt = "0", .yaml = "changes_every", .max = 3600000,
	  .help = "upload interval for the change log; 0 means every 10s "
	  "for S3 and Azure, and immediately for other destinations" },
	{ .name = "snapshots-only", .type = CLI_FLAG,
	  .offset = OF(snapshots_only), .yaml = "snapshots_only",
	  .help = "do not upload the change log to this destination" },
#define X(type, field, key, option, dflt, help, name) \
	RETENTION_OPTION(type, key, OF(keep.field), NULL, key, help)
	RETENTION_RULES(X)
#undef X
	RETENTION_AT_LEAST("at-least", OF(keep.at_least)),
	{ .name = NULL },
};

const char *destination_name(const struct destination *p)
{
	return p->name != NULL ? p->name : p->at;
}

struct proxy destination_proxy(const struct destination *p)
{
	return (struct proxy){
		.url = p->proxy, .password_file = p->proxy_password_file,
	};
}

static struct login_options overrides;

void destination_override(const struct login_options *o)
{
	overrides = *o;
}

static const char *either(const char *option, const char *key)
{
	return option != NULL ? option : key;
}

struct login_options destination_login(const struct destination *p)
{
	return (struct login_options){
		.azure = store_url_is_azure(p->at), .account = p->account,
		.endpoint = either(overrides.endpoint, p->endpoint),
		.region = either(overrides.region, p->region),
		.ca_file = either(overrides.ca_file, p->ca),
		.file = either(overrides.file, p->keys),
		.proxy = destination_proxy(p),
		.machine = p->machine_role, .uses_profile = p->uses_profile,
		.config = p->config,
	};
}

int destination_check(const struct destination *p, struct err *e)
{
	const struct s3_sse sse = { p->sse, p->sse_kms_key_id };
	const struct proxy proxy = destination_proxy(p);

	if (store_url_check(p->at, e) < 0 || s3_sse_check(&sse, e) < 0)
		return -1;
	if (p->endpoint != NULL && strchr(p->endpoint, '?') != NULL)
		return err_set(e, ERR_USAGE, "'endpoint' must not contain '?'");
	if (p->sse != NULL && !str_has_prefix(p->at, "s3://"))
		return err_set(e, ERR_USAGE, "'sse' applies only to S3; set "
		               "'recipients' to encrypt other copies");
	if (p->proxy != NULL && !store_url_is_bucket(p->at))
		return err_set(e, ERR_USAGE, "'proxy' applies only to object "
		               "stores; for SFTP, use ssh's ProxyJump");
	return proxy_check(&proxy, e);
}

int destination_open(struct store **out, const struct destination *p,
                     const char *notes, const volatile sig_atomic_t *stop,
                     struct err *e)
{
	const struct store_url a = {
		.at = p->at, .login = destination_login(p),
		.versions_at_ms = p->versions_at_ms,
		.style = (enum s3_style)p->addressing, .notes = notes,
		.sse = { p->sse, p->sse_kms_key_id },
	};

	return store_url_open(out, &a, stop, e);
}

static size_t trimmed_length(const char *url)
{
	size_t len = strlen(url);

	while (len > 1 && url[len - 1] == '/')
		len--;
	return len;
}

int destination_compare_urls(const char *a, const char *b)
{
	size_t len = trimmed_length(a);

	return len != trimmed_length(b) || strncmp(a, b, len) != 0;
}

int destination_refuse_shared_url(const char *url, struct err *e)
{
	(void)err_set(e, ERR_USAGE, "several destinations have the URL "
	              "'%.200s'", url);
	return err_hint(e, "select one by its 'name' in the configuration");
}

static int find(struct destination *out, const char *path,
                const struct cli_yaml_match *m, struct err *e)
{
	static const struct cli_table table = {
		.key = DESTINATION_KEY, .alias = DESTINATION_KEY_ALIAS,
		.opts = destination_options, .size = sizeof(struct destination),
	};

	(void)memset(out, 0, sizeof(*out));
	out->config = path;
	return cli_yaml_find_row(&table, path, m, out, e);
}

int destination_find(struct destination *out, const char *path,
                     const char *name, struct err *e)
{
	const struct cli_yaml_match m = {
		&destination_options[NAME], name, strcmp,
	};
	int count = find(out, path, &m, e);

	return count > 1 ? 1 : count;
}

int destination_find_url(struct destination *out, const char *path,
                         const char *url, struct err *e)
{
	const struct cli_yaml_match m = {
		&destination_options[URL], url, destination_compare_urls,
	};
	int count = find(out, path, &m, e);

	return count > 1 ? destination_refuse_shared_url(url, e) : count;
}

void destination_clear(struct destination *p)
{
	cli_value_clear_all(destination_options, p);
}
