/* observed.c - parse the output of `docker inspect`, and the agent's
 * description of kubeadm's components. */
#include "cluster/plan/observed.h"

#include "util/base/array.h"

/* Read the string at the JSON path `path`; "" if there is none. Here and below,
 * the path depends on the engine, and is NULL if the engine has no such
 * setting. */
static int read_text(struct observed_container *c, const struct json *j,
                     const char *path, const char **out, struct err *e)
{
	const char *text = "";

	if (path != NULL && json_opt_str(j, path, &text, e) < 0)
		return -1;
	strvec_add(&c->own, "%s", text);
	if (strvec_check(&c->own, e) < 0)
		return -1;
	*out = c->own.list[c->own.count - 1];
	return 0;
}

static int read_texts(struct observed_container *c, const struct json *j,
                      struct err *e)
{
	const struct {
		const char *path[2];    /* by engine */
		const char **to;
	} fields[] = {
		{ { "Name", "name" }, &c->name }, { { "Image" }, &c->image_id },
		{ { "Config.Image", "image" }, &c->image },
		{ { "Config.User", "user" }, &c->user },
		{ { "Config.Hostname" }, &c->hostname },
		{ { "HostConfig.NetworkMode" }, &c->network },
		{ { "HostConfig.PidMode" }, &c->pid },
		{ { "HostConfig.CgroupParent" }, &c->group },
		{ { "HostConfig.RestartPolicy.Name" }, &c->restart },
		{ { "State.Status", "state" }, &c->state },
		{ { "HostnamePath" }, &c->hostname_file },
	};

	for (size_t i = 0; i < COUNT(fields); i++)
		if (read_text(c, j, fields[i].path[c->engine], fields[i].to,
		              e) < 0)
			return -1;
	c->name += c->name[0] == '/';
	return 0;
}

static int check_limits(const char *path, size_t words, size_t bytes,
                        struct err *e)
{
	if (words <= OBSERVED_WORDS_MAX && bytes <= OBSERVED_WORDS_BYTES)
		return 0;
	return err_set(e, ERR_LIMIT,
	               "'%s' has more than %d strings or %d bytes",
	               path, OBSERVED_WORDS_MAX, OBSERVED_WORDS_BYTES);
}

static int read_list(const struct json *j, const char *path, struct strvec *to,
                     struct err *e)
{
	const struct json *list = NULL;
	size_t bytes = 0;

	if (path != NULL && json_opt_list(j, path, &list, e) < 0)
		return -1;
	for (size_t i = 0; i < json_count(list); i++) {
		const char *text = json_text(json_item(list, i));

		if (text == NULL)
			return err_set(e, ERR_CORRUPT,
			               "'%s[%zu]' is not a string",
			               path, i);
		bytes += strlen(text);
		if (check_limits(path, i + 1, bytes, e) < 0)
			return -1;
		strvec_add(to, "%s", text);
	}
	return strvec_check(to, e);
}

static int read_lists(struct observed_container *c, const struct json *j,
                      struct err *e)
{
	const struct {
		const char *path[2];    /* by engine */
		struct strvec *to;
	} fields[] = {
		{ { "Config.Entrypoint" }, &c->entrypoint },
		{ { "Config.Cmd", "args" }, &c->args },
		{ { "Config.Env", "env" }, &c->env },
		{ { "HostConfig.Binds", "binds" }, &c->binds },
		{ { "HostConfig.VolumesFrom" }, &c->volumes_from },
	};

	for (size_t i = 0; i < COUNT(fields); i++)
		if (read_list(j, fields[i].path[c->engine], fields[i].to,
		              e) < 0)
			return -1;
	return 0;
}

static int read_labels(const struct json *j, const char *path,
                       struct strvec *to, struct err *e)
{
	const struct json *value, *all = json_find(j, path);
	const char *name;
	size_t bytes = 0;
	void *it = NULL;

	while (all != NULL && (name = json_each(all, &it, &value)) != NULL) {
		const char *text = json_text(value);

		bytes += strlen(name) + (text == NULL ? 0 : strlen(text));
		if (check_limits(path, to->count + 1, bytes, e) < 0)
			return -1;
		strvec_add(to, "%s=%s", name, text == NULL ? "" : text);
	}
	return strvec_check(to, e);
}

static void clear_container(struct observed_container *c)
{
	strvec_clear(&c->entrypoint);
	strvec_clear(&c->args);
	strvec_clear(&c->env);
	strvec_clear(&c->binds);
	strvec_clear(&c->volumes_from);
	strvec_clear(&c->labels);
	strvec_clear(&c->own);
}

static int read_container(struct observed_container *c, const struct json *j,
                          struct err *e)
{
	bool docker = c->engine == ENGINE_RKE;
	const struct json *config;
	const char *name;

	/* Networks and volumes also have a Name, so require Config. */
	if (docker && (json_get_str(j, "Name", &name, e) < 0 ||
	               json_get_object(j, "Config", &config, e) < 0))
		return -1;
	if (read_texts(c, j, e) < 0 || read_lists(c, j, e) < 0 ||
	    read_labels(j, docker ? "Config.Labels" : "labels", &c->labels,
	                e) < 0)
		return -1;
	return json_opt_bool(j, "HostConfig.Privileged", &c->privileged, e);
}

int observed_add(struct observed *r, const struct json *j,
                 enum engine_id engine, struct err *e)
{
	struct observed_container c = { .name = "", .engine = engine };
	int rc;

	if (r->count == OBSERVED_MAX)
		return err_set(e, ERR_LIMIT, "cannot compare more than %d "
		               "containers", OBSERVED_MAX);
	if (ARRAY_RESERVE(r->list, r->count, r->room, e) < 0)
		return -1;
	rc = read_container(&c, j, e);
	if (rc == 0 && observed_find(r, c.name) != NULL)
		rc = err_set(e, ERR_CORRUPT, "duplicate container '%.80s': the "
		             "input must come from one host", c.name);
	if (rc == 0)
		r->list[r->count++] = c;
	else
		clear_container(&c);
	return rc;
}

int observed_read(struct observed *out, const char *text, size_t len,
                  struct err *e)
{
	AUTO_JSON struct json *j = NULL;
	const struct json *list;

	if (len == 0)
		return err_set(e, ERR_CORRUPT,
		               "the input is empty: Docker returned no data");
	if (json_parse(&j, text, len, OBSERVED_TEXT_MAX, e) < 0)
		return -1;
	if (json_find(j, "Name") != NULL)
		return observed_add(out, j, ENGINE_RKE, e);
	if (json_get_list(j, "", &list, e) < 0)
		return err_set(e, ERR_CORRUPT, "not a list of containers in "
		               "'docker inspect' format");
	for (size_t i = 0; i < json_count(list); i++)
		if (observed_add(out, json_item(list, i), ENGINE_RKE, e) < 0)
			return err_wrap(e, "container %zu", i + 1);
	return 0;
}

const struct observed_container *observed_find(const struct observed *r,
                                               const char *name)
{
	for (size_t i = 0; i < r->count; i++)
		if (strcmp(r->list[i].name, name) == 0)
			return &r->list[i];
	return NULL;
}

const char *observed_flag(const struct observed_container *c, const char *flag)
{
	const char *value = c == NULL ? NULL : strvec_get(&c->args, flag);

	/* The arguments follow the entrypoint, and the last value wins. */
	if (value != NULL || c == NULL)
		return value;
	return strvec_get(&c->entrypoint, flag);
}

void observed_clear(struct observed *r)
{
	for (size_t i = 0; i < r->count; i++)
		clear_container(&r->list[i]);
	free(r->list);
	*r = (struct observed)OBSERVED_INIT;
}
