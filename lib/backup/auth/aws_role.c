/* aws_role.c - get temporary credentials from STS or the instance metadata
 * service. */
#include "backup/auth/aws_role.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "util/base/env.h"
#include "util/base/str.h"
#include "util/files/file.h"
#include "util/formats/json.h"
#include "util/net/http.h"
#include "util/net/url.h"
#include "util/net/xml.h"

#define IMDS_URL "http://169.254.169.254"
#define ROLES "/latest/meta-data/iam/security-credentials/"

enum { URL_SIZE = 1200, TOKEN_SIZE = 4096 };

static int write_keys(struct buf *out, const char *access, const char *secret,
                      const char *token, struct err *e)
{
	buf_printf(out, "[default]\naws_access_key_id=%s\n"
	           "aws_secret_access_key=%s\naws_session_token=%s\n", access,
	           secret, token);
	return buf_check(out, e);
}

/* ---- web identity ---- */

struct sts_result {
	char access[200], secret[200], token[TOKEN_SIZE];
	char code[100], message[500];   /* from an error response */
};

static int read_result(const struct buf *response, struct sts_result *g,
                       struct err *e)
{
#define GIVEN "AssumeRoleWithWebIdentityResult/Credentials/"
	struct xml_field fields[] = {
		{ GIVEN "AccessKeyId", g->access, sizeof(g->access) },
		{ GIVEN "SecretAccessKey", g->secret, sizeof(g->secret) },
		{ GIVEN "SessionToken", g->token, sizeof(g->token) },
		{ "Error/Code", g->code, sizeof(g->code) },
		{ "Error/Message", g->message, sizeof(g->message) },
		{ .path = NULL },
	};

	return xml_read_fields(response->data == NULL ? "" : response->data,
	                       response->len, fields, e);
}

/* Build the STS URL. Object stores other than AWS provide STS themselves. */
static void set_sts_url(const struct aws_role_sts *at, char out[URL_SIZE])
{
	const char *own = env_get("AWS_ENDPOINT_URL_STS");

	if (own == NULL && at->endpoint != NULL &&
	    !str_has_suffix(at->endpoint, ".amazonaws.com"))
		own = at->endpoint;
	if (own == NULL)
		(void)snprintf(out, URL_SIZE, "https://sts.%.60s%s"
		               "amazonaws.com/",
		               at->region == NULL ? "" : at->region,
		               at->region == NULL ? "" : ".");
	else
		(void)snprintf(out, URL_SIZE, "%s%s%s",
		               strstr(own, "://") == NULL ? "https://" : "",
		               own, str_has_suffix(own, "/") ? "" : "/");
}

static int set_form(struct buf *out, const char *role, const char *file,
                    struct err *e)
{
	const char *name = env_get("AWS_ROLE_SESSION_NAME");
	struct buf token = BUF_INIT(BUF_MAX_TEXT);
	int rc = file_read(file, &token, e);

	buf_puts(out, "Action=AssumeRoleWithWebIdentity&Version=2011-06-15"
	              "&DurationSeconds=3600&RoleArn=");
	url_escape(out, role, "");
	buf_puts(out, "&RoleSessionName=");
	url_escape(out, name == NULL ? "lifeboat" : name, "");
	buf_puts(out, "&WebIdentityToken=");
	if (rc == 0 && token.data != NULL) {
		token.data[strcspn(token.data, "\r\n")] = '\0';
		url_escape(out, token.data, "");
	}
	file_wipe(&token);
	return rc < 0 ? -1 : buf_check(out, e);
}

static int exchange(struct http *http, const char *url, const struct buf *form,
                    const volatile sig_atomic_t *stop, struct sts_result *out,
                    struct err *e)
{
	static const char *const headers[] = {
		"Content-Type: application/x-www-form-urlencoded", NULL,
	};
	AUTO(file_wipe) struct buf response = BUF_INIT(BUF_MAX_TEXT);
	struct http_call c = {
		.method = "POST", .url = url, .headers = headers,
		.version = HTTP_1, .body = form->data, .body_len = form->len,
		.on_data = buf_collect, .arg = &response, .total_ms = 30000,
	};

	if (http_run(http, &c, stop, e) < 0 ||
	    read_result(&response, out, e) < 0)
		return -1;
	if (c.status == 200 && out->secret[0] != '\0')
		return 0;
	(void)err_set(e, ERR_USAGE, "%s returned no credentials for "
	              "the web identity token: %d %s %s",
	              url, c.status, out->code, out->message);
	return err_hint(e,
	                "check AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN");
}

int aws_role_for_token(struct buf *out, const struct aws_role_sts *at,
                       struct err *e)
{
	const char *file = env_get("AWS_WEB_IDENTITY_TOKEN_FILE");
	const char *role = env_get("AWS_ROLE_ARN");
	const struct http_options o = { .ca_file = at->ca_file };
	struct buf form = BUF_INIT(BUF_MAX_TEXT);
	struct sts_result g = { .access = "" };
	struct http *http;
	char url[URL_SIZE];
	int rc;

	if (file == NULL || role == NULL)
		return 0;
	set_sts_url(at, url);
	http = proxy_new_client(&at->proxy, url, o, e);
	rc = http == NULL ? -1 : set_form(&form, role, file, e);
	if (rc == 0)
		rc = exchange(http, url, &form, at->stop, &g, e);
	if (rc == 0)
		rc = write_keys(out, g.access, g.secret, g.token, e);
	http_free(http);
	file_wipe(&form);
	explicit_bzero(&g, sizeof(g));
	return rc < 0 ? -1 : 1;
}

/* ---- instance metadata ---- */

struct imds {
	struct http *http;
	const char *at;                 /* base URL of the service */
	char header[300];               /* IMDSv2 token or token TTL */
	const volatile sig_atomic_t *stop;
};

static int request(const struct imds *m, const char *method,
                   const char *path, struct buf *out, struct err *e)
{
	const char *const headers[] = { m->header, NULL };
	char url[URL_SIZE];
	struct http_call c = {
		.method = method, .url = url, .headers = headers,
		.version = HTTP_1, .on_data = buf_collect, .arg = out,
		.connect_ms = 2000, .total_ms = 5000,
	};

	(void)snprintf(url, sizeof(url), "%s%s", m->at, path);
	if (http_run(m->http, &c, m->stop, e) < 0)
		return err_wrap(e, "cannot get credentials from the instance "
		                "metadata service");
	if (c.status == 404)
		return err_set(e, ERR_USAGE, "no S3 credentials: this instance "
		               "has no IAM role");
	if (c.status != 200 || out->len == 0)
		return err_set(e, ERR_REMOTE, "%s returned HTTP %d",
		               url, c.status);
	return 0;
}

static int read_keys(struct buf *response, struct buf *out, struct err *e)
{
	const char *access, *secret, *token;
	AUTO_JSON struct json *j = NULL;

	/* Callers would take ERR_CORRUPT for damage to the requested file. */
	if (json_parse_buf(&j, response, e) < 0 ||
	    json_get_str(j, "AccessKeyId", &access, e) < 0 ||
	    json_get_str(j, "SecretAccessKey", &secret, e) < 0 ||
	    json_get_str(j, "Token", &token, e) < 0)
		return err_reclassify(e, ERR_REMOTE);
	return write_keys(out, access, secret, token, e);
}

static int fetch_keys(struct imds *m, struct buf *response, struct buf *out,
                      struct err *e)
{
	char path[URL_SIZE / 2];

	(void)snprintf(m->header, sizeof(m->header),
	               "X-aws-ec2-metadata-token-ttl-seconds: 300");
	if (request(m, "PUT", "/latest/api/token", response, e) < 0)
		return -1;
	(void)snprintf(m->header, sizeof(m->header),
	               "X-aws-ec2-metadata-token: %.200s", response->data);
	buf_clear(response);
	if (request(m, "GET", ROLES, response, e) < 0)
		return -1;
	(void)snprintf(path, sizeof(path), ROLES "%.*s",
	               (int)strcspn(response->data, "\r\n"), response->data);
	buf_clear(response);
	return request(m, "GET", path, response, e) < 0 ? -1
	       : read_keys(response, out, e);
}

int aws_role_of_machine(struct buf *out, const volatile sig_atomic_t *stop,
                        struct err *e)
{
	const char *at = env_get("AWS_EC2_METADATA_SERVICE_ENDPOINT");
	const char *off = env_get("AWS_EC2_METADATA_DISABLED");
	const struct http_options o = { .name = NULL };
	struct imds m = { .at = at == NULL ? IMDS_URL : at, .stop = stop };
	struct buf response = BUF_INIT(BUF_MAX_TEXT);
	int rc;

	if (off != NULL && strcasecmp(off, "true") == 0)
		return err_set(e, ERR_USAGE, "cannot use the instance role: "
		               "AWS_EC2_METADATA_DISABLED is set");
	m.http = http_new(&o, e);
	rc = m.http == NULL ? -1 : fetch_keys(&m, &response, out, e);
	http_free(m.http);
	file_wipe(&response);
	explicit_bzero(m.header, sizeof(m.header));
	return rc;
}
