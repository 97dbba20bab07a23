/* proxy.h - the proxy for services outside the cluster: object stores, STS and
 * pings.  etcd and instance metadata use http_new(), and so never get one.
 *
 * A configured proxy takes all requests.  One from the usual variables may be
 * meant for other programs, so it is used only if a direct connection fails. */
#pragma once

#include "util/net/http.h"

#define PROXY_OFF "off"

struct proxy {
	const char *url;                /* or PROXY_OFF; NULL: the variables */
	const char *password, *password_file;   /* of the URL's user, or NULL */
	/* It was configured for another machine or service, and only stands in
	 * for an unset variable. */
	bool is_optional;
};

/* Is this SCHEME://[USER[:PASSWORD]@]HOST[:PORT], with a supported scheme? */
bool proxy_is_url(const char *url);
/* Check the setting.  Fails with ERR_USAGE, and does not quote the URL. */
int proxy_check(const struct proxy *p, struct err *e) MUST_USE;
/* Is the URL's host local, or in `list`, which has the format of NO_PROXY? */
bool proxy_is_exempt(const char *url, const char *list);
/* Like http_new(), for a client of the server at `url`. */
struct http *proxy_new_client(const struct proxy *p, const char *url,
                              struct http_options o, struct err *e) MUST_USE;
