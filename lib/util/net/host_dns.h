/* host_dns.h - keeps a container's /etc/resolv.conf equal to the host's.
 *
 * A container gets a copy or a bind mount of that file, and neither changes
 * when the host replaces it.  A mounted directory does show the new file. */
#pragma once

#include "util/base/err.h"

/* The host's /etc is mounted below this directory, and so are the directories
 * to which its resolv.conf may link. */
#define HOST_DNS_ROOT "/host-dns"
/* An optional mount of the file itself, for a link that leads elsewhere. */
#define HOST_DNS_FALLBACK HOST_DNS_ROOT "/resolv.conf"

/* Initialise it with zeros. */
struct host_dns {
	bool followed;                  /* the fallback may be outdated */
};

/* Copy the host's file if it differs; the C library then reloads it.  Does
 * nothing if HOST_DNS_ROOT does not exist.  Fails if the host's file cannot be
 * followed, even if the fallback was copied. */
int host_dns_update(struct host_dns *h, struct err *e) MUST_USE;
