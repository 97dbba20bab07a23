/* grpc.h - unary and server-streaming gRPC calls.
 *
 * A call succeeds only if the server sends grpc-status 0 and the body consists
 * of complete messages. A stream may deliver many messages before it fails. */
#pragma once

#include "util/base/buf.h"
#include "util/base/err.h"
#include "util/net/grpc_frame.h"
#include "util/net/grpc_status.h"
#include "util/net/http.h"

enum { GRPC_MESSAGE_MAX = 320 };

struct grpc_call {
	const char *endpoint;           /* "https://host:port" */
	const char *method;             /* "package.Service/Method" */
	const void *request;            /* the message, may be empty */
	size_t request_len;
	const char *token;              /* metadata `token`, or NULL */
	unsigned connect_ms, total_ms, idle_ms;         /* as in http.h */

	/* There are two ways to receive the response. A unary response is
	 * stored in `reply`. */
	struct buf *reply;              /* its max limits the message size */
	/* Or, messages of up to `max` bytes are streamed to `sink` as they
	 * arrive. */
	const struct grpc_frame_sink *sink;
	size_t max;

	/* Results: */
	int rc;
	int status;                     /* enum grpc_status; NONE if absent */
	bool unsent;                    /* the request was never sent */
	bool too_long;                  /* a message exceeded the limit */
	bool began;                     /* part of the response was delivered */
	char message[GRPC_MESSAGE_MAX]; /* the decoded grpc-message */
	struct err err;
};

/* Run `n` calls concurrently; see http_run_all() for `stop` and transport
 * errors. For a non-zero status, the error text is "<endpoint>: <message>" and
 * the kind comes from grpc_status_kind(). */
void grpc_run_all(struct http *h, struct grpc_call *const *calls, size_t n,
                  const volatile sig_atomic_t *stop);
int grpc_run(struct http *h, struct grpc_call *call,
             const volatile sig_atomic_t *stop, struct err *e) MUST_USE;
