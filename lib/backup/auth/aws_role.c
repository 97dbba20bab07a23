/* aws_role.c - get temporary credentials from STS or the instance metadata
 * service. */
#include "backup/auth/aws_role.h"

#include "util/base/clock.h"
#include "util/base/env.h"
#include "util/base/str.h"
#include "util/files/file.h"
#include "util/net/url.h"
#include "util/net/xml.h"

#define ROLES "/latest/meta-data/iam/security-credentials/"

enum { URL_SIZE = 1200, TOKEN_SIZE = 4096 };

static const struct {
	const char *region, *domain;
} partitions[] = {
	{ "", ".amazonaws.com" },
	{ "cn-", ".amazonaws.com.cn" }, { "eusc-", ".amazonaws.eu" },
	{ "us-iso-", ".c2s.ic.gov" }, { "us-isob-", ".sc2s.sgov.gov" },
	{ "eu-isoe-", ".cloud.adc-e.uk" }, { "us-isof-", ".csp.hci.ic.gov" },
};

const char *aws_role_domain(const char *region)
{
	size_t i = COUNT(partitions) - 1;

	while (i > 0 && !str_has_prefix(region, partitions[i].region))
		i--;
	return partitions[i].domain;
}

bool aws_role_is_amazon(const char *endpoint)
{
	for (size_t i = 0; i < COUNT(partitions); i++)
		if (str_has_suffix(endpoint, partitions[i].domain))
			return true;
	return false;
}

static int set_keys(struct login *l, const struct s3_keys *keys,
                    const char *expiry, struct err *e)
{
	int64_t ns = 0;

	if (expiry[0] != '\0' && clock_parse(expiry, &ns, e) < 0)
		return err_wrap(e, "Expiration");
	return login_set(l, keys, ns / CLOCK_NS, e);
}

int aws_role_read(struct login *l, const struct json *j, const char *token,
                  struct err *e)
{
	const struct s3_keys keys = {
		.access = json_text_at(j, "AccessKeyId"),
		.secret = json_text_at(j, "SecretAccessKey"),
		.token = json_text_at(j, token),
	};

	return set_keys(l, &keys, json_text_at(j, "Expiration"), e);
}

struct sts_result {
	char access[200], secret[200], token[TOKEN_SIZE], expiry[64];
	char code[100], message[500];   /* from an error response */
};

/* Build the STS URL. Object stores other than AWS provide STS themselves. */
static void set_sts_url(const struct login_options *at, char out[URL_SIZE])
{
	const char *own = env_get("AWS_ENDPOINT_URL_STS");
	const char *region = at->region == NULL ? "" : at->region;

	if (own == NULL && at->endpoint != NULL &&
	    !aws_role_is_amazon(at->endpoint))
		own = at->endpoint;
	if (own == NULL)
		(void)snprintf(out, URL_SIZE, "https://sts%s%.60s%s/",
		               region[0] == '\0' ? "" : ".", region,
		               aws_role_domain(region));
	else
		(void)snprintf(out, URL_SIZE, "%s%s%s",
		               strstr(own, "://") == NULL ? "https://" : "",
		               own, str_has_suffix(own, "/") ? "" : "/");
}

static int set_form(struct buf *out, struct err *e)
{
	const char *name = env_get("AWS_ROLE_SESSION_NAME");
	AUTO(file_wipe) struct buf token = BUF_INIT(BUF_MAX_TEXT);

	if (file_read(getenv("AWS_WEB_IDENTITY_TOKEN_FILE"), &token, e) < 0)
		return -1;
	token.data[strcspn(token.data, "\r\n")] = '\0';
	buf_puts(out, "Action=AssumeRoleWithWebIdentity&Version=2011-06-15"
	              "&DurationSeconds=3600&RoleArn=");
	url_escape(out, getenv("AWS_ROLE_ARN"), "");
	buf_puts(out, "&RoleSessionName=");
	url_escape(out, name == NULL ? "lifeboat" : name, "");
	buf_puts(out, "&WebIdentityToken=");
	url_escape(out, token.data, "");
	return buf_check(out, e);
}

static int exchange(struct login *l, const char *url, const struct buf *form,
                    struct sts_result *out, struct err *e)
{
#define GIVEN "AssumeRoleWithWebIdentityResult/Credentials/"
	struct xml_field fields[] = {
		{ GIVEN "AccessKeyId", out->access, sizeof(out->access) },
		{ GIVEN "SecretAccessKey", out->secret, sizeof(out->secret) },
		{ GIVEN "SessionToken", out->token, sizeof(out->token) },
		{ GIVEN "Expiration", out->expiry, sizeof(out->expiry) },
		{ "Error/Code", out->code, sizeof(out->code) },
		{ "Error/Message", out->message, sizeof(out->message) },
		{ .path = NULL },
	};
	static const char *const headers[] = {
		"Content-Type: application/x-www-form-urlencoded", NULL,
	};
	AUTO(file_wipe) struct buf response = BUF_INIT(BUF_MAX_TEXT);
	struct http_call c = {
		.method = "POST", .url = url, .headers = headers,
		.version = HTTP_1, .body = form->data, .body_len = form->len,
		.on_data = buf_collect, .arg = &response, .total_ms = 30000,
	};

	if (http_run(l->sts, &c, l->o.stop, e) < 0 ||
	    xml_read_fields(response.data, response.len, fields, e) < 0)
		return -1;
	if (c.status == 200 && out->secret[0] != '\0')
		return 0;
	(void)err_set(e, ERR_USAGE, "%s returned no credentials for "
	              "the web identity token: %d %s %s",
	              url, c.status, out->code, out->message);
	return err_hint(e,
	                "check AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN");
}

int aws_role_for_token(struct login *l, struct err *e)
{
	const struct http_options o = { .ca_file = l->o.ca_file };
	AUTO(file_wipe) struct buf form = BUF_INIT(BUF_MAX_TEXT);
	struct sts_result g = { .access = "" };
	const struct s3_keys keys = {
		.access = g.access, .secret = g.secret, .token = g.token,
	};
	char url[URL_SIZE];
	int rc;

	set_sts_url(&l->o, url);
	if (l->sts == NULL)
		l->sts = proxy_new_client(&l->o.proxy, url, o, e);
	if (l->sts == NULL || set_form(&form, e) < 0)
		return -1;
	rc = exchange(l, url, &form, &g, e);
	if (rc == 0)
		rc = set_keys(l, &keys, g.expiry, e);
	explicit_bzero(&g, sizeof(g));
	return rc;
}

static int request(const struct login *l, const char *method, const char *path,
                   const char *header, struct buf *out, struct err *e)
{
	const char *at = env_get("AWS_EC2_METADATA_SERVICE_ENDPOINT");
	char url[URL_SIZE];
	int status;

	(void)snprintf(url, sizeof(url), "%s%s",
	               at == NULL ? LOGIN_METADATA : at, path);
	status = login_ask_metadata(l, method, url, header, out, e);
	if (status < 0)
		return -1;
	if (status == 404)
		return err_set(e, ERR_USAGE, "this instance has no IAM role");
	if (status != 200 || out->len == 0)
		return err_set(e, ERR_REMOTE, "%s returned HTTP %d", url,
		               status);
	return 0;
}

int aws_role_of_machine(struct login *l, struct err *e)
{
	const char *off = env_get("AWS_EC2_METADATA_DISABLED");
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	AUTO(file_wipe) struct buf header = BUF_INIT(BUF_MAX_LINE);
	AUTO_JSON struct json *j = NULL;
	char path[URL_SIZE / 2];

	if (off != NULL && strcasecmp(off, "true") == 0)
		return err_set(e, ERR_USAGE,
		               "AWS_EC2_METADATA_DISABLED is set");
	if (request(l, "PUT", "/latest/api/token",
	            "X-aws-ec2-metadata-token-ttl-seconds: 300", &text, e) < 0)
		return -1;
	buf_printf(&header, "X-aws-ec2-metadata-token: %.200s", text.data);
	if (buf_check(&header, e) < 0 ||
	    request(l, "GET", ROLES, header.data, &text, e) < 0)
		return -1;
	(void)snprintf(path, sizeof(path), ROLES "%.*s",
	               (int)strcspn(text.data, "\r\n"), text.data);
	if (request(l, "GET", path, header.data, &text, e) < 0)
		return -1;
	if (json_parse_buf(&j, &text, e) < 0 ||
	    aws_role_read(l, j, "Token", e) < 0)
		return err_reclassify(e, ERR_REMOTE);
	return 0;
}
