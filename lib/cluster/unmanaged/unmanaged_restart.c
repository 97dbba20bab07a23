/* unmanaged_restart.c - find obstacles to a restart in the hosts' surveys. */
#include "cluster/unmanaged/unmanaged_restart.h"

#include "cluster/certs/cert.h"
#include "db/etcd/etcd_endpoints.h"
#include "util/base/shown.h"
#include "util/base/str.h"
#include "util/formats/json_lookup.h"

bool unmanaged_restart_has_remote_clients(const struct unmanaged_check *u)
{
	for (size_t i = 0; i < u->c->count; i++) {
		const char *at = json_text_at(u->surveys[i], "api.etcdServers");
		struct url_list_item m;

		while (url_list_next(&at, &m))
			if (!etcd_endpoints_is_loopback(m.url))
				return true;
	}
	return false;
}

int unmanaged_restart_covers_api(const struct unmanaged_check *u,
                                 const char *address, struct err *e)
{
	if (str_list_has(u->lost, ",", address) ||
	    (u->omitted.len > 0 &&
	     url_list_has(u->omitted.data, address, NULL)))
		return 0;
	for (size_t i = 0; i < u->c->count; i++)
		if (json_is_text(u->surveys[i], "api.address", address))
			return 0;
	(void)err_set(e, ERR_REFUSED, "the API server at %.100s uses this "
	              "etcd, but no host of --ssh runs it", address);
	return err_hint(e, "add its host to --ssh; if it is permanently lost, "
	                "add its address to --lost");
}

static int check_certificate(const char *path, const char *pem, int64_t now,
                             struct err *e)
{
	struct cert_info is;

	if (cert_read(pem, strlen(pem), &is, e) < 0)
		return err_wrap(e, "'%.200s'", path);
	if (is.until > now)
		return 0;
	(void)err_set(e, ERR_REFUSED, "the certificate in '%.200s' expired at "
	              "%s", path, SHOWN_TIME(is.until * CLOCK_NS));
	return err_hint(e, "renew it with 'lifeboat cert rotate --ssh HOSTS'; "
	                "the cluster may then need no restore");
}

int unmanaged_restart_check(const struct unmanaged_check *u, int64_t now,
                            struct err *e)
{
	for (size_t i = 0; i < u->c->count; i++) {
		const struct json *survey = u->surveys[i], *pem;
		const struct json *all = json_find(survey, "certificates");
		const char *host = u->c->nodes[i].address, *path;
		void *it = NULL;

		if (json_lookup_flag(survey, "etcd.forceNewCluster")) {
			(void)err_set(e, ERR_REFUSED, "%s: %.200s sets "
			              "force-new-cluster, so this member would "
			              "start a cluster of its own", host,
			              json_text_at(survey, "etcd.source"));
			return err_hint(e, "remove that setting");
		}
		while ((path = json_each(all, &it, &pem)) != NULL)
			if (check_certificate(path, json_text_at(pem, ""), now,
			                      e) < 0)
				return err_wrap(e, "%s", host);
	}
	return 0;
}

/* With one or two members, the interruption cannot be avoided. */
int unmanaged_restart_check_quorum(const char *host, const char *members,
                                   unmanaged_restart_probe runs, void *arg,
                                   struct err *e)
{
	struct url_list_item m, down = { .name = "" };
	int all = 0, up = 0;

	for (int rc; url_list_next(&members, &m); all++, up += rc) {
		if ((rc = runs(arg, &m, e)) < 0)
			return -1;
		if (rc == 0)
			down = m;
	}
	if (up == all || 2 * (up - 1) > all)
		return 0;
	(void)err_set(e, ERR_REFUSED, "restarting etcd on %s could cause "
	              "quorum loss: the member '%.64s' is stopped or "
	              "unreachable", host, down.name);
	return err_hint(e, "add its host to --ssh, or repair that member "
	                "first; if it was removed, take a new snapshot");
}
