/* lease_docker.c - containers that exist only while this run is connected.
 *
 * Such a held container runs `lifeboat-onhost hold` with its standard input
 * attached to a socket of this process. However the process exits, the socket
 * closes, the program exits and Docker removes the container. The cluster lock
 * is a held container. So is the lease, which shows other runs that the
 * containers labelled with its name are still in use. */
#include "cluster/hosts/transport_docker.h"

#include "cluster/docker/container_spec.h"
#include "cluster/docker/docker.h"
#include "cluster/hosts/agent.h"
#include "cluster/plan/desired.h"

#define LOCK_NAME "lifeboat-lock"
#define HOLDER_LABEL "lifeboat.holder"
#define RUN_LABEL "lifeboat.run"

/* After its creation the container is addressed by ID: the name may pass to
 * another run's container at any time.  ERR_BUSY if the name is taken, or if
 * another run removed the container before it started. */
static int hold(struct fleet_host *h, const char *name, int *out_fd,
                char out_id[DOCKER_ID], struct err *e)
{
	static const char *const program[] = {
		"/usr/bin/lifeboat-onhost", "hold", NULL,
	};
	char holder[TRANSPORT_HOLDER], socket[108];
	const struct container_spec spec = {
		.image = DESIRED_OWN_IMAGE, .entrypoint = program,
		.network = "none", .log_driver = "none", .has_stdin = true,
		.removes_itself = true,
		.labels = {
			{ HOLDER_LABEL, holder },
			{ RUN_LABEL, h->run_id },
		},
	};
	int fd = -1;

	agent_describe_run(holder);
	if (docker_create_exclusive(docker_of(h), name, &spec, out_id, e) < 0)
		return -1;
	ssh_socket(h->dir, FLEET_DOCKER, socket);
	if (docker_attach(docker_of(h), socket, out_id, &fd, e) == 0) {
		if (docker_start(docker_of(h), out_id, e) == 0) {
			*out_fd = fd;
			return 0;
		}
		(void)close(fd);
	}
	if (e->kind == ERR_MISSING)
		(void)err_reclassify(e, ERR_BUSY);
	else
		docker_tidy(docker_of(h), out_id);
	return -1;
}

int lease_docker_take(struct fleet_host *h, struct err *e)
{
	struct docker_link *l = link_of(h);
	char name[sizeof(l->lease)], id[DOCKER_ID];

	if (l->lease[0] != '\0')
		return 0;
	(void)snprintf(name, sizeof(name), LEASE_PREFIX "%s", h->run_id);
	if (hold(h, name, &l->lease_fd, id, e) < 0)
		return -1;
	(void)strcpy(l->lease, name);
	return 0;
}

void lease_docker_release(struct fleet_host *h)
{
	struct docker_link *l = link_of(h);

	if (l->lease[0] == '\0')
		return;
	/* Closing the socket would suffice, but the container would then
	 * briefly outlive the command. */
	docker_tidy(&l->api, l->lease);
	(void)close(l->lease_fd);
	l->lease[0] = '\0';
}

int lease_docker_lock(struct fleet_host *h, struct err *e)
{
	return hold(h, LOCK_NAME, &link_of(h)->lock_fd, link_of(h)->lock, e);
}

int lease_docker_unlock(struct fleet_host *h, struct err *e)
{
	struct docker_link *l = link_of(h);

	if (l->lock_fd < 0)
		return 0;
	if (docker_remove(&l->api, l->lock, e) < 0)
		return -1;
	(void)close(l->lock_fd);
	l->lock_fd = -1;
	return 0;
}

int lease_docker_read_lock(struct fleet_host *h, struct transport_lock *out,
                           struct err *e)
{
	const struct json *labels;
	const char *holder, *id, *run_id;
	AUTO_JSON struct json *j = NULL;

	*out = (struct transport_lock){ .holder = "another run" };
	if (docker_inspect(docker_of(h), LOCK_NAME, &j, e) < 0)
		return e->kind == ERR_MISSING ? 0 : -1;
	labels = json_find(j, "Config.Labels");
	holder = json_text(json_member(labels, HOLDER_LABEL));
	run_id = json_text(json_member(labels, RUN_LABEL));
	id = json_text(json_member(j, "Id"));
	if (holder != NULL)
		STR_COPY(out->holder, holder);
	STR_COPY(out->id, id != NULL ? id : LOCK_NAME);
	out->exists = true;
	out->is_this_run = run_id != NULL && strcmp(run_id, h->run_id) == 0;
	out->idle = json_is_text(j, "State.Status", "created") ||
	            json_is_text(j, "State.Status", "exited") ||
	            json_is_text(j, "State.Status", "dead");
	return 0;
}
