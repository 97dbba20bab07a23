/* launch_read.c - reads static pods, containers, units and YAML files. */
#include "db/distro/launch_read.h"

#include <dirent.h>

#include "util/base/str.h"
#include "util/base/wait.h"
#include "util/files/file.h"
#include "util/files/rooted.h"
#include "util/formats/json.h"
#include "util/formats/yaml.h"
#include "util/net/http.h"

#define DOCKER_SOCKET "/var/run/docker.sock"

/* ---- files ---- */

int launch_read_exists(const char *root, const char *path, struct err *e)
{
	char local[PATH_MAX];

	rooted_path(root, path, local);
	if (access(local, F_OK) == 0)
		return 1;
	return errno == ENOENT || errno == ENOTDIR ? 0
	       : err_sys(e, "cannot access '%s'", local);
}

static int read_text(const char *root, const char *path, char local[PATH_MAX],
                     struct buf *text, struct err *e)
{
	int found = launch_read_exists(root, path, e);

	rooted_path(root, path, local);
	buf_puts(text, "");
	return found == 1 && file_read(local, text, e) < 0 ? -1 : found;
}

static int is_yaml(const struct dirent *d)
{
	const char *dot = strrchr(d->d_name, '.');

	return d->d_type != DT_DIR && dot != NULL &&
	       (strcasecmp(dot, ".yaml") == 0 || strcasecmp(dot, ".yml") == 0);
}

static int is_unit_drop_in(const struct dirent *d)
{
	return str_has_suffix(d->d_name, ".conf");
}

/* Add the host paths of the wanted files in `directory`, sorted. */
static int list_files(const char *root, const char *directory,
                      int (*is_wanted)(const struct dirent *d),
                      struct strvec *out, struct err *e)
{
	struct dirent **names;
	char local[PATH_MAX];
	int count;

	rooted_path(root, directory, local);
	count = scandir(local, &names, is_wanted, alphasort);
	if (count < 0)
		return errno == ENOENT || errno == ENOTDIR ? 0
		       : err_sys(e, "cannot list '%s'", local);
	for (int i = 0; i < count; i++) {
		strvec_add(out, "%s/%s", directory, names[i]->d_name);
		free(names[i]);
	}
	free(names);
	return strvec_check(out, e);
}

int launch_read_env_file(struct launch *l, const char *root, const char *path,
                         struct err *e)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(LAUNCH_TEXT_MAX);
	char local[PATH_MAX];
	int found = read_text(root, path, local, &text, e);

	if (found == 1)
		launch_add_env_file(l, text.data);
	return found;
}

/* ---- YAML files ---- */

static void add_keys(struct launch *l, const struct yaml_node *n,
                     const char *prefix)
{
	for (; n != NULL && n->key != NULL; n = n->next)
		if (n->kind == YAML_SCALAR && !yaml_is_null(n))
			strvec_add(&l->args, "--%s%s=%s", prefix, n->key,
			           n->text);
}

int launch_read_yaml(struct launch *l, const char *root, const char *path,
                     struct err *e)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_CONFIG);
	AUTO_YAML struct yaml *file = NULL;
	const struct yaml_node *top;
	char local[PATH_MAX];
	int found = read_text(root, path, local, &text, e);

	if (found != 1)
		return found;
	if (yaml_parse_loose(&file, local, text.data, text.len,
	                     &(struct yaml_notes){ .report = NULL }, e) < 0)
		return -1;
	top = yaml_root(file);
	add_keys(l, top->first, "");
	add_keys(l, yaml_first(top, "client-transport-security"), "");
	add_keys(l, yaml_first(top, "peer-transport-security"), "peer-");
	return 1;
}

int launch_read_yaml_all(struct launch *l, const char *root, const char *path,
                         struct err *e)
{
	AUTO(strvec_clear) struct strvec files = STRVEC_INIT;
	char directory[PATH_MAX];
	int rc;

	(void)snprintf(directory, sizeof(directory), "%s.d", path);
	strvec_add(&files, "%s", path);
	rc = list_files(root, directory, is_yaml, &files, e);
	for (size_t i = 0; rc >= 0 && i < files.count; i++) {
		int found = launch_read_yaml(l, root, files.list[i], e);

		rc = found == 0 ? rc : found;
	}
	return rc;
}

/* ---- static pods ---- */

static const struct yaml_node *find_named(const struct yaml_node *n,
                                          const char *name)
{
	while (n != NULL && strcmp(yaml_text(n, "name"), name) != 0)
		n = n->next;
	return n;
}

/* An argument that is not a flag may be a shell script. */
static void add_words(struct launch *l, const struct yaml_node *n)
{
	for (; n != NULL; n = n->next) {
		if (n->kind != YAML_SCALAR)
			continue;
		if (n->text[0] == '-' && strchr(n->text, '$') == NULL)
			strvec_add(&l->args, "%s", n->text);
		else
			launch_add_command(l, n->text);
	}
}

static void add_container(struct launch *l, const struct yaml_node *spec,
                          const struct yaml_node *container)
{
	const struct yaml_node *n;

	for (n = yaml_first(container, "env"); n != NULL; n = n->next)
		strvec_set(&l->env, yaml_text(n, "name"), "%s",
		           yaml_text(n, "value"));
	add_words(l, yaml_first(container, "command"));
	add_words(l, yaml_first(container, "args"));
	for (n = yaml_first(container, "volumeMounts"); n != NULL;
	     n = n->next) {
		const struct yaml_node *volume =
			find_named(yaml_first(spec, "volumes"),
			           yaml_text(n, "name"));
		const char *host = yaml_text(yaml_get(volume, "hostPath"),
		                             "path");
		const char *below = yaml_text(n, "subPath");

		if (host[0] == '/')
			strvec_add(&l->mounts, "%s=%s%s%s",
			           yaml_text(n, "mountPath"), host,
			           below[0] == '\0' ? "" : "/", below);
	}
}

int launch_read_pod_text(struct launch *l, const char *path,
                         const struct buf *text, const char *container,
                         struct err *e)
{
	const struct yaml_node *spec, *first, *named;
	AUTO_YAML struct yaml *file = NULL;

	if (yaml_parse_loose(&file, path, text->data, text->len,
	                     &(struct yaml_notes){ .report = NULL }, e) < 0)
		return -1;
	spec = yaml_get(yaml_root(file), "spec");
	first = yaml_first(spec, "containers");
	named = find_named(first, container);
	add_container(l, spec, named != NULL ? named : first);
	return 1;
}

int launch_read_pod(struct launch *l, const char *root, const char *path,
                    const char *container, struct err *e)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_CONFIG);
	char local[PATH_MAX];
	int found = read_text(root, path, local, &text, e);

	if (found == 1)
		found = launch_read_pod_text(l, local, &text, container, e);
	return found;
}

/* ---- Docker ---- */

static void add_strings(struct strvec *out, const struct json *list)
{
	for (size_t i = 0; i < json_count(list); i++)
		if (json_text(json_item(list, i)) != NULL)
			strvec_add(out, "%s", json_text(json_item(list, i)));
}

static void add_inspected(struct launch *l, const struct json *j)
{
	const struct json *binds = json_find(j, "HostConfig.Binds");
	const struct json *env = json_find(j, "Config.Env");

	add_strings(&l->args, json_find(j, "Config.Entrypoint"));
	add_strings(&l->args, json_find(j, "Config.Cmd"));
	for (size_t i = 0; i < json_count(env); i++)
		if (json_text(json_item(env, i)) != NULL)
			launch_add_variable(l, json_text(json_item(env, i)));
	for (size_t i = 0; i < json_count(binds); i++) {
		const char *host = json_text(json_item(binds, i));
		const char *colon = host == NULL ? NULL : strchr(host, ':');

		if (colon != NULL)
			strvec_add(&l->mounts, "%.*s=%.*s",
			           (int)strcspn(colon + 1, ":"), colon + 1,
			           (int)(colon - host), host);
	}
}

static int inspect(const char *socket, const char *container, struct buf *text,
                   struct err *e)
{
	const struct http_options o = {
		.unix_socket = socket, .name = "Docker",
	};
	char url[200];
	struct http_call call = {
		.url = url, .version = HTTP_1, .on_data = buf_collect,
		.arg = text, .total_ms = wait_ms(WAIT_WEB),
	};

	if (access(socket, W_OK) < 0)
		return err_sys(e, "cannot connect to Docker at '%s'", socket);
	(void)snprintf(url, sizeof(url), "http://docker/containers/%s/json",
	               container);
	if (http_once(&o, &call, NULL, e) < 0)
		return -1;
	if (call.status != 200 && call.status != 404)
		return err_set(e, ERR_REMOTE, "Docker returned HTTP status %d "
		               "for the container '%s'", call.status,
		               container);
	return call.status == 200;
}

int launch_read_docker(struct launch *l, const char *root,
                       const char *container, bool *out_running, struct err *e)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	AUTO_JSON struct json *j = NULL;
	char socket[PATH_MAX];
	int found;

	rooted_path(root, DOCKER_SOCKET, socket);
	buf_puts(&text, "");
	found = inspect(socket, container, &text, e);
	if (found != 1)
		return found;
	if (json_parse_buf(&j, &text, e) < 0)
		return err_wrap(e, "the response of Docker");
	add_inspected(l, j);
	*out_running = json_is_text(j, "State.Status", "running") ||
	               json_is_text(j, "State.Status", "restarting");
	return 1;
}

/* ---- systemd ---- */

/* In order of precedence. */
static const char *const unit_dirs[] = {
	"/etc/systemd/system", "/usr/local/lib/systemd/system",
	"/usr/lib/systemd/system", "/lib/systemd/system",
};
enum { UNIT_DIRS = COUNT(unit_dirs) };

static int add_unit_file(struct launch *l, const char *root, const char *path,
                         const char *name, struct err *e)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(LAUNCH_TEXT_MAX);
	char local[PATH_MAX], host[256] = "";
	int found = read_text(root, path, local, &text, e);

	(void)gethostname(host, sizeof(host) - 1);
	if (found == 1)
		launch_add_unit(l, text.data, name, host);
	return found;
}

static bool is_masked(const char *root, const char *name)
{
	char local[PATH_MAX], path[2 * PATH_MAX], target[16] = "";

	rooted_path(root, unit_dirs[0], local);
	(void)snprintf(path, sizeof(path), "%s/%s.service", local, name);
	return readlink(path, target, sizeof(target) - 1) > 0 &&
	       strcmp(target, "/dev/null") == 0;
}

static int add_drop_ins(struct launch *l, const char *root, const char *name,
                        struct err *e)
{
	AUTO(strvec_clear) struct strvec files = STRVEC_INIT;
	char directory[PATH_MAX];
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < UNIT_DIRS; i++) {
		(void)snprintf(directory, sizeof(directory), "%s/%s.service.d",
		               unit_dirs[UNIT_DIRS - 1 - i], name);
		rc = list_files(root, directory, is_unit_drop_in, &files, e);
	}
	for (size_t i = 0; rc >= 0 && i < files.count; i++)
		rc = add_unit_file(l, root, files.list[i], name, e);
	return rc;
}

int launch_read_unit(struct launch *l, const char *root, const char *name,
                     char out_path[PATH_MAX], struct err *e)
{
	int found = 0;

	if (is_masked(root, name))
		return 0;
	for (size_t i = 0; found == 0 && i < UNIT_DIRS; i++) {
		(void)snprintf(out_path, PATH_MAX, "%s/%s.service",
		               unit_dirs[i], name);
		found = add_unit_file(l, root, out_path, name, e);
	}
	if (found <= 0)
		return found;
	if (add_drop_ins(l, root, name, e) < 0)
		return -1;
	for (size_t i = 0; i < l->env_files.count; i++) {
		const char *path = l->env_files.list[i];

		if (launch_read_env_file(l, root, path + (path[0] == '-'),
		                         e) < 0)
			return -1;
	}
	for (size_t i = 0; i < l->commands.count; i++)
		launch_add_command(l, l->commands.list[i]);
	return 1;
}
