/* tunnel_http_test.c - tests of connection reuse and /healthz parsing. */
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

#include "cluster/certs/pki.h"
#include "cluster/hosts/tunnel_http.h"
#include "tests/unit/support/tempdir.h"

/* A mock kubelet that responds with the number of the connection, and closes
 * the connection after "/bye". */
static int listener;

static void *serve(void *)
{
	char request[1000];
	int fd;

	for (int n = 1; (fd = accept(listener, NULL, NULL)) >= 0; n++) {
		while (read(fd, request, sizeof(request)) > 0) {
			(void)dprintf(fd, "HTTP/1.1 200 OK\r\nContent-Length: "
			              "1\r\n\r\n%d", n);
			if (strncmp(request, "GET /bye", 8) == 0)
				break;
		}
		(void)close(fd);
	}
	return NULL;
}

static int connection_of(const struct fleet_host *h,
                         const struct tunnel_http_identity *id,
                         const char *path, bool reuses)
{
	struct buf text = BUF_INIT(BUF_MAX_LINE);
	struct tunnel_http_call c = {
		.way = FLEET_KUBELET, .path = path, .text = &text,
		.reuses = reuses,
	};
	struct err e = ERR_INIT;
	int n = tunnel_http_send(h, id, &c, &e) < 0 ? -1 : text.data[0] - '0';

	buf_close(&text);
	return n;
}

static void connection_is_reused_when_allowed(void **)
{
	const struct config_node node = { .address = "m1" };
	struct fleet_host h = { .node = &node };
	struct fleet_host other = { .node = &node, .dir = "/none" };
	struct sockaddr_un to = { .sun_family = AF_UNIX };
	struct tunnel_http_identity id = TUNNEL_HTTP_IDENTITY_INIT;
	struct state s = STATE_INIT;
	struct err e = ERR_INIT;
	pthread_t server;

	STR_COPY(h.dir, tempdir);
	ssh_socket(h.dir, FLEET_KUBELET, to.sun_path);
	listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	assert_int_equal(bind(listener, (struct sockaddr *)&to, sizeof(to)), 0);
	assert_int_equal(listen(listener, 4), 0);
	assert_int_equal(pthread_create(&server, NULL, serve, NULL), 0);
	assert_non_null(state_add(&s, PKI_CA, &e));
	assert_non_null(state_add(&s, "kube-admin", &e));
	assert_int_equal(tunnel_http_identity_open(&id, &s, &e), 0);

	assert_int_equal(connection_of(&h, &id, "/", true), 1);
	assert_int_equal(connection_of(&other, &id, "/", true), -1);
	assert_int_equal(connection_of(&h, &id, "/bye", true), 1);
	assert_int_equal(connection_of(&h, &id, "/", true), 2);
	/* New keys, as after a rotation. */
	tunnel_http_identity_close(&id);
	assert_int_equal(tunnel_http_identity_open(&id, &s, &e), 0);
	assert_int_equal(connection_of(&h, &id, "/", false), 3);
	assert_int_equal(connection_of(&h, &id, "/", false), 4);

	tunnel_http_identity_close(&id);
	state_clear(&s);
	(void)shutdown(listener, SHUT_RDWR);
	assert_int_equal(pthread_join(server, NULL), 0);
	(void)close(listener);
}

static void failed_health_checks_are_listed(void **)
{
	char out[300], small[20];

	tunnel_http_failed_checks(
		"[+]ping ok\n[+]log ok\n[-]etcd failed: reason "
		"withheld\n[+]informer-sync ok\n[-]poststarthook/"
		"rbac failed: reason withheld\nhealthz check "
		"failed\n",
		out, sizeof(out));
	assert_string_equal(out, "etcd failed: reason withheld, poststarthook/"
	                    "rbac failed: reason withheld");
	tunnel_http_failed_checks("[-]one\n[-]another that is long\n[-]more\n",
	                          small, sizeof(small));
	assert_string_equal(small, "one, another that i");
	tunnel_http_failed_checks("Unauthorized", out, sizeof(out));
	assert_string_equal(out, "");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(failed_health_checks_are_listed),
		cmocka_unit_test_setup_teardown(
			connection_is_reused_when_allowed,
			tempdir_make, tempdir_remove),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
