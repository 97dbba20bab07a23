/* local_member.c - compares endpoints with the local etcd's client URLs. */
#include "db/distro/local_member.h"

#include "db/etcd/etcd_endpoints.h"

struct comparison {
	const char *own_urls;
	const char *endpoint;
	bool equal;
};

static bool is_local(const char *url)
{
	return etcd_endpoints_is_loopback(url) ||
	       strstr(url, "//0.0.0.0:") != NULL ||
	       strstr(url, "//[::]:") != NULL;
}

/* The scheme is ignored, because etcdctl does not require one. */
static int compare_url(void *arg, const char *own, struct err *)
{
	struct comparison *c = arg;
	const char *url = c->endpoint;

	if (is_local(own) && is_local(url))
		c->equal |= strcmp(strrchr(own, ':'), strrchr(url, ':')) == 0;
	else
		c->equal |= strcmp(own + strcspn(own, ":"),
		                   url + strcspn(url, ":")) == 0;
	return 0;
}

static int compare_endpoint(void *arg, const char *url, struct err *e)
{
	struct comparison *c = arg;

	c->endpoint = url;
	return etcd_endpoints_parse(c->own_urls, false, compare_url, c, e);
}

static bool overlap(const char *endpoints, const char *own_urls)
{
	struct comparison c = { .own_urls = own_urls };
	struct err ignored = ERR_INIT;  /* an invalid URL matches nothing */

	(void)!etcd_endpoints_parse(endpoints, false, compare_endpoint, &c,
	                            &ignored);
	return c.equal;
}

int local_member_find(const char *root, const char *endpoints,
                      struct distro_etcd *out, bool *out_named, struct err *e)
{
	struct launch l;
	const int found = distro_find_launch(root, out, &l, e);

	*out_named = false;
	if (found != 1)
		return found;
	*out_named = overlap(endpoints, out->endpoint) ||
		overlap(endpoints, launch_setting(&l, "listen-client-urls")) ||
		overlap(endpoints, launch_setting(&l, "advertise-client-urls"));
	launch_clear(&l);
	return 1;
}

int local_member_quota(const char *root, struct etcd_client *c, size_t endpoint,
                       const struct etcd_maintenance_status *is,
                       uint64_t *out_bytes, struct err *e)
{
	struct err ignored = ERR_INIT;  /* `e` says that the quota is unknown */
	struct distro_etcd local;
	bool named;

	if (etcd_quota_read(c, endpoint, is, out_bytes, e) == 0)
		return 0;
	if (e->kind == ERR_STOPPED ||
	    local_member_find(root, etcd_client_url(c, endpoint), &local,
	                      &named, &ignored) != 1 ||
	    !named || local.quota_bytes == 0)
		return -1;
	*out_bytes = local.quota_bytes;
	*e = (struct err)ERR_INIT;
	return 0;
}
