/* kube_client.c - Kubernetes API requests with the user's kubeconfig. */
#include "cluster/kube/kube_client.h"

#include "cluster/kube/kubeconfig_in.h"
#include "util/base/interrupt.h"
#include "util/base/shown.h"
#include "util/base/str.h"
#include "util/base/wait.h"
#include "util/files/file.h"
#include "util/net/http_errors.h"

enum { URL_MAX = 4096 };

struct kube_client_session {
	struct kubeconfig_in config;
	bool borrows_config;
	struct http *http;
	struct buf authorization;       /* the header line; may be empty */
	/* With tls-server-name, `url` has that name instead of `host`. */
	char url[URL_MAX / 2], host[1024], host_header[1040];
	bool has_plugin_cert;
	int64_t renew_at_ns;            /* when the plugin must run again */
	struct err plugin_error;
};

/* ---- connecting ---- */

static const char *path_of(const struct kubeconfig_in_pem *pem)
{
	return pem->path[0] != '\0' ? pem->path : NULL;
}

/* libcurl takes the name for SNI and for verification from the URL. */
static void choose_url(struct kube_client_session *s)
{
	const char *name = s->config.server_name;
	const char *host = s->config.server + strlen("https://");
	const size_t with_port = strcspn(host, "/");
	const size_t len = host[0] == '[' ? strcspn(host, "]") + 1
	                   : strcspn(host, ":/");

	if (name[0] == '\0' || len > with_port) {
		STR_COPY(s->url, s->config.server);
		return;
	}
	str_copy_upto(s->host, sizeof(s->host), host, len);
	(void)snprintf(s->host_header, sizeof(s->host_header), "Host: %.*s",
	               (int)with_port, host);
	(void)snprintf(s->url, sizeof(s->url), strchr(name, ':') != NULL
	               ? "https://[%s]%s" : "https://%s%s", name, host + len);
}

/* Replace all connections, because each keeps the certificate it began with. */
static int use_certificate(struct kube_client_session *s, const char *cert_file,
                           const char *key_file, struct err *e)
{
	const struct kubeconfig_in *k = &s->config;
	char name[HTTP_ERRORS_ORIGIN_MAX];
	const struct http_options o = {
		.ca_file = path_of(&k->ca), .any_server = k->insecure,
		.cert_file = cert_file, .key_file = key_file,
		.connect_host = s->host[0] != '\0' ? s->host : NULL,
		.proxy = k->proxy.data, .name = name,
	};
	struct http *http;

	http_errors_origin(k->server, NULL, name, sizeof(name));
	http = http_new(&o, e);
	if (http == NULL)
		return -1;
	http_free(s->http);
	s->http = http;
	return 0;
}

static int use_token(struct kube_client_session *s, const struct buf *token,
                     struct err *e)
{
	file_wipe(&s->authorization);
	if (token->len > 0)
		buf_printf(&s->authorization, "Authorization: Bearer %s",
		           token->data);
	return buf_check(&s->authorization, e);
}

static bool has_plugin(const struct kube_client_session *s)
{
	return s->config.plugin.argv.count > 0;
}

static int open_session(struct kube_client_session *s, struct err *e)
{
	const struct kubeconfig_in *k = &s->config;

	choose_url(s);
	if (use_certificate(s, path_of(&k->cert), path_of(&k->key), e) < 0)
		return err_wrap(e, "invalid kubeconfig");
	return use_token(s, &k->token, e);
}

int kube_client_open(struct kube_client *c, const char *kubeconfig,
                     const char *context, struct err *e)
{
	struct kube_client_session *s = calloc(1, sizeof(*s));
	const struct kubeconfig_in *k;

	*c = (struct kube_client){ .session = s };
	if (s == NULL)
		return err_nomem(e);
	s->authorization = (struct buf)BUF_INIT(BUF_MAX_TEXT);
	if (kubeconfig_in_read(&s->config, kubeconfig, context, e) < 0)
		return -1;
	k = &s->config;
	STR_COPY(c->context, k->context);
	STR_COPY(c->server, k->server);
	c->insecure = k->insecure;
	c->node_file = k->node_file[0] != '\0' ? k->node_file : NULL;
	return open_session(s, e);
}

int kube_client_set_server(struct kube_client *c, const char *url,
                           struct err *e)
{
	STR_COPY(c->server, url);
	STR_COPY(c->session->config.server, url);
	return open_session(c->session, e);
}

int kube_client_open_second(struct kube_client *out,
                            const struct kube_client *c, struct err *e)
{
	struct kube_client_session *s;

	*out = *c;
	out->session = NULL;
	if (has_plugin(c->session))
		return 0;
	s = out->session = calloc(1, sizeof(*s));
	if (s == NULL)
		return err_nomem(e);
	s->config = c->session->config;
	s->borrows_config = true;
	s->authorization = (struct buf)BUF_INIT(BUF_MAX_TEXT);
	return open_session(s, e);
}

void kube_client_close(struct kube_client *c)
{
	struct kube_client_session *s = c->session;

	if (s == NULL)
		return;
	http_free(s->http);
	file_wipe(&s->authorization);
	if (!s->borrows_config)
		kubeconfig_in_close(&s->config);
	free(s);
	c->session = NULL;
	c->node_file = NULL;
}

/* ---- exec credential plugins ---- */

static int run_plugin(struct kube_client_session *s, struct err *e)
{
	struct exec_plugin_credentials got;
	int rc = exec_plugin_run(&s->config.plugin, &got, e);
	const bool has_cert = got.cert.fd >= 0;

	if (rc == 0 && (has_cert || s->has_plugin_cert) &&
	    use_certificate(s, got.cert.path, got.key.path, e) < 0)
		rc = err_wrap(e, "cannot use the client certificate from the "
		              "exec credential plugin");
	if (rc == 0)
		rc = use_token(s, &got.token, e);
	if (rc == 0) {
		s->has_plugin_cert = has_cert;
		s->renew_at_ns = got.expires_ns;
	}
	exec_plugin_forget(&got);
	return rc;
}

/* A failure is final, so that a login is not attempted for every object. */
static int renew(struct kube_client_session *s, struct kube_client_call *call,
                 struct err *e)
{
	if (s->plugin_error.kind == ERR_NONE &&
	    run_plugin(s, &s->plugin_error) == 0)
		return 0;
	s->renew_at_ns = 0;
	call->status = 0;
	call->reason[0] = '\0';
	return err_copy(e, &s->plugin_error);
}

/* ---- requests ---- */

struct response {
	struct buf body;
	struct buf *warnings;
};

static int on_data(void *arg, const void *data, size_t len, struct err *e)
{
	struct response *r = arg;

	return buf_collect(&r->body, data, len, e);
}

/* A warning has the form: 299 - "text with \"escapes\"" */
static void on_header(void *arg, const char *name, const char *value)
{
	struct response *r = arg;
	const char *at = strchr(value, '"');

	if (r->warnings == NULL || strcmp(name, "warning") != 0 || at == NULL)
		return;
	buf_puts(r->warnings, "the API server warns: ");
	for (at++; *at != '\0' && *at != '"'; at++) {
		at += at[0] == '\\' && at[1] != '\0';
		buf_append(r->warnings, at, 1);
	}
	buf_puts(r->warnings, "\n");
}

static int parse(const struct buf *body, struct json **out, struct err *e)
{
	return json_parse_stored(out, body->len > 0 ? body->data : "",
	                         body->len, body->max, e);
}

static int fail(const struct kube_client *c, struct kube_client_call *call,
                const struct buf *body, struct err *e)
{
	struct err ignored = ERR_INIT;
	enum err_kind kind = ERR_REFUSED;
	AUTO_JSON struct json *status = NULL;
	const char *message, *reason;

	/* The error of a proxy is not a Status object, and often not JSON. */
	(void)!parse(body, &status, &ignored);
	message = json_text_at(status, "message");
	reason = json_text_at(status, "reason");
	str_copy_upto(call->reason, sizeof(call->reason), reason,
	              strlen(reason));
	STR_COPY(call->explanation, message);
	if (call->status == 404)
		kind = ERR_MISSING;
	else if (call->status == 429 || call->status >= 500)
		kind = ERR_REMOTE;
	if (call->status == 401)
		(void)err_set(e, kind, "%.200s rejected the credentials of the "
		              "kubeconfig; they may have expired, or belong to "
		              "another cluster", c->server);
	else if (message[0] != '\0')
		(void)err_set(e, kind, "%.450s", SHOWN_NAME(message));
	else
		(void)err_set(e, kind, "%.200s returned HTTP %d", c->server,
		              call->status);
	if (kind == ERR_REFUSED)
		e->cause = http_errors_cause(call->status);
	if (strstr(message, "does not support dry run") != NULL)
		e->detail = ERR_DETAIL_NO_DRY_RUN;
	return err_about(e, call->path);
}

static int send_once(struct kube_client *c, struct kube_client_call *call,
                     struct err *e)
{
	struct response r = {
		BUF_INIT(call->max_bytes > 0 ? call->max_bytes : BUF_MAX_STATE),
		call->warnings,
	};
	const struct kube_client_session *s = c->session;
	char url[URL_MAX];
	const char *headers[5] = {
		call->header != NULL ? call->header
		: "Content-Type: application/json",
		/* The API server records it as the field manager. */
		"User-Agent: lifeboat",
	};
	size_t count = 2;
	struct http_call request = {
		.method = call->method, .url = url, .headers = headers,
		.body = call->body,
		.body_len = call->body != NULL ? strlen(call->body) : 0,
		.on_header = on_header, .on_data = on_data, .arg = &r,
		.idle_ms = wait_ms(WAIT_API_CHANGE),
	};
	int rc;

	if (s->host_header[0] != '\0')
		headers[count++] = s->host_header;
	headers[count] = s->authorization.data;
	(void)snprintf(url, sizeof(url), "%s%s", s->url, call->path);
	rc = http_run(s->http, &request, interrupt_flag(), e);
	call->status = rc == 0 ? request.status : 0;
	call->reason[0] = '\0';
	if (rc == 0 && call->status / 100 != 2)
		rc = fail(c, call, &r.body, e);
	else if (rc == 0 && call->out != NULL &&
	         parse(&r.body, call->out, e) < 0)
		rc = err_set(e, ERR_REMOTE, "%.200s did not respond like a "
		             "Kubernetes API server", c->server);
	file_wipe(&r.body);
	return rc;
}

/* The API server does not process a request that it rejects with 401, so even
 * a write can be repeated. */
static int send_authenticated(struct kube_client *c,
                              struct kube_client_call *call, struct err *e)
{
	struct kube_client_session *s = c->session;

	if (!has_plugin(s))
		return send_once(c, call, e);
	if (clock_wall_ns() >= s->renew_at_ns && renew(s, call, e) < 0)
		return -1;
	if (send_once(c, call, e) == 0)
		return 0;
	if (call->status != 401 || renew(s, call, e) < 0)
		return -1;
	return send_once(c, call, e);
}

int kube_client_send(struct kube_client *c, struct kube_client_call *call,
                     struct err *e)
{
	struct wait w = wait_begin(WAIT_API_LEADER);

	while (send_authenticated(c, call, e) < 0)
		if (call->method != NULL || call->status < 400 ||
		    e->kind != ERR_REMOTE || !wait_more(&w))
			return -1;
	return 0;
}
