/* url_list.h - reads etcd's lists of URLs, such as "NAME=URL,..." or
 * "URL,...". */
#pragma once

#include "util/base/macro.h"

struct url_list_item {
	char name[256];                 /* "" if there is none */
	char url[320];
	char host[256];                 /* IPv6 without brackets */
	char port[8];                   /* "" if there is none */
};

/* Parse the next item and advance `*at`.  Returns false at the end. */
bool url_list_next(const char **at, struct url_list_item *out);
/* Check whether a URL in the list has this host, and this port unless that is
 * NULL. */
bool url_list_has(const char *list, const char *host, const char *port);
