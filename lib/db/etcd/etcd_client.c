/* etcd_client.c - endpoint failover and authentication for etcd calls. */
#include "db/etcd/etcd_client.h"

#include "db/etcd/etcd_endpoints.h"
#include "db/etcd/rpc.pb-c.h"
#include "util/base/array.h"
#include "util/base/wait.h"
#include "util/files/file.h"
#include "util/net/grpc.h"
#include "util/net/http.h"

enum {
	METHOD_MAX = 64, TOKEN_MAX = 4000,
};

struct server {
	char url[ETCD_CLIENT_URL_MAX];
	char *token;            /* NULL if not authenticated */
	bool auth_off;          /* authentication is disabled there */
};

struct etcd_client {
	struct http *http;
	struct server *servers;
	size_t count, capacity, used;
	char *user, *password;
	unsigned connect_ms, call_ms, slow_ms, idle_ms;
	const volatile sig_atomic_t *stop;
	enum etcd_errors fault;         /* of the last call */
	bool too_long, unsent;
};

/* One call to one endpoint. */
struct attempt {
	struct server *server;
	struct buf *reply;
	struct grpc_call call;
	int rc;
	struct err err;
	enum etcd_errors fault;
	bool unsent;
};

/* ---- new and free ---- */

static void wipe(char **s)
{
	if (*s != NULL)
		explicit_bzero(*s, strlen(*s));
	free(*s);
	*s = NULL;
}

void etcd_client_free(struct etcd_client *c)
{
	if (c == NULL)
		return;
	for (size_t i = 0; i < c->count; i++)
		wipe(&c->servers[i].token);
	wipe(&c->password);
	free(c->user);
	free(c->servers);
	http_free(c->http);
	free(c);
}

static int add_server(void *arg, const char *url, struct err *e)
{
	struct etcd_client *c = arg;

	if (ARRAY_RESERVE(c->servers, c->count, c->capacity, e) < 0)
		return -1;
	c->servers[c->count] = (struct server){ .token = NULL };
	STR_COPY(c->servers[c->count].url, url);
	c->count++;
	return 0;
}

static int copy_user(struct etcd_client *c, const struct etcd_client_options *o,
                     struct err *e)
{
	if (o->user == NULL && o->password == NULL)
		return 0;
	if (o->user == NULL || o->password == NULL)
		return err_set(e, ERR_USAGE,
		               "a user and a password must be given together");
	c->user = strdup(o->user);
	c->password = strdup(o->password);
	return c->user == NULL || c->password == NULL ? err_nomem(e) : 0;
}

struct etcd_client *etcd_client_new(const struct etcd_client_options *o,
                                    struct err *e)
{
	struct http_options id = { .ca_file = o->ca_file,
	        .cert_file = o->cert_file, .key_file = o->key_file,
	        .unix_socket = o->unix_socket };
	struct etcd_client *c = calloc(1, sizeof(*c));

	if (c == NULL) {
		(void)err_nomem(e);
		return NULL;
	}
	c->connect_ms = o->connect_ms != 0 ? o->connect_ms
	                                   : wait_ms(WAIT_ETCD_TCP);
	c->call_ms = o->call_ms != 0 ? o->call_ms : wait_ms(WAIT_ETCD_CALL);
	c->slow_ms = o->slow_ms != 0 ? o->slow_ms : wait_ms(WAIT_ETCD_SLOW);
	c->idle_ms = o->idle_ms != 0 ? o->idle_ms : wait_ms(WAIT_ETCD_IDLE);
	c->stop = o->stop;
	if (etcd_endpoints_parse(o->endpoints, o->ca_file != NULL ||
	                         o->cert_file != NULL, add_server, c, e) < 0 ||
	    copy_user(c, o, e) < 0 ||
	    (c->http = http_new(&id, e)) == NULL) {
		etcd_client_free(c);
		return NULL;
	}
	return c;
}

size_t etcd_client_count(const struct etcd_client *c)
{
	return c->count;
}

const char *etcd_client_url(const struct etcd_client *c, size_t i)
{
	return c->servers[i].url;
}

enum etcd_errors etcd_client_fault(const struct etcd_client *c)
{
	return c->fault;
}

bool etcd_client_unsent(const struct etcd_client *c)
{
	return c->unsent;
}

bool etcd_client_too_long(const struct etcd_client *c)
{
	return c->too_long;
}

void etcd_client_free_message_at(void *pointer)
{
	protobuf_c_message_free_unpacked(*(void **)pointer, NULL);
}

int etcd_client_undecodable(const char *method, struct err *e)
{
	return err_set(e, ERR_REMOTE, "cannot decode the %s response", method);
}

/* ---- one round of calls ---- */

static int pack(const struct ProtobufCMessage *m, struct buf *b, struct err *e)
{
	size_t len = protobuf_c_message_get_packed_size(m);
	uint8_t *p;

	if (len == 0)
		return 0;
	p = buf_reserve(b, len);
	if (p == NULL)
		return buf_check(b, e);
	b->len += protobuf_c_message_pack(m, p);
	return 0;
}

static void record_result(struct attempt *a)
{
	a->rc = a->call.rc;
	a->err = a->call.err;
	a->unsent = a->call.unsent;
	a->fault = ETCD_ERRORS_NONE;
	if (a->rc < 0 && a->call.status > GRPC_STATUS_OK) {
		a->fault = etcd_errors_of(a->call.message);
		etcd_errors_refine(a->fault, &a->err);
	}
	if (a->rc < 0 && a->unsent && a->err.kind == ERR_REMOTE)
		etcd_endpoints_explain(a->server->url, &a->err);
}

/* Run the attempts for which `due` is set, all with the same method and
 * request. */
static void run(struct etcd_client *c, struct attempt *a, const bool *due,
                size_t n, const struct grpc_call *model)
{
	struct grpc_call *calls[ETCD_CLIENT_ENDPOINTS_MAX];
	size_t count = 0;

	for (size_t i = 0; i < n; i++) {
		if (!due[i])
			continue;
		a[i].call = *model;
		a[i].call.endpoint = a[i].server->url;
		a[i].call.reply = a[i].reply;
		a[i].call.token = a[i].server->token;
		a[i].call.connect_ms = c->connect_ms;
		calls[count++] = &a[i].call;
	}
	if (count == 0)
		return;
	grpc_run_all(c->http, calls, count, c->stop);
	for (size_t i = 0; i < n; i++)
		if (due[i])
			record_result(&a[i]);
}

/* ---- authentication ---- */

static int keep_token(struct attempt *a)
{
	AUTO_MESSAGE Etcd__AuthenticateResponse *r = NULL;

	r = etcd__authenticate_response__unpack(NULL, a->reply->len,
	                                        (uint8_t *)a->reply->data);
	if (r == NULL || r->token[0] == '\0' || strlen(r->token) > TOKEN_MAX)
		return etcd_client_undecodable("Authenticate", &a->err);
	wipe(&a->server->token);
	a->server->token = strdup(r->token);
	explicit_bzero(r->token, strlen(r->token));
	explicit_bzero(a->reply->data, a->reply->cap);
	return a->server->token == NULL ? err_nomem(&a->err) : 0;
}

/* Authenticate where needed. On failure, clear due[i] and store the error in
 * a[i]. */
static void login(struct etcd_client *c, struct attempt *a, bool *due, size_t n)
{
	Etcd__AuthenticateRequest m = ETCD__AUTHENTICATE_REQUEST__INIT;
	AUTO(file_wipe) struct buf request = BUF_INIT(BUF_MAX_LINE);
	bool want[ETCD_CLIENT_ENDPOINTS_MAX];
	struct err e = ERR_INIT;
	int packed;

	m.name = c->user;
	m.password = c->password;
	packed = pack(&m.base, &request, &e);
	for (size_t i = 0; i < n; i++) {
		want[i] = due[i] && a[i].server->token == NULL &&
		          !a[i].server->auth_off;
		if (want[i] && packed < 0) {
			a[i].rc = -1;
			a[i].err = e;
			want[i] = due[i] = false;
		}
	}
	run(c, a, want, n, &(struct grpc_call){
		.method = "etcdserverpb.Auth/Authenticate",
		.request = request.data, .request_len = request.len,
		.total_ms = c->call_ms });
	for (size_t i = 0; i < n; i++) {
		if (!want[i])
			continue;
		if (a[i].rc < 0 && a[i].fault == ETCD_FAULT_AUTH_OFF) {
			a[i].server->auth_off = true;
		} else if (a[i].rc < 0 || keep_token(&a[i]) < 0) {
			a[i].rc = -1;
			a[i].unsent = true;
			due[i] = false;
		}
	}
}

/* Return whether authenticating again could help, and if so, drop the token. */
static bool login_is_stale(struct attempt *a)
{
	if (a->rc == 0 || a->call.began)
		return false;
	if (a->fault != ETCD_FAULT_BAD_TOKEN &&
	    a->fault != ETCD_FAULT_OLD_TOKEN &&
	    !(a->fault == ETCD_FAULT_NO_USER && a->server->auth_off))
		return false;
	wipe(&a->server->token);
	a->server->auth_off = false;
	return true;
}

/* ---- calls ---- */

/* A stream has no overall timeout. */
static unsigned total_ms(const struct etcd_client *c,
                         const struct etcd_client_rpc *rpc)
{
	if (rpc->sink != NULL || rpc->bulk)
		return 0;
	if (rpc->total_ms != 0)
		return rpc->total_ms;
	return rpc->slow ? c->slow_ms : c->call_ms;
}

static void call(struct etcd_client *c, struct attempt *a, size_t n,
                 const struct etcd_client_rpc *rpc)
{
	AUTO(buf_close) struct buf request = BUF_INIT(BUF_MAX_RPC);
	bool due[ETCD_CLIENT_ENDPOINTS_MAX];
	char method[METHOD_MAX];
	struct err e = ERR_INIT;
	struct grpc_call model = { .method = method, .sink = rpc->sink,
		.max = rpc->max,
		.idle_ms = rpc->sink != NULL && !rpc->endless ? c->idle_ms : 0,
		.total_ms = total_ms(c, rpc) };

	if (rpc->bulk)
		model.idle_ms = c->call_ms;
	(void)snprintf(method, sizeof(method), "etcdserverpb.%s", rpc->method);
	if (pack(rpc->request, &request, &e) < 0) {
		for (size_t i = 0; i < n; i++) {
			a[i].rc = -1;
			a[i].err = e;
		}
		return;
	}
	model.request = request.data;
	model.request_len = request.len;
	for (size_t i = 0; i < n; i++)
		due[i] = true;
	for (int round = 0; round < 2; round++) {
		if (c->user != NULL)
			login(c, a, due, n);
		run(c, a, due, n, &model);
		if (c->user == NULL)
			break;
		for (size_t i = 0; i < n; i++)
			due[i] = due[i] && login_is_stale(&a[i]);
	}
}

/* Return whether it is safe to retry on another endpoint. */
static bool try_next(const struct attempt *a, const struct etcd_client_rpc *rpc)
{
	if (a->call.began)              /* part of the response has arrived */
		return false;
	if (a->fault == ETCD_FAULT_LEARNER)
		return true;
	return a->err.kind == ERR_REMOTE && (rpc->idempotent || a->unsent);
}

int etcd_client_call(struct etcd_client *c, size_t endpoint,
                     const struct etcd_client_rpc *rpc, struct buf *reply,
                     struct err *e)
{
	size_t tries = endpoint == ETCD_CLIENT_ANY ? c->count : 1;
	size_t first = endpoint == ETCD_CLIENT_ANY ? c->used : endpoint;
	AUTO(buf_close) struct buf spare = BUF_INIT(BUF_MAX_RPC);
	struct attempt a = { .rc = -1 };

	for (size_t i = 0; i < tries; i++) {
		size_t at = (first + i) % c->count;

		a.server = &c->servers[at];
		a.reply = reply != NULL ? reply : &spare;
		call(c, &a, 1, rpc);
		if (a.rc == 0 && endpoint == ETCD_CLIENT_ANY)
			c->used = at;
		if (a.rc == 0 || !try_next(&a, rpc))
			break;
	}
	c->fault = a.fault;
	c->unsent = a.rc < 0 && a.unsent;
	c->too_long = a.call.too_long;
	return a.rc < 0 ? err_copy(e, &a.err) : 0;
}

void *etcd_client_ask(struct etcd_client *c, size_t endpoint,
                      const struct etcd_client_rpc *rpc,
                      const struct ProtobufCMessageDescriptor *type,
                      struct err *e)
{
	const char *method = strchr(rpc->method, '/') + 1;
	AUTO(buf_close) struct buf reply = BUF_INIT(BUF_MAX_RPC);
	void *message = NULL;

	if (etcd_client_call(c, endpoint, rpc, &reply, e) < 0)
		return NULL;
	message = protobuf_c_message_unpack(type, NULL, reply.len,
	                                    (uint8_t *)reply.data);
	if (message == NULL)
		(void)etcd_client_undecodable(method, e);
	return message;
}

int etcd_client_get(struct etcd_client *c, size_t endpoint, const char *path,
                    struct buf *body, struct err *e)
{
	/* libcurl would reuse the connection for gRPC, which needs HTTP/2. */
	static const char *const headers[] = { "Connection: close", NULL };
	char url[ETCD_CLIENT_URL_MAX + METHOD_MAX];
	struct http_call get = {
		.url = url, .version = HTTP_1, .headers = headers,
		.on_data = buf_collect, .arg = body,
		.connect_ms = c->connect_ms, .total_ms = c->call_ms,
	};

	(void)snprintf(url, sizeof(url), "%s%s", c->servers[endpoint].url,
	               path);
	if (http_run(c->http, &get, c->stop, e) < 0)
		return -1;
	if (get.status != 200)
		return err_set(e, ERR_REMOTE, "%s returned HTTP status %d", url,
		               get.status);
	return 0;
}

void etcd_client_call_all(struct etcd_client *c,
                          const struct etcd_client_rpc *rpc,
                          struct etcd_client_result *answers)
{
	AUTO_FREE struct attempt *a = calloc(c->count, sizeof(*a));

	for (size_t i = 0; i < c->count; i++) {
		answers[i] = (struct etcd_client_result){
			.rc = -1, .reply = BUF_INIT(BUF_MAX_RPC) };
		(void)err_nomem(&answers[i].err);
		if (a == NULL)
			continue;
		a[i].server = &c->servers[i];
		a[i].reply = &answers[i].reply;
	}
	if (a == NULL)
		return;
	call(c, a, c->count, rpc);
	for (size_t i = 0; i < c->count; i++) {
		answers[i].rc = a[i].rc;
		answers[i].err = a[i].err;
		answers[i].fault = a[i].fault;
	}
}
