/* component_health_test.c - tests of the reports about exited components. */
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

#define EXITED "{\"State\":{\"Running\":false}}"
#define RUNNING "{\"State\":{\"Running\":true}}"
/* From kube-controller-manager 1.34.3, after its API server had stopped. */
#define LEASE_LOST "E0109 14:59:21.792500   25394 controllermanager.go:343] " \
	"\"leaderelection lost\"\n"
#define SHUTTING_DOWN "I0109 14:59:21.792710   25394 job_controller.go:270] " \
	"\"Shutting down job controller\" logger=\"job-controller\"\n"

struct container {
	const char *state;              /* the response to `docker inspect` */
	const char *log;
};

static int listener;

static void respond(int fd, const char *body, bool is_log)
{
	const size_t len = strlen(body);
	const unsigned char frame[8] = {
		2, 0, 0, 0, 0, 0, (unsigned char)(len >> 8), (unsigned char)len,
	};
	const size_t framed = is_log ? sizeof(frame) : 0;

	(void)dprintf(fd, "HTTP/1.1 200 OK\r\nConnection: close\r\n"
	              "Content-Length: %zu\r\n\r\n", framed + len);
	if (is_log)
		(void)!write(fd, frame, framed);
	(void)dprintf(fd, "%s", body);
}

/* A mock Docker; `arg` is its container. */
static void *serve(void *arg)
{
	const struct container *c = arg;
	int fd;

	while ((fd = accept(listener, NULL, NULL)) >= 0) {
		char request[1000] = "";

		(void)!read(fd, request, sizeof(request) - 1);
		if (strstr(request, "/version ") != NULL)
			respond(fd, "{\"ApiVersion\":\"1.41\"}", false);
		else if (strstr(request, "/json ") != NULL)
			respond(fd, c->state, false);
		else
			respond(fd, c->log, true);
		(void)close(fd);
	}
	return NULL;
}

static void expect(void (*check)(struct fleet_host *h, struct err *e),
                   struct container container, const char *want)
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
	assert_int_equal(pthread_create(&server, NULL, serve, &container), 0);
	STR_COPY(h.dir, tempdir);
	assert_int_equal(transport_docker.open(&h, &e), 0);
	(void)err_set(&e, ERR_REMOTE, "failed");
	check(&h, &e);
	transport_docker.close(&h);
	(void)shutdown(listener, SHUT_RDWR);
	assert_int_equal(pthread_join(server, NULL), 0);
	(void)close(listener);
	assert_int_equal(unlink(to.sun_path), 0);
	assert_string_equal(ERR_TEXT(&e), want);
}

static void only_a_crashing_member_gets_the_hint(void **)
{
	expect(component_health_hint_etcd, (struct container){ EXITED, "" },
	       "failed\nhint: if its data is damaged, run 'lifeboat member "
	       "replace m2'");
	expect(component_health_hint_etcd, (struct container){ RUNNING, "" },
	       "failed");
}

static void check_controller(struct fleet_host *h, struct err *e)
{
	if (component_health_check_state(h, "controller", e) == 0)
		(void)err_set(e, ERR_REMOTE, "is restarted");
}

static void expect_exit(const char *log, const char *want)
{
	expect(check_controller, (struct container){ EXITED, log }, want);
}

/* The controllers log their shutdown while the process exits. */
static void a_leader_that_lost_its_lease_has_not_crashed(void **)
{
	expect_exit(SHUTTING_DOWN LEASE_LOST, "is restarted");
	expect_exit(LEASE_LOST SHUTTING_DOWN, "is restarted");
	expect_exit("E0109 server.go:309] \"Leaderelection lost\"\n"
	            SHUTTING_DOWN, "is restarted");
	expect_exit("F0109 controllermanager.go:279] leaderelection lost\n"
	            SHUTTING_DOWN, "is restarted");
}

/* Docker keeps the log of a container's earlier runs. */
static void the_last_error_in_the_log_decides(void **)
{
	expect_exit(LEASE_LOST SHUTTING_DOWN "Error: unknown flag\nUsage:\n",
	            "m2: controller exits right after starting: Error: unknown "
	            "flag");
	expect_exit("Error: unknown flag\n" LEASE_LOST, "is restarted");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_a_crashing_member_gets_the_hint),
		cmocka_unit_test(a_leader_that_lost_its_lease_has_not_crashed),
		cmocka_unit_test(the_last_error_in_the_log_decides),
	};

	return cmocka_run_group_tests(tests, tempdir_make, tempdir_remove);
}
