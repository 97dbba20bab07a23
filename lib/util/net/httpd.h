/* httpd.h - a small HTTP server that runs in the caller's poll loop.
 *
 * It serves metrics and health checks: a fixed table of paths, GET and HEAD
 * only, and no request bodies. It creates no threads. The caller polls
 * httpd_fd() for POLLIN for at most httpd_timeout_ms(), and then calls
 * httpd_run(), which invokes the handlers. At most HTTPD_CONNECTIONS are open
 * at once, and each is dropped after HTTPD_IDLE_S idle seconds. There is no
 * authentication, so bind it to a loopback or private address. */
#pragma once

#include "util/base/buf.h"
#include "util/base/err.h"

enum {
	HTTPD_CONNECTIONS = 32,
	HTTPD_IDLE_S = 10,
	HTTPD_MEMORY = 16384,           /* request buffer per connection */
	HTTPD_ADDRESS_MAX = 63,
};

struct httpd_response {
	unsigned status;                /* preset to 200 */
	const char *type;               /* preset to text/plain, UTF-8 */
	struct buf body;                /* up to BUF_MAX_TEXT; freed by httpd */
};

/* A handler fills in the response. A failed body buffer yields status 500. */
typedef void httpd_fn(void *ctx, struct httpd_response *a);

struct httpd_route {
	const char *path;               /* "/metrics"; a query is ignored */
	httpd_fn *fn;
};

struct httpd;

/* Listen on `address`, such as "127.0.0.1:9420", "localhost:9420",
 * "[::1]:9420", or ":9420" for all addresses. Port 0 selects a free port.
 * `routes` must outlive the server and end with a NULL path. Fails with
 * ERR_USAGE if the address is invalid, and with ERR_SYS if it cannot be
 * bound. */
int httpd_open(struct httpd **out, const char *address,
               const struct httpd_route *routes, void *ctx,
               struct err *e) MUST_USE;
/* Validate `address` without opening a socket. Fails with ERR_USAGE. */
int httpd_check(const char *address, struct err *e) MUST_USE;
/* Return the listening address, with the actual port. */
const char *httpd_address(const struct httpd *h);
int httpd_fd(const struct httpd *h);
/* Return the milliseconds until httpd_run() is due even without events, or
 * -1. */
int httpd_timeout_ms(const struct httpd *h);
/* Process all connections that are ready. Does not block. */
void httpd_run(struct httpd *h);
/* Close all connections and stop the server. `h` may be NULL. */
void httpd_close(struct httpd *h);
/* Use this instead of httpd_close() in a forked child. It closes the child's
 * descriptors without disturbing the parent's server. `h` is unusable
 * afterwards. */
void httpd_abandon(struct httpd *h);
