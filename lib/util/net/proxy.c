/* proxy.c - choose a proxy from the settings and the environment. */
#include "util/net/proxy.h"

#include <arpa/inet.h>

#include "util/base/env.h"
#include "util/base/str.h"
#include "util/files/file.h"
#include "util/net/http_errors.h"
#include "util/net/url.h"

static const char *skip_scheme(const char *url)
{
	return strstr(url, "://") != NULL ? strstr(url, "://") + 3 : url;
}

/* A path is refused, because it may be the rest of a password with an unescaped
 * slash, which messages would then show as the host. */
bool proxy_is_url(const char *url)
{
	const char *host = skip_scheme(url);
	const char *rest = host + strcspn(host, "/?#");
	char scheme[16];

	str_copy_upto(scheme, sizeof(scheme), url, (size_t)(host - url));
	return str_list_has("http:// https:// socks5:// socks5h://", " ",
	                    scheme) && url_is_one_word(url) &&
	       rest > host && (rest[0] == '\0' || strcmp(rest, "/") == 0);
}

int proxy_check(const struct proxy *p, struct err *e)
{
	const char *url = p->url != NULL ? p->url : PROXY_OFF;
	const char *user = skip_scheme(url), *at = strrchr(user, '@');

	if ((strcmp(url, PROXY_OFF) != 0 && !proxy_is_url(url)) ||
	    (at != NULL && user + strcspn(user, ":@") < at))
		return err_set(e, ERR_USAGE, "'proxy' must be 'off', or an "
		               "http, https or socks5 URL without a password, "
		               "such as http://USER@HOST:3128");
	if ((at != NULL) != (p->password != NULL || p->password_file != NULL))
		return err_set(e, ERR_USAGE, "a proxy password requires a user "
		               "in the 'proxy' URL, and vice versa");
	return 0;
}

/* `range` is an address with an optional prefix length, which is cut off. */
static bool is_in_range(const char *host, char *range)
{
	const int family = strchr(host, ':') != NULL ? AF_INET6 : AF_INET;
	unsigned char a[16] = {}, b[16] = {};
	const char *address = strsep(&range, "/");
	const size_t bits = range != NULL ? strtoul(range, NULL, 10) : 128;

	if (inet_pton(family, host, a) != 1 ||
	    inet_pton(family, address, b) != 1)
		return false;
	for (size_t i = 0; i < bits && i < 128; i++)
		if (((a[i / 8] ^ b[i / 8]) & (0x80 >> i % 8)) != 0)
			return false;
	return true;
}

static bool is_listed(const char *host, const char *list)
{
	char entry[HTTP_ERRORS_ORIGIN_MAX];
	const char *item;
	size_t len;

	while (list != NULL && str_list_next(&list, ", ", &item, &len)) {
		str_copy_upto(entry, sizeof(entry), item, len);
		item = entry + strspn(entry, "*.");
		for (const char *at = host; *at != '\0'; at++)
			if ((at == host || at[-1] == '.') &&
			    strcasecmp(at, item) == 0)
				return true;
		if (strcmp(entry, "*") == 0 || is_in_range(host, entry))
			return true;
	}
	return false;
}

bool proxy_is_exempt(const char *url, const char *list)
{
	char origin[HTTP_ERRORS_ORIGIN_MAX], host[HTTP_ERRORS_ORIGIN_MAX];
	const char *at;

	http_errors_origin(url, NULL, origin, sizeof(origin));
	at = skip_scheme(origin);
	if (at[0] == '[')
		str_copy_upto(host, sizeof(host), at + 1, strcspn(at + 1, "]"));
	else
		str_copy_upto(host, sizeof(host), at, strcspn(at, ":"));
	return is_listed(host, "localhost,127.0.0.0/8,::1") ||
	       is_listed(host, list) || is_listed(at, list);
}

static const char *either(const char *lower, const char *upper)
{
	return env_get(lower) != NULL ? env_get(lower) : env_get(upper);
}

static void read_variable(const char *url, struct buf *out)
{
	const char *value = str_has_prefix(url, "http:")
	                    ? either("http_proxy", "HTTP_PROXY")
	                    : either("https_proxy", "HTTPS_PROXY");

	if (value == NULL)
		value = either("all_proxy", "ALL_PROXY");
	if (value != NULL)
		buf_printf(out, "%s%s",
		           skip_scheme(value) == value ? "http://" : "", value);
}

static int read_setting(const struct proxy *p, struct buf *out, struct err *e)
{
	AUTO(file_wipe) struct buf password = BUF_INIT(BUF_MAX_LINE);
	const size_t len = strcspn(p->url, "@");

	buf_puts(&password, p->password != NULL ? p->password : "");
	if (proxy_check(p, e) < 0 || buf_check(&password, e) < 0)
		return -1;
	/* Callers would take ERR_MISSING for an absent backup. */
	if (p->password_file != NULL &&
	    file_read_secret(p->password_file, &password, e) < 0)
		return err_reclassify(e, ERR_USAGE);
	buf_append(out, p->url, len);
	if (p->url[len] == '@') {
		buf_puts(out, ":");
		url_escape(out, password.data, "");
		buf_puts(out, p->url + len);
	}
	return buf_check(out, e);
}

struct http *proxy_new_client(const struct proxy *p, const char *url,
                              struct http_options o, struct err *e)
{
	AUTO(file_wipe) struct buf chosen = BUF_INIT(BUF_MAX_LINE);
	struct err ignored = ERR_INIT;

	o.prefers_direct = p->url == NULL || p->is_optional;
	if (o.prefers_direct) {
		if (proxy_is_exempt(url, either("no_proxy", "NO_PROXY")))
			return http_new(&o, e);
		read_variable(url, &chosen);
	}
	if (chosen.len == 0 && p->url != NULL &&
	    strcmp(p->url, PROXY_OFF) != 0 &&
	    read_setting(p, &chosen, p->is_optional ? &ignored : e) < 0)
		return p->is_optional ? http_new(&o, e) : NULL;
	/* An invalid variable is an error only once it is needed.  libcurl then
	 * rejects this placeholder, which reveals no password. */
	if (chosen.len > 0)
		o.proxy = proxy_is_url(chosen.data) ? chosen.data
		                                    : "http://[variable]";
	return http_new(&o, e);
}
