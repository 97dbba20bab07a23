/* docker_exit.c - move Lifeboat's services out of Docker after a migration. */
#include "cluster/migrate/docker_exit.h"

#include "cluster/config/kubeadm.h"
#include "cluster/engine/kubeadm_host.h"
#include "cluster/hosts/transport_switch.h"
#include "cluster/rollout/load_balancer.h"
#include "cluster/rollout/route_network.h"
#include "cluster/rollout/service_move.h"
#include "util/base/str.h"

#define PROXY "nginx-proxy"

/* The pod network moves last, because it is deployed to all hosts at once. */
static const char *const host_services[] = {
	PROXY, DESIRED_PROGRAMS, "etcd-rolling-snapshots", NULL,
};

struct move {
	struct session *session;
	bool dry;
	struct docker_exit *result;
	struct images images;
	bool has_network;               /* on some host, still in Docker */
};

static void keep_docker(const struct move *m, const char *host,
                        const char *reason)
{
	m->result->needed++;
	reporter_warn(&m->session->events, host, "Docker is still needed: %s",
	              reason);
}

/* ---- switching a host to sudo ---- */

static int check_runtime(const struct fleet_host *h, struct err *e)
{
	if (!kubeadm_is_docker(h->node->host.runtime) &&
	    !kubeadm_is_docker(kubeadm_runtime(h->config, h->node)))
		return 0;
	(void)err_set(e, ERR_REFUSED, "Pods run in it");
	return err_hint(e, "set 'kubeadm: {runtime: containerd}' and run "
	                "'lifeboat cluster up'");
}

static int check_programs(struct fleet_host *h, struct err *e)
{
	AUTO_JSON struct json *programs = NULL;
	int rc = kubeadm_host_programs(h, &programs, e);
	const struct json *lacks = json_member(programs, "lacks");

	for (size_t i = 0; rc == 0 && i < json_count(lacks); i++) {
		const char *name = json_text(json_item(lacks, i));

		if (name != NULL && strcmp(name, "docker") != 0)
			rc = err_set(e, ERR_REFUSED, "the program %.20s is "
			             "missing", name);
	}
	return rc;
}

/* The host keeps using Docker if it does not meet the requirements. */
static int try_switch(const struct move *m, struct fleet_host *h, struct err *e)
{
	struct err why = ERR_INIT;

	if (check_runtime(h, &why) == 0 && check_programs(h, &why) == 0 &&
	    transport_switch_to_sudo(h, &why) == 0)
		return 0;
	if (why.kind == ERR_STOPPED)
		return err_copy(e, &why);
	err_join_hints(&why);
	keep_docker(m, h->node->address,
	            err_skip_context(why.text, h->node->address));
	return 0;
}

/* Let a host whose first service failed keep working with Docker.  Otherwise
 * every later `cluster up` would retry the move.  The next `cluster up`
 * recreates DESIRED_PROGRAMS. */
static void cancel_switch(const struct move *m, struct fleet_host *h)
{
	AUTO(service_names_clear) struct service_names own = {};
	struct err why = ERR_INIT;
	int rc = h->services->list(h, &own, &why);

	if (rc == 0 &&
	    own.all.count == (size_t)strvec_has(&own.all, DESIRED_PROGRAMS)) {
		rc = h->services->remove(h, DESIRED_PROGRAMS, &why);
		if (rc == 0)
			rc = transport_switch_cancel(h, &why);
	}
	if (rc < 0 && why.kind != ERR_STOPPED)
		reporter_warn(&m->session->events, h->node->address, "cannot "
		              "return the host to Docker: %s", ERR_TEXT(&why));
}

/* ---- moving its services ---- */

/* Copy the proxy's image from Docker, because no registry may be reachable. */
static int share_image(struct move *m, struct fleet_host *h, struct err *e)
{
	AUTO(strvec_clear) struct strvec image = STRVEC_INIT;
	struct fleet_host *docker = NULL;
	bool sent = false;

	if (transport_switch_docker(h, &docker, e) < 0)
		return -1;
	strvec_add(&image, "%s", m->session->k.images[K8S_RELEASE_TOOLS]);
	return images_for_pods(docker, &m->images,
	                       kubeadm_runtime(h->config, h->node), &image,
	                       NULL, &sent, e);
}

static int find_pending(const struct move *m, struct fleet_host *h,
                        const char *name, bool *out, struct err *e)
{
	if (service_move_is_pending(h, name, out, e) < 0)
		return -1;
	m->result->moved += *out;
	if (*out && m->dry)
		reporter_change(&m->session->events, h->node->address, name,
		                "would move out of Docker");
	return 0;
}

static int move_services(struct move *m, struct fleet_host *h, struct err *e)
{
	bool pending = false;

	for (const char *const *name = host_services; *name != NULL; name++) {
		const char *const names[] = { *name, NULL };
		struct deploy p = { .session = m->session, .names = names };

		if (find_pending(m, h, *name, &pending, e) < 0)
			return -1;
		if (!pending || m->dry)
			continue;
		if ((strcmp(*name, PROXY) == 0 && share_image(m, h, e) < 0) ||
		    deploy_host(h, &p, e) < 0)
			return -1;
	}
	if (find_pending(m, h, DESIRED_NETWORK, &pending, e) < 0)
		return -1;
	m->has_network = m->has_network || pending;
	return 0;
}

static int move_host(struct move *m, struct fleet_host *h, struct err *e)
{
	if (h->transport == &transport_sudo)
		return move_services(m, h, e);
	if (try_switch(m, h, e) < 0)
		return -1;
	if (h->transport != &transport_sudo)
		return 0;
	if (move_services(m, h, e) == 0)
		return m->dry ? 0 : transport_switch_commit(h, e);
	if (!m->dry)
		cancel_switch(m, h);
	return -1;
}

/* ---- what remains in Docker ---- */

/* Lifeboat's temporary containers do not count.  In a dry run, neither do those
 * that a real run would move or remove. */
static bool remains(const struct move *m, const struct service_names *names,
                    const char *name)
{
	if (strcmp(name, DESIRED_BALANCER) == 0)
		return true;
	if (strvec_has(&names->managed, name))
		return !m->dry;
	return !str_has_prefix(name, "lifeboat-");
}

/* Fail with ERR_REFUSED if a container still runs. */
static int check_idle(const struct move *m, struct fleet_host *docker,
                      struct err *e)
{
	AUTO(service_names_clear) struct service_names names = {};
	int rc = docker->services->list(docker, &names, e);

	for (size_t i = 0; rc == 0 && i < names.all.count; i++) {
		const char *name = names.all.list[i];
		struct service_state state;

		if (!remains(m, &names, name))
			continue;
		rc = docker->services->state(docker, name, &state, e);
		if (rc == 0 && state.running)
			rc = err_set(e, ERR_REFUSED, "it runs the container "
			             "'%.100s'", name);
	}
	return rc;
}

static int report_host(const struct move *m, struct fleet_host *h,
                       struct err *e)
{
	struct fleet_host *docker = NULL;
	struct err why = ERR_INIT;

	if (h->transport != &transport_sudo)
		return 0;
	if (transport_switch_docker(h, &docker, &why) == 0 &&
	    (docker == NULL || check_idle(m, docker, &why) == 0)) {
		m->result->freed += docker != NULL;
		return 0;
	}
	if (why.kind == ERR_STOPPED)
		return err_copy(e, &why);
	if (docker == NULL || why.kind != ERR_REFUSED)
		(void)err_wrap(&why, "its containers cannot be checked");
	err_join_hints(&why);
	keep_docker(m, h->node->address, why.text);
	return 0;
}

static int find_transport(struct fleet_host *h, void *arg, struct err *)
{
	bool *uses_docker = arg;

	*uses_docker = h->transport == &transport_docker;
	return 0;
}

/* A load balancer on a node is found among that node's containers. */
static void report_balancer(const struct move *m)
{
	const struct config *c = &m->session->c;
	const char *host = config_text_in(config_find(c, "load_balancer"),
	                                  "host", "");
	struct err why = ERR_INIT;
	bool uses_docker = false;

	for (size_t i = 0; i < c->count; i++)
		if (strcmp(c->nodes[i].address, host) == 0)
			return;
	if (load_balancer_host(m->session, find_transport, &uses_docker,
	                       &why) < 0)
		reporter_warn(&m->session->events, host, "cannot check whether "
		              "the load balancer needs Docker: %s",
		              ERR_TEXT(&why));
	else if (uses_docker)
		keep_docker(m, host, "it runs the load balancer");
}

int docker_exit_run(struct session *session, bool dry, struct docker_exit *out,
                    struct err *e)
{
	struct move m = {
		.session = session, .dry = dry, .result = out,
		.images = {
			.c = &session->c, .k = &session->k,
			.events = &session->events,
		},
	};
	struct rollout r = { .session = session };
	struct fleet *f = &session->fleet;

	*out = (struct docker_exit){ .moved = 0 };
	for (size_t i = 0; i < f->count; i++)
		if (move_host(&m, &f->hosts[i], e) < 0)
			return -1;
	if (m.has_network && !dry && route_network_rollout(&r, e) < 0)
		return -1;
	for (size_t i = 0; i < f->count; i++)
		if (report_host(&m, &f->hosts[i], e) < 0)
			return -1;
	report_balancer(&m);
	return 0;
}
