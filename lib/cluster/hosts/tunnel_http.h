/* tunnel_http.h - HTTP requests to a host's components through SSH tunnels. */
#pragma once

#include "cluster/certs/state.h"
#include "cluster/hosts/fleet.h"
#include "util/base/buf.h"
#include "util/files/memfile.h"
#include "util/formats/json.h"

/* A client certificate and key, and the CA to trust. */
struct tunnel_http_creds {
	struct memfile ca, cert, key;
};
#define TUNNEL_HTTP_CREDS_INIT { .ca = MEMFILE_INIT, .cert = MEMFILE_INIT, \
	                         .key = MEMFILE_INIT }

/* The administrator's credentials are used for the API server, and also for
 * etcd unless etcd has its own CA. */
struct tunnel_http_identity {
	struct tunnel_http_creds api, etcd;
	struct tunnel_http_cache *kept;          /* a cached connection */
};
#define TUNNEL_HTTP_IDENTITY_INIT \
	{ .api = TUNNEL_HTTP_CREDS_INIT, .etcd = TUNNEL_HTTP_CREDS_INIT }

/* Load the credentials from the state. Call tunnel_http_identity_close() even
 * on failure. */
int tunnel_http_identity_open(struct tunnel_http_identity *id,
                              const struct state *s, struct err *e) MUST_USE;
void tunnel_http_identity_close(struct tunnel_http_identity *id);

struct tunnel_http_call {
	enum fleet_tunnel way;
	const char *method, *path;      /* NULL: GET */
	const char *host;               /* expected name in the server's
	                                 * certificate; NULL: the default */
	const char *type;               /* content type; NULL: JSON */
	const struct buf *body;
	struct buf *text;               /* receives the raw response, or */
	struct json **out;              /* the parsed one, for json_free() */
	unsigned limit_ms;              /* 0: WAIT_WEB */
	/* Allow reuse of the cached connection. Health checks must not set
	 * this, because they also test that the server accepts new clients. */
	bool reuses;
	int status;                     /* output: HTTP status */
};

/* Send a request to a component. Status 404 gives ERR_MISSING, 409 ERR_REFUSED,
 * and any other status from 400 ERR_REMOTE, with the server's message. `id` may
 * be NULL if the component needs no client certificate. */
int tunnel_http_send(const struct fleet_host *h,
                     const struct tunnel_http_identity *id,
                     struct tunnel_http_call *c, struct err *e) MUST_USE;
/* Write a comma-separated list of the failed checks in a /healthz response, or
 * "" if `text` is something else. */
void tunnel_http_failed_checks(const char *text, char *out, size_t size);
