/* etcd_endpoints.c - validates endpoint URLs and explains common mistakes. */
#include "db/etcd/etcd_endpoints.h"

#include "db/etcd/etcd_client.h"
#include "util/base/str.h"
#include "util/base/utf8.h"

#define PORT "2379"

static bool is_port(const char *s)
{
	size_t n = strspn(s, "0123456789");

	return n > 0 && n < 9 && s[n] == '\0' && atoi(s) > 0 &&
	       atoi(s) < 65536;
}

/* Allow non-ASCII host names, but reject punctuation left over from a shell. */
static bool is_host(const char *host)
{
	for (; *host != '\0'; host++)
		if ((unsigned char)*host < 0x80 &&
		    !isalnum((unsigned char)*host) &&
		    strchr(".-_:[]%", *host) == NULL)
			return false;
	return true;
}

/* In "::1:2379", the last component may or may not be a port. */
static int refuse_bare_ipv6(const char *item, const char *host, struct err *e)
{
	const char *last = strrchr(host, ':');

	(void)err_set(e, ERR_USAGE,
	              "endpoint '%s': an IPv6 address must be in brackets",
	              item);
	if (strlen(last) > 4 && is_port(last + 1))
		return err_hint(e, "use [%.*s]%s", (int)(last - host), host,
		                last);
	return err_hint(e, "use [%s]:" PORT, host);
}

static int check_brackets(const char *item, const char *host, struct err *e)
{
	const char *end = strchr(host, ']'), *colon = strchr(host, ':');

	if (end == NULL || (end[1] != '\0' && end[1] != ':'))
		return err_set(e, ERR_USAGE, "endpoint '%s' is not a URL of "
		               "the form https://[address]:port", item);
	if (colon != NULL && colon < end && strchr(colon + 1, ':') != NULL &&
	    strchr(colon + 1, ':') < end)
		return 0;
	(void)err_set(e, ERR_USAGE,
	              "endpoint '%s': brackets are only for IPv6 addresses",
	              item);
	return err_hint(e, "use %.*s%s", (int)(end - host) - 1, host + 1,
	                end + 1);
}

static int check_host(const char *item, const char *host, struct err *e)
{
	const char *port = strchr(host, ':');

	if (host[0] == '[') {
		if (check_brackets(item, host, e) < 0)
			return -1;
		port = strchr(host + strcspn(host, "]"), ':');
	} else if (port != NULL && strchr(port + 1, ':') != NULL) {
		return refuse_bare_ipv6(item, host, e);
	}
	if (host[0] == '\0' || host == port || !is_host(host))
		return err_set(e, ERR_USAGE, "endpoint '%s' is not a URL of "
		               "the form https://host:port", item);
	if (port != NULL && !is_port(port + 1))
		return err_set(e, ERR_USAGE, "endpoint '%s': invalid port '%s'",
		               item, port + 1);
	return 0;
}

/* Text copied from a web page or document may contain typographic
 * characters. */
static int check_characters(const char *item, struct err *e)
{
	size_t len = strlen(item), n;
	uint32_t c;

	for (size_t i = 0; i < len; i += n == 0 ? 1 : n) {
		n = utf8_decode(item + i, len - i, &c);
		if (n > 0 && utf8_is_typographic(c))
			return err_set(e, ERR_USAGE,
			               "endpoint '%s' contains a typographic "
			               "space, quote or dash (U+%04X)",
			               item, (unsigned)c);
	}
	return 0;
}

static bool is_word(const char *s, size_t len, const char *word)
{
	return strlen(word) == len && strncasecmp(s, word, len) == 0;
}

/* Reject "https:host" and "https//host", which are not host names. */
static int check_slashes(const char *item, struct err *e)
{
	size_t n = strncasecmp(item, "https", 5) == 0 ? 5 : 4;
	const char *host;

	if (strncasecmp(item, "http", 4) != 0)
		return 0;
	host = item + n + strspn(item + n, ":/");
	if (host == item + n || is_port(host))
		return 0;
	(void)err_set(e, ERR_USAGE,
	              "endpoint '%s': the scheme must be followed by '://'",
	              item);
	return err_hint(e, "use %.*s://%s", (int)n, item, host);
}

static int refuse_scheme(const char *item, size_t len, struct err *e)
{
	const char *host = item + len + 3 + strspn(item + len + 3, "/");

	if (item[0] == '[')
		return err_set(e, ERR_USAGE, "endpoint '%s': do not put "
		               "brackets around the list", item);
	(void)err_set(e, ERR_USAGE, "endpoint '%s' is neither http nor https",
	              item);
	if (is_word(item, len, "unix") || is_word(item, len, "unixs"))
		return err_hint(e, "unix sockets are not supported; use an "
		                "address from the member's "
		                "--listen-client-urls");
	return err_hint(e,
	                "use https://%s, or http if the members do not use TLS",
	                host);
}

static int read_one(const char *item, bool tls, char *url, size_t size,
                    struct err *e)
{
	const char *mark = strstr(item, "://");
	const char *host = mark == NULL ? item : mark + 3;
	const char *scheme = tls ? "https" : "http";
	size_t len = mark == NULL ? 0 : (size_t)(mark - item);
	int n;

	if (strchr(host, '@') != NULL) {
		(void)err_set(e, ERR_USAGE,
		              "an endpoint must not contain a user name");
		return err_hint(e, "specify the user and password separately");
	}
	if (check_characters(item, e) < 0)
		return -1;
	if (mark != NULL) {
		if (is_word(item, len, "http"))
			scheme = "http";
		else if (is_word(item, len, "https"))
			scheme = "https";
		else
			return refuse_scheme(item, len, e);
	} else if (check_slashes(item, e) < 0) {
		return -1;
	}
	/* The default host is localhost. */
	n = snprintf(url, size, "%s://%s%.*s", scheme,
	             host[0] == ':' && is_port(host + 1) ? "localhost" : "",
	             (int)strcspn(host, "/?#"), host);
	if (n < 0 || (size_t)n >= size)
		return err_set(e, ERR_USAGE, "an endpoint is longer than %zu "
		               "bytes", size - 1);
	if (tls && strcmp(scheme, "http") == 0) {
		(void)err_set(e, ERR_USAGE, "endpoint '%s' uses http, but TLS "
		              "files are given", item);
		return err_hint(e, "use https://%s, or omit the CA, "
		                "certificate and key", url + 7);
	}
	return check_host(item, strstr(url, "://") + 3, e);
}

int etcd_endpoints_parse(const char *list, bool tls,
                         int (*on_url)(void *arg, const char *url,
                                       struct err *e),
                         void *arg, struct err *e)
{
	char item[ETCD_CLIENT_URL_MAX], url[ETCD_CLIENT_URL_MAX];
	const char *at = list == NULL ? "" : list, *from;
	size_t count = 0, len;

	while (str_list_next(&at, ",; \t\r\n", &from, &len)) {
		if (len >= sizeof(item))
			return err_set(e, ERR_USAGE, "an endpoint is longer "
			               "than %zu bytes", sizeof(item) - 1);
		if (count++ == ETCD_CLIENT_ENDPOINTS_MAX)
			return err_set(e, ERR_USAGE, "more than %d endpoints",
			               ETCD_CLIENT_ENDPOINTS_MAX);
		(void)snprintf(item, sizeof(item), "%.*s", (int)len, from);
		if (read_one(item, tls, url, sizeof(url), e) < 0 ||
		    (on_url != NULL && on_url(arg, url, e) < 0))
			return -1;
	}
	return count > 0 ? 0 : err_set(e, ERR_USAGE, "no endpoints");
}

void etcd_endpoints_explain(const char *url, struct err *e)
{
	const char *host = strstr(url, "://") + 3;
	const char *end = strrchr(host, ']');

	if (strchr(end != NULL ? end : host, ':') == NULL)
		(void)err_hint(e, "no port is given, so %d was tried; etcd "
		               "normally listens on " PORT ", so use %s:" PORT,
		               url[4] == 's' ? 443 : 80, url);
}

bool etcd_endpoints_is_loopback(const char *url)
{
	const char *scheme = strstr(url, "://");
	const char *host = scheme != NULL ? scheme + 3 : url;
	size_t len = strcspn(host, ":/");

	return strncmp(host, "[::1]", 5) == 0 ||
	       (len == 9 && strncmp(host, "localhost", len) == 0) ||
	       (strncmp(host, "127.", 4) == 0 &&
	        strspn(host, "0123456789.") == len);
}
