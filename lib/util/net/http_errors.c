/* http_errors.c - maps libcurl and OpenSSL failures to messages and hints. */
#include "util/net/http_errors.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

enum { NOT_YET_VALID = 9 };

static const struct {
	long verify;
	const char *text;
} verify_errors[] = {
	/* The numbers are OpenSSL's X509_V_ERR_*. */
	{7, "the server's certificate is not signed by the trusted CA"},
	{NOT_YET_VALID, "the server's certificate is not valid yet"},
	{10, "the server's certificate has expired"},
	{18, "the server's certificate is not signed by the trusted CA"},
	{19, "the server's certificate is not signed by the trusted CA"},
	{20, "the server's certificate is not signed by the trusted CA"},
	{21, "the server's certificate is not signed by the trusted CA"},
	{23, "the server's certificate was revoked"},
	{24, "the issuer of the server's certificate is not a CA"},
	{26, "the server's certificate is not valid for server authentication"},
};

static const struct {
	const char *part, *without_cert, *with_cert;
} phrases[] = {
	{"no alternative certificate subject name",
	 "the server's certificate is for a different host name",
	 "the server's certificate is for a different host name"},
	{"does not match target host",
	 "the server's certificate is for a different host name",
	 "the server's certificate is for a different host name"},
	{"alert certificate required",
	 "the server requires a client certificate",
	 "the server did not receive the client certificate"},
	{"alert certificate expired",
	 "the server requires a client certificate",
	 "the server rejected the client certificate: it has expired"},
	{"alert bad certificate", "the server requires a client certificate",
	 "the server rejected the client certificate"},
	{"alert unknown ca", "the server requires a client certificate",
	 "the server rejected the client certificate: unknown CA"},
	{"certificate unknown", "the server requires a client certificate",
	 "the server rejected the client certificate"},
	{"wrong version number", "the server does not speak TLS",
	 "the server does not speak TLS"},
};

static const char *tls_text(long verify, const char *detail, bool have_cert)
{
	for (size_t i = 0; i < COUNT(verify_errors); i++)
		if (verify == verify_errors[i].verify)
			return verify_errors[i].text;
	for (size_t i = 0; i < COUNT(phrases); i++)
		if (strstr(detail, phrases[i].part) != NULL)
			return have_cert ? phrases[i].with_cert
					 : phrases[i].without_cert;
	return NULL;
}

static int timed_out(const struct http_errors *w, struct err *e)
{
	return err_set(e, ERR_REMOTE,
		       w->connecting ? "%s: no connection within %u ms"
				     : "%s: no complete response within %u ms",
		       w->where, w->limit_ms);
}

/* Suggest switching between http and https. The wrong scheme is only one reason
 * why a server closes the connection, so the hint is conditional. */
static int hint_scheme(const struct http_errors *w, struct err *e)
{
	if (strncmp(w->where, "https:", 6) == 0)
		return err_hint(e, "use http%s if the server does not use TLS",
				w->where + 5);
	if (strncmp(w->where, "http:", 5) == 0)
		return err_hint(e, "use https%s if the server uses TLS",
				w->where + 4);
	return -1;
}

/* A tunnel accepts a connection, and closes it if the server does not. */
#define NOT_LISTENING "the server may not be listening"

static const char *shown_detail(const struct http_errors *w)
{
	return w->hides_detail ? "details omitted" : w->detail;
}

static int tls_failed(const struct http_errors *w, struct err *e)
{
	if (w->is_tunnel)
		return err_set(e, ERR_REMOTE, "%s: " NOT_LISTENING "; TLS: the "
		               "handshake failed (%s)", w->where,
		               shown_detail(w));
	(void)err_set(e, ERR_REMOTE, "%s: TLS: the handshake failed (%s)",
		      w->where, shown_detail(w));
	if (strstr(w->detail, "SSL_ERROR_SYSCALL") != NULL ||
	    strstr(w->detail, "reset by peer") != NULL)
		return hint_scheme(w, e);
	return -1;
}

static int lost(const struct http_errors *w, struct err *e)
{
	(void)err_set(e, ERR_REMOTE, "%s: connection lost: %s (%s)", w->where,
		      w->no_response ? "the server sent no response"
				 : "the response was incomplete",
		      shown_detail(w));
	if (!w->no_response)
		return -1;
	if (strncmp(w->where, "https:", 6) != 0)
		return hint_scheme(w, e);
	/* TLS 1.3 verifies the client certificate after the handshake, and the
	 * alert can be lost if the server closes the connection immediately. */
	return err_hint(e, w->have_cert
				   ?
	                "the server may have rejected the client certificate"
				   :
	                "the server may require a client certificate");
}

static int hint_ca(const struct http_errors *w, struct err *e)
{
	if (w->ca_bundle == NULL)
		return err_hint(e, "no CA was given, and this system has no CA "
		                "bundle; specify the server's CA, install the "
		                "ca-certificates package, or set "
		                "SSL_CERT_FILE");
	return err_hint(e, "no CA was given, so only the system's CAs are "
	                "trusted; specify the CA that signed the members' "
	                "certificates");
}

int http_errors_explain(const struct http_errors *w, struct err *e)
{
	const char *tls = tls_text(w->verify, w->detail, w->have_cert);

	if (tls != NULL) {
		(void)err_set(e, ERR_REMOTE, "%s: TLS: %s", w->where, tls);
		if (w->verify != NOT_YET_VALID)
			e->cause = ERR_CAUSE_DENIED;
		if (strstr(tls, "speak TLS") != NULL)
			return hint_scheme(w, e);
		if (w->no_ca && strstr(tls, "trusted CA") != NULL)
			return hint_ca(w, e);
		return -1;
	}
	switch (w->what) {
	case HTTP_ERRORS_URL:
		return err_set(e, ERR_USAGE, "invalid URL '%s'",
			       w->where);
	case HTTP_ERRORS_NOT_HTTP:
		(void)err_set(e, ERR_REMOTE,
		              "%s: the server does not speak HTTP", w->where);
		return strncmp(w->where, "http:", 5) == 0
		       ? hint_scheme(w, e) : -1;
	case HTTP_ERRORS_RESOLVE:
		return err_set(e, ERR_REMOTE,
			       "%s: cannot resolve the host name", w->where);
	case HTTP_ERRORS_CONNECT:
		errno = (int)w->sys;
		if (errno == EMFILE)
			return err_sys(e, "%s: cannot connect", w->where);
		if (w->is_tunnel && w->sys == 0)
			return err_set(e, ERR_REMOTE, "%s: cannot connect: "
			               NOT_LISTENING, w->where);
		return err_set(e, ERR_REMOTE, "%s: cannot connect: %s",
		               w->where, w->sys != 0 ? strerror((int)w->sys)
		               : shown_detail(w));
	case HTTP_ERRORS_TIMEOUT:
		return timed_out(w, e);
	case HTTP_ERRORS_TLS:
		return tls_failed(w, e);
	case HTTP_ERRORS_OUR_TLS:
		return err_set(e, ERR_USAGE, "%s: TLS: cannot use the client "
		               "certificate, key or CA (%s)",
		               w->where, shown_detail(w));
	case HTTP_ERRORS_MEMORY:
		return err_nomem(e);
	case HTTP_ERRORS_LOST:
		break;
	}
	return lost(w, e);
}

void http_errors_origin(const char *url, const char *socket, char *out,
		        size_t size)
{
	const char *host = strstr(url, "://"), *end, *at;

	if (socket != NULL && strncmp(url, "https:", 6) != 0) {
		(void)snprintf(out, size, "unix:%s", socket);
		return;
	}
	host = host == NULL ? url : host + 3;
	end = host + strcspn(host, "/?#");
	at = memrchr(host, '@', (size_t)(end - host));
	at = at == NULL ? host : at + 1;
	(void)snprintf(out, size, "%.*s%.*s", (int)(host - url), url,
		       (int)(end - at), at);
}
