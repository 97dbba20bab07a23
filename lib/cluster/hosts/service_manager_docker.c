/* service_manager_docker.c - run each service as a Docker container. */
#include "cluster/hosts/transport_docker.h"

#include "cluster/docker/container_spec.h"
#include "cluster/docker/docker_call.h"

/* Docker's default is 1024, so the host's own etcd has priority. */
enum { TEMPORARY_SHARES = 128 };

static int has(struct fleet_host *h, const char *name, bool *out, struct err *e)
{
	return docker_has(docker_of(h), name, out, e);
}

static int list(struct fleet_host *h, struct service_names *out, struct err *e)
{
	AUTO_JSON struct json *all = NULL;

	if (docker_list(docker_of(h), &all, e) < 0)
		return -1;
	for (size_t i = 0; i < json_count(all); i++) {
		const char *name = container_name(json_item(all, i));
		const struct json *labels =
			json_member(json_item(all, i), "Labels");

		strvec_add(&out->all, "%s", name);
		if (json_member(labels, "io.kubernetes.pod.uid") != NULL)
			strvec_add(&out->pods, "%s", name);
		/* Managed containers have RKE's name label, but the three that
		 * are named here may lack it. */
		if (json_member(labels, CONTAINER_SPEC_NAME_LABEL) != NULL ||
		    strcmp(name, "etcd-rolling-snapshots") == 0 ||
		    strcmp(name, DESIRED_NETWORK) == 0 ||
		    strcmp(name, DESIRED_BALANCER) == 0)
			strvec_add(&out->managed, "%s", name);
	}
	if (strvec_check(&out->all, e) < 0 || strvec_check(&out->pods, e) < 0)
		return -1;
	return strvec_check(&out->managed, e);
}

static int read_settings(struct fleet_host *h, const char *name,
                         struct observed *out, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(OBSERVED_TEXT_MAX);
	struct docker_call c = { .text = &text };

	if (docker_call_for(docker_of(h), &c, "/containers/", name, "/json",
	                    e) < 0)
		return -1;
	return observed_read(out, text.data, text.len, e);
}

static int read_state(struct fleet_host *h, const char *name,
                      struct service_state *out, struct err *e)
{
	AUTO_JSON struct json *j = NULL;
	int rc = docker_inspect(docker_of(h), name, &j, e);

	*out = (struct service_state){ .running = true };
	if (rc == 0 &&
	    (json_get_bool(j, "State.Running", &out->running, e) < 0 ||
	     json_opt_i64(j, "State.ExitCode", &out->exit_code, e) < 0 ||
	     json_opt_bool(j, "State.OOMKilled", &out->out_of_memory, e) < 0 ||
	     json_opt_u64(j, "RestartCount", &out->restarts, e) < 0))
		rc = docker_bad_response(docker_of(h), e);
	return rc;
}

static int logs(struct fleet_host *h, const char *name, bool with_stderr,
                unsigned lines, struct buf *out, struct err *e)
{
	unsigned which = DOCKER_STDOUT | (with_stderr ? DOCKER_STDERR : 0);

	return docker_logs(docker_of(h), name, which, lines, out, e);
}

/* With the systemd cgroup driver, Docker puts containers into system.slice. A
 * kubelet with `system-reserved-cgroup` limits everything in that slice,
 * including etcd and the API server, so our containers get their own unlimited
 * slice. With the cgroupfs driver they are already in /docker. */
static int cgroup(struct fleet_host *h, const char **out, struct err *e)
{
	struct docker_link *l = link_of(h);
	AUTO_JSON struct json *info = NULL;

	if (l->cgroup == NULL) {
		if (docker_info(&l->api, &info, e) < 0)
			return -1;
		l->cgroup = json_is_text(info, "CgroupDriver", "systemd")
		            ? DESIRED_SLICE : "";
	}
	*out = l->cgroup;
	return 0;
}

static void log_command(const char *name, char out[SERVICE_LOG_COMMAND])
{
	(void)snprintf(out, SERVICE_LOG_COMMAND, "docker logs %.60s", name);
}

static int create(struct fleet_host *h, const struct desired_container *want,
                  const char *digest, struct err *e)
{
	struct container_spec spec;
	const char *group = "";

	if (cgroup(h, &group, e) < 0)
		return -1;
	spec = container_spec_planned(want, digest, group);
	return docker_create(docker_of(h), want->name, &spec, e);
}

static int create_temporary(struct fleet_host *h, const char *name,
                            const char *image, const char *const *command,
                            const char *volume, struct err *e)
{
	const char *const program[] = { command[0], NULL };
	const struct container_spec spec = {
		.image = image, .entrypoint = program, .args = command + 1,
		.volume = volume, .network = "none",
		.cpu_shares = TEMPORARY_SHARES,
		.labels = { { LEASE_LABEL, link_of(h)->lease } },
	};

	return docker_create(docker_of(h), name, &spec, e);
}

static int post(struct fleet_host *h, const char *name, const char *action,
                struct docker_call c, struct err *e)
{
	c.method = "POST";
	return docker_call_for(docker_of(h), &c, "/containers/", name, action,
	                       e);
}

static int enable(struct fleet_host *h, const char *name, bool enabled,
                  struct err *e)
{
	AUTO(buf_close) struct buf body = BUF_INIT(BUF_MAX_LINE);

	buf_printf(&body, "{\"RestartPolicy\":{\"Name\":\"%s\"}}",
	           enabled ? "always" : "no");
	if (buf_check(&body, e) < 0)
		return -1;
	return post(h, name, "/update", (struct docker_call){ .json = &body },
	            e);
}

static int start(struct fleet_host *h, const char *name, struct err *e)
{
	return docker_start(docker_of(h), name, e);
}

static int stop(struct fleet_host *h, const char *name, unsigned grace_s,
                struct err *e)
{
	char action[32];

	(void)snprintf(action, sizeof(action), "/stop?t=%u", grace_s);
	return post(h, name, action,
	            (struct docker_call){ .extra_ms = grace_s * 1000 }, e);
}

static int reload(struct fleet_host *h, const char *name, struct err *e)
{
	return post(h, name, "/kill?signal=HUP", (struct docker_call){}, e);
}

static int set_name(struct fleet_host *h, const char *name, const char *to,
                    struct err *e)
{
	char action[200];

	(void)snprintf(action, sizeof(action), "/rename?name=%.180s", to);
	return post(h, name, action, (struct docker_call){}, e);
}

static int remove_container(struct fleet_host *h, const char *name,
                            struct err *e)
{
	return docker_remove(docker_of(h), name, e);
}

static void discard(struct fleet_host *h, const char *name)
{
	docker_tidy(docker_of(h), name);
}

const struct service_manager service_manager_docker = {
	.has = has, .list = list, .read = read_settings, .state = read_state,
	.logs = logs, .cgroup = cgroup, .create = create,
	.create_temporary = create_temporary, .enable = enable, .start = start,
	.stop = stop, .reload = reload, .rename = set_name,
	.remove = remove_container, .discard = discard,
	.log_command = log_command,
};
