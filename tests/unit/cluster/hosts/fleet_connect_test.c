/* fleet_connect_test.c - tests of the limit on concurrent SSH logins. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/stat.h>
#include <cmocka.h>

#include "cluster/hosts/fleet_connect.h"
#include "tests/unit/support/tempdir.h"
#include "util/files/file.h"

enum { NODES = 60 };

/* A mock ssh whose server drops the eleventh unauthenticated connection. It
 * records the number of concurrent logins. While the file `full` exists, no
 * login completes until an eleventh has arrived, however slow the machine
 * is. */
static const char program[] =
	"#!/bin/sh\n"
	"for a; do\n"
	"	case $a in -L*) last=${a#-L} last=${last%%:*} ;; esac\n"
	"done\n"
	"cd \"${0%/*}\" && : >in/$$\n"
	"set -- in/*\n"
	"echo $# >>counts\n"
	"if [ $# -gt 10 ]; then\n"
	"	rm -f in/$$ full\n"
	"	echo 'kex_exchange_identification: Connection closed by remote"
	" host' >&2\n"
	"	echo 'Connection closed by 10.0.0.9 port 22' >&2\n"
	"	exit 255\n"
	"fi\n"
	"sleep 0.05\n"
	"for i in $(seq 200); do [ ! -e full ] || sleep 0.05; done\n"
	"rm in/$$\n"
	": >\"$last\"\n"
	"exec sleep 60\n";

static int set_up(void **state)
{
	char path[200];
	FILE *f;

	if (tempdir_make(state) < 0)
		return -1;
	f = fopen(tempdir_path("ssh"), "w");
	if (f == NULL || fputs(program, f) < 0 || fclose(f) != 0 ||
	    chmod(tempdir_path("ssh"), 0700) < 0 ||
	    mkdir(tempdir_path("in"), 0700) < 0)
		return -1;
	(void)snprintf(path, sizeof(path), "%s:/usr/bin:/bin", tempdir);
	return setenv("PATH", path, 1);
}

static void write_config(const char *more)
{
	FILE *f = fopen(tempdir_path("cluster.yml"), "w");

	assert_non_null(f);
	assert_true(fputs("nodes:\n", f) >= 0);
	for (int i = 0; i < NODES; i++)
		assert_true(fprintf(f, "- {address: 10.0.1.%d, user: me, "
		                    "role: [worker]}\n", i) > 0);
	assert_true(fputs(more, f) >= 0);
	assert_int_equal(fclose(f), 0);
}

/* Return the highest number of concurrent logins. */
static long max_concurrent(void)
{
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct err e = ERR_INIT;
	long n = 0;

	assert_int_equal(file_read(tempdir_path("counts"), &text, &e), 0);
	for (char *at = text.data; *at != '\0'; at = strchr(at, '\n') + 1)
		n = atol(at) > n ? atol(at) : n;
	buf_close(&text);
	assert_int_equal(remove(tempdir_path("counts")), 0);
	return n;
}

static void connect_all(const char *more)
{
	static struct fleet_host hosts[NODES];
	struct fleet f = { .hosts = hosts, .count = NODES };
	struct config c = CONFIG_INIT;
	struct diag notes = DIAG_INIT;
	struct err e = ERR_INIT;

	write_config(more);
	assert_int_equal(config_read(&c, tempdir_path("cluster.yml"), &notes,
	                             &e), 0);
	assert_int_equal(c.count, NODES);
	f.c = &c;
	for (int i = 0; i < NODES; i++) {
		hosts[i] = (struct fleet_host){
			.node = &c.nodes[i], .ssh = SSH_INIT,
		};
		(void)snprintf(hosts[i].dir, sizeof(hosts[i].dir), "%s/%d",
		               tempdir, i);
		(void)mkdir(hosts[i].dir, 0700);
	}
	assert_int_equal(fleet_connect(&f, &e), 0);
	for (int i = 0; i < NODES; i++) {
		if (!hosts[i].up)
			fail_msg("%s", hosts[i].err.text);
		assert_int_equal(hosts[i].err.kind, ERR_NONE);
		assert_int_equal(remove(hosts[i].ssh.last), 0);
		ssh_close(&hosts[i].ssh);
	}
	diag_clear(&notes);
	config_clear(&c);
}

static void jump_host_limits_logins_to_eight(void **)
{
	connect_all("bastion_host: {address: 10.0.0.9, user: me}\n");
	assert_in_range(max_concurrent(), 2, 8);
}

/* The user's SSH configuration may name a jump host. */
static void rejected_login_is_retried(void **)
{
	FILE *f = fopen(tempdir_path("full"), "w");

	assert_non_null(f);
	assert_int_equal(fclose(f), 0);
	connect_all("");
	assert_true(max_concurrent() > 10);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(jump_host_limits_logins_to_eight),
		cmocka_unit_test(rejected_login_is_retried),
	};

	return cmocka_run_group_tests(tests, set_up, tempdir_remove);
}
