/* docker_image_test.c - tests of image pulls against a mock Docker. */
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

#include "cluster/docker/docker_image.h"
#include "tests/unit/support/tempname.h"

/* A mock Docker that sends one response per connection and records the
 * request. */
static char path[64], request[1000];
static const char *response;
static int listener = -1;

static void reply(int fd, const char *body)
{
	(void)dprintf(fd, "HTTP/1.1 200 OK\r\nConnection: close\r\n"
	              "Content-Length: %zu\r\n\r\n%s", strlen(body), body);
}

static void *serve(void *)
{
	for (int i = 0; i < 2; i++) {
		int fd = accept(listener, NULL, NULL);
		size_t n = 0;

		request[0] = '\0';
		while (n + 1 < sizeof(request) &&
		       strstr(request, "\r\n\r\n") == NULL) {
			ssize_t got = read(fd, request + n,
			                   sizeof(request) - 1 - n);

			if (got <= 0)
				break;
			n += (size_t)got;
			request[n] = '\0';
		}
		reply(fd, i == 0 ? "{\"ApiVersion\":\"1.41\"}" : response);
		(void)close(fd);
	}
	return NULL;
}

static int set_up(void **)
{
	struct sockaddr_un to = { .sun_family = AF_UNIX };

	tempname(path, sizeof(path), "docker");
	STR_COPY(to.sun_path, path);
	listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	return bind(listener, (struct sockaddr *)&to, sizeof(to)) < 0 ? -1
	       : listen(listener, 4);
}

static int tear_down(void **)
{
	(void)close(listener);
	return unlink(path);
}

/* Pull `image` from a mock Docker that responds with `body`. */
static int pull(const char *image, const char *body, struct err *e)
{
	struct docker d = DOCKER_INIT;
	pthread_t server;
	int rc;

	response = body;
	assert_int_equal(pthread_create(&server, NULL, serve, NULL), 0);
	if (docker_open(&d, path, "m1", NULL, e) < 0)
		fail_msg("%s", e->text);
	rc = docker_image_pull(&d, image, NULL, e);
	docker_close(&d);
	assert_int_equal(pthread_join(server, NULL), 0);
	return rc;
}

static void pulls_by_tag_or_digest(void **)
{
	static const char *const t[][2] = {
		{ "a:5000/kube:v1", "fromImage=a%3A5000/kube&tag=v1 " },
		{ "a:5000/kube", "fromImage=a%3A5000/kube&tag=latest " },
		{ "kube:v1", "fromImage=kube&tag=v1 " },
		{ "a/kube@sha256:0f", "fromImage=a/kube&tag=sha256%3A0f " },
		{ "a:5000/kube:v1@sha256:0f",
		  "fromImage=a%3A5000/kube&tag=sha256%3A0f " },
	};

	for (size_t i = 0; i < COUNT(t); i++) {
		struct err e = ERR_INIT;

		assert_int_equal(pull(t[i][0], "{\"status\":\"done\"}", &e), 0);
		if (strstr(request, t[i][1]) == NULL)
			fail_msg("%s: %s", t[i][0], request);
	}
}

static void both_error_formats_are_reported(void **)
{
	static const char *const t[] = {
		"{\"status\":\"x\"}\n{\"errorDetail\":{\"message\":\"no!\"}}\n",
		"{\"error\":\"no!\"}\n",
	};

	for (size_t i = 0; i < COUNT(t); i++) {
		struct err e = ERR_INIT;

		assert_int_equal(pull("kube:v1", t[i], &e), -1);
		assert_string_equal(ERR_TEXT(&e), "m1: Docker error: no!");
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(pulls_by_tag_or_digest),
		cmocka_unit_test(both_error_formats_are_reported),
	};

	return cmocka_run_group_tests(tests, set_up, tear_down);
}
