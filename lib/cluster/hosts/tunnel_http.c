/* tunnel_http.c - HTTP requests to a host's components through SSH tunnels. */
#include "cluster/hosts/tunnel_http.h"

#include <pthread.h>

#include "cluster/certs/pki.h"
#include "util/base/wait.h"
#include "util/net/http.h"

enum { RESPONSE_MAX = 256 << 20 };

/* For each component: its display name, whether it uses TLS, whether the
 * cluster CA signed its certificate, and whether that certificate is valid only
 * for the host's address. */
static const struct {
	const char *name;
	bool tls, cluster_signed, by_address;
} tunnels[FLEET_TUNNELS] = {
	[FLEET_ETCD] = { "etcd", true, true, true },
	[FLEET_ETCD_PEER] = { "etcd", true, true, true },
	[FLEET_API] = { "kube-apiserver", true, true, false },
	[FLEET_CONTROLLER] = { "kube-controller-manager", false, false, false },
	[FLEET_CONTROLLER_TLS] = { "kube-controller-manager", true, false,
	                           false },
	[FLEET_SCHEDULER] = { "kube-scheduler", false, false, false },
	[FLEET_SCHEDULER_TLS] = { "kube-scheduler", true, false, false },
	[FLEET_KUBELET] = { "kubelet", false, false, false },
	[FLEET_PROXY] = { "kube-proxy", false, false, false },
};

/* A cached connection; a TLS handshake takes longer than most requests. */
struct tunnel_http_cache {
	pthread_mutex_t lock;
	struct http *http;              /* or NULL */
	char socket[108];               /* that it is connected to */
};

/* ---- client credentials ---- */

static int keep(struct memfile *m, const struct buf *text, struct err *e)
{
	return memfile_open(m, buf_text(text), text->len, e);
}

static int open_credentials(struct tunnel_http_creds *c, const struct state *s,
                            const char *ca_name, const char *name,
                            struct err *e)
{
	const struct cert_pair *ca = state_get(s, ca_name);
	const struct cert_pair *own = state_get(s, name);

	if (ca == NULL || own == NULL)
		return err_set(e, ERR_MISSING,
		               "the cluster state has no certificate '%s'",
		               ca == NULL ? ca_name : name);
	if (keep(&c->ca, &ca->cert, e) < 0 || keep(&c->cert, &own->cert, e) < 0)
		return -1;
	return keep(&c->key, &own->key, e);
}

int tunnel_http_identity_open(struct tunnel_http_identity *id,
                              const struct state *s, struct err *e)
{
	id->kept = malloc(sizeof(*id->kept));
	if (id->kept == NULL)
		return err_nomem(e);
	*id->kept =
		(struct tunnel_http_cache){.lock = PTHREAD_MUTEX_INITIALIZER};
	if (open_credentials(&id->api, s, PKI_CA, "kube-admin", e) < 0)
		return -1;
	if (state_get(s, PKI_ETCD_CA) != NULL)
		return open_credentials(&id->etcd, s, PKI_ETCD_CA,
		                        PKI_ETCD_CLIENT, e);
	return open_credentials(&id->etcd, s, PKI_CA, "kube-admin", e);
}

static void close_credentials(struct tunnel_http_creds *c)
{
	memfile_close(&c->ca);
	memfile_close(&c->cert);
	memfile_close(&c->key);
}

void tunnel_http_identity_close(struct tunnel_http_identity *id)
{
	if (id->kept != NULL) {
		http_free(id->kept->http);
		(void)pthread_mutex_destroy(&id->kept->lock);
		free(id->kept);
		id->kept = NULL;
	}
	close_credentials(&id->api);
	close_credentials(&id->etcd);
}

/* ---- requests ---- */

/* Returns NULL if no connection to `socket` is cached or another thread is
 * using it. */
static struct http *take_kept(struct tunnel_http_cache *k, const char *socket)
{
	struct http *http = NULL;

	(void)pthread_mutex_lock(&k->lock);
	if (strcmp(k->socket, socket) == 0) {
		http = k->http;
		k->http = NULL;
	}
	(void)pthread_mutex_unlock(&k->lock);
	return http;
}

/* Cache `http` and return the previously cached connection, or NULL. */
static struct http *swap_kept(struct tunnel_http_cache *k, const char *socket,
                              struct http *http)
{
	struct http *before;

	(void)pthread_mutex_lock(&k->lock);
	before = k->http;
	k->http = http;
	STR_COPY(k->socket, socket);
	(void)pthread_mutex_unlock(&k->lock);
	return before;
}

void tunnel_http_failed_checks(const char *text, char *out, size_t size)
{
	size_t len = 0;

	out[0] = '\0';
	for (const char *at = strstr(text, "[-]"); at != NULL && len < size;
	     at = strstr(at + 3, "[-]"))
		len += (size_t)snprintf(out + len, size - len, "%s%.*s",
		                        len > 0 ? ", " : "",
		                        (int)strcspn(at + 3, "\n"), at + 3);
}

/* Kubernetes describes an error in {"message": ...}; other components use plain
 * text. */
static int status_error(const char *name, const struct tunnel_http_call *c,
                        const struct buf *response, struct err *e)
{
	enum err_kind kind = ERR_REMOTE;
	const char *text = buf_text(response);
	struct err ignored = ERR_INIT;
	AUTO_JSON struct json *j = NULL;
	const char *why = NULL;
	char checks[300];

	tunnel_http_failed_checks(text, checks, sizeof(checks));
	if (json_parse(&j, text, response->len, BUF_MAX_TEXT, &ignored) == 0)
		why = json_text(json_member(j, "message"));
	if (why == NULL)
		why = checks[0] != '\0' ? checks : text;
	if (c->status == 404)
		kind = ERR_MISSING;
	else if (c->status == 409)
		kind = ERR_REFUSED;
	(void)err_set(e, kind, "%s returned HTTP %d: %.300s", name, c->status,
	              why);
	/* 403 is temporary while an API server loads the RBAC rules. */
	if (c->status == 401)
		e->cause = ERR_CAUSE_DENIED;
	else if (c->status == 400)
		e->cause = ERR_CAUSE_OTHER;
	if (strstr(text, "calling webhook") != NULL)
		e->detail = ERR_DETAIL_WEBHOOK;
	return -1;
}

static int run(const struct fleet_host *h, struct http *http,
               struct tunnel_http_call *c, const char *name, struct err *e)
{
	AUTO(buf_close) struct buf own =
		BUF_INIT(c->out != NULL ? RESPONSE_MAX : BUF_MAX_RPC);
	struct buf *response = c->text != NULL ? c->text : &own;
	char url[2048], type[128], host[CONFIG_URL_HOST];
	const char *headers[] = { type, "Accept: application/json", NULL };
	unsigned limit_ms = c->limit_ms != 0 ? c->limit_ms : wait_ms(WAIT_WEB);
	struct http_call call = {
		/* etcd's peer port closes HTTP/2 connections. */
		.version = HTTP_1,
		.method = c->method, .url = url, .headers = headers,
		.on_data = buf_collect, .arg = response, .connect_ms = limit_ms,
		.total_ms = limit_ms,
	};
	int rc;

	if (c->host != NULL)
		config_url_host(c->host, host);
	else if (tunnels[c->way].by_address)
		config_url_host(h->node->internal, host);
	else if (c->way == FLEET_API && h->node->host.api_name != NULL)
		config_url_host(h->node->host.api_name, host);
	else
		config_url_host("localhost", host);
	(void)snprintf(url, sizeof(url), "%s://%s%s",
	               tunnels[c->way].tls ? "https" : "http", host, c->path);
	(void)snprintf(type, sizeof(type), "Content-Type: %s",
	               c->type != NULL ? c->type : "application/json");
	if (c->body != NULL) {
		call.body = c->body->data;
		call.body_len = c->body->len;
	}
	rc = http_run(http, &call, h->stop, e);
	c->status = call.status;
	if (rc < 0)
		return -1;
	if (c->status >= 400)
		return status_error(name, c, response, e);
	if (c->out == NULL)
		return 0;
	return json_parse(c->out, response->data, response->len, RESPONSE_MAX,
	                  e);
}

int tunnel_http_send(const struct fleet_host *h,
                     const struct tunnel_http_identity *id,
                     struct tunnel_http_call *c, struct err *e)
{
	char socket[108], name[300];
	struct http_options o = {
		.unix_socket = socket, .name = name,
		.any_server = !tunnels[c->way].cluster_signed,
	};
	struct tunnel_http_cache *kept =
		c->reuses && id != NULL ? id->kept : NULL;
	struct http *http;
	int rc;

	ssh_socket(h->dir, c->way, socket);
	(void)snprintf(name, sizeof(name), "%.250s: %s", h->node->address,
	               tunnels[c->way].name);
	if (id != NULL && tunnels[c->way].cluster_signed) {
		const struct tunnel_http_creds *own =
			c->way == FLEET_API ? &id->api : &id->etcd;

		o.ca_file = own->ca.path;
		o.cert_file = own->cert.path;
		o.key_file = own->key.path;
	}
	http = kept == NULL ? NULL : take_kept(kept, socket);
	if (http == NULL && (http = http_new(&o, e)) == NULL)
		return -1;
	rc = run(h, http, c, name, e);
	http_free(kept == NULL || c->status == 0 ? http
	          : swap_kept(kept, socket, http));
	return rc;
}
