/* container_spec.h - build the request that creates a container. */
#pragma once

#include "cluster/docker/docker.h"
#include "cluster/plan/desired.h"

/* RKE identifies its containers by this label. */
#define CONTAINER_SPEC_NAME_LABEL "io.rancher.rke.container.name"

/* Lists are NULL-terminated. A field that is NULL or 0 takes the default of
 * Docker or of the image. */
struct container_spec {
	const char *image, *user;
	const char *const *entrypoint, *const *args, *const *env;
	const char *const *binds;       /* "/on/the/host:/inside" */
	const char *volume;             /* mount point in the container */
	const char *volumes_from;       /* container whose volumes are shared */
	const char *network;            /* "host", "none", "container:NAME" */
	const char *group;              /* parent cgroup */
	const char *log_driver;
	unsigned cpu_shares;            /* Docker's default is 1024 */
	bool host_pid;                  /* share the host's PID namespace */
	bool privileged, confined;      /* see struct desired_container */
	bool restarts;                  /* restart policy "always" */
	bool removes_itself;            /* Docker removes it when it exits */
	bool has_stdin;                 /* see docker_attach() */
	struct { const char *name, *value; } labels[2];
};

/* Append the body of "POST /containers/create"; docker_create() sends it. */
void container_spec_print(const struct container_spec *s, struct buf *out);
/* Return the spec of a planned container. `group` is its parent cgroup. All
 * three arguments must outlive the spec. */
struct container_spec container_spec_planned(
	const struct desired_container *c, const char *files_digest,
	const char *group);
