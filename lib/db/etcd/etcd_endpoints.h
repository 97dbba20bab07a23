/* etcd_endpoints.h - parses a list of endpoints as etcdctl accepts it.
 *
 * URLs are separated by commas, semicolons or whitespace, and may be quoted.
 * Each is returned as "scheme://host:port" with a lower-case scheme. The
 * default scheme is https if `tls` is set and otherwise http, and the default
 * host is localhost. As in etcdctl, a path is ignored.
 *
 * The following are rejected, with the correct form as a hint: other schemes,
 * user names, an invalid host or port, an empty list, more than
 * ETCD_CLIENT_ENDPOINTS_MAX endpoints, and http together with `tls`, which
 * would send secrets unencrypted. */
#pragma once

#include "util/base/err.h"

/* Call `on_url` for each endpoint. If it is NULL, only validate the list. */
int etcd_endpoints_parse(const char *list, bool tls,
                         int (*on_url)(void *arg, const char *url,
                                       struct err *e),
                         void *arg, struct err *e) MUST_USE;
/* After a failed connection to `url`, add a hint if the URL has no port. */
void etcd_endpoints_explain(const char *url, struct err *e);
/* Is the host of `url` "localhost" or a loopback address? */
bool etcd_endpoints_is_loopback(const char *url);
