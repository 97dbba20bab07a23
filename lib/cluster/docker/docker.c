/* docker.c - a client for the Docker Engine API on a Unix socket. */
#include "cluster/docker/docker.h"

#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "cluster/docker/container_spec.h"
#include "cluster/docker/docker_call.h"
#include "util/files/fd.h"
#include "util/net/http.h"
#include "util/net/url.h"

/* The supported range of API versions (1.x). The responses have changed little
 * since 1.24. */
enum { NEWEST = 47, OLDEST = 24 };

static int get(struct docker *d, const char *path, struct json **out,
               struct err *e)
{
	struct docker_call c = { .path = path, .out = out };

	return docker_call(d, &c, e);
}

/* ---- connecting ---- */

static unsigned minor_of(const struct json *j, const char *key)
{
	const char *text = json_text(json_member(j, key));

	return text == NULL || strncmp(text, "1.", 2) != 0 ? 0
	       : (unsigned)strtoul(text + 2, NULL, 10);
}

static int negotiate_version(struct docker *d, struct err *e)
{
	AUTO_JSON struct json *v = NULL;
	unsigned newest, oldest, chosen;

	if (get(d, "/version", &v, e) < 0)
		return -1;
	newest = minor_of(v, "ApiVersion");
	oldest = minor_of(v, "MinAPIVersion");
	STR_COPY(d->version, json_text_at(v, "Version"));
	STR_COPY(d->arch, json_text_at(v, "Arch"));
	d->oldest_api = oldest;
	chosen = newest < NEWEST ? newest : NEWEST;
	chosen = chosen < oldest ? oldest : chosen;
	if (newest < OLDEST || chosen > 999)
		return err_set(e, ERR_REFUSED, "%s: Docker is too old: version "
		               "1.12 or later is required", d->host);
	(void)snprintf(d->api, sizeof(d->api), "1.%u", chosen);
	return 0;
}

int docker_open(struct docker *d, const char *socket, const char *host,
                const volatile sig_atomic_t *stop, struct err *e)
{
	char name[300];
	const struct http_options o = { .unix_socket = socket, .name = name };

	(void)snprintf(name, sizeof(name), "%.260s: Docker", host);
	*d = (struct docker){ .host = host, .stop = stop };
	d->http = http_new(&o, e);
	if (d->http != NULL && negotiate_version(d, e) == 0)
		return 0;
	docker_close(d);
	return -1;
}

void docker_close(struct docker *d)
{
	http_free(d->http);
	d->http = NULL;
}

int docker_bad_response(const struct docker *d, struct err *e)
{
	(void)err_reclassify(e, ERR_REMOTE);
	return err_wrap(e, "%s: unexpected response from Docker", d->host);
}

/* ---- queries ---- */

int docker_info(struct docker *d, struct json **out, struct err *e)
{
	return get(d, "/info", out, e);
}

int docker_inspect(struct docker *d, const char *name, struct json **out,
                   struct err *e)
{
	struct docker_call c = { .out = out };

	return docker_call_for(d, &c, "/containers/", name, "/json", e);
}

int docker_has(struct docker *d, const char *name, bool *out, struct err *e)
{
	struct err why = ERR_INIT;
	AUTO_JSON struct json *j = NULL;

	*out = docker_inspect(d, name, &j, &why) == 0;
	if (*out || why.kind == ERR_MISSING)
		return 0;
	return err_copy(e, &why);
}

int docker_list(struct docker *d, struct json **out, struct err *e)
{
	return get(d, "/containers/json?all=1", out, e);
}

/* ---- containers ---- */

static int create(struct docker *d, struct docker_call *c, const char *name,
                  const struct container_spec *spec, struct err *e)
{
	AUTO(buf_close) struct buf body = BUF_INIT(BUF_MAX_TEXT);
	int rc;

	c->method = "POST";
	c->json = &body;
	/* If the request were interrupted, Docker could finish creating the
	 * container after our cleanup has looked for it. */
	c->whole = true;
	container_spec_print(spec, &body);
	rc = buf_check(&body, e);
	if (rc == 0)
		rc = docker_call_for(d, c, "/containers/create?name=", name, "",
		                     e);
	c->json = NULL;
	return rc;
}

int docker_create(struct docker *d, const char *name,
                  const struct container_spec *spec, struct err *e)
{
	struct docker_call c = { .out = NULL };

	return create(d, &c, name, spec, e);
}

int docker_create_exclusive(struct docker *d, const char *name,
                            const struct container_spec *spec,
                            char out_id[DOCKER_ID], struct err *e)
{
	AUTO_JSON struct json *j = NULL;
	struct docker_call c = { .out = &j };
	const char *id;

	if (create(d, &c, name, spec, e) < 0) {
		if (c.status == 409)
			(void)err_reclassify(e, ERR_BUSY);
		return -1;
	}
	id = json_text(json_member(j, "Id"));
	(void)snprintf(out_id, DOCKER_ID, "%s", id != NULL ? id : name);
	return 0;
}

int docker_start(struct docker *d, const char *name, struct err *e)
{
	struct docker_call c = { .method = "POST" };

	return docker_call_for(d, &c, "/containers/", name, "/start", e);
}

/* Wait for a removal that an interrupted call has started. Do not remove the
 * container again, because its name may soon belong to another one. */
static bool wait_until_removed(struct docker *d, const char *name)
{
	struct wait w = wait_begin(WAIT_END);
	struct err ignored = ERR_INIT;
	bool exists = true;

	while (docker_has(d, name, &exists, &ignored) == 0)
		if (!exists || !wait_more(&w))
			return !exists;
	return false;
}

/* "v=1" deletes only anonymous volumes. etcd's data and the snapshots are in
 * bind mounts, which Docker keeps. */
static int remove_one(struct docker *d, const char *name,
                      enum docker_limit lasts, struct err *e)
{
	struct docker_call c = { .method = "DELETE", .lasts = lasts };
	struct err why = ERR_INIT;

	if (docker_call_for(d, &c, "/containers/", name, "?force=1&v=1",
	                    &why) == 0 || why.kind == ERR_MISSING ||
	    (c.status == 409 && wait_until_removed(d, name)))
		return 0;
	return err_copy(e, &why);
}

int docker_remove(struct docker *d, const char *name, struct err *e)
{
	return remove_one(d, name, DOCKER_SHORT, e);
}

void docker_tidy(struct docker *d, const char *name)
{
	struct err why = ERR_INIT;

	if (docker_remove(d, name, &why) < 0 && why.kind == ERR_STOPPED)
		(void)remove_one(d, name, DOCKER_AFTER_STOP, &why);
}

int docker_wait(struct docker *d, const char *name, enum wait_limit limit,
                int *out_status, struct err *e)
{
	AUTO_JSON struct json *j = NULL;
	struct docker_call c = {
		.method = "POST", .out = &j, .lasts = DOCKER_UNTIL_EXIT,
		.extra_ms = wait_ms(limit),
	};
	struct wait w = wait_begin(limit);
	int64_t status = 0;
	int rc = docker_call_for(d, &c, "/containers/", name, "/wait", e);

	/* wait_more() records the timeout for the --timeout-factor hint. */
	if (rc < 0 && wait_left(&w) == 0 && !wait_more(&w))
		return err_set(e, ERR_REMOTE, "%s: container '%s' did not exit "
		               "within %u minutes", d->host, name,
		               wait_ms(limit) / 60000);
	if (rc < 0)
		return -1;
	if (json_get_i64(j, "StatusCode", &status, e) < 0)
		return docker_bad_response(d, e);
	*out_status = (int)status;
	return 0;
}

/* Docker prefixes each log frame with an 8-byte header that holds the stream
 * type and the length. */
static void strip_frame_headers(const struct buf *raw, struct buf *out)
{
	const unsigned char *p = (const unsigned char *)raw->data;
	size_t left = raw->len;

	while (left >= 8) {
		size_t n = (size_t)p[4] << 24 | (size_t)p[5] << 16 |
		           (size_t)p[6] << 8 | p[7];

		n = n < left - 8 ? n : left - 8;
		buf_append(out, p + 8, n);
		p += 8 + n;
		left -= 8 + n;
	}
}

int docker_logs(struct docker *d, const char *name, unsigned which,
                unsigned lines, struct buf *out, struct err *e)
{
	AUTO(buf_close) struct buf raw = BUF_INIT(DOCKER_ANSWER_MAX);
	struct docker_call c = { .text = &raw };
	char what[64], tail[24] = "all";

	if (lines > 0)
		(void)snprintf(tail, sizeof(tail), "%u", lines);
	(void)snprintf(what, sizeof(what), "/logs?stdout=%d&stderr=%d&tail=%s",
	               (which & DOCKER_STDOUT) != 0,
	               (which & DOCKER_STDERR) != 0, tail);
	if (docker_call_for(d, &c, "/containers/", name, what, e) < 0)
		return -1;
	strip_frame_headers(&raw, out);
	return 0;
}

static int archive(struct docker *d, struct docker_call *c, const char *name,
                   const char *path, struct err *e)
{
	AUTO(buf_close) struct buf what = BUF_INIT(BUF_MAX_LINE);

	buf_puts(&what, "/archive?path=");
	url_escape(&what, path, "/");
	if (buf_check(&what, e) < 0)
		return -1;
	c->lasts = DOCKER_WHILE_BYTES_COME;
	return docker_call_for(d, c, "/containers/", name, what.data, e);
}

int docker_read(struct docker *d, const char *name, const char *path,
                const struct stream_sink *tar, struct err *e)
{
	struct docker_call c = { .sink = tar };

	return archive(d, &c, name, path, e);
}

int docker_put(struct docker *d, const char *name, const char *directory,
               const struct stream_source *tar, struct err *e)
{
	struct docker_call c = { .method = "PUT", .tar = tar };

	return archive(d, &c, name, directory, e);
}

/* ---- tying a container's lifetime to a connection ---- */

static int connect_to(const char *path)
{
	struct sockaddr_un to = { .sun_family = AF_UNIX };
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

	STR_COPY(to.sun_path, path);
	if (fd >= 0 && connect(fd, (struct sockaddr *)&to, sizeof(to)) < 0)
		fd_close(&fd);
	return fd;
}

/* Read at least the status line of the response. After the headers, the
 * connection no longer carries HTTP. */
static int read_status_line(int fd, char *out, size_t size)
{
	struct pollfd p = { .fd = fd, .events = POLLIN };
	const struct wait w = wait_begin(WAIT_DOCKER);
	size_t n = 0;

	out[0] = '\0';
	while (n + 1 < size && strchr(out, '\n') == NULL) {
		ssize_t got;
		int ready;

		while ((ready = poll(&p, 1, 500)) == 0 && wait_left(&w) > 0)
			wait_report("Docker", w.since_ms);
		if (ready <= 0)
			return -1;
		got = read(fd, out + n, size - 1 - n);
		if (got <= 0)
			return -1;
		n += (size_t)got;
		out[n] = '\0';
	}
	return 0;
}

/* The request is written by hand because http.h does not support bidirectional
 * streams. */
int docker_attach(const struct docker *d, const char *socket, const char *name,
                  int *out_fd, struct err *e)
{
	int fd = connect_to(socket), status = 0;
	char line[256] = "";

	if (fd < 0)
		return err_sys(e, "%s: cannot connect to Docker", d->host);
	if (dprintf(fd, "POST /v%s/containers/%s/attach?stream=1&stdin=1&"
	            "stdout=1 HTTP/1.1\r\nHost: docker\r\n"
	            "Content-Length: 0\r\n\r\n", d->api, name) > 0 &&
	    read_status_line(fd, line, sizeof(line)) == 0 &&
	    sscanf(line, "HTTP/1.%*c %d", &status) == 1 && status == 200) {
		*out_fd = fd;
		return 0;
	}
	(void)close(fd);
	return err_set(e, status == 404 ? ERR_MISSING : ERR_REMOTE,
	               "%s: cannot attach to container '%s': %.*s",
	               d->host, name,
	               (int)strcspn(line, "\r\n"), line);
}
