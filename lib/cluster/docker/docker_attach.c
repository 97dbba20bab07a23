/* docker_attach.c - tie a container's lifetime to a connection. */
#include "cluster/docker/docker_attach.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "util/base/wait.h"

static int connect_to(const char *path)
{
	struct sockaddr_un to = { .sun_family = AF_UNIX };
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

	STR_COPY(to.sun_path, path);
	if (fd >= 0 && connect(fd, (struct sockaddr *)&to, sizeof(to)) < 0) {
		(void)close(fd);
		fd = -1;
	}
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
