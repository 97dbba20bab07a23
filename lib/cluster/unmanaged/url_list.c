/* url_list.c - reads etcd's lists of URLs. */
#include "cluster/unmanaged/url_list.h"

#include "util/base/str.h"

static void split_url(struct url_list_item *out)
{
	const char *scheme = strstr(out->url, "://");
	const char *host = scheme != NULL ? scheme + 3 : out->url, *rest;
	const bool brackets = host[0] == '[';
	const size_t len = strcspn(host += brackets, brackets ? "]" : ":/");

	str_copy_upto(out->host, sizeof(out->host), host, len);
	rest = host + len + (host[len] == ']');
	if (rest[0] == ':')
		str_copy_upto(out->port, sizeof(out->port), rest + 1,
		              strspn(rest + 1, "0123456789"));
}

bool url_list_next(const char **at, struct url_list_item *out)
{
	const char *item, *equals;
	size_t len;

	*out = (struct url_list_item){ .name = "" };
	if (!str_list_next(at, ",", &item, &len))
		return false;
	equals = memchr(item, '=', len);
	if (equals != NULL) {
		str_copy_upto(out->name, sizeof(out->name), item,
		              (size_t)(equals - item));
		len -= (size_t)(equals + 1 - item);
		item = equals + 1;
	}
	str_copy_upto(out->url, sizeof(out->url), item, len);
	split_url(out);
	return true;
}

bool url_list_has(const char *list, const char *host, const char *port)
{
	struct url_list_item item;

	while (url_list_next(&list, &item))
		if (strcasecmp(item.host, host) == 0 &&
		    (port == NULL || strcmp(item.port, port) == 0))
			return true;
	return false;
}
