/* member.c - the configuration of a host's etcd member, and a client for it. */
#include "cluster/members/member.h"

#include "cluster/config/version.h"
#include "cluster/engine/component.h"
#include "cluster/hosts/agent.h"

struct etcd_client *member_client(const struct fleet_host *h,
                                  const struct tunnel_http_identity *id,
                                  struct err *e)
{
	char socket[108], host[CONFIG_URL_HOST], url[CONFIG_URL_HOST + 16];
	const struct etcd_client_options o = {
		.endpoints = url, .unix_socket = socket,
		.ca_file = id->etcd.ca.path, .cert_file = id->etcd.cert.path,
		.key_file = id->etcd.key.path, .stop = h->stop,
	};

	ssh_socket(h->dir, FLEET_ETCD, socket);
	config_url_host(h->node->internal, host);
	(void)snprintf(url, sizeof(url), "https://%s:2379", host);
	return etcd_client_new(&o, e);
}

int member_status(const struct fleet_host *h,
                  const struct tunnel_http_identity *id,
                  struct etcd_maintenance_status *out, struct err *e)
{
	AUTO_ETCD_CLIENT struct etcd_client *c = member_client(h, id, e);

	return c == NULL ? -1 : etcd_maintenance_status(c, 0, out, e);
}

int member_move_leader(const struct fleet_host *h,
                       const struct tunnel_http_identity *id, uint64_t to,
                       struct err *e)
{
	AUTO_ETCD_CLIENT struct etcd_client *c = member_client(h, id, e);

	return c == NULL ? -1 : etcd_maintenance_move_leader(c, 0, to, e);
}

/* The image "rancher/coreos-etcd:v3.4.3-rancher1" gives the version 3.4. */
static void copy_container(struct member *out, const char *user,
                           const char *image)
{
	struct version v;

	STR_COPY(out->user, user);
	if (version_of_image(image, &v))
		(void)snprintf(out->version, sizeof(out->version), "%u.%u",
		               v.major, v.minor);
}

static int by_plan(const struct session *session, size_t host,
                   struct member *out, struct err *e)
{
	AUTO(desired_clear) struct desired d = { .count = 0 };
	const struct desired_container *c;

	if (desired_node(&session->c, &session->k, host, &d, e) < 0)
		return -1;
	c = desired_find(&d, "etcd");
	if (c == NULL)
		return 0;
	copy_container(out, c->user, c->image);
	return etcd_paths_read(&out->is, &c->args, &c->env, &c->binds, e);
}

int member_find(const struct session *session, struct fleet_host *h,
                struct member *out, struct err *e)
{
	AUTO(observed_clear) struct observed all = OBSERVED_INIT;
	const struct observed_container *c;

	*out = (struct member){ .has_container = false };
	if (component_read(h, "etcd", &all, e) < 0)
		return e->kind == ERR_MISSING
		       ? by_plan(session, h->number, out, e) : -1;
	c = &all.list[0];
	out->has_container = true;
	copy_container(out, c->user, c->image);
	return etcd_paths_read(&out->is, &c->args, &c->env, &c->binds, e);
}

int member_swap(struct fleet_host *h, const struct member *m, const char *what,
                const char *id, struct buf *output, struct err *e)
{
	char data[ETCD_PATHS_PATH + 8], wal[ETCD_PATHS_PATH + 8];
	const struct agent o = AGENT_CALL("swap", what, id, data,
	                                  m->is.wal[0] != '\0' ? wal : NULL);

	(void)snprintf(data, sizeof(data), AGENT_ROOT "%s", m->is.data);
	(void)snprintf(wal, sizeof(wal), AGENT_ROOT "%s", m->is.wal);
	return agent_run(h, &o, output, e);
}
