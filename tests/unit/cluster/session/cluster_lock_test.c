/* cluster_lock_test.c - tests of the cluster lock against a mock Docker. */
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>
#include <cmocka.h>

#include "cluster/hosts/transport_docker.h"
#include "cluster/session/cluster_lock.h"
#include "tests/unit/support/tempdir.h"

/* A mock Docker in which the lock container disappears before its first
 * start. */
static struct {
	int listener, attached;
	unsigned created, started, removed;
} docker = { .attached = -1 };

static void read_request(int fd, char *out, size_t size)
{
	size_t n = 0, want = SIZE_MAX;

	out[0] = '\0';
	while (n + 1 < size && n < want) {
		ssize_t got = read(fd, out + n, size - 1 - n);
		const char *end, *length;

		if (got <= 0)
			return;
		n += (size_t)got;
		out[n] = '\0';
		end = strstr(out, "\r\n\r\n");
		length = strstr(out, "Content-Length: ");
		if (end != NULL)
			want = (size_t)(end + 4 - out) + (length == NULL ? 0
			       : strtoul(length + 16, NULL, 10));
	}
}

/* Return the HTTP status and set *out_body to the response body. */
static int respond(const char *request, const char **out_body)
{
	*out_body = "{}";
	if (strstr(request, "/version ") != NULL)
		*out_body = "{\"ApiVersion\":\"1.41\"}";
	else if (strstr(request, "/images/") != NULL)
		*out_body = "{\"Config\":{\"Labels\":"
		            "{\"lifeboat.digest\":\"0f\"}}}";
	else if (strstr(request, "/create?") != NULL)
		docker.created++;
	else if (strstr(request, "/start ") != NULL)
		return docker.started++ == 0 ? 404 : 200;
	else if (strstr(request, "/json ") != NULL)
		return 404;
	else if (strncmp(request, "DELETE", 6) == 0)
		docker.removed++;
	return 200;
}

static void *serve(void *)
{
	char request[4000];
	int fd;

	while ((fd = accept(docker.listener, NULL, NULL)) >= 0) {
		const char *body;
		int status;

		read_request(fd, request, sizeof(request));
		status = respond(request, &body);
		(void)dprintf(fd, "HTTP/1.1 %d X\r\nConnection: close\r\n"
		              "Content-Length: %zu\r\n\r\n%s", status,
		              strlen(body), body);
		/* This one stays open as long as the lock is held. */
		if (strstr(request, "/attach?") != NULL) {
			if (docker.attached >= 0)
				(void)close(docker.attached);
			docker.attached = fd;
		} else {
			(void)close(fd);
		}
	}
	return NULL;
}

static int set_up(void **state)
{
	struct sockaddr_un to = { .sun_family = AF_UNIX };

	if (tempdir_make(state) < 0)
		return -1;
	ssh_socket(tempdir, FLEET_DOCKER, to.sun_path);
	docker.listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	return bind(docker.listener, (struct sockaddr *)&to, sizeof(to)) < 0
	       ? -1 : listen(docker.listener, 4);
}

/* Another run may remove the container as abandoned. Continuing without the
 * lock would let both runs change the cluster, and removing the container that
 * now has the name would steal the other run's lock. */
static void lost_lock_is_acquired_again(void **)
{
	const struct config_node node = {
		.address = "m1", .roles = CONFIG_ETCD,
	};
	struct fleet_host h = {
		.node = &node, .transport = &transport_docker, .up = true,
	};
	struct session s = SESSION_INIT;
	struct err e = ERR_INIT;
	pthread_t server;

	STR_COPY(h.dir, tempdir);
	(void)snprintf(s.own.digest, sizeof(s.own.digest), "0f");
	s.fleet.hosts = &h;
	s.fleet.count = 1;
	assert_int_equal(pthread_create(&server, NULL, serve, NULL), 0);
	assert_int_equal(h.transport->open(&h, &e), 0);
	if (cluster_lock_take(&s, &e) < 0)
		fail_msg("%s", e.text);
	assert_true(link_of(&h)->lock_fd >= 0);
	assert_int_equal(docker.created, 2);
	assert_int_equal(docker.started, 2);
	assert_int_equal(docker.removed, 0);
	h.transport->close(&h);
	(void)shutdown(docker.listener, SHUT_RDWR);
	assert_int_equal(pthread_join(server, NULL), 0);
	(void)close(docker.attached);
	(void)close(docker.listener);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(lost_lock_is_acquired_again),
	};

	return cmocka_run_group_tests(tests, set_up, tempdir_remove);
}
