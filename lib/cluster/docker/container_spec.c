/* container_spec.c - build the request that creates a container. */
#include "cluster/docker/container_spec.h"

#include "util/formats/jsonout.h"

/* CPU shares of a low-priority container. Process priorities are not enough,
 * because they apply only within one container. */
enum { LOW_SHARES = 102 };

static void print_list(struct jsonout *o, const char *key,
                       const char *const *list)
{
	jsonout_list(o, key);
	while (list != NULL && *list != NULL)
		jsonout_str(o, NULL, *list++);
	jsonout_end(o);
}

static void print_host(struct jsonout *o, const struct container_spec *s)
{
	jsonout_object(o, "HostConfig");
	print_list(o, "Binds", s->binds);
	if (s->network != NULL)
		jsonout_str(o, "NetworkMode", s->network);
	if (s->host_pid)
		jsonout_str(o, "PidMode", "host");
	jsonout_bool(o, "Privileged", s->privileged);
	if (s->confined) {
		print_list(o, "CapDrop", (const char *const[]){ "ALL", NULL });
		print_list(o, "CapAdd",
		           (const char *const[]){ "DAC_OVERRIDE", NULL });
	}
	if (s->group != NULL && s->group[0] != '\0')
		jsonout_str(o, "CgroupParent", s->group);
	if (s->cpu_shares != 0)
		jsonout_u64(o, "CpuShares", s->cpu_shares);
	jsonout_object(o, "RestartPolicy");
	jsonout_str(o, "Name", s->restarts ? "always" : "");
	jsonout_end(o);
	if (s->removes_itself)
		jsonout_bool(o, "AutoRemove", true);
	if (s->volumes_from != NULL)
		print_list(o, "VolumesFrom",
		           (const char *const[]){ s->volumes_from, NULL });
	if (s->log_driver != NULL) {
		jsonout_object(o, "LogConfig");
		jsonout_str(o, "Type", s->log_driver);
		jsonout_end(o);
	}
	jsonout_end(o);
}

void container_spec_print(const struct container_spec *s, struct buf *out)
{
	size_t labels = COUNT(s->labels);
	struct jsonout o = JSONOUT_INIT(out, 0);

	jsonout_object(&o, NULL);
	jsonout_str(&o, "Image", s->image);
	/* An empty list would override the image's entrypoint. */
	if (s->entrypoint != NULL && s->entrypoint[0] != NULL)
		print_list(&o, "Entrypoint", s->entrypoint);
	print_list(&o, "Cmd", s->args);
	print_list(&o, "Env", s->env);
	if (s->user != NULL && s->user[0] != '\0')
		jsonout_str(&o, "User", s->user);
	if (s->has_stdin) {
		jsonout_bool(&o, "OpenStdin", true);
		jsonout_bool(&o, "StdinOnce", true);
	}
	if (s->volume != NULL) {
		jsonout_object(&o, "Volumes");
		jsonout_object(&o, s->volume);
		jsonout_end(&o);
		jsonout_end(&o);
	}
	jsonout_object(&o, "Labels");
	for (size_t i = 0; i < labels && s->labels[i].name != NULL; i++)
		jsonout_str(&o, s->labels[i].name, s->labels[i].value);
	jsonout_end(&o);
	print_host(&o, s);
	jsonout_end(&o);
}

struct container_spec container_spec_planned(
	const struct desired_container *c, const char *files_digest,
	const char *group)
{
	return (struct container_spec){
		.image = c->image, .user = c->user,
		.entrypoint = (const char *const *)c->entrypoint.list,
		.args = (const char *const *)c->args.list,
		.env = (const char *const *)c->env.list,
		.binds = (const char *const *)c->binds.list,
		.volume = c->volume, .volumes_from = c->volumes_from,
		.network = c->host_network ? "host" : "none", .group = group,
		.cpu_shares = c->low_priority ? LOW_SHARES : 0,
		.host_pid = c->host_pid, .privileged = c->privileged,
		.confined = c->confined, .restarts = c->runs,
		.labels = {
			{ CONTAINER_SPEC_NAME_LABEL, c->name },
			{ DESIRED_DIGEST, files_digest },
		},
	};
}
