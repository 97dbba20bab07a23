/* docker.c - the Docker daemon of a fake host. */
#include <assert.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "backup/source/location.h"
#include "servers.h"
#include "util/base/clock.h"
#include "util/files/file.h"
#include "util/pack/memtar.h"
#include "util/pack/tarball.h"

/* The files that were sent to each host's helper container. */
static struct file uploads[HOSTS][FILES];

static bool starts_with(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0;
}

static bool is_helper(const char *name)
{
	return starts_with(name, HELPER);
}

/* Helpers, the lock and leases are not part of the cluster. */
static bool is_temporary(const char *name)
{
	return is_helper(name) || starts_with(name, "lifeboat-lock") ||
	       starts_with(name, "lifeboat-lease.") ||
	       starts_with(name, "lifeboat-beside.");
}

/* Copy the decoded value of a query parameter. */
static void read_parameter(const char *path, const char *key, char out[512])
{
	const char *at = strstr(path, key);
	size_t n = 0;

	assert(at != NULL);
	for (at += strlen(key); *at != '\0' && *at != '&' && n < 511; at++) {
		out[n++] = *at;
		if (*at == '%') {
			const char hex[] = { at[1], at[2], '\0' };

			out[n - 1] = (char)strtol(hex, NULL, 16);
			at += 2;
		}
	}
	out[n] = '\0';
}

/* Split "/containers/NAME/VERB?..." and return the verb, or "". */
static const char *split_path(const char *path, char name[512])
{
	size_t n;

	name[0] = '\0';
	if (starts_with(path, "/containers/create")) {
		read_parameter(path, "name=", name);
		return "create";
	}
	if (!starts_with(path, "/containers/"))
		return "";
	path += strlen("/containers/");
	if (starts_with(path, ID))
		path += strlen(ID);
	n = strcspn(path, "/?");
	(void)snprintf(name, 512, "%.*s", (int)n, path);
	return path[n] == '/' ? path + n + 1 : "";
}

/* ---- creating and inspecting containers ---- */

static const char *keep_json(const json_t *j)
{
	char *text = json_dumps(j, JSON_COMPACT);
	const char *kept = world_text("%s", text);

	free(text);
	return kept;
}

static int create(struct request *r, const char *name)
{
	json_t *config = json_loads(r->body.data, 0, NULL);
	json_t *host_config = json_object_get(config, "HostConfig");
	struct process *p = r->host->containers;
	const char *text;

	while (p->name != NULL)
		p++;
	assert(p < r->host->containers + CONTAINERS);
	p->name = p->component = world_text("%s", name);
	p->starts_at_boot = strstr(r->body.data, "{\"Name\":\"always\"}");
	(void)json_object_del(host_config, "RestartPolicy");
	text = keep_json(host_config);
	p->host_config = world_keep(text + 1, strlen(text) - 2);
	(void)json_object_del(config, "HostConfig");
	p->labels = keep_json(json_object_get(config, "Labels"));
	p->config = keep_json(config);
	json_decref(config);
	if (is_helper(name))
		uploads[world_number(r->host)][0].path = NULL;
	buf_printf(&r->response, "{\"Id\":\"" ID "%s\"}", name);
	return 201;
}

static const char *status_of(const struct process *p)
{
	if (p->runs)
		return "running";
	return p->starts > 0 ? "exited" : "created";
}

static int inspect(struct request *r, const struct process *p)
{
	buf_printf(&r->response, "{\"Id\":\"" ID "%s\",\"Name\":\"/%s\","
	           "\"Config\":%s,\"HostConfig\":{%s,\"RestartPolicy\":"
	           "{\"Name\":\"%s\"}},\"State\":{\"Status\":\"%s\","
	           "\"Running\":%s}}", p->name, p->name, p->config,
	           p->host_config, p->starts_at_boot ? "always" : "no",
	           status_of(p), p->runs ? "true" : "false");
	return 200;
}

static int list(struct request *r)
{
	buf_puts(&r->response, "[");
	EACH(p, r->host->containers)
		if (p->name != NULL)
			buf_printf(&r->response, "%s{\"Id\":\"" ID "%s\","
			           "\"Names\":[\"/%s\"],\"State\":\"%s\","
			           "\"Created\":%d,\"Labels\":%s}",
			           r->response.len > 1 ? "," : "", p->name,
			           p->name, status_of(p), SCENARIO_START_S,
			           p->labels);
	buf_puts(&r->response, "]");
	return 200;
}

/* Only a container that failed has anything on standard error. */
static int print_log(struct request *r, const struct process *p)
{
	const char *text = p->output != NULL ? p->output : "panic: crashed\n";
	size_t len = strlen(text);
	const unsigned char frame[8] = {
		1, 0, 0, 0, 0, (unsigned char)(len >> 16),
		(unsigned char)(len >> 8), (unsigned char)len,
	};

	buf_append(&r->response, frame, sizeof(frame));
	buf_puts(&r->response, text);
	return 200;
}

/* ---- files ---- */

static void add_to_tar(struct memtar *tar, const char *name,
                       const struct file *f)
{
	const struct tar_entry entry = {
		.mode = f->mode, .uid = f->uid, .gid = f->gid,
	};
	struct err e = ERR_INIT;
	int rc = memtar_add(tar, name, &entry, f->data, world_length(f->data),
	                    &e);

	assert(rc == 0);
}

static void add_snapshot(struct memtar *tar, const struct host *h,
                         const char *name)
{
	struct buf data = BUF_INIT(BUF_MAX_RPC);
	struct err e = ERR_INIT;

	if (file_read(world_text("%s/%s", h->snapshot_dir, name), &data,
	              &e) == 0)
		add_to_tar(tar, name, &(struct file){
			.data = world_keep(data.data, data.len),
		});
	buf_close(&data);
}

/* Every container sees the host's files at their own paths and below /host. */
static int download(struct request *r)
{
	struct memtar tar = MEMTAR_INIT;
	struct err e = ERR_INIT;
	char inside[512];
	const char *path = inside, *base;
	int rc;

	read_parameter(r->path, "path=", inside);
	if (world_is_below(path, "/host"))
		path += strlen("/host");
	base = strrchr(path, '/') + 1;
	if (world_is_below(path, LOCATION_DIR) && r->host->snapshot_dir)
		add_snapshot(&tar, r->host, base);
	EACH(f, r->host->files)
		if (f->path != NULL && world_is_below(f->path, path))
			add_to_tar(&tar, f->path + (base - path), f);
	if (tar.tar.len == 0)
		return 404;
	rc = memtar_finish(&tar, &e);
	assert(rc == 0);
	buf_close(&r->response);
	r->response = tar.tar;
	return 200;
}

static int pull_all(void *arg, const void **out_data, size_t *out_len,
                    struct err *)
{
	struct buf *body = arg;

	*out_data = body->data;
	*out_len = body->len;
	body->len = 0;
	return 0;
}

static int upload(struct request *r)
{
	struct file *f = uploads[world_number(r->host)];
	struct buf data = BUF_INIT(BUF_MAX_RPC);
	struct err e = ERR_INIT;
	struct tarball_in *t;
	struct tar_entry entry;
	const void *block;
	size_t len;
	bool found;

	while (f->path != NULL)
		f++;
	if (tarball_in_stream(&t, pull_all, &r->body, &e) < 0)
		return 400;
	while (tarball_in_next(t, &entry, &found, &e) == 0 && found) {
		buf_clear(&data);
		while (tarball_in_read(t, &block, &len, &e) == 0 && len > 0)
			buf_append(&data, block, len);
		*f++ = (struct file){
			world_text("/%s", entry.name),
			world_keep(data.data, data.len),
			entry.mode, entry.uid, entry.gid,
		};
	}
	f->path = NULL;
	tarball_in_free(t);
	buf_close(&data);
	return 200;
}

/* ---- running containers ---- */

/* A helper that a killed command left running may still change the host. */
static void check_no_other_helper(struct host *h)
{
	EACH(p, h->containers)
		if (p->runs && starts_with(p->name, HELPER "-"))
			world_violate("node%d is changed while a killed "
			              "command's helper runs",
			              world_number(h) + 1);
}

static int run_helper(struct request *r, struct process *p)
{
	json_t *config = json_loads(p->config, 0, NULL);
	const json_t *args = json_object_get(config, "Cmd");
	struct program program = {
		.host = r->host, .fails = r->fails,
		.name = basename(json_string_value(json_array_get(
			json_object_get(config, "Entrypoint"), 0))),
		.files = uploads[world_number(r->host)],
		.output = BUF_INIT(BUF_MAX_RPC),
	};

	assert(json_array_size(args) < FILES);
	for (size_t i = 0; i < json_array_size(args); i++)
		program.args[i] = json_string_value(json_array_get(args, i));
	p->exit_code = agent_serve(&program);
	p->output = world_keep(program.output.data, program.output.len);
	p->runs = true;
	buf_close(&program.output);
	json_decref(config);
	return 204;
}

static int change(struct request *r, struct process *p, const char *verb)
{
	char name[512];

	if (!is_temporary(p->name)) {
		world_require_lock(r->path);
		check_no_other_helper(r->host);
	}
	if (strcmp(r->method, "DELETE") == 0) {
		world_stop(r->host, p);
		(void)memset(p, 0, sizeof(*p));
	} else if (starts_with(verb, "start")) {
		world_start(r->host, p);
	} else if (starts_with(verb, "stop")) {
		world_stop(r->host, p);
	} else if (starts_with(verb, "update")) {
		p->starts_at_boot = strstr(r->body.data, "always") != NULL;
	} else if (starts_with(verb, "attach")) {
		p->attached = true;
	} else if (starts_with(verb, "rename")) {
		read_parameter(r->path, "name=", name);
		if (world_container(r->host, name) != NULL)
			return 409;
		p->name = world_text("%s", name);
	} else if (!starts_with(verb, "kill?signal=HUP")) {
		world_violate("unknown Docker request %s", r->path);
	}
	return 200;
}

static int serve_container(struct request *r, const char *name,
                           const char *verb)
{
	struct process *p = world_container(r->host, name);

	if (strcmp(verb, "create") == 0) {
		if (!is_temporary(name))
			world_require_lock(r->path);
		else if (!r->host->has_image)
			return 404;
		return p != NULL ? 409 : create(r, name);
	}
	if (p == NULL)
		return 404;
	if (starts_with(verb, "json"))
		return inspect(r, p);
	if (starts_with(verb, "logs"))
		return print_log(r, p);
	if (starts_with(verb, "archive"))
		return strcmp(r->method, "PUT") == 0 ? upload(r) : download(r);
	if (starts_with(verb, "start") && is_helper(name))
		return run_helper(r, p);
	if (!starts_with(verb, "wait"))
		return change(r, p, verb);
	p->runs = false;
	buf_printf(&r->response, "{\"StatusCode\":%d}", p->exit_code);
	return 200;
}

/* ---- requests ---- */

/* A host has all images except Lifeboat's own and those named "absent". */
static int serve_image(struct request *r)
{
	bool own = strstr(r->path, "lifeboat") != NULL &&
	           strstr(r->path, "lifeboat-probe") == NULL;

	if (strstr(r->path, "absent") != NULL && strcmp(r->method, "GET") == 0)
		return 404;
	if (own && strcmp(r->method, "GET") != 0)
		r->host->has_image = strcmp(r->method, "POST") == 0;
	else if (own && !r->host->has_image)
		return 404;
	buf_puts(&r->response, "{\"Id\":\"\",\"Config\":{\"Labels\":"
	         "{\"lifeboat.digest\":\"fake\"}}}");
	return 200;
}

int docker_serve(struct request *r)
{
	char name[512], now[CLOCK_TEXT];
	const char *verb = split_path(r->path, name);

	if (r->fails && !(is_helper(name) && starts_with(verb, "start")))
		return 0;
	if (starts_with(r->path, "/containers/json"))
		return list(r);
	if (name[0] != '\0')
		return serve_container(r, name, verb);
	if (starts_with(r->path, "/images/"))
		return serve_image(r);
	/* One response serves both /version and /info. */
	clock_format_utc(clock_wall_ns(), now);
	buf_printf(&r->response, "{\"ApiVersion\":\"1.43\",\"Version\":"
	           "\"24.0.9\",\"CgroupDriver\":\"cgroupfs\",\"DockerRootDir\":"
	           "\"/var/lib/docker\",\"SystemTime\":\"%s\"}", now);
	return 200;
}

const char *docker_describe(const struct request *r, bool *out_auxiliary)
{
	static thread_local char text[200];
	char name[512];
	const char *verb = split_path(r->path, name), *args;
	const struct process *p;

	(void)snprintf(text, sizeof(text), "%s %s", r->method, r->path);
	if (!is_helper(name))
		return text;
	p = world_container(r->host, name);
	if (p != NULL && starts_with(verb, "start")) {
		args = strstr(p->config, "\"Cmd\":") + strlen("\"Cmd\":");
		(void)snprintf(text, sizeof(text), "run %.*s",
		               (int)strcspn(args, "]") + 1, args);
	} else if (!starts_with(verb, "archive")) {
		*out_auxiliary = !scenario_options.every_request;
	}
	return text;
}
