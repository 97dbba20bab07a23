/* cmd_ports.c - the "listen", "reach" and "find-api" commands. */
#include "agent/onhost/commands.h"

#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>

#include "cluster/rebuild/old_cluster.h"
#include "util/base/wait.h"
#include "util/files/fd.h"

enum { PORTS_MAX = 64, PAIRS_MAX = 4096 };

static int open_port(const char *port)
{
	const struct addrinfo hints = {
		.ai_family = AF_INET6, .ai_socktype = SOCK_STREAM,
		.ai_flags = AI_PASSIVE | AI_NUMERICSERV,
	};
	struct addrinfo *a = NULL;
	int fd = -1, on = 1;

	if (getaddrinfo(NULL, port, &hints, &a) != 0)
		return -1;
	fd = socket(a->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK,
	            0);
	(void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
	if (fd >= 0 &&
	    (bind(fd, a->ai_addr, a->ai_addrlen) < 0 || listen(fd, 64) < 0))
		fd_close(&fd);
	freeaddrinfo(a);
	return fd;
}

int cmd_ports_listen(int argc, char **argv, struct err *e)
{
	struct pollfd fds[PORTS_MAX];
	nfds_t n = 0;
	struct wait w = wait_begin(WAIT_PORTS);

	if (argc > PORTS_MAX)
		return err_set(e, ERR_USAGE, "too many ports");
	for (int i = 0; i < argc; i++) {
		int fd = open_port(argv[i]);

		if (fd >= 0)
			fds[n++] = (struct pollfd){ .fd = fd,
			                            .events = POLLIN };
	}
	(void)printf("ready\n");
	(void)fflush(stdout);
	while (wait_left(&w) > 0) {
		if (poll(fds, n, wait_left(&w)) <= 0)
			continue;
		for (nfds_t i = 0; i < n; i++) {
			int peer = fds[i].revents == 0 ? -1
			           : accept4(fds[i].fd, NULL, NULL,
			                     SOCK_CLOEXEC);

			fd_close(&peer);
		}
	}
	for (nfds_t i = 0; i < n; i++)
		(void)close(fds[i].fd);
	return 0;
}

/* Start a non-blocking connect. Return -1 with errno if it fails at once. */
static int start_connect(const char *host, const char *port)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM };
	struct addrinfo *a = NULL;
	int fd;

	if (getaddrinfo(host, port, &hints, &a) != 0) {
		errno = EADDRNOTAVAIL;
		return -1;
	}
	fd = socket(a->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK,
	            0);
	if (fd >= 0 && connect(fd, a->ai_addr, a->ai_addrlen) < 0 &&
	    errno != EINPROGRESS) {
		int sys = errno;

		fd_close(&fd);
		errno = sys;
	}
	freeaddrinfo(a);
	return fd;
}

/* Print that the port cannot be reached, and why. */
static void report(char **pair, int sys)
{
	const char *reason = strerror(sys);

	if (sys == ETIMEDOUT)
		reason = "no answer";
	else if (sys == EADDRNOTAVAIL)
		reason = "unknown name";
	(void)printf("%s %s %s\n", pair[0], pair[1], reason);
}

/* Report the connection if it has failed, and close it. */
static void finish(struct pollfd *p, char **pair)
{
	socklen_t len = sizeof(int);
	int sys = 0;

	if (getsockopt(p->fd, SOL_SOCKET, SO_ERROR, &sys, &len) < 0)
		sys = errno;
	if (sys != 0)
		report(pair, sys);
	fd_close(&p->fd);
}

int cmd_ports_reach(int argc, char **argv, struct err *e)
{
	static struct pollfd fds[PAIRS_MAX];
	struct wait w = wait_begin(WAIT_TCP);
	int n = argc / 2;

	if (argc % 2 != 0 || n > PAIRS_MAX)
		return err_set(e, ERR_USAGE,
		               "reach requires pairs of host and port");
	for (int i = 0; i < n; i++) {
		fds[i] = (struct pollfd){
			.fd = start_connect(argv[2 * i], argv[2 * i + 1]),
			.events = POLLOUT,
		};
		if (fds[i].fd < 0)
			report(argv + 2 * i, errno);
	}
	for (int open = n; open > 0 && wait_left(&w) > 0;) {
		(void)poll(fds, (nfds_t)n, wait_left(&w));
		open = 0;
		for (int i = 0; i < n; i++) {
			if (fds[i].fd >= 0 && fds[i].revents != 0)
				finish(&fds[i], argv + 2 * i);
			open += fds[i].fd >= 0;
		}
	}
	for (int i = 0; i < n; i++)
		if (fds[i].fd >= 0) {
			report(argv + 2 * i, ETIMEDOUT);
			(void)close(fds[i].fd);
		}
	return 0;
}

int cmd_ports_find_api(int argc, char **argv, struct err *e)
{
	struct url_list_item server;
	int rc;

	if (argc != 2)
		return err_set(e, ERR_USAGE, "find-api requires URLs and a CA");
	rc = old_cluster_find_api(argv[0], argv[1], NULL, &server, e);
	if (rc > 0)
		(void)fputs(server.url, stdout);
	return rc < 0 ? -1 : 0;
}
