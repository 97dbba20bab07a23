/* ssh_test.c - tests of connection setup with a mock ssh. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/stat.h>
#include <cmocka.h>

#include "cluster/hosts/ssh.h"
#include "tests/unit/support/tempdir.h"
#include "util/base/wait.h"
#include "util/files/file.h"

/* A mock ssh that records its arguments and creates the last socket once the
 * file `go` exists. */
static const char program[] =
	"#!/bin/sh\n"
	"cd \"${0%/*}\" && printf '%s\\n' \"$@\" >said.part\n"
	"mv said.part said\n"
	"until [ -e go ]; do sleep 0.01; done\n"
	": >1\n"
	"exec sleep 60\n";

static int set_up(void **state)
{
	char path[200];
	FILE *f;

	if (tempdir_make(state) < 0)
		return -1;
	f = fopen(tempdir_path("ssh"), "w");
	if (f == NULL || fputs(program, f) < 0 || fclose(f) != 0 ||
	    chmod(tempdir_path("ssh"), 0700) < 0)
		return -1;
	(void)snprintf(path, sizeof(path), "%s:/usr/bin:/bin", tempdir);
	return setenv("PATH", path, 1);
}

static void make(const char *name)
{
	FILE *f = fopen(tempdir_path(name), "w");

	assert_non_null(f);
	assert_int_equal(fclose(f), 0);
}

/* Wait for the recorded arguments and append them. */
static void read_arguments(struct buf *out)
{
	struct wait w = wait_begin(WAIT_SSH);
	struct err e = ERR_INIT;

	while (file_read(tempdir_path("said"), out, &e) < 0)
		if (!wait_more(&w))
			fail_msg("%s", e.text);
}

static void ready_when_last_socket_exists(void **)
{
	static const char *const targets[] = { "/a", "127.0.0.1:1" };
	const struct ssh_options o = {
		.to = { .address = "m1", .user = "me" }, .dir = tempdir,
		.targets = targets, .n = 2,
	};
	struct buf args = BUF_INIT(BUF_MAX_TEXT);
	struct ssh s = SSH_INIT;
	struct err e = ERR_INIT;
	struct wait w;
	int rc;

	wait_set_factor(3);
	assert_int_equal(ssh_start(&s, &o, &e), 0);
	wait_set_factor(1);
	read_arguments(&args);
	/* The timeout factor also applies to ssh's own timeouts. */
	assert_non_null(strstr(args.data, "\n-oConnectTimeout=30\n"));
	assert_non_null(strstr(args.data, "\n-oServerAliveInterval=30\n"));
	assert_int_equal(ssh_poll(&s, &e), 0);
	make("go");
	w = wait_begin(WAIT_SSH);
	while ((rc = ssh_poll(&s, &e)) == 0 && wait_more(&w))
		;
	assert_int_equal(rc, 1);
	ssh_close(&s);
	buf_close(&args);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(ready_when_last_socket_exists),
	};

	return cmocka_run_group_tests(tests, set_up, tempdir_remove);
}
