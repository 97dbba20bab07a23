/* transport_docker.h - the state that the Docker implementations of the host
 * interfaces share.  SSH forwards the host's Docker socket. */
#pragma once

#include "cluster/docker/docker.h"
#include "cluster/hosts/fleet.h"

/* A run's helper container is named by one of these prefixes and the run ID:
 * the first if the run holds the cluster lock, the second if it only reads. */
#define HELPER_NAME "lifeboat-onhost"
#define HELPER_EXCLUSIVE HELPER_NAME "-"
#define HELPER_SHARED HELPER_NAME "."
#define LEASE_PREFIX "lifeboat-lease."
/* On a container that depends on a lease: the name of that lease. */
#define LEASE_LABEL "lifeboat.lease"

struct docker_link {
	struct docker api;
	char helper[40], background[40];        /* container names */
	const char *cgroup;             /* cached parent cgroup, or NULL */
	char lease[40], lock[DOCKER_ID];        /* their containers */
	int lease_fd, lock_fd;          /* lock_fd is -1 without the lock */
};

static inline struct docker_link *link_of(const struct fleet_host *h)
{
	return h->link;
}

static inline struct docker *docker_of(const struct fleet_host *h)
{
	return &link_of(h)->api;
}

/* The name in an item of docker_list(). */
static inline const char *container_name(const struct json *container)
{
	const char *name = json_text(json_find(container, "Names[0]"));

	return name == NULL ? "" : name + (name[0] == '/');
}

/* Operations of struct transport. */
int lease_docker_lock(struct fleet_host *h, struct err *e) MUST_USE;
int lease_docker_unlock(struct fleet_host *h, struct err *e) MUST_USE;
int lease_docker_read_lock(struct fleet_host *h, struct transport_lock *out,
                           struct err *e) MUST_USE;
int lease_docker_take(struct fleet_host *h, struct err *e) MUST_USE;
void lease_docker_release(struct fleet_host *h);
int orphans_docker_remove(struct fleet_host *h, const struct reporter *events,
                          struct err *e) MUST_USE;
