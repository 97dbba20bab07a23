/* service_spec.c - the definition of a service on a host without Docker. */
#include "cluster/hosts/service_spec.h"

#include "util/base/str.h"
#include "util/formats/jsonout.h"

#define PREFIX "lifeboat-"

static const char *const kinds[] = {
	[SERVICE_SPEC_DAEMON] = "daemon", [SERVICE_SPEC_HOST] = "host",
	[SERVICE_SPEC_TEMPORARY] = "temporary", [SERVICE_SPEC_POD] = "pod",
	[SERVICE_SPEC_FILES] = "files",
};
enum { KINDS = COUNT(kinds) };

/* ---- kinds and names ---- */

enum service_spec_kind service_spec_kind_of(const struct desired_container *c)
{
	if (!c->runs)
		return SERVICE_SPEC_FILES;
	if (strcmp(c->image, DESIRED_OWN_IMAGE) != 0)
		return SERVICE_SPEC_POD;
	/* In a container, `lifeboat-onhost host` starts a host program. */
	if (c->entrypoint.count > 2 &&
	    strcmp(c->entrypoint.list[1], "host") == 0)
		return SERVICE_SPEC_HOST;
	return SERVICE_SPEC_DAEMON;
}

static bool is_supported(const struct service_spec *s)
{
	const struct desired_container *c = &s->c;
	bool mounts = c->binds.count > 0 || c->volumes_from != NULL;

	if (c->user[0] != '\0' || c->entrypoint.count == 0 ||
	    (c->env.count > 0 && s->kind != SERVICE_SPEC_POD))
		return false;
	switch (s->kind) {
	case SERVICE_SPEC_DAEMON:
		return c->host_network;
	case SERVICE_SPEC_HOST:
		return c->host_network && !mounts && c->entrypoint.count > 2;
	case SERVICE_SPEC_POD:
		return c->host_network && !mounts && !c->privileged &&
		       !c->host_pid;
	default:
		return c->volume != NULL && !mounts;
	}
}

int service_spec_check(const struct service_spec *s, struct err *e)
{
	if (is_supported(s))
		return 0;
	return err_set(e, ERR_REFUSED, "%s cannot run without Docker",
	               s->c.name);
}

int service_spec_check_name(const char *name, struct err *e)
{
	size_t n = strspn(name, "abcdefghijklmnopqrstuvwxyz"
	                  "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-");

	if (n > 0 && n <= SERVICE_SPEC_NAME_MAX && name[n] == '\0' &&
	    name[0] != '.')
		return 0;
	return err_set(e, ERR_USAGE, "invalid service name '%.80s'", name);
}

const char *service_spec_host_name(const char *name,
                                   char out[SERVICE_SPEC_HOST_NAME])
{
	(void)snprintf(out, SERVICE_SPEC_HOST_NAME, "%s%.31s",
	               str_has_prefix(name, PREFIX) ? "" : PREFIX, name);
	return out;
}

/* ---- paths ---- */

/* Return the rest of `path` if it is in the directory, or else NULL. */
static const char *below(const char *path, const char *directory, size_t len)
{
	if (strncmp(path, directory, len) != 0)
		return NULL;
	return path[len] == '/' || path[len] == '\0' ? path + len : NULL;
}

int service_spec_host_path(const struct service_spec *s, const char *prefix,
                           const char *path, char out[PATH_MAX], struct err *e)
{
	const char *volume = s->c.volume;
	bool private = s->kind == SERVICE_SPEC_TEMPORARY &&
	               below(path, volume, strlen(volume)) != NULL;

	if (s->kind == SERVICE_SPEC_POD)
		return err_set(e, ERR_MISSING, "the static pod %s does not "
		               "mount '%s'", s->c.name, path);
	if (s->kind == SERVICE_SPEC_HOST)
		(void)snprintf(out, PATH_MAX, "%s%s", prefix, path);
	else
		(void)snprintf(out, PATH_MAX, "%s" SERVICE_SPEC_DIR "/%s/%s%s",
		               prefix, s->c.name, private ? SERVICE_SPEC_VOLUMES
		               : SERVICE_SPEC_ROOT, path);
	for (size_t i = 0; i < s->c.binds.count; i++) {
		const char *from = s->c.binds.list[i], *to = strchr(from, ':');
		const char *rest = to == NULL ? NULL
		                   : below(path, to + 1, strcspn(to + 1, ":"));

		if (rest != NULL)
			(void)snprintf(out, PATH_MAX, "%s%.*s%s", prefix,
			               (int)(to - from), from, rest);
	}
	return 0;
}

/* ---- the stored form ---- */

void service_spec_print(const struct service_spec *s, struct buf *out)
{
	struct jsonout o = JSONOUT_INIT(out, 1);

	jsonout_object(&o, NULL);
	jsonout_str(&o, "kind", kinds[s->kind]);
	jsonout_str(&o, "image", s->c.image);
	jsonout_str(&o, "imageId", s->image_id);
	jsonout_str(&o, "digest", s->digest);
	jsonout_strings(&o, "entrypoint", &s->c.entrypoint);
	jsonout_strings(&o, "args", &s->c.args);
	jsonout_strings(&o, "env", &s->c.env);
	jsonout_strings(&o, "binds", &s->c.binds);
	jsonout_str(&o, "volume", s->c.volume);
	jsonout_str(&o, "volumesFrom", s->c.volumes_from);
	jsonout_bool(&o, "hostNetwork", s->c.host_network);
	jsonout_bool(&o, "hostPid", s->c.host_pid);
	jsonout_bool(&o, "privileged", s->c.privileged);
	jsonout_bool(&o, "lowPriority", s->c.low_priority);
	jsonout_bool(&o, "confined", s->c.confined);
	jsonout_end(&o);
}

static int parse_list(const struct json *j, const char *key, struct strvec *out,
                      struct err *e)
{
	const struct json *list = NULL;

	if (json_get_list(j, key, &list, e) < 0)
		return -1;
	for (size_t i = 0; i < json_count(list); i++) {
		const char *text = json_text(json_item(list, i));

		if (text == NULL)
			return err_set(e, ERR_CORRUPT,
			               "'%s[%zu]' is not a string", key, i);
		strvec_add(out, "%s", text);
	}
	return strvec_check(out, e);
}

static int parse_kind(struct service_spec *s, struct err *e)
{
	for (int i = 0; i < KINDS; i++)
		if (json_is_text(s->json, "kind", kinds[i])) {
			s->kind = (enum service_spec_kind)i;
			return 0;
		}
	return err_set(e, ERR_CORRUPT, "unknown kind '%.40s'",
	               json_text_at(s->json, "kind"));
}

int service_spec_parse(struct service_spec *out, const char *name,
                       const struct buf *text, struct err *e)
{
	struct desired_container *c = &out->c;
	const struct json *j;
	const char *image = "";

	*out = (struct service_spec){ .c = { .name = name } };
	if (json_parse_buf(&out->json, text, e) < 0)
		return -1;
	j = out->json;
	if (parse_kind(out, e) < 0 || json_get_str(j, "image", &image, e) < 0 ||
	    json_get_str(j, "imageId", &out->image_id, e) < 0 ||
	    json_get_str(j, "digest", &out->digest, e) < 0 ||
	    parse_list(j, "entrypoint", &c->entrypoint, e) < 0 ||
	    parse_list(j, "args", &c->args, e) < 0 ||
	    parse_list(j, "env", &c->env, e) < 0 ||
	    parse_list(j, "binds", &c->binds, e) < 0 ||
	    json_opt_str(j, "volume", &c->volume, e) < 0 ||
	    json_opt_str(j, "volumesFrom", &c->volumes_from, e) < 0 ||
	    json_get_bool(j, "hostNetwork", &c->host_network, e) < 0 ||
	    json_get_bool(j, "hostPid", &c->host_pid, e) < 0 ||
	    json_get_bool(j, "privileged", &c->privileged, e) < 0 ||
	    json_get_bool(j, "lowPriority", &c->low_priority, e) < 0 ||
	    json_get_bool(j, "confined", &c->confined, e) < 0)
		return -1;
	STR_COPY(c->image, image);
	c->runs = out->kind != SERVICE_SPEC_FILES &&
	          out->kind != SERVICE_SPEC_TEMPORARY;
	return service_spec_check(out, e);
}

void service_spec_clear(struct service_spec *s)
{
	strvec_clear(&s->c.entrypoint);
	strvec_clear(&s->c.args);
	strvec_clear(&s->c.env);
	strvec_clear(&s->c.binds);
	json_free(s->json);
	s->json = NULL;
}

/* ---- the form that drift detection reads ---- */

static void print_host_config(struct jsonout *o, const struct service_spec *s,
                              bool enabled)
{
	jsonout_object(o, "HostConfig");
	jsonout_strings(o, "Binds", &s->c.binds);
	jsonout_list(o, "VolumesFrom");
	if (s->c.volumes_from != NULL)
		jsonout_str(o, NULL, s->c.volumes_from);
	jsonout_end(o);
	jsonout_str(o, "NetworkMode", s->c.host_network ? "host" : "none");
	jsonout_str(o, "PidMode", s->c.host_pid ? "host" : "");
	jsonout_bool(o, "Privileged", s->c.privileged);
	jsonout_object(o, "RestartPolicy");
	jsonout_str(o, "Name", enabled ? "always" : "no");
	jsonout_end(o);
	jsonout_end(o);
}

int service_spec_observe(const struct service_spec *s,
                         struct service_spec_status status,
                         struct observed *out, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_RPC);
	struct jsonout o = JSONOUT_INIT(&text, 0);

	jsonout_object(&o, NULL);
	jsonout_str(&o, "Name", s->c.name);
	jsonout_str(&o, "Image", s->image_id);
	jsonout_object(&o, "State");
	jsonout_str(&o, "Status", status.running ? "running" : "exited");
	jsonout_end(&o);
	jsonout_object(&o, "Config");
	jsonout_str(&o, "Image", s->c.image);
	jsonout_strings(&o, "Entrypoint", &s->c.entrypoint);
	jsonout_strings(&o, "Cmd", &s->c.args);
	jsonout_strings(&o, "Env", &s->c.env);
	jsonout_object(&o, "Labels");
	jsonout_str(&o, DESIRED_DIGEST, status.edited ? "edited" : s->digest);
	jsonout_end(&o);
	jsonout_end(&o);
	print_host_config(&o, s, status.enabled);
	jsonout_end(&o);
	if (buf_check(&text, e) < 0)
		return -1;
	return observed_read(out, text.data, text.len, e);
}
