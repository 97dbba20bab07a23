/* http_tls.h - the identity of an HTTP client: validated copies of the CA,
 * client certificate, key and socket path from its options. */
#pragma once

#include "util/base/buf.h"
#include "util/base/err.h"
#include "util/net/http.h"

struct http_tls {
	struct buf ca, cert, key;       /* PEM; empty: none */
	char *unix_socket, *name;       /* or NULL */
	bool any_server;
};

/* Fill the zeroed `id`. Call http_tls_clear() afterwards, even on failure. */
int http_tls_init(struct http_tls *id, const struct http_options *o,
                  struct err *e) MUST_USE;
void http_tls_clear(struct http_tls *id);
