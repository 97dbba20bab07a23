/* http.h - HTTP/1.1 and HTTP/2 requests over TCP, TLS and Unix sockets.
 *
 * A `struct http` holds one identity (CA, client certificate, socket) and a
 * pool of connections that calls to the same origin reuse. All calls block.
 * Bodies are streamed through callbacks, so memory use is constant, and a
 * callback that blocks applies backpressure. Callbacks must not use the same
 * `struct http`. Redirects and cookies are not supported, and proxy variables
 * in the environment are ignored. A `struct http` must not be used by two
 * threads at once. */
#pragma once

#include "util/base/err.h"

struct http;

struct http_options {
	/* With `ca_file`, only that CA is trusted; otherwise the system's
	 * are. */
	const char *ca_file, *cert_file, *key_file;     /* PEM; NULL: none */
	const char *unix_socket;        /* overrides the URL's host and port */
	const char *name;               /* replaces the origin in messages */
	/* Connect to this host instead of the URL's, whose name is still used
	 * for TLS. An IPv6 address needs brackets. */
	const char *connect_host;
	/* An http, https or socks5 URL, which may contain a password. The proxy
	 * resolves host names. An https proxy gets the same TLS settings as the
	 * server. */
	const char *proxy;
	/* Use the proxy only if http_run() cannot connect directly.  The route
	 * that gets a response is kept for that origin. */
	bool prefers_direct;
	/* Skip server verification. Use this only if the server is
	 * authenticated in another way, such as by an SSH tunnel to the host's
	 * loopback address. */
	bool any_server;
};

enum http_version {
	HTTP_AUTO,              /* negotiated with TLS, otherwise HTTP/1.1 */
	HTTP_1,
	HTTP_2,                 /* with prior knowledge if there is no TLS */
};

#define HTTP_SIZE_UNKNOWN UINT64_MAX

/* The pool keeps the connections of this many concurrent calls for reuse. */
enum { HTTP_PARALLEL = 96 };

/* One request.  Zero means "default" or "none" in every field. */
struct http_call {
	const char *method, *url;       /* method NULL: GET */
	enum http_version version;
	const char *const *headers;     /* "name: value", NULL-terminated */

	/* The request body, either as bytes or as a callback that writes up to
	 * `size` bytes and sets *out_len, to 0 at the end. */
	const void *body;
	size_t body_len;
	int (*on_body)(void *arg, void *to, size_t size, size_t *out_len,
	               struct err *e);
	uint64_t body_size;             /* of on_body, or HTTP_SIZE_UNKNOWN */

	/* Called for each header and, after the body, each trailer. `name` is
	 * in lower case, and lines are truncated at 4 KiB. `status` is already
	 * set. */
	void (*on_header)(void *arg, const char *name, const char *value);
	int (*on_data)(void *arg, const void *data, size_t len, struct err *e);
	void *arg;

	unsigned connect_ms;            /* for TCP and TLS; 0: 10 s */
	unsigned total_ms;              /* for the whole call; 0: no limit */
	unsigned idle_ms;               /* idle timeout; 0: no limit */
	/* Parse the CA file once for all such calls, instead of once for each
	 * connection. The system's CA directory is then not consulted. */
	bool shares_ca;
	/* Omit libcurl's message from `err`, because it can quote the URL. */
	bool has_secret_url;

	/* Results: */
	int rc;                         /* 0, or -1 with `err` set */
	int status;                     /* HTTP status, or 0 if no response */
	bool unsent;                    /* the request was never sent */
	struct err err;
};

/* Create a client. Fails with ERR_USAGE if a file is unreadable. If SIGPIPE has
 * its default action, it is ignored from now on, because OpenSSL writes to
 * sockets that the peer has closed. */
struct http *http_new(const struct http_options *o, struct err *e) MUST_USE;
void http_free(struct http *h);

/* Run `n` calls concurrently and wait for all of them. A completed transfer is
 * a success regardless of its HTTP status. A call fails with ERR_REMOTE
 * (connection, TLS, timeout), ERR_USAGE (invalid URL, mismatched certificate
 * and key), ERR_STOPPED once *stop is non-zero (`stop` may be NULL), or the
 * error from a callback. Messages start with the origin. */
void http_run_all(struct http *h, struct http_call *const *calls, size_t n,
                  const volatile sig_atomic_t *stop);
/* The same in steps, for a caller that works while responses arrive.  Data is
 * transferred only in http_await(), which waits for one call, or with NULL for
 * all.  The calls must exist until that, or until the next call starts. */
void http_start(struct http *h, struct http_call *const *calls, size_t n,
                const volatile sig_atomic_t *stop);
void http_await(struct http *h, const struct http_call *call);
/* Run a single call like http_run_all(). Returns its rc and fills `e`. */
int http_run(struct http *h, struct http_call *call,
             const volatile sig_atomic_t *stop, struct err *e) MUST_USE;
/* The same, with a client that is created for this call alone. */
int http_once(const struct http_options *o, struct http_call *call,
              const volatile sig_atomic_t *stop, struct err *e) MUST_USE;
