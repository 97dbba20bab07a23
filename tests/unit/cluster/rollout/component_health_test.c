/* component_health_test.c - tests of the hint for a crashing etcd member. */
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

#include "cluster/rollout/component_health.h"
#include "tests/unit/support/tempdir.h"

static int listener;

/* A mock Docker; `arg` is its response to `docker inspect`. */
static void *serve(void *arg)
{
	int fd;

	while ((fd = accept(listener, NULL, NULL)) >= 0) {
		char request[1000] = "";
		const char *body = "";

		(void)!read(fd, request, sizeof(request) - 1);
		if (strstr(request, "/version ") != NULL)
			body = "{\"ApiVersion\":\"1.41\"}";
		else if (strstr(request, "/json ") != NULL)
			body = arg;
		(void)dprintf(fd, "HTTP/1.1 200 OK\r\nConnection: close\r\n"
		              "Content-Length: %zu\r\n\r\n%s", strlen(body),
		              body);
		(void)close(fd);
	}
	return NULL;
}

static void expect(char *container, const char *want)
{
	const struct config_node node = { .address = "m2" };
	const struct config c = CONFIG_INIT;
	struct fleet_host h = {
		.config = &c, .node = &node,
		.services = &service_manager_docker,
		.transport = &transport_docker,
	};
	struct sockaddr_un to = { .sun_family = AF_UNIX };
	struct err e = ERR_INIT;
	pthread_t server;

	ssh_socket(tempdir, FLEET_DOCKER, to.sun_path);
	listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	assert_int_equal(bind(listener, (struct sockaddr *)&to, sizeof(to)), 0);
	assert_int_equal(listen(listener, 4), 0);
	assert_int_equal(pthread_create(&server, NULL, serve, container), 0);
	STR_COPY(h.dir, tempdir);
	assert_int_equal(transport_docker.open(&h, &e), 0);
	(void)err_set(&e, ERR_REMOTE, "failed");
	component_health_hint_etcd(&h, &e);
	transport_docker.close(&h);
	(void)shutdown(listener, SHUT_RDWR);
	assert_int_equal(pthread_join(server, NULL), 0);
	(void)close(listener);
	assert_int_equal(unlink(to.sun_path), 0);
	assert_string_equal(ERR_TEXT(&e), want);
}

static void only_a_crashing_member_gets_the_hint(void **)
{
	char exited[] = "{\"State\":{\"Running\":false}}";
	char running[] = "{\"State\":{\"Running\":true}}";

	expect(exited, "failed\nhint: if its data is damaged, run 'lifeboat "
	       "member replace m2'");
	expect(running, "failed");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_a_crashing_member_gets_the_hint),
	};

	return cmocka_run_group_tests(tests, tempdir_make, tempdir_remove);
}
