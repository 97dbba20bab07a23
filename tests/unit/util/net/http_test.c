/* http_test.c - tests HTTP error messages, headers and identities. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>
#include <cmocka.h>

#include "util/net/http.h"
#include "util/net/http_errors.h"
#include "util/net/http_header.h"

#define W "https://h:1"

static void failures_have_clear_messages(void **)
{
	static const struct {
		struct http_errors w;
		enum err_kind kind;
		const char *text;
	} cases[] = {
		{{.what = HTTP_ERRORS_LOST,
		  .where = W,
		  .detail = "x",
		  .no_response = true},
		 ERR_REMOTE,
		 W ": connection lost: the server sent no response (x)\nhint: "
		 "the server may require a client certificate"},
		{{.what = HTTP_ERRORS_LOST,
		  .where = W,
		  .detail = "x",
		  .no_response = true,
		  .have_cert = true},
		 ERR_REMOTE,
		 W ": connection lost: the server sent no response (x)\nhint: "
		 "the server may have rejected the client certificate"},
		{{.what = HTTP_ERRORS_LOST,
		  .where = "http://h:1",
		  .detail = "x",
		  .no_response = true},
		 ERR_REMOTE,
		 "http://h:1: connection lost: the server sent no response "
		 "(x)\nhint: use https://h:1 if the server uses TLS"},
		{{.what = HTTP_ERRORS_LOST,
		  .where = "unix:/x",
		  .detail = "x",
		  .no_response = true},
		 ERR_REMOTE,
		 "unix:/x: connection lost: the server sent no response (x)"},
		{{.what = HTTP_ERRORS_CONNECT, .where = W, .is_tunnel = true,
		  .detail = "Failed to connect to h port 443"},
		 ERR_REMOTE,
		 W ": cannot connect: the server may not be listening"},
		{{.what = HTTP_ERRORS_TLS, .where = W, .is_tunnel = true,
		  .detail = "reset by peer"},
		 ERR_REMOTE,
		 W ": the server may not be listening; TLS: the handshake "
		 "failed (reset by peer)"},
		{{.what = HTTP_ERRORS_TLS,
		  .where = W,
		  .detail = "SSL_connect: SSL_ERROR_SYSCALL"},
		 ERR_REMOTE,
		 W ": TLS: the handshake failed (SSL_connect: "
		 "SSL_ERROR_SYSCALL)\nhint: use http://h:1 if the server does "
		 "not use TLS"},
		{{.what = HTTP_ERRORS_TLS,
		  .where = W,
		  .detail = "wrong version number"},
		 ERR_REMOTE,
		 W ": TLS: the server does not speak TLS\nhint: use http://h:1 "
		 "if the server does not use TLS"},
		{{.what = HTTP_ERRORS_TLS,
		  .where = W,
		  .detail = "x",
		  .verify = 20,
		  .no_ca = true},
		 ERR_REMOTE,
		 W ": TLS: the server's certificate is not signed by the "
		 "trusted CA\nhint: no CA was given, and this system has no CA "
		 "bundle; specify the server's CA, install the ca-certificates "
		 "package, or set SSL_CERT_FILE"},
		{{.what = HTTP_ERRORS_TLS,
		  .where = W,
		  .detail = "x",
		  .verify = 20,
		  .no_ca = true,
		  .ca_bundle = "/etc/ssl/cert.pem"},
		 ERR_REMOTE,
		 W ": TLS: the server's certificate is not signed by the "
		 "trusted CA\nhint: no CA was given, so only the system's CAs "
		 "are trusted; specify the CA that signed the server's "
		 "certificate"},
		{{.what = HTTP_ERRORS_TLS, .where = W, .detail = "x"},
		 ERR_REMOTE,
		 W ": TLS: the handshake failed (x)"},
		{{.what = HTTP_ERRORS_CONNECT,
		  .where = W,
		  .detail = "x",
		  .sys = ECONNREFUSED},
		 ERR_REMOTE,
		 W ": cannot connect: Connection refused"},
		{{.what = HTTP_ERRORS_CONNECT, .where = W, .detail = "x"},
		 ERR_REMOTE,
		 W ": cannot connect: x"},
		{{.what = HTTP_ERRORS_TIMEOUT,
		  .where = W,
		  .detail = "x",
		  .connecting = true,
		  .limit_ms = 300},
		 ERR_REMOTE,
		 W ": no connection within 300 ms"},
		{{.what = HTTP_ERRORS_TIMEOUT,
		  .where = W,
		  .detail = "x",
		  .limit_ms = 500},
		 ERR_REMOTE,
		 W ": no complete response within 500 ms"},
		{{.what = HTTP_ERRORS_RESOLVE, .where = W, .detail = "x"},
		 ERR_REMOTE,
		 W ": cannot resolve the host name"},
		{{.what = HTTP_ERRORS_URL, .where = W, .detail = "x"},
		 ERR_USAGE,
		 "invalid URL '" W "'"},
		{{.what = HTTP_ERRORS_NOT_HTTP, .where = W, .detail = "x"},
		 ERR_REMOTE,
		 W ": the server does not speak HTTP"},
		{{.what = HTTP_ERRORS_TLS,
		  .where = W,
		  .detail = "x",
		  .verify = 20,
		  .have_cert = true},
		 ERR_REMOTE,
		 W ": TLS: the server's certificate is not signed by the "
		   "trusted CA"},
		{{.what = HTTP_ERRORS_TLS,
		  .where = W,
		  .detail = "x",
		  .verify = 10,
		  .have_cert = true},
		 ERR_REMOTE,
		 W ": TLS: the server's certificate has expired"},
		{{.what = HTTP_ERRORS_TLS,
		  .where = W,
		  .detail = "SSL: no alternative certificate subject "
			    "name matches target host name 'h'",
		  .have_cert = true},
		 ERR_REMOTE,
		 W ": TLS: the server's certificate is for a different host "
		 "name"},
		{{.what = HTTP_ERRORS_LOST,
		  .where = W,
		  .detail = "sslv3 alert bad certificate"},
		 ERR_REMOTE,
		 W ": TLS: the server requires a client certificate"},
		{{.what = HTTP_ERRORS_LOST,
		  .where = W,
		  .detail = "sslv3 alert bad certificate",
		  .have_cert = true},
		 ERR_REMOTE,
		 W ": TLS: the server rejected the client certificate"},
		{{.what = HTTP_ERRORS_OUR_TLS,
		  .where = W,
		  .detail = "x",
		  .have_cert = true},
		 ERR_USAGE,
		 W ": TLS: cannot use the client certificate, key or CA (x)"},
		{{.what = HTTP_ERRORS_LOST,
		  .where = W,
		  .detail = "x",
		  .have_cert = true},
		 ERR_REMOTE,
		 W ": connection lost: the response was incomplete (x)"},
		{{.what = HTTP_ERRORS_MEMORY,
		  .where = W,
		  .detail = "x",
		  .have_cert = true},
		 ERR_SYS,
		 "out of memory"},
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		struct err e = ERR_INIT;

		assert_int_equal(http_errors_explain(&cases[i].w, &e), -1);
		assert_string_equal(ERR_TEXT(&e), cases[i].text);
		assert_int_equal(e.kind, cases[i].kind);
	}
}

static void origins_hold_no_secret(void **)
{
	char out[32];

	http_errors_origin("https://u:p@h:1/x?y", NULL, out, sizeof(out));
	assert_string_equal(out, "https://h:1");
	http_errors_origin("https://u:p@q@h:1", NULL, out, sizeof(out));
	assert_string_equal(out, "https://h:1");
	http_errors_origin("http://h?a@b", NULL, out, sizeof(out));
	assert_string_equal(out, "http://h");
	http_errors_origin("h:1/x", NULL, out, sizeof(out));
	assert_string_equal(out, "h:1");
	http_errors_origin("http://x/", "/run/d.sock", out, sizeof(out));
	assert_string_equal(out, "unix:/run/d.sock");
	http_errors_origin("https://h:1/x", "/run/d.sock", out, sizeof(out));
	assert_string_equal(out, "https://h:1");
}

static void headers_are_read(void **)
{
	static const struct {
		const char *line;
		int status;
		const char *name, *value;
	} cases[] = {
		{"HTTP/1.1 404 Not Found\r\n", 404, "", ""},
		{"HTTP/2 200 \r\n", 200, "", ""},
		{"HTTP/2\r\n", 0, "", ""},
		{"Content-Type:  text/plain; a=B \r\n", 0, "content-type",
		 "text/plain; a=B"},
		{"grpc-status:0\r\n", 0, "grpc-status", "0"},
		{"grpc-message: \r\n", 0, "grpc-message", ""},
		{"\r\n", 0, "", ""},
		{"", 0, "", ""},
	};
	static char longer[2 * HTTP_HEADER_MAX];
	struct http_header h;

	for (size_t i = 0; i < COUNT(cases); i++) {
		http_header_parse(&h, cases[i].line, strlen(cases[i].line));
		assert_int_equal(h.status, cases[i].status);
		assert_string_equal(h.name, cases[i].name);
		assert_string_equal(h.value, cases[i].value);
	}
	(void)memset(longer, 'x', sizeof(longer));
	longer[1] = ':';
	http_header_parse(&h, longer, sizeof(longer));
	assert_int_equal(strlen(h.value), HTTP_HEADER_MAX - 3);
}

static void identities_are_checked(void **)
{
	struct http_options o = {.ca_file = "/nonexistent/ca.pem"};
	struct err e = ERR_INIT;

	assert_null(http_new(&o, &e));
	assert_int_equal(e.kind, ERR_USAGE);
	assert_string_equal(ERR_TEXT(&e),
	                    "cannot read the CA '/nonexistent/ca.pem': "
	                    "No such file or directory");
	o = (struct http_options){.cert_file = "/dev/null"};
	assert_null(http_new(&o, &e));
	assert_string_equal(ERR_TEXT(&e),
	                    "a client certificate and its key must be "
	                    "given together");
}

static void invalid_url_is_a_usage_error(void **)
{
	struct http_options o = {.ca_file = NULL};
	struct http_call c = {.url = "ftp://127.0.0.1/"};
	struct err e = ERR_INIT;
	struct http *h = http_new(&o, &e);

	assert_non_null(h);
	assert_int_equal(http_run(h, &c, NULL, &e), -1);
	assert_int_equal(e.kind, ERR_USAGE);
	assert_string_equal(ERR_TEXT(&e),
			    "invalid URL 'ftp://127.0.0.1'");
	assert_true(c.unsent);
	http_free(h);
}

/* Respond to "/now" at once, and to the other request when `go` is closed. */
static void serve_two(int listener, int go)
{
	static const char response[] = "HTTP/1.1 204 No Content\r\n"
	                               "Connection: close\r\n\r\n";
	char request[512] = "";
	int held = -1;

	for (int i = 0; i < 2; i++) {
		const int client = accept(listener, NULL, NULL);

		if (read(client, request, sizeof(request) - 1) <= 0)
			_exit(1);
		if (strncmp(request, "GET /now", 8) != 0)
			held = client;
		else if (write(client, response, strlen(response)) < 0)
			_exit(1);
	}
	if (read(go, request, 1) != 0)
		_exit(1);
	(void)usleep(300000);           /* longer than one poll */
	_exit(write(held, response, strlen(response)) < 0);
}

static void a_caller_works_while_responses_arrive(void **)
{
	struct sockaddr_in at = {
		.sin_family = AF_INET, .sin_addr = { htonl(INADDR_LOOPBACK) },
	};
	socklen_t len = sizeof(at);
	const int listener = socket(AF_INET, SOCK_STREAM, 0);
	char urls[2][64];
	struct http_call now = { .url = urls[0] };
	struct http_call held = { .url = urls[1], .idle_ms = 3000 };
	struct err e = ERR_INIT;
	struct http *h;
	int go[2], status;
	pid_t server;

	assert_int_equal(bind(listener, (void *)&at, len), 0);
	assert_int_equal(listen(listener, 2), 0);
	assert_int_equal(getsockname(listener, (void *)&at, &len), 0);
	assert_int_equal(pipe(go), 0);
	for (int i = 0; i < 2; i++)
		(void)snprintf(urls[i], sizeof(urls[i]),
		               "http://127.0.0.1:%d/%s", ntohs(at.sin_port),
		               i == 0 ? "now" : "held");
	server = fork();
	if (server == 0) {
		(void)alarm(60);
		(void)close(go[1]);
		serve_two(listener, go[0]);
	}
	h = http_new(&(struct http_options){ .ca_file = NULL }, &e);
	assert_non_null(h);
	http_start(h, (struct http_call *[]){ &held, &now }, 2, NULL);
	http_await(h, &now);
	assert_int_equal(now.status, 204);
	assert_int_equal(held.err.kind, ERR_NONE);
	/* The caller's own work does not count as silence of the server. */
	(void)usleep(held.idle_ms * 1000);
	(void)close(go[1]);
	http_await(h, NULL);
	assert_int_equal(held.status, 204);
	assert_int_equal(waitpid(server, &status, 0), server);
	http_free(h);
	(void)close(go[0]);
	(void)close(listener);
}

static void an_outage_does_not_blame_the_settings(void **)
{
	for (int i = 0; i < 4; i++) {
		const struct http_errors w = {
			.what = i < 2 ? HTTP_ERRORS_LOST : HTTP_ERRORS_TLS,
			.where = i % 2 == 0 ? W : "http://h:1",
			.detail = "reset by peer", .no_response = true,
			.has_responded = true,
		};
		struct err e = ERR_INIT;

		(void)http_errors_explain(&w, &e);
		assert_int_equal(e.cause, ERR_CAUSE_UNAVAILABLE);
		assert_false(err_is_tls(e.detail));
		assert_non_null(strstr(e.hints, "try again"));
		assert_null(strstr(e.hints, "TLS"));
		assert_null(strstr(e.hints, "certificate"));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(failures_have_clear_messages),
		cmocka_unit_test(an_outage_does_not_blame_the_settings),
		cmocka_unit_test(origins_hold_no_secret),
		cmocka_unit_test(headers_are_read),
		cmocka_unit_test(identities_are_checked),
		cmocka_unit_test(invalid_url_is_a_usage_error),
		cmocka_unit_test(a_caller_works_while_responses_arrive),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
