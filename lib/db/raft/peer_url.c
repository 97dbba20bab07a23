/* peer_url.c - validates and normalises peer URLs. */
#include "db/raft/peer_url.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Check that `s` is exactly host:port. An IPv6 host must be in brackets. */
static bool is_host_port(const char *s)
{
	const char *port = strrchr(s, ':');
	size_t host = port == NULL ? 0 : (size_t)(port - s);
	char *end;
	long n;

	if (host == 0 || !isdigit((unsigned char)port[1]))
		return false;
	n = strtol(port + 1, &end, 10);
	if (*end != '\0' || end - port > 6 || n < 1 || n > 65535)
		return false;
	if (s[0] == '[')
		return host > 2 && memchr(s, ']', host) == s + host - 1;
	return memchr(s, ':', host) == NULL && strpbrk(s, "[]") == NULL;
}

static int check_network(const char *url, const char *host, struct err *e)
{
	const char *slash = strpbrk(host, "/?#@");

	if (slash != NULL && *slash == '/')
		return err_set(e, ERR_USAGE,
		               "URL must not contain a path: '%s'", url);
	if (slash != NULL)
		return err_set(e, ERR_USAGE, "URL must contain only a scheme, "
		               "host and port: '%s'", url);
	if (!is_host_port(host))
		return err_set(e, ERR_USAGE, "URL does not have the form "
		               "scheme://host:port: '%s'", url);
	return 0;
}

static int check(const char *url, struct err *e)
{
	for (const char *p = url; *p != '\0'; p++)
		if (*p <= ' ' || *p > '~' || strchr("\"<>\\^`{|}%", *p) != NULL)
			return err_set(e, ERR_USAGE, "URL contains an invalid "
			               "character: '%s'", url);
	if (strncmp(url, "http://", 7) == 0)
		return check_network(url, url + 7, e);
	if (strncmp(url, "https://", 8) == 0)
		return check_network(url, url + 8, e);
	if (strncmp(url, "unix://", 7) == 0 && url[7] != '\0')
		return 0;
	if (strncmp(url, "unixs://", 8) == 0 && url[8] != '\0')
		return 0;
	return err_set(e, ERR_USAGE,
	               "URL scheme must be http, https, unix or unixs: '%s'",
	               url);
}

int peer_url_read(const char *text, size_t len, char *out, size_t size,
                  struct err *e)
{
	char *p;

	while (len > 0 && isspace((unsigned char)text[0])) {
		text++;
		len--;
	}
	while (len > 0 && isspace((unsigned char)text[len - 1]))
		len--;
	if (len >= size)
		return err_set(e, ERR_USAGE,
		               "URL is longer than %zu bytes: '%.60s...'",
		               size - 1, text);
	(void)snprintf(out, size, "%.*s", (int)len, text);
	for (p = out; *p != '\0' && *p != ':'; p++)
		*p = (char)tolower((unsigned char)*p);
	return check(out, e);
}
