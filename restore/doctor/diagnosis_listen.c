/* diagnosis_listen.c - checks that this host has etcd's listen addresses. */
#include <errno.h>
#include <netdb.h>
#include <unistd.h>

#include "cluster/unmanaged/url_list.h"
#include "db/distro/distro.h"
#include "restore/doctor/diagnosis.h"

/* Return 0, or the errno of binding to a free port.  Unlike the list of
 * interfaces, this accounts for wildcards and ip_nonlocal_bind. */
static int try_bind(const struct addrinfo *a)
{
	const int fd = socket(a->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	int error;

	if (fd < 0)
		return errno;
	error = bind(fd, a->ai_addr, a->ai_addrlen) < 0 ? errno : 0;
	(void)close(fd);
	return error;
}

/* etcd accepts no host name except localhost, so none is resolved.  Other
 * errors than EADDRNOTAVAIL do not show that the address is missing. */
static bool is_missing(const char *host)
{
	const struct addrinfo hints = {
		.ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_STREAM,
	};
	struct addrinfo *a;
	int error;

	if (getaddrinfo(host, NULL, &hints, &a) != 0)
		return false;
	error = try_bind(a);
	freeaddrinfo(a);
	return error == EADDRNOTAVAIL;
}

static bool find_missing(const char *urls, struct url_list_item *out)
{
	while (url_list_next(&urls, out))
		if (is_missing(out->host))
			return true;
	return false;
}

int diagnosis_listen(struct diagnosis *d, const struct diagnosis_member *m,
                     struct err *e)
{
	static const char *const settings[] = {
		"listen-peer-urls", "listen-client-urls",
		"listen-client-http-urls", "listen-metrics-urls", NULL,
	};
	struct distro_etcd etcd;
	struct url_list_item url;
	struct launch l;
	const int found = distro_find_launch(NULL, &etcd, &l, e);

	if (found != 1)
		return found;
	for (const char *const *name = settings; *name != NULL; name++)
		if (find_missing(launch_setting(&l, *name), &url)) {
			diagnosis_add(d, m, CAUSE_ADDRESS, "this host does not "
			              "have the address %s, which '%.250s' "
			              "sets in %s", url.host, etcd.source,
			              *name);
			break;
		}
	launch_clear(&l);
	return 0;
}
