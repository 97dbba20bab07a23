/* kube_client.c - Kubernetes API requests with the user's kubeconfig. */
#include "cluster/kube/kube_client.h"

#include <stdio.h>
#include <string.h>

#include "cluster/kube/kubeconfig_in.h"
#include "util/base/escape.h"
#include "util/base/interrupt.h"
#include "util/base/str.h"
#include "util/base/wait.h"
#include "util/files/file.h"

static const char *path_of(const struct kubeconfig_in_pem *pem)
{
	return pem->path[0] != '\0' ? pem->path : NULL;
}

static int use_config(struct kube_client *c, const struct kubeconfig_in *k,
                      struct err *e)
{
	const struct http_options o = {
		.ca_file = path_of(&k->ca), .cert_file = path_of(&k->cert),
		.key_file = path_of(&k->key), .any_server = k->insecure,
	};

	(void)snprintf(c->context, sizeof(c->context), "%s", k->context);
	(void)snprintf(c->server, sizeof(c->server), "%s", k->server);
	c->insecure = k->insecure;
	if (k->token.len > 0)
		buf_printf(&c->authorization, "Authorization: Bearer %s",
		           k->token.data);
	c->http = http_new(&o, e);
	if (c->http == NULL)
		return err_wrap(e, "invalid kubeconfig");
	return buf_check(&c->authorization, e);
}

int kube_client_open(struct kube_client *c, const char *kubeconfig,
                     const char *context, struct err *e)
{
	struct kubeconfig_in k;
	int rc = kubeconfig_in_read(&k, kubeconfig, context, e);

	*c = (struct kube_client){ .authorization = BUF_INIT(BUF_MAX_TEXT) };
	if (rc == 0)
		rc = use_config(c, &k, e);
	kubeconfig_in_close(&k);
	return rc;
}

void kube_client_close(struct kube_client *c)
{
	http_free(c->http);
	c->http = NULL;
	file_wipe(&c->authorization);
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
	struct json *status = NULL;
	const char *message, *reason;
	char shown[ESCAPE_MAX];

	/* The error of a proxy is not a Status object, and often not JSON. */
	(void)!parse(body, &status, &ignored);
	message = json_text_at(status, "message");
	reason = json_text_at(status, "reason");
	str_copy_upto(call->reason, sizeof(call->reason), reason,
	              strlen(reason));
	if (call->status == 404)
		kind = ERR_MISSING;
	else if (call->status == 429 || call->status >= 500)
		kind = ERR_REMOTE;
	if (call->status == 401)
		(void)err_set(e, kind, "%.200s rejected the credentials of the "
		              "kubeconfig; they may have expired, or belong to "
		              "another cluster", c->server);
	else if (message[0] != '\0')
		(void)err_set(e, kind, "%.450s", escape_name(message, shown));
	else
		(void)err_set(e, kind, "%.200s returned HTTP %d", c->server,
		              call->status);
	json_free(status);
	return -1;
}

static int send_once(struct kube_client *c, struct kube_client_call *call,
                     struct err *e)
{
	struct response r = { BUF_INIT(BUF_MAX_STATE), call->warnings };
	char url[4096];
	const char *const headers[] = {
		call->header != NULL ? call->header
		: "Content-Type: application/json",
		/* The API server records it as the field manager. */
		"User-Agent: lifeboat", c->authorization.data, NULL,
	};
	struct http_call request = {
		.method = call->method, .url = url, .headers = headers,
		.body = call->body,
		.body_len = call->body != NULL ? strlen(call->body) : 0,
		.on_header = on_header, .on_data = on_data, .arg = &r,
		.idle_ms = wait_ms(WAIT_API_CHANGE),
	};
	int rc;

	(void)snprintf(url, sizeof(url), "%s%s", c->server, call->path);
	rc = http_run(c->http, &request, interrupt_flag(), e);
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

int kube_client_send(struct kube_client *c, struct kube_client_call *call,
                     struct err *e)
{
	struct wait w = wait_begin(WAIT_API_LEADER);

	while (send_once(c, call, e) < 0)
		if (call->method != NULL || call->status < 400 ||
		    e->kind != ERR_REMOTE || !wait_more(&w))
			return -1;
	return 0;
}
