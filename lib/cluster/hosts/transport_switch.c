/* transport_switch.c - switch a connected host from Docker to sudo. */
#include "cluster/hosts/transport_switch.h"

#include "cluster/hosts/agent.h"
#include "cluster/hosts/host_paths.h"
#include "cluster/hosts/transport_sudo.h"

static const char *const services[] = { HOST_PATHS_SERVICES, NULL };

/* `sudo` is a copy of the host.  It is opened as if the run held no lock, so
 * that it does not connect to Docker a second time. */
static int open_copy(struct fleet_host *sudo, struct err *e)
{
	bool exclusive = sudo->exclusive;

	sudo->link = NULL;
	sudo->probe_failed = false;
	sudo->transport = &transport_sudo;
	sudo->services = &service_manager_systemd;
	sudo->images = &image_store_cri;
	sudo->exclusive = false;
	if (!ssh_exec_is_available(sudo))
		return err_set(e, ERR_REFUSED, "the SSH connection cannot run "
		               "commands");
	if (transport_sudo.open(sudo, e) < 0)
		return -1;
	sudo->exclusive = exclusive;
	return exclusive ? sudo_install_bundle(sudo, true, e) : 0;
}

/* Runs that use sudo also take Docker's lock, so that lock excludes them. */
int transport_switch_to_sudo(struct fleet_host *h, struct err *e)
{
	struct fleet_host sudo = *h;

	if (open_copy(&sudo, e) < 0) {
		transport_sudo.close(&sudo);
		return -1;
	}
	sudo_link_of(&sudo)->docker = *h;
	sudo_link_of(&sudo)->docker.look = NULL;
	*h = sudo;
	return 0;
}

int transport_switch_commit(struct fleet_host *h, struct err *e)
{
	return agent_shell(h, "mkdir -p \"$1\" && sync \"${1%/*}\"", services,
	                   e);
}

int transport_switch_cancel(struct fleet_host *h, struct err *e)
{
	return agent_shell(h, "test ! -d \"$1\" || rmdir \"$1\"", services, e);
}

int transport_switch_docker(struct fleet_host *h, struct fleet_host **out,
                            struct err *e)
{
	struct sudo_link *l = sudo_link_of(h);

	*out = NULL;
	if (l->docker.link == NULL && !l->host.has_docker)
		return 0;
	if (l->docker.link == NULL && l->docker.err.kind == ERR_NONE)
		transport_sudo_open_docker(h);
	if (l->docker.link == NULL)
		return err_copy(e, &l->docker.err);
	*out = &l->docker;
	return 0;
}
