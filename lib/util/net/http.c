/* http.c - an HTTP client on top of libcurl's multi interface. */
#include "util/net/http.h"

#include <sys/socket.h>

#include <curl/curl.h>

#include "util/base/clock.h"
#include "util/base/crc32c.h"
#include "util/base/str.h"
#include "util/base/wait.h"
#include "util/files/file.h"
#include "util/net/ca_bundle.h"
#include "util/net/http_errors.h"
#include "util/net/http_header.h"
#include "util/net/http_tls.h"

enum {
	POLL_MS = 200,          /* interval for checking `stop` */
	RECEIVE_BYTES = 512 << 10,
};

struct http {
	CURLM *multi;
	struct http_tls id;
	const char *ca_bundle;  /* used if `id` has no CA; may be NULL */
	char *ca_file;          /* for `shares_ca`; may be NULL */
	struct buf proxy;       /* libcurl's form of the URL; may be empty */
	char proxy_name[HTTP_ERRORS_ORIGIN_MAX];        /* for messages */
	bool prefers_direct, uses_proxy;
	struct curl_slist *connect_to;
	bool stale;             /* a call timed out: see reset_stale_pool() */
	struct transfer *batch; /* the calls of http_start() */
	size_t count;
	int64_t left_ms;        /* when the caller last got control */
};

#define SET(t, option, value) \
	((void)curl_easy_setopt((t)->easy, CURLOPT_##option, value))

/* A call in progress. */
struct transfer {
	struct http *http;
	struct http_call *call;
	const volatile sig_atomic_t *stop;
	CURL *easy;
	struct curl_slist *headers;
	int64_t active_ms;      /* time of the last activity */
	curl_off_t sent;        /* bytes sent by then */
	bool done;
	int proxy_status;       /* see is_proxy_error() */
	int socket_errno;       /* errno from socket(), or 0 */
	char detail[CURL_ERROR_SIZE];
};

static unsigned connect_ms(const struct http_call *c)
{
	return c->connect_ms != 0 ? c->connect_ms : wait_ms(WAIT_TCP);
}

static bool stopped(const volatile sig_atomic_t *stop)
{
	return stop != NULL && *stop != 0;
}

/* ---- new and free ---- */

static void ignore_sigpipe(void)
{
	struct sigaction old;

	if (sigaction(SIGPIPE, NULL, &old) == 0 && old.sa_handler == SIG_DFL)
		(void)signal(SIGPIPE, SIG_IGN);
}

static CURLM *new_multi(void)
{
	/* Leave room for idle connections to other origins. */
	const long pool_size = HTTP_PARALLEL + 16;
	CURLM *m = curl_multi_init();

	if (m != NULL)
		(void)curl_multi_setopt(m, CURLMOPT_MAXCONNECTS, pool_size);
	return m;
}

/* Remember `path` if libcurl can read the file again. Without it,
 * `shares_ca` has no effect. */
static int keep_ca_file(struct http *h, const char *path, struct err *e)
{
	struct stat st;

	if (path == NULL || stat(path, &st) < 0 || !S_ISREG(st.st_mode))
		return 0;
	h->ca_file = strdup(path);
	return h->ca_file == NULL ? err_nomem(e) : 0;
}

static int keep_route(struct http *h, const struct http_options *o,
                      struct err *e)
{
	char rule[HTTP_ERRORS_ORIGIN_MAX];

	h->proxy = (struct buf)BUF_INIT(BUF_MAX_LINE);
	h->prefers_direct = o->proxy != NULL && o->prefers_direct;
	h->uses_proxy = o->proxy != NULL && !o->prefers_direct;
	if (o->proxy != NULL)
		http_errors_origin(o->proxy, NULL, h->proxy_name,
		                   sizeof(h->proxy_name));
	/* With "socks5", libcurl would resolve host names itself. */
	if (o->proxy != NULL && str_has_prefix(o->proxy, "socks5:"))
		buf_printf(&h->proxy, "socks5h%s", strchr(o->proxy, ':'));
	else if (o->proxy != NULL)
		buf_puts(&h->proxy, o->proxy);
	if (o->connect_host != NULL) {
		(void)snprintf(rule, sizeof(rule), "::%s:", o->connect_host);
		h->connect_to = curl_slist_append(NULL, rule);
		if (h->connect_to == NULL)
			return err_nomem(e);
	}
	return buf_check(&h->proxy, e);
}

struct http *http_new(const struct http_options *o, struct err *e)
{
	struct http *h = calloc(1, sizeof(*h));

	if (h == NULL) {
		(void)err_nomem(e);
		return NULL;
	}
	if (curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) {
		free(h);
		(void)err_set(e, ERR_SYS, "cannot initialize libcurl");
		return NULL;
	}
	ignore_sigpipe();
	h->multi = new_multi();
	if (h->multi == NULL) {
		(void)err_nomem(e);
		goto fail;
	}
	if (http_tls_init(&h->id, o, e) < 0 || keep_route(h, o, e) < 0)
		goto fail;
	if (h->id.ca.len == 0)
		h->ca_bundle = ca_bundle_find(
			curl_version_info(CURLVERSION_NOW)->cainfo);
	if (keep_ca_file(h, h->id.ca.len > 0 ? o->ca_file : h->ca_bundle,
	                 e) < 0)
		goto fail;
	return h;
fail:
	http_free(h);
	return NULL;
}

void http_free(struct http *h)
{
	if (h == NULL)
		return;
	(void)curl_multi_cleanup(h->multi);
	http_tls_clear(&h->id);
	free(h->ca_file);
	file_wipe(&h->proxy);
	curl_slist_free_all(h->connect_to);
	free(h);
	curl_global_cleanup();
}

/* ---- errors ---- */

static void origin(const struct transfer *t, char *out, size_t size)
{
	const struct http_tls *id = &t->http->id;

	if (id->name != NULL)
		(void)snprintf(out, size, "%s", id->name);
	else
		http_errors_origin(t->call->url, id->unix_socket, out, size);
	if (t->http->uses_proxy)
		(void)snprintf(out + strlen(out), size - strlen(out),
		               " through proxy %s", t->http->proxy_name);
}

static enum http_errors_what classify(CURLcode code, bool unsent)
{
	switch (code) {
	case CURLE_URL_MALFORMAT:
	case CURLE_UNSUPPORTED_PROTOCOL:
		return unsent ? HTTP_ERRORS_URL : HTTP_ERRORS_NOT_HTTP;
	case CURLE_COULDNT_RESOLVE_HOST:
		return HTTP_ERRORS_RESOLVE;
	case CURLE_COULDNT_CONNECT:
		return HTTP_ERRORS_CONNECT;
	case CURLE_OPERATION_TIMEDOUT:
		return HTTP_ERRORS_TIMEOUT;
	case CURLE_SSL_CERTPROBLEM:
	case CURLE_SSL_CACERT_BADFILE:
		return HTTP_ERRORS_OUR_TLS;
	case CURLE_PEER_FAILED_VERIFICATION:
	case CURLE_SSL_CONNECT_ERROR:
		return HTTP_ERRORS_TLS;
	case CURLE_OUT_OF_MEMORY:
		return HTTP_ERRORS_MEMORY;
	default:
		return HTTP_ERRORS_LOST;
	}
}

/* The checksums of the origins that have responded to any client.  They only
 * select a hint or save a search for the route, so a collision does no harm. */
static _Atomic uint32_t responders[64];

static uint32_t origin_checksum(const struct transfer *t)
{
	char where[HTTP_ERRORS_ORIGIN_MAX];

	origin(t, where, sizeof(where));
	return crc32c_update(0, where, strlen(where));
}

static void note_response(const struct transfer *t)
{
	const uint32_t sum = origin_checksum(t);

	responders[sum % COUNT(responders)] = sum;
}

static bool has_responded(const struct transfer *t)
{
	const uint32_t sum = origin_checksum(t);

	return responders[sum % COUNT(responders)] == sum;
}

/* Without TLS, a proxy reports a wrong address with a response of its own.
 * Its 401 or 403 is a web page, unlike that of a store. */
static bool is_proxy_error(const struct transfer *t,
                           const struct http_header *h)
{
	const int status = t->call->status;
	const bool is_denial = (status == 401 || status == 403) &&
	                       strcmp(h->name, "content-type") == 0 &&
	                       str_has_prefix(h->value, "text/html");

	return t->http->uses_proxy && str_has_prefix(t->call->url, "http:") &&
	       (status == 407 ||
	        ((status >= 500 || is_denial) && !has_responded(t)));
}

/* Fail if the proxy is the cause. libcurl's message for an invalid proxy is not
 * shown, because it quotes the password. */
static int check_proxy(const struct transfer *t, CURLcode code,
                       const struct http_errors *w, struct err *e)
{
	long status = 0;

	(void)curl_easy_getinfo(t->easy, CURLINFO_HTTP_CONNECTCODE, &status);
	if (status == 0)
		status = t->proxy_status;
	if (status >= 300) {
		(void)err_set(e, ERR_REMOTE, "%s: the proxy refused the "
		              "connection with HTTP %ld", w->where, status);
		if (status == 401 || status == 407)
			(void)err_hint(e, "check the proxy's user and "
			               "password");
		return err_because(e, http_errors_cause((int)status), w->where);
	}
	if (code == CURLE_COULDNT_RESOLVE_PROXY)
		return err_set(e, ERR_REMOTE, "%s: the address of the proxy is "
		               "invalid or cannot be resolved", w->where);
	if (code == CURLE_PEER_FAILED_VERIFICATION && status == 0 &&
	    str_has_prefix(t->http->proxy.data, "https:")) {
		(void)err_set(e, ERR_REMOTE, "%s: TLS: cannot verify the "
		              "proxy's certificate (%s)", w->where, w->detail);
		e->detail = ERR_DETAIL_TLS_SETTINGS;
		return err_because(e, ERR_CAUSE_DENIED, w->where);
	}
	if (code == CURLE_PROXY)
		return err_set(e, ERR_REMOTE, "%s: the proxy failed: %s",
		               w->where, w->hides_detail ? "SOCKS" : w->detail);
	return 0;
}

static int explain(struct transfer *t, CURLcode code, struct err *e)
{
	const struct http_call *c = t->call;
	char where[HTTP_ERRORS_ORIGIN_MAX];
	struct http_errors w = {
		.what = classify(code, c->unsent), .where = where,
		.detail = t->detail[0] != '\0' ? t->detail :
		          curl_easy_strerror(code),
		.have_cert = t->http->id.cert.len > 0,
		.no_ca = t->http->id.ca.len == 0,
		.ca_bundle = t->http->ca_bundle,
		.hides_detail = c->has_secret_url,
		.is_tunnel = t->http->id.unix_socket != NULL &&
		             strncmp(c->url, "https:", 6) == 0,
		.connecting = c->unsent,
		.no_response = c->status == 0,
		.has_responded = has_responded(t),
		.limit_ms = c->unsent ? connect_ms(c) : c->total_ms,
	};

	origin(t, where, sizeof(where));
	(void)curl_easy_getinfo(t->easy, CURLINFO_OS_ERRNO, &w.sys);
	if (t->socket_errno != 0)
		w.sys = t->socket_errno;
	if (code == CURLE_PEER_FAILED_VERIFICATION)
		(void)curl_easy_getinfo(t->easy, CURLINFO_SSL_VERIFYRESULT,
		                        &w.verify);
	if (w.what == HTTP_ERRORS_TIMEOUT)
		t->http->stale = true;
	if (t->http->uses_proxy && check_proxy(t, code, &w, e) < 0)
		return -1;
	return http_errors_explain(&w, e);
}

/* ---- callbacks from libcurl ---- */

/* Open the socket ourselves, because libcurl does not report why that
 * failed. */
static curl_socket_t open_socket(void *arg, curlsocktype,
                                 struct curl_sockaddr *a)
{
	struct transfer *t = arg;
	int fd = socket(a->family, a->socktype | SOCK_CLOEXEC, a->protocol);

	t->socket_errno = fd < 0 ? errno : 0;
	return fd < 0 ? CURL_SOCKET_BAD : fd;
}

static size_t on_curl_data(char *data, size_t, size_t len, void *arg)
{
	struct transfer *t = arg;
	struct http_call *c = t->call;

	if (stopped(t->stop)) {
		c->rc = err_set(&c->err, ERR_STOPPED, "stopped");
		return CURL_WRITEFUNC_ERROR;
	}
	if (c->on_data != NULL && c->on_data(c->arg, data, len, &c->err) < 0) {
		c->rc = -1;
		return CURL_WRITEFUNC_ERROR;
	}
	/* Time spent in on_data() does not count as the peer being idle. */
	t->active_ms = clock_monotonic_ms();
	return len;
}

static size_t read_body(char *to, size_t, size_t size, void *arg)
{
	struct transfer *t = arg;
	struct http_call *c = t->call;
	size_t len = 0;

	if (c->on_body(c->arg, to, size, &len, &c->err) < 0) {
		c->rc = -1;
		return CURL_READFUNC_ABORT;
	}
	t->active_ms = clock_monotonic_ms();
	return len;
}

static size_t on_curl_header(char *data, size_t, size_t len, void *arg)
{
	struct transfer *t = arg;
	struct http_call *c = t->call;
	struct http_header h;

	t->active_ms = clock_monotonic_ms();
	http_header_parse(&h, data, len);
	if (h.status != 0)
		c->status = h.status;
	else if (h.name[0] != '\0' && c->on_header != NULL)
		c->on_header(c->arg, h.name, h.value);
	if (is_proxy_error(t, &h)) {
		t->proxy_status = c->status;
		c->status = 0;
		return CURL_WRITEFUNC_ERROR;
	}
	return len;
}

/* ---- transfer setup ---- */

static int set_headers(struct transfer *t)
{
	const char *const *h = t->call->headers;
	struct curl_slist *list = curl_slist_append(NULL, "Expect:"), *more;

	for (; list != NULL && h != NULL && *h != NULL; h++) {
		more = curl_slist_append(list, *h);
		if (more == NULL)
			curl_slist_free_all(list);
		list = more;
	}
	t->headers = list;
	if (list == NULL)
		return -1;
	SET(t, HTTPHEADER, list);
	return 0;
}

static void set_method(struct transfer *t)
{
	const struct http_call *c = t->call;
	const char *method = c->method != NULL ? c->method : "GET";
	bool post = strcmp(method, "POST") == 0;

	if (c->on_body != NULL) {
		SET(t, UPLOAD, 1L);
		SET(t, READFUNCTION, read_body);
		SET(t, READDATA, t);
		SET(t, INFILESIZE_LARGE, c->body_size == HTTP_SIZE_UNKNOWN ?
		    -1 : (curl_off_t)c->body_size);
		/* A streamed body cannot be resent, so do not risk a dead
		 * pooled connection. */
		SET(t, FRESH_CONNECT, 1L);
	} else if (c->body != NULL || post) {
		SET(t, POSTFIELDSIZE_LARGE, (curl_off_t)c->body_len);
		SET(t, POSTFIELDS, c->body != NULL ? c->body : "");
	} else if (strcmp(method, "HEAD") == 0) {
		SET(t, NOBODY, 1L);
	}
	SET(t, CUSTOMREQUEST, method);
}

/* libcurl 7.88 fails every second request on a cleartext HTTP/2 connection.
 * This is fixed in 8.0. */
static bool reuse_is_broken(void)
{
	unsigned version = curl_version_info(CURLVERSION_NOW)->version_num;

	return version >= 0x075800 && version < 0x080000;
}

static void set_version(struct transfer *t)
{
	const struct http_call *c = t->call;
	long version = CURL_HTTP_VERSION_2TLS;

	if (c->version == HTTP_1)
		version = CURL_HTTP_VERSION_1_1;
	else if (c->version == HTTP_2 && strncasecmp(c->url, "http:", 5) == 0)
		version = CURL_HTTP_VERSION_2_PRIOR_KNOWLEDGE;
	SET(t, HTTP_VERSION, version);
	if (version == CURL_HTTP_VERSION_2_PRIOR_KNOWLEDGE &&
	    reuse_is_broken()) {
		SET(t, FRESH_CONNECT, 1L);
		SET(t, FORBID_REUSE, 1L);
	}
}

/* The struct http owns the certificates and key, and outlives the transfer, so
 * libcurl need not copy them. */
static struct curl_blob blob(const struct buf *b)
{
	return (struct curl_blob){ .data = b->data, .len = b->len,
	                           .flags = CURL_BLOB_NOCOPY };
}

static void set_tls(struct transfer *t)
{
	const struct http_tls *id = &t->http->id;
	struct curl_blob ca = blob(&id->ca), cert = blob(&id->cert),
	                 key = blob(&id->key);

	if (t->call->shares_ca && t->http->ca_file != NULL) {
		/* libcurl caches the CAs only if a file is their one source. */
		SET(t, CAINFO, t->http->ca_file);
		SET(t, CAPATH, NULL);
	} else if (id->ca.len > 0) {
		SET(t, CAINFO_BLOB, &ca);
		/* Otherwise the built-in CA directory is trusted too. */
		SET(t, CAPATH, NULL);
	} else {
		SET(t, CAINFO, t->http->ca_bundle);
	}
	if (id->cert.len > 0) {
		SET(t, SSLCERT_BLOB, &cert);
		SET(t, SSLKEY_BLOB, &key);
	}
	SET(t, SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2);
	if (id->any_server) {
		SET(t, SSL_VERIFYPEER, 0L);
		SET(t, SSL_VERIFYHOST, 0L);
	}
}

static void set_proxy(struct transfer *t)
{
	const struct http_tls *id = &t->http->id;
	struct curl_blob ca = blob(&id->ca), cert = blob(&id->cert),
	                 key = blob(&id->key);

	SET(t, PROXY, t->http->proxy.data);
	SET(t, NOPROXY, "");
	SET(t, SUPPRESS_CONNECT_HEADERS, 1L);
	/* libcurl's default port is 1080. */
	if (str_has_prefix(t->http->proxy.data, "http:"))
		SET(t, PROXYPORT, 80L);
	if (id->ca.len > 0) {
		SET(t, PROXY_CAINFO_BLOB, &ca);
		SET(t, PROXY_CAPATH, NULL);
	} else {
		SET(t, PROXY_CAINFO, t->http->ca_bundle);
	}
	if (id->cert.len > 0) {
		SET(t, PROXY_SSLCERT_BLOB, &cert);
		SET(t, PROXY_SSLKEY_BLOB, &key);
	}
	SET(t, PROXY_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2);
	if (id->any_server) {
		SET(t, PROXY_SSL_VERIFYPEER, 0L);
		SET(t, PROXY_SSL_VERIFYHOST, 0L);
	}
}

static int set_up(struct transfer *t)
{
	const struct http_call *c = t->call;
	t->easy = curl_easy_init();
	if (t->easy == NULL || set_headers(t) < 0)
		return -1;
	SET(t, PRIVATE, t);
	SET(t, ERRORBUFFER, t->detail);
	SET(t, URL, c->url);
	SET(t, PROTOCOLS_STR, "http,https");
	SET(t, NOPROXY, "*");
	SET(t, NOSIGNAL, 1L);
	SET(t, TCP_KEEPALIVE, 1L);
	SET(t, CONNECTTIMEOUT_MS, (long)connect_ms(c));
	SET(t, TIMEOUT_MS, (long)c->total_ms);
	SET(t, BUFFERSIZE, (long)RECEIVE_BYTES);
	SET(t, OPENSOCKETFUNCTION, open_socket);
	SET(t, OPENSOCKETDATA, t);
	SET(t, HEADERFUNCTION, on_curl_header);
	SET(t, HEADERDATA, t);
	SET(t, WRITEFUNCTION, on_curl_data);
	SET(t, WRITEDATA, t);
	if (t->http->id.unix_socket != NULL)
		SET(t, UNIX_SOCKET_PATH, t->http->id.unix_socket);
	SET(t, CONNECT_TO, t->http->connect_to);
	if (t->http->uses_proxy)
		set_proxy(t);
	set_version(t);
	set_tls(t);
	set_method(t);
	t->active_ms = clock_monotonic_ms();
	return curl_multi_add_handle(t->http->multi, t->easy) == CURLM_OK ?
	       0 : -1;
}

/* ---- running ---- */

static void finish(struct transfer *t, CURLcode code)
{
	struct http_call *c = t->call;
	curl_off_t ready = 0;

	t->done = true;
	(void)curl_easy_getinfo(t->easy, CURLINFO_PRETRANSFER_TIME_T, &ready);
	c->unsent = ready == 0 && c->status == 0;
	/* A TLS server may respond to plain HTTP with 400, and a denial may be
	 * the proxy's own. */
	if (c->status != 0 && c->status != 400 &&
	    (http_errors_cause(c->status) != ERR_CAUSE_DENIED ||
	     !t->http->uses_proxy))
		note_response(t);
	if (code == CURLE_OK)
		c->rc = 0;
	else if (c->err.kind == ERR_NONE)
		c->rc = explain(t, code, &c->err);
	(void)curl_multi_remove_handle(t->http->multi, t->easy);
}

/* Abort a transfer that has been idle for too long. */
static void expire(struct transfer *t)
{
	unsigned idle_ms = t->call->idle_ms;
	curl_off_t sent = 0;
	char where[HTTP_ERRORS_ORIGIN_MAX];

	if (t->done || idle_ms == 0)
		return;
	(void)curl_easy_getinfo(t->easy, CURLINFO_SIZE_UPLOAD_T, &sent);
	if (sent != t->sent) {
		t->sent = sent;
		t->active_ms = clock_monotonic_ms();
	}
	if (clock_monotonic_ms() - t->active_ms < idle_ms)
		return;
	origin(t, where, sizeof(where));
	t->http->stale = true;
	t->call->rc = err_set(&t->call->err, ERR_REMOTE,
	                      "%s: no data for %u ms", where, idle_ms);
	(void)err_about(&t->call->err, where);
	finish(t, CURLE_OPERATION_TIMEDOUT);
}

static void report_silence(struct transfer *t)
{
	char where[HTTP_ERRORS_ORIGIN_MAX];

	if (t->done || clock_monotonic_ms() - t->active_ms < POLL_MS)
		return;
	origin(t, where, sizeof(where));
	wait_report(where, t->active_ms);
}

static void harvest(struct http *h)
{
	struct transfer *ended;
	CURLMsg *m;
	int left;

	while ((m = curl_multi_info_read(h->multi, &left)) != NULL) {
		CURLcode code = m->data.result;

		(void)curl_easy_getinfo(m->easy_handle, CURLINFO_PRIVATE,
		                        &ended);
		finish(ended, code);
	}
	for (size_t i = 0; i < h->count; i++) {
		expire(&h->batch[i]);
		report_silence(&h->batch[i]);
	}
}

static void abort_all(struct http *h, enum err_kind kind, const char *why)
{
	for (size_t i = 0; i < h->count; i++) {
		struct transfer *t = &h->batch[i];

		if (t->done)
			continue;
		if (t->call->err.kind == ERR_NONE)
			t->call->rc = err_set(&t->call->err, kind, "%s", why);
		finish(t, CURLE_ABORTED_BY_CALLBACK);
	}
}

/* Transfer data until `t` is done. */
static void advance(struct http *h, const struct transfer *t)
{
	int running;

	while (!t->done) {
		if (curl_multi_poll(h->multi, NULL, 0, POLL_MS, NULL) ||
		    curl_multi_perform(h->multi, &running))
			abort_all(h, ERR_SYS, "libcurl failed");
		harvest(h);
		if (stopped(t->stop))
			abort_all(h, ERR_STOPPED, "stopped");
	}
}

void http_await(struct http *h, const struct http_call *call)
{
	const int64_t away_ms = clock_monotonic_ms() - h->left_ms;

	/* The server was not silent while nothing was read. */
	for (size_t i = 0; i < h->count; i++)
		h->batch[i].active_ms += away_ms;
	for (size_t i = 0; i < h->count; i++)
		if (call == NULL || call == h->batch[i].call)
			advance(h, &h->batch[i]);
	h->left_ms = clock_monotonic_ms();
	if (call != NULL)
		return;
	for (size_t i = 0; i < h->count; i++) {
		curl_easy_cleanup(h->batch[i].easy);
		curl_slist_free_all(h->batch[i].headers);
	}
	free(h->batch);
	h->batch = NULL;
	h->count = 0;
}

/* Discard all pooled connections after a timeout. A host that has lost power
 * does not close them, so each later call would wait for its full timeout. */
static void reset_stale_pool(struct http *h)
{
	CURLM *m = h->stale ? new_multi() : NULL;

	if (m == NULL)
		return;
	(void)curl_multi_cleanup(h->multi);
	h->multi = m;
	h->stale = false;
}

void http_start(struct http *h, struct http_call *const *calls, size_t n,
                const volatile sig_atomic_t *stop)
{
	struct transfer *t = calloc(n > 0 ? n : 1, sizeof(*t));

	http_await(h, NULL);
	reset_stale_pool(h);
	for (size_t i = 0; i < n; i++) {
		calls[i]->rc = -1;
		calls[i]->status = 0;
		calls[i]->unsent = false;
		calls[i]->err = (struct err)ERR_INIT;
		if (t == NULL) {
			(void)err_nomem(&calls[i]->err);
			continue;
		}
		t[i].http = h;
		t[i].call = calls[i];
		t[i].stop = stop;
		if (set_up(&t[i]) < 0) {
			(void)err_nomem(&calls[i]->err);
			t[i].done = true;
		}
	}
	h->batch = t;
	h->count = t == NULL ? 0 : n;
	h->left_ms = clock_monotonic_ms();
}

void http_run_all(struct http *h, struct http_call *const *calls, size_t n,
                  const volatile sig_atomic_t *stop)
{
	http_start(h, calls, n, stop);
	http_await(h, NULL);
}

/* Select the route on which the call's origin has responded, if any. */
static bool recall_route(struct http *h, struct http_call *call)
{
	const struct transfer t = { .http = h, .call = call };

	h->uses_proxy = true;
	h->uses_proxy = has_responded(&t);
	return has_responded(&t);
}

/* A firewall may drop direct connections, so the first attempt is brief.  If
 * the proxy fails too, the result is that of a client without one. */
static void try_routes(struct http *h, struct http_call *call,
                       const volatile sig_atomic_t *stop)
{
	const unsigned patient_ms = call->connect_ms;
	char *text = call->err.text;
	struct err why;

	call->connect_ms = wait_ms(WAIT_BUCKET_EXTRA);
	http_run_all(h, &call, 1, stop);
	call->connect_ms = patient_ms;
	if (!call->unsent || call->err.kind != ERR_REMOTE)
		return;
	h->uses_proxy = true;
	http_run_all(h, &call, 1, stop);
	if (call->status != 0 || call->err.kind != ERR_REMOTE)
		return;
	why = call->err;
	h->uses_proxy = false;
	http_run_all(h, &call, 1, stop);
	if (call->rc < 0)
		(void)snprintf(text + strlen(text),
		               ERR_MESSAGE_MAX - strlen(text), "; %.500s",
		               why.text);
}

int http_run(struct http *h, struct http_call *call,
             const volatile sig_atomic_t *stop, struct err *e)
{
	if (h->prefers_direct && !recall_route(h, call))
		try_routes(h, call, stop);
	else
		http_run_all(h, &call, 1, stop);
	return call->rc < 0 ? err_copy(e, &call->err) : 0;
}

int http_once(const struct http_options *o, struct http_call *call,
              const volatile sig_atomic_t *stop, struct err *e)
{
	struct http *h = http_new(o, e);
	const int rc = h == NULL ? -1 : http_run(h, call, stop, e);

	http_free(h);
	return rc;
}
