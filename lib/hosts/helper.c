#include "hosts/helper.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "files/file.h"
#include "hosts/container.h"
#include "hosts/group.h"
#include "pack/tarfile.h"
#include "plan/desired.h"

#define BESIDE "lifeboat-beside"

enum { LEFT_S = 600, LAST_LINES = 20, ANSWER_MAX = 64 << 20 };

static int create(struct fleet_host *h, const struct helper *o,
                  const char *name, struct err *e)
{
	char program[80], folder[2 * PATH_MAX + 2], network[80] = "host";
	const char *const entrypoint[] = { program, NULL };
	const char *const binds[] = {
		"/:/host", o->folder != NULL ? folder : NULL, NULL,
	};
	struct container_spec spec = {
		.image = o->image != NULL ? o->image : DESIRED_OWN_IMAGE,
		.entrypoint = entrypoint, .args = o->args, .binds = binds,
		.network = network, .volumes_from = o->volumes_of,
		.host_pid = o->host_pid,
		/* SELinux and missing capabilities would stop it. */
		.privileged = 1,
		/* Its output is read by docker_logs(). */
		.log_driver = "json-file",
		/* helper_stop() may never come, when this run is killed. */
		.removes_itself = strcmp(name, BESIDE) == 0,
	};

	if (group_of(h, &spec.group, e) < 0)
		return -1;
	(void)snprintf(program, sizeof(program), "%s%s",
	               o->image != NULL ? "" : "/usr/bin/",
	               o->program != NULL ? o->program : "lifeboat-onhost");
	if (o->folder != NULL)
		(void)snprintf(folder, sizeof(folder), "%s:%s", o->folder,
		               o->folder);
	if (o->network_of != NULL)
		(void)snprintf(network, sizeof(network), "container:%s",
		               o->network_of);
	return docker_create(&h->docker, name, &spec, e);
}

static int send_files(struct fleet_host *h, const struct parcel *files,
                      struct err *e)
{
	struct parcel_reader r = { .p = files };
	const struct docker_source tar = { .read = parcel_read, .arg = &r };

	return files == NULL ? 0
	       : docker_put(&h->docker, h->helper, "/", &tar, e);
}

static int send_file(struct fleet_host *h, const struct helper *o,
                     struct err *e)
{
	const char *const paths[] = { o->file, NULL };
	static const char *const names[] = { "stage/file" };
	struct tarfile t = TARFILE_INIT(paths, names, 0600);
	const struct docker_source tar = { .read = tarfile_read, .arg = &t };
	int rc;

	if (o->file == NULL)
		return 0;
	t.bar = o->bar;
	rc = docker_put(&h->docker, h->helper, "/", &tar, e);
	tarfile_close(&t);
	return rc;
}

static enum err_kind kind_of(int status)
{
	static const enum err_kind kinds[] = {
		ERR_CORRUPT, ERR_REFUSED, ERR_BUSY, ERR_MISSING,
	};

	for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++)
		if (err_exit_code(kinds[i]) == status)
			return kinds[i];
	return ERR_REMOTE;
}

static int run(struct fleet_host *h, const struct helper *o, struct buf *said,
               struct err *e)
{
	struct buf why = BUF_INIT(BUF_MAX_TEXT);
	int status = 0;

	if (create(h, o, h->helper, e) < 0 || send_files(h, o->files, e) < 0 ||
	    send_file(h, o, e) < 0 ||
	    docker_start(&h->docker, h->helper, e) < 0 ||
	    docker_wait(&h->docker, h->helper, &status, e) < 0 ||
	    (said != NULL &&
	     docker_logs(&h->docker, h->helper, DOCKER_STDOUT, 0, said,
	                 e) < 0))
		return -1;
	if (status == 0)
		return 0;
	if (docker_logs(&h->docker, h->helper, DOCKER_STDERR, LAST_LINES, &why,
	                e) == 0) {
		while (why.len > 0 && why.data[why.len - 1] == '\n')
			why.data[--why.len] = '\0';
		(void)err_set(e, kind_of(status), "%s: %.400s",
		              h->node->address, why.len == 0
		              ? "our program failed there" : why.data);
	}
	buf_close(&why);
	return -1;
}

int helper_run(struct fleet_host *h, const struct helper *o, struct buf *said,
               struct err *e)
{
	int rc = docker_remove(&h->docker, h->helper, e);

	if (rc == 0)
		rc = run(h, o, said, e);
	docker_tidy(&h->docker, h->helper);
	return rc;
}

/* Run lifeboat-onhost with `first` and then `words`; both end with NULL. */
static int run_words(struct fleet_host *h, const char *const *first,
                     const char *const *words, struct err *e)
{
	struct texts args = TEXTS_INIT;
	struct helper o = { .host_pid = 1 };
	int rc;

	while (*first != NULL)
		texts_add(&args, "%s", *first++);
	while (*words != NULL)
		texts_add(&args, "%s", *words++);
	o.args = (const char *const *)args.list;
	rc = texts_check(&args, e) < 0 ? -1 : helper_run(h, &o, NULL, e);
	texts_clear(&args);
	return rc;
}

int helper_shell(struct fleet_host *h, const char *script,
                 const char *const *words, struct err *e)
{
	const char *const first[] = {
		"host", "/bin/sh", "-c", script, "sh", NULL,
	};

	return run_words(h, first, words, e);
}

int helper_clean(struct fleet_host *h, const struct texts *paths, struct err *e)
{
	static const char *const first[] = { "clean", NULL };

	return texts_check(paths, e) < 0 ? -1 : paths->count == 0 ? 0
	       : run_words(h, first, (const char *const *)paths->list, e);
}

int helper_ask(struct fleet_host *h, const struct helper *o,
               struct json **out, struct err *e)
{
	struct buf said = BUF_INIT(ANSWER_MAX);
	int rc = helper_run(h, o, &said, e);

	if (rc == 0)
		rc = json_parse(out, said.data == NULL ? "" : said.data,
		                said.len, said.max, e);
	buf_close(&said);
	return rc;
}

/* Make a container that is not started: Docker reads the folders of those,
 * too. */
static int create_idle(struct fleet_host *h, struct err *e)
{
	static const char *const args[] = { NULL };
	const struct helper o = { .args = args };

	return docker_remove(&h->docker, h->helper, e) < 0 ? -1
	       : create(h, &o, h->helper, e);
}

static int find(struct fleet_host *h, const char *in, const char *const *paths,
                int n, int *out, struct err *e)
{
	struct buf tar = BUF_INIT(BUF_MAX_STATE);
	int rc = -1, i = 0;

	while (i < n && (rc = docker_get(&h->docker, in, paths[i], &tar,
	                                 e)) < 0 && e->kind == ERR_MISSING)
		i++;
	file_wipe(&tar);
	*out = i < n ? i : -1;
	return i < n ? rc : 0;
}

int helper_find(struct fleet_host *h, const char *in, const char *const *paths,
                int n, int *out, struct err *e)
{
	int rc;

	if (in != NULL)
		return find(h, in, paths, n, out, e);
	rc = create_idle(h, e);
	if (rc == 0)
		rc = find(h, h->helper, paths, n, out, e);
	docker_tidy(&h->docker, h->helper);
	return rc;
}

int helper_read(struct fleet_host *h, const char *path,
                const struct docker_sink *tar, struct err *e)
{
	int rc = create_idle(h, e);

	if (rc == 0)
		rc = docker_read(&h->docker, h->helper, path, tar, e);
	docker_tidy(&h->docker, h->helper);
	return rc;
}

static _Bool is_left(const struct json *container)
{
	const char *name = json_text(json_item(json_member(container, "Names"),
	                                       0));
	const char *state = json_text(json_member(container, "State"));
	struct err ignored = ERR_INIT;
	int64_t made = 0;

	return name != NULL && strncmp(name, "/lifeboat-onhost.", 17) == 0 &&
	       state != NULL && strcmp(state, "running") != 0 &&
	       json_get_i64(container, "Created", &made, &ignored) == 0 &&
	       made + LEFT_S < clock_wall_ns() / CLOCK_NS;
}

int helper_sweep(struct fleet_host *h, void *arg, struct err *e)
{
	struct json *all = NULL;
	int rc = docker_list(&h->docker, &all, e);

	(void)arg;
	for (size_t i = 0; rc == 0 && i < json_count(all); i++)
		if (is_left(json_item(all, i)))
			rc = docker_remove(&h->docker, json_text(json_member(
				json_item(all, i), "Id")), e);
	json_free(all);
	return rc;
}

int helper_start(struct fleet_host *h, const struct helper *o, struct err *e)
{
	if (docker_remove(&h->docker, BESIDE, e) < 0 ||
	    create(h, o, BESIDE, e) < 0)
		return -1;
	return docker_start(&h->docker, BESIDE, e);
}

int helper_stop(struct fleet_host *h, struct err *e)
{
	return docker_remove(&h->docker, BESIDE, e);
}
