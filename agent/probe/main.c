/* main.c - lifeboat-probe, which tests connectivity from inside a pod.
 *
 * Usage: lifeboat-probe SECONDS [NAME]. It tries for SECONDS to connect to the
 * API server, by NAME if given and otherwise by address. The exit code is that
 * of ERR_MISSING if only the address works, and that of ERR_REMOTE if neither
 * does.
 *
 * It is a separate program so that its image, which is loaded on every node,
 * needs only libc. */
#include <netdb.h>
#include <sys/socket.h>

#include "util/base/err.h"
#include "util/base/wait.h"

static bool connects(const char *host)
{
	const struct timeval limit = { .tv_sec = 1, .tv_usec = 500000 };
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM };
	struct addrinfo *a = NULL;
	bool ok;
	int fd;

	if (getaddrinfo(host, "443", &hints, &a) != 0)
		return false;
	fd = socket(a->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	ok = fd >= 0 &&
	     setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit,
	                sizeof(limit)) == 0 &&
	     connect(fd, a->ai_addr, a->ai_addrlen) == 0;
	if (fd >= 0)
		(void)close(fd);
	freeaddrinfo(a);
	return ok;
}

int main(int argc, char **argv)
{
	const char *address = getenv("KUBERNETES_SERVICE_HOST"), *host;
	struct wait w;

	if (argc < 2 || address == NULL) {
		(void)fputs("this is an internal helper that lifeboat runs in "
		            "a pod\n", stderr);
		return err_exit_code(ERR_USAGE);
	}
	host = argc > 2 ? argv[2] : address;
	w = wait_begin_ms(1000 * strtol(argv[1], NULL, 10));
	do {
		if (connects(host))
			return 0;
	} while (wait_more(&w));
	(void)fprintf(stderr, "cannot connect to %s\n", host);
	return err_exit_code(argc > 2 && connects(address) ? ERR_MISSING
	                     : ERR_REMOTE);
}
