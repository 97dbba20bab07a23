/* http_errors.c - maps libcurl and OpenSSL failures to messages and hints. */
#include "util/net/http_errors.h"

#include "util/base/str.h"

enum { NOT_YET_VALID = 9, EXPIRED = 10 };

#define ALERT_EXPIRED "alert certificate expired"

static const char untrusted[] =
	"the server's certificate is not signed by the trusted CA";
static const char plain_server[] = "the server does not speak TLS";
static const char other_host[] =
	"the server's certificate is for a different host name";
static const char needs_cert[] = "the server requires a client certificate";

static const struct {
	long verify;
	const char *text;
} verify_errors[] = {
	/* The numbers are OpenSSL's X509_V_ERR_*. */
	{7, untrusted},
	{NOT_YET_VALID, "the server's certificate is not valid yet"},
	{EXPIRED, "the server's certificate has expired"},
	{18, untrusted},
	{19, untrusted},
	{20, untrusted},
	{21, untrusted},
	{23, "the server's certificate was revoked"},
	{24, "the issuer of the server's certificate is not a CA"},
	{26, "the server's certificate is not valid for server authentication"},
};

static const struct {
	const char *part, *without_cert, *with_cert;
} phrases[] = {
	{"no alternative certificate subject name", other_host, other_host},
	{"does not match target host", other_host, other_host},
	{"alert certificate required", needs_cert,
	 "the server did not receive the client certificate"},
	{ALERT_EXPIRED, needs_cert,
	 "the server rejected the client certificate: it has expired"},
	{"alert bad certificate", needs_cert,
	 "the server rejected the client certificate"},
	{"alert unknown ca", needs_cert,
	 "the server rejected the client certificate: unknown CA"},
	{"certificate unknown", needs_cert,
	 "the server rejected the client certificate"},
	{"wrong version number", plain_server, plain_server},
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
	if (!w->connecting)
		return err_set(e, ERR_REMOTE, "%s: no complete response within "
		               "%u ms", w->where, w->limit_ms);
	(void)err_set(e, ERR_REMOTE, "%s: no connection within %u ms", w->where,
	              w->limit_ms);
	e->detail = ERR_DETAIL_SILENT_HOST;
	return -1;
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

/* A response has shown that the scheme and the certificates are right. */
static int hint_outage(struct err *e)
{
	return err_hint(e, "the server responded before, but could not be "
	                "reached now; try again");
}

static int tls_failed(const struct http_errors *w, struct err *e)
{
	if (w->is_tunnel)
		return err_set(e, ERR_REMOTE, "%s: " NOT_LISTENING "; TLS: the "
		               "handshake failed (%s)", w->where,
		               shown_detail(w));
	(void)err_set(e, ERR_REMOTE, "%s: TLS: the handshake failed (%s)",
		      w->where, shown_detail(w));
	if (w->has_responded)
		return hint_outage(e);
	/* That is how the user's own tunnel reports a closed port. */
	if (strstr(w->detail, "Broken pipe") == NULL)
		e->detail = ERR_DETAIL_TLS_HANDSHAKE;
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
	if (!w->no_response || !str_has_prefix(w->where, "http"))
		return -1;
	if (w->has_responded)
		return hint_outage(e);
	if (strncmp(w->where, "https:", 6) != 0)
		return hint_scheme(w, e);
	/* TLS 1.3 verifies the client certificate after the handshake, and the
	 * alert can be lost if the server closes the connection immediately. */
	return err_hint(e, "the server may %s client certificate",
	                w->have_cert ? "have rejected the" : "require a");
}

static int hint_ca(const struct http_errors *w, struct err *e)
{
	if (w->ca_bundle == NULL)
		return err_hint(e, "no CA was given, and this system has no CA "
		                "bundle; specify the server's CA, install the "
		                "ca-certificates package, or set "
		                "SSL_CERT_FILE");
	return err_hint(e, "no CA was given, so only the system's CAs are "
	                "trusted; specify the CA that signed the server's "
	                "certificate");
}

static int tls_rejected(const struct http_errors *w, const char *reason,
                        struct err *e)
{
	(void)err_set(e, ERR_REMOTE, "%s: TLS: %s", w->where, reason);
	/* Waiting cures a small difference between the clocks. */
	if (w->verify == NOT_YET_VALID) {
		e->detail = ERR_DETAIL_TLS_NOT_YET_VALID;
		return -1;
	}
	e->cause = ERR_CAUSE_DENIED;
	e->detail = ERR_DETAIL_TLS_SETTINGS;
	if (w->verify == EXPIRED ||
	    (w->have_cert && strstr(w->detail, ALERT_EXPIRED) != NULL))
		e->detail = ERR_DETAIL_TLS_EXPIRED;
	if (reason == plain_server)
		return hint_scheme(w, e);
	return w->no_ca && reason == untrusted ? hint_ca(w, e) : -1;
}

static int explain(const struct http_errors *w, struct err *e)
{
	const char *tls = tls_text(w->verify, w->detail, w->have_cert);

	if (tls != NULL)
		return tls_rejected(w, tls, e);
	switch (w->what) {
	case HTTP_ERRORS_URL:
		return err_set(e, ERR_USAGE, "invalid URL '%s'", w->where);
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
		(void)err_set(e, ERR_REMOTE, "%s: cannot connect: %s", w->where,
		              w->sys != 0 ? strerror((int)w->sys)
		                          : shown_detail(w));
		if (w->sys == EHOSTUNREACH)
			e->detail = ERR_DETAIL_SILENT_HOST;
		return -1;
	case HTTP_ERRORS_TIMEOUT:
		return timed_out(w, e);
	case HTTP_ERRORS_TLS:
		return tls_failed(w, e);
	case HTTP_ERRORS_OUR_TLS:
		(void)err_set(e, ERR_USAGE, "%s: TLS: cannot use the client "
		              "certificate, key or CA (%s)", w->where,
		              shown_detail(w));
		e->detail = ERR_DETAIL_TLS_SETTINGS;
		return -1;
	case HTTP_ERRORS_MEMORY:
		return err_nomem(e);
	case HTTP_ERRORS_LOST:
		break;
	}
	return lost(w, e);
}

int http_errors_explain(const struct http_errors *w, struct err *e)
{
	(void)explain(w, e);
	return err_about(e, w->where);
}

enum err_cause http_errors_cause(int status)
{
	switch (status) {
	case 401: case 403: case 407:
		return ERR_CAUSE_DENIED;
	case 408: case 429: case 500: case 502: case 503: case 504:
		return ERR_CAUSE_UNAVAILABLE;
	case 507:
		return ERR_CAUSE_FULL;
	default:
		return ERR_CAUSE_OTHER;
	}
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
