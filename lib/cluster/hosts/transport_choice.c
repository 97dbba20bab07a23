/* transport_choice.c - choose between Docker and sudo for a host. */
#include "cluster/hosts/transport_choice.h"

#include "cluster/config/engine_traits.h"
#include "cluster/hosts/agent.h"
#include "cluster/hosts/host_paths.h"
#include "cluster/hosts/host_probe.h"
#include "cluster/hosts/ssh_config.h"
#include "cluster/hosts/ssh_exec.h"
#include "cluster/hosts/transport_sudo.h"

void transport_choice_default(struct fleet_host *h)
{
	h->transport = &transport_docker;
	h->services = &service_manager_docker;
	h->images = &image_store_docker;
}

static int open_sudo(struct fleet_host *h, struct err *e)
{
	h->transport->close(h);
	h->transport = &transport_sudo;
	h->services = &service_manager_systemd;
	h->images = &image_store_cri;
	return h->transport->open(h, e);
}

static int refuse_rke(const struct fleet_host *h, struct err *e)
{
	(void)err_set(e, ERR_REFUSED, "%s: Docker is not installed, and the "
	              "RKE engine requires it", h->node->address);
	return err_hint(e, "install Docker; for a new cluster, you can set "
	                "'engine: kubeadm' in cluster.yml instead");
}

/* Docker needs no shell, so the user may not have one.  A failed probe
 * therefore leaves the result to Docker. */
static bool probe(const struct fleet_host *h, struct host_probe *out)
{
	struct err ignored = ERR_INIT;

	return ssh_exec_is_available(h) &&
	       host_probe_run(h, out, &ignored) == 0;
}

/* A run with the lock removes Lifeboat's programs, which the services need. */
static int open_unmanaged(struct fleet_host *h, struct err *e)
{
	if (open_sudo(h, e) < 0)
		return -1;
	if (!h->exclusive || !sudo_link_of(h)->host.has_services)
		return 0;
	(void)err_set(e, ERR_REFUSED, "%s: Lifeboat manages this host",
	              h->node->address);
	return err_hint(e, "use its cluster.yml instead of --ssh; 'lifeboat "
	                "snapshot extract' gets that file from a snapshot");
}

/* The load balancer stays where it was created.  Its host may also be a node
 * whose other services have left Docker. */
static int open_balancer(struct fleet_host *h, struct err *e)
{
	struct host_probe host;
	bool has_docker, is_unit = false;

	if (!probe(h, &host))
		return h->transport->open(h, e);
	has_docker = host.has_docker || ssh_config_has_docker_socket(h->node);
	if (has_docker && !host.has_services)
		return h->transport->open(h, e);
	if (open_sudo(h, e) < 0 ||
	    (has_docker &&
	     h->services->has(h, DESIRED_BALANCER, &is_unit, e) < 0))
		return -1;
	if (!has_docker || is_unit) {
		/* Only this engine supports the sudo transport. */
		h->engine = ENGINE_KUBEADM;
		return 0;
	}
	h->transport->close(h);
	transport_choice_default(h);
	return h->transport->open(h, e);
}

int transport_choice_open(struct fleet_host *h, struct err *e)
{
	const bool allows_sudo = !engine_traits(h->engine)->needs_docker;
	struct host_probe host = { .has_docker = true };
	bool known;

	if (h->config->unmanaged)
		return open_unmanaged(h, e);
	if (h->node->roles == CONFIG_BALANCER)
		return open_balancer(h, e);
	known = allows_sudo && probe(h, &host);
	if (known && host.has_services)
		return open_sudo(h, e);
	if (h->transport->open(h, e) == 0) {
		h->probe_failed = allows_sudo && !known &&
		                  ssh_exec_is_available(h);
		return 0;
	}
	if (e->kind == ERR_STOPPED || (!known && !probe(h, &host)))
		return -1;
	if (allows_sudo && host.has_services)
		return open_sudo(h, e);
	/* The probe does not know where such a Docker is installed. */
	if (host.has_docker || ssh_config_has_docker_socket(h->node))
		return -1;
	return allows_sudo ? open_sudo(h, e) : refuse_rke(h, e);
}

int transport_choice_confirm(struct fleet_host *h, struct err *e)
{
	static const char *const services[] = { HOST_PATHS_SERVICES, NULL };

	if (!h->probe_failed ||
	    agent_shell(h, "test ! -d \"$1\" || { echo \"Lifeboat has systemd "
	                "services in $1\" >&2; exit 1; }", services, e) == 0)
		return 0;
	if (e->kind == ERR_STOPPED)
		return -1;
	(void)err_wrap(e, "cannot run commands over SSH, and cannot use Docker "
	               "instead");
	return err_hint(e, "check that user '%s' has a login shell, and try "
	                "again", h->node->user);
}
