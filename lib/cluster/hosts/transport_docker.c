/* transport_docker.c - the transport that runs each program in a temporary
 * container, whose image is the agent bundle. */
#include "cluster/hosts/transport_docker.h"

#include "cluster/docker/container_spec.h"
#include "cluster/docker/docker_image.h"
#include "cluster/hosts/agent.h"
#include "cluster/hosts/agent_bundle.h"
#include "util/base/clock.h"
#include "util/files/file.h"

#define BACKGROUND_PREFIX "lifeboat-beside."

enum { LAST_LINES = 20 };

/* ---- the connection ---- */

static int open_link(struct fleet_host *h, struct err *e)
{
	struct docker_link *l = h->link = calloc(1, sizeof(*l));
	char path[108];

	if (l == NULL)
		return err_nomem(e);
	l->lock_fd = -1;
	(void)snprintf(l->helper, sizeof(l->helper), "%s%s",
	               h->exclusive ? HELPER_EXCLUSIVE : HELPER_SHARED,
	               h->run_id);
	(void)snprintf(l->background, sizeof(l->background),
	               BACKGROUND_PREFIX "%s", h->run_id);
	ssh_socket(h->dir, FLEET_DOCKER, path);
	if (docker_open(&l->api, path, h->node->address, h->stop, e) == 0)
		return 0;
	/* ssh may have printed why the connection to Docker was refused. */
	(void)ssh_refused(&h->ssh, e);
	return -1;
}

static void close_link(struct fleet_host *h)
{
	struct docker_link *l = link_of(h);

	if (l == NULL)
		return;
	lease_docker_release(h);
	if (l->lock_fd >= 0)
		(void)close(l->lock_fd);
	docker_close(&l->api);
	free(l);
	h->link = NULL;
}

static int read_facts(struct fleet_host *h, struct transport_facts *out,
                      struct err *e)
{
	struct docker *d = docker_of(h);
	struct err ignored = ERR_INIT;
	AUTO_JSON struct json *info = NULL;

	*out = (struct transport_facts){ .docker_oldest_api = d->oldest_api };
	if (docker_info(d, &info, e) < 0)
		return -1;
	(void)strcpy(out->docker_version, d->version);
	STR_COPY(out->architecture, json_text_at(info, "Architecture"));
	STR_COPY(out->cgroup_driver, json_text_at(info, "CgroupDriver"));
	STR_COPY(out->docker_root, json_text_at(info, "DockerRootDir"));
	if (clock_parse(json_text_at(info, "SystemTime"), &out->now_ns,
	                &ignored) < 0)
		out->now_ns = 0;
	return 0;
}

/* ---- sending the bundle ---- */

static bool has_image(struct fleet_host *h, const struct agent_bundle *o)
{
	struct err ignored = ERR_INIT;
	AUTO_JSON struct json *j = NULL;

	return docker_image_find(docker_of(h), o->name, &j, &ignored) == 0 &&
	       json_is_text(json_member(json_find(j, "Config.Labels"),
	                                "lifeboat.digest"), "", o->digest);
}

static int import_bundle(struct fleet_host *h, const struct agent_bundle *o,
                         struct err *e)
{
	struct agent_bundle_tar t;
	const struct stream_source tar = {
		.read = agent_bundle_tar_read, .arg = &t,
	};
	char label[100];
	int rc;

	if (has_image(h, o))
		return 0;
	(void)snprintf(label, sizeof(label), "LABEL lifeboat.digest=%s",
	               o->digest);
	agent_bundle_tar_open(&t, o);
	rc = docker_image_import(docker_of(h), o->name, label, &tar, e);
	agent_bundle_tar_close(&t);
	return rc;
}

static int install(struct fleet_host *h, const struct agent_bundle *local,
                   struct err *e)
{
	const char *foreign = agent_bundle_foreign(docker_of(h)->arch);
	AUTO(agent_bundle_clear) struct agent_bundle other = AGENT_BUNDLE_INIT;

	if (foreign == NULL)
		return import_bundle(h, local, e);
	if (agent_bundle_find_foreign(&other, local, foreign, e) < 0)
		return err_wrap(e, "%s", h->node->address);
	return import_bundle(h, &other, e);
}

/* ---- running programs ---- */

static int create(struct fleet_host *h, const struct agent *o,
                  const char *name, struct err *e)
{
	struct docker_link *l = link_of(h);
	char program[80], directory[2 * PATH_MAX + 2], network[80] = "host";
	const char *const entrypoint[] = { program, NULL };
	const char *const binds[] = {
		"/:" AGENT_ROOT, o->directory != NULL ? directory : NULL, NULL,
	};
	struct container_spec spec = {
		.image = o->image != NULL ? o->image : DESIRED_OWN_IMAGE,
		.entrypoint = entrypoint, .args = o->args, .binds = binds,
		.network = network, .volumes_from = o->volumes_of,
		.host_pid = o->host_pid,
		/* SELinux or missing capabilities would block the program's
		 * access to the host. */
		.privileged = true,
		/* Its output is read by docker_logs(). */
		.log_driver = "json-file",
		/* Docker must remove a background program's container, because
		 * stop() is never called if this run is killed. */
		.removes_itself = name != l->helper,
	};

	if (l->lease[0] != '\0') {
		spec.labels[0].name = LEASE_LABEL;
		spec.labels[0].value = l->lease;
	}
	if (h->services->cgroup(h, &spec.group, e) < 0)
		return -1;
	(void)snprintf(program, sizeof(program), "%s%s",
	               o->image != NULL ? "" : "/usr/bin/",
	               o->program != NULL ? o->program : "lifeboat-onhost");
	if (o->directory != NULL)
		(void)snprintf(directory, sizeof(directory), "%s:%s",
		               o->directory, o->directory);
	if (o->network_of != NULL)
		(void)snprintf(network, sizeof(network), "container:%s",
		               o->network_of);
	return docker_create(docker_of(h), name, &spec, e);
}

/* The helper container is not running while a file is transferred, so another
 * run could remove it as an orphan. Take a lease to prevent that, unless this
 * run holds the cluster lock. */
static int protect_transfer(struct fleet_host *h, struct err *e)
{
	return h->exclusive ? 0 : lease_docker_take(h, e);
}

/* Copy the call's files into the helper container. */
static int send_files(struct docker_link *l, const struct agent *o,
                      struct err *e)
{
	const char *const paths[] = { o->file, NULL };
	static const char *const names[] = { "stage/file" };
	AUTO(tar_from_files_close) struct tar_from_files t =
		TAR_FROM_FILES_INIT(paths, names, 0600);
	struct memtar_reader r = { .p = o->files };
	const struct stream_source files = { memtar_read, &r };
	const struct stream_source file = { tar_from_files_read, &t };

	t.bar = o->bar;
	if (o->files != NULL &&
	    docker_put(&l->api, l->helper, "/", &files, e) < 0)
		return -1;
	return o->file == NULL ? 0
	       : docker_put(&l->api, l->helper, "/", &file, e);
}

static int run_helper(struct fleet_host *h, const struct agent *o,
                      struct buf *output, struct err *e)
{
	struct docker_link *l = link_of(h);
	AUTO(buf_close) struct buf why = BUF_INIT(BUF_MAX_TEXT);
	enum wait_limit limit = agent_time_limit(o);
	int status = 0;

	if (o->file != NULL && protect_transfer(h, e) < 0)
		return -1;
	if (create(h, o, l->helper, e) < 0 || send_files(l, o, e) < 0 ||
	    docker_start(&l->api, l->helper, e) < 0 ||
	    docker_wait(&l->api, l->helper, limit, &status, e) < 0 ||
	    (output != NULL &&
	     docker_logs(&l->api, l->helper, DOCKER_STDOUT, 0, output, e) < 0))
		return -1;
	if (status == 0)
		return output == NULL ? 0 : buf_check(output, e);
	if (docker_logs(&l->api, l->helper, DOCKER_STDERR, LAST_LINES, &why,
	                e) == 0)
		(void)agent_failed(h, status, why.len > 0 ? why.data : "", e);
	return -1;
}

static int run(struct fleet_host *h, const struct agent *o, struct buf *output,
               struct err *e)
{
	struct docker_link *l = link_of(h);
	int rc = docker_remove(&l->api, l->helper, e);

	if (rc == 0)
		rc = run_helper(h, o, output, e);
	docker_tidy(&l->api, l->helper);
	return rc;
}

/* ---- reading files ---- */

/* Create a container without starting it; Docker can still read its files. */
static int create_idle(struct fleet_host *h, struct err *e)
{
	const struct agent o = AGENT_CALL(NULL);
	struct docker_link *l = link_of(h);

	return docker_remove(&l->api, l->helper, e) < 0 ? -1
	       : create(h, &o, l->helper, e);
}

static int find_path(struct fleet_host *h, const char *in,
                     const char *const *paths, int n, int *out, struct err *e)
{
	struct docker_link *l = link_of(h);
	AUTO(file_wipe) struct buf tar = BUF_INIT(BUF_MAX_STATE);
	const struct stream_sink to = { .write = buf_collect, .arg = &tar };
	int rc = in == NULL ? create_idle(h, e) : 0;

	*out = -1;
	for (int i = 0; rc == 0 && *out < 0 && i < n; i++) {
		if (docker_read(&l->api, in != NULL ? in : l->helper, paths[i],
		                &to, e) == 0)
			*out = i;
		else if (e->kind != ERR_MISSING)
			rc = -1;
	}
	if (in == NULL)
		docker_tidy(&l->api, l->helper);
	return rc;
}

static int read_path(struct fleet_host *h, const char *in, const char *path,
                     const struct stream_sink *tar, struct err *e)
{
	struct docker_link *l = link_of(h);
	int rc = -1;

	if (in != NULL)
		return docker_read(&l->api, in, path, tar, e);
	if (protect_transfer(h, e) == 0 && create_idle(h, e) == 0)
		rc = docker_read(&l->api, l->helper, path, tar, e);
	docker_tidy(&l->api, l->helper);
	return rc;
}

/* ---- background programs ---- */

static int start(struct fleet_host *h, const struct agent *o, struct err *e)
{
	const char *name = link_of(h)->background;

	if (lease_docker_take(h, e) < 0 ||
	    docker_remove(docker_of(h), name, e) < 0 ||
	    create(h, o, name, e) < 0)
		return -1;
	return docker_start(docker_of(h), name, e);
}

static int stop(struct fleet_host *h, struct err *e)
{
	if (docker_remove(docker_of(h), link_of(h)->background, e) < 0)
		return -1;
	lease_docker_release(h);
	return orphans_docker_remove(h, NULL, e);
}

static void break_lock(struct fleet_host *h, const char *id)
{
	docker_tidy(docker_of(h), id);
}

const struct transport transport_docker = {
	.name = "Docker", .open = open_link, .close = close_link,
	.facts = read_facts, .install = install, .run = run, .start = start,
	.stop = stop, .read = read_path, .find = find_path,
	.lock = lease_docker_lock, .unlock = lease_docker_unlock,
	.read_lock = lease_docker_read_lock, .break_lock = break_lock,
	.lease = lease_docker_take, .remove_orphans = orphans_docker_remove,
};
