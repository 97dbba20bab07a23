/* wire.c - connect the program to the fake cluster instead of SSH and HTTP. */
#include <assert.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/docker/docker.h"
#include "cluster/hosts/agent_bundle.h"
#include "servers.h"
#include "util/net/http.h"

/* No scenario cuts the power of the operator's machine. */
FAKE(int, fsync, int fd)
{
	(void)fd;
	return 0;
}

/* ---- SSH and Lifeboat's image ---- */

FAKE(int, ssh_start, struct ssh *s, const struct ssh_options *o, struct err *e)
{
	if ((world_host_at(o->to.address)->troubles & UNREACHABLE) == 0)
		return 0;
	s->unreachable = true;
	return err_set(e, ERR_REMOTE, "%s: no route to host", o->to.address);
}

FAKE(int, ssh_poll, struct ssh *s, struct err *e)
{
	(void)s;
	(void)e;
	return 1;
}

FAKE(int, agent_bundle_find, struct agent_bundle *o, struct err *e)
{
	strvec_add(&o->paths, "/dev/null");
	strvec_add(&o->names, "tmp/");
	(void)strcpy(o->digest, "fake");
	return strvec_check(&o->names, e);
}

FAKE(int, agent_bundle_find_probe, struct agent_bundle *o, struct err *e)
{
	o->name = DESIRED_PROBE_IMAGE;
	return __wrap_agent_bundle_find(o, e);
}

/* ---- HTTP ---- */

struct http {
	struct host *host;
	enum fleet_tunnel tunnel;
};

FAKE(struct http *, http_new, const struct http_options *o, struct err *e)
{
	struct http *h = malloc(sizeof(*h));
	const char *number;

	(void)e;
	/* Anything but a tunnel would be a request to the real network. */
	assert(h != NULL && o->unix_socket != NULL);
	number = strrchr(o->unix_socket, '/') + 1;
	h->host = world_host_at(o->name);
	h->tunnel = (enum fleet_tunnel)strtol(number, NULL, 10);
	return h;
}

FAKE(void, http_free, struct http *h)
{
	free(h);
}

static int read_body(const struct http_call *call, struct buf *out,
                     struct err *e)
{
	char block[16384];
	size_t len = 1;

	if (call->body_len > 0)
		buf_append(out, call->body, call->body_len);
	while (call->on_body != NULL && len > 0) {
		if (call->on_body(call->arg, block, sizeof(block), &len, e) < 0)
			return -1;
		buf_append(out, block, len);
	}
	return 0;
}

/* Returns the HTTP status, or 0 if there is no response. */
static int exchange(const struct http *h, struct request *r)
{
	bool docker = h->tunnel == FLEET_DOCKER, auxiliary = false;
	const char *what = docker ? docker_describe(r, &auxiliary) : NULL;
	enum fault fault = scenario_begin_call(
		h->host, what != NULL ? what : r->path, !auxiliary);
	int status = 0;

	r->fails = fault == FAULT_ERROR;
	if (fault == FAULT_HOST_LOST || fault == FAULT_INTERRUPT)
		status = 0;
	else if (docker)
		status = docker_serve(r);
	else if (!r->fails)
		status = api_serve(r, h->tunnel);
	return scenario_end_call() || fault != FAULT_NONE ? 0 : status;
}

FAKE(int, http_run, struct http *h, struct http_call *call,
     const volatile sig_atomic_t *stop, struct err *e)
{
	struct request r = {
		.host = h->host,
		.method = call->method != NULL ? call->method : "GET",
		.path = strchr(strstr(call->url, "://") + 3, '/'),
		.body = BUF_INIT(BUF_MAX_RPC),
		.response = BUF_INIT(BUF_MAX_RPC),
	};
	int rc = read_body(call, &r.body, e);

	if (h->tunnel == FLEET_DOCKER && strncmp(r.path, "/v1.", 4) == 0)
		r.path = strchr(r.path + 1, '/');
	call->status = 0;
	if (rc == 0 && (stop == NULL || *stop == 0))
		call->status = exchange(h, &r);
	if (rc == 0 && call->status == 0 && stop != NULL && *stop != 0)
		rc = err_set(e, ERR_STOPPED, "stopped");
	else if (rc == 0 && call->status == 0)
		rc = err_set(e, ERR_REMOTE, "192.0.2.%d: the connection failed",
		             world_number(h->host) + 1);
	else if (rc == 0 && r.response.len > 0)
		rc = call->on_data(call->arg, r.response.data, r.response.len,
		                   e);
	buf_close(&r.body);
	buf_close(&r.response);
	return rc;
}

/* ---- containers that live as long as a connection ---- */

static struct process *attached[1024];  /* indexed by descriptor */

int __real_close(int fd);

FAKE(int, close, int fd)
{
	if (fd >= 0 && fd < 1024 && attached[fd] != NULL) {
		if (attached[fd]->attached && attached[fd]->runs)
			(void)memset(attached[fd], 0, sizeof(struct process));
		attached[fd] = NULL;
	}
	return __real_close(fd);
}

/* The real function writes its request to the socket by hand. */
FAKE(int, docker_attach, const struct docker *d, const char *socket,
     const char *name, int *out_fd, struct err *e)
{
	const struct http h = { world_host_at(d->host), FLEET_DOCKER };
	char path[200];
	struct request r = {
		.host = h.host, .method = "POST", .path = path,
		.response = BUF_INIT(BUF_MAX_LINE),
	};
	int status;

	(void)socket;
	(void)snprintf(path, sizeof(path), "/containers/%s/attach", name);
	status = exchange(&h, &r);
	buf_close(&r.response);
	if (status != 200)
		return err_set(e, status == 404 ? ERR_MISSING : ERR_REMOTE,
		               "%s: cannot attach to '%s'", d->host, name);
	*out_fd = open("/dev/null", O_RDONLY | O_CLOEXEC);
	assert(*out_fd >= 0 && *out_fd < 1024);
	attached[*out_fd] = world_container(h.host, name + strlen(ID));
	return 0;
}
