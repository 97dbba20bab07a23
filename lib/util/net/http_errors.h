/* http_errors.h - explains failed HTTP transfers to an operator.
 *
 * This module does no I/O and does not depend on libcurl. It turns the details
 * of a failure into a struct err. */
#pragma once

#include "util/base/err.h"

enum { HTTP_ERRORS_ORIGIN_MAX = 320 };

enum http_errors_what {
	HTTP_ERRORS_URL,        /* invalid or unsupported URL */
	HTTP_ERRORS_NOT_HTTP,   /* the server speaks another protocol */
	HTTP_ERRORS_RESOLVE,    /* unknown host name */
	HTTP_ERRORS_CONNECT,
	HTTP_ERRORS_TIMEOUT,
	HTTP_ERRORS_TLS,        /* the handshake failed */
	HTTP_ERRORS_OUR_TLS,    /* our certificate, key or CA is unusable */
	HTTP_ERRORS_MEMORY,
	HTTP_ERRORS_LOST,       /* anything else: the connection broke */
};

struct http_errors {
	enum http_errors_what what;
	const char *where;      /* "scheme://host:port", for messages */
	const char *detail;     /* libcurl's message; may be "" */
	bool hides_detail;      /* it must not be shown */
	long sys;               /* errno from connect(), or 0 */
	long verify;            /* OpenSSL's verification result; 0 is OK */
	bool have_cert;         /* we offered a client certificate */
	bool no_ca;             /* only the system's CAs are trusted */
	const char *ca_bundle;  /* the system's CA file, or NULL */
	bool is_tunnel;         /* https through a Unix socket */
	bool connecting;        /* failed before the request was sent */
	bool no_response;       /* no response was received */
	bool has_responded;     /* to an earlier request of this process */
	unsigned limit_ms;      /* the timeout that applied */
};

/* Fills `e`, returns -1. */
int http_errors_explain(const struct http_errors *w, struct err *e);
/* The cause that an HTTP error status implies.  404 gives ERR_CAUSE_OTHER: only
 * the caller knows whether it proves that something is absent. */
enum err_cause http_errors_cause(int status);
/* Write the "scheme://host:port" of `url`, without credentials, truncated to
 * `size`. If `socket` is not NULL, write "unix:<socket>" instead, except for
 * https, where the socket is a tunnel to the URL's host. */
void http_errors_origin(const char *url, const char *socket, char *out,
                        size_t size);
