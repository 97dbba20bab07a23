/* etcd_paths_test.c - tests of finding etcd's directories on the host. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cluster/plan/etcd_paths.h"

static struct strvec list(const char *const *all)
{
	struct strvec t = STRVEC_INIT;

	for (; *all != NULL; all++)
		strvec_add(&t, "%s", *all);
	return t;
}

static int read_it(struct etcd_paths *out, const char *const *args,
                   const char *const *env, const char *const *binds,
                   struct err *e)
{
	struct strvec a = list(args), v = list(env), b = list(binds);
	int rc = etcd_paths_read(out, &a, &v, &b, e);

	strvec_clear(&a);
	strvec_clear(&v);
	strvec_clear(&b);
	return rc;
}

static void reads_rke_defaults(void **)
{
	const char *args[] = {
		"/usr/local/bin/etcd", "--name=etcd-m1",
		"--data-dir=/var/lib/rancher/etcd/",
		"--initial-advertise-peer-urls=https://10.0.0.1:2380", NULL,
	};
	const char *env[] = { NULL };
	const char *binds[] = {
		"/var/lib/etcd:/var/lib/rancher/etcd/:z",
		"/etc/kubernetes:/etc/kubernetes:z", NULL,
	};
	struct etcd_paths m;
	struct err e = ERR_INIT;

	assert_int_equal(read_it(&m, args, env, binds, &e), 0);
	assert_string_equal(m.name, "etcd-m1");
	assert_string_equal(m.peer_urls, "https://10.0.0.1:2380");
	assert_string_equal(m.data, "/var/lib/etcd");
	assert_string_equal(m.wal, "");
}

/* The last flag wins, flags override variables, and the deepest bind is
 * used. */
static void reads_user_overrides(void **)
{
	const char *args[] = {
		"etcd", "-name", "a", "--data-dir=/data/one",
		"--data-dir=/data/two", "--wal-dir", "/data/wal/x", NULL,
	};
	const char *env[] = {
		"ETCD_INITIAL_ADVERTISE_PEER_URLS=https://a:2380",
		"ETCD_NAME=b", NULL,
	};
	const char *binds[] = {
		"/disk/wal:/data/wal", "/disk:/data", "/dat:/dat:ro", NULL,
	};
	struct etcd_paths m;
	struct err e = ERR_INIT;

	assert_int_equal(read_it(&m, args, env, binds, &e), 0);
	assert_string_equal(m.name, "a");
	assert_string_equal(m.peer_urls, "https://a:2380");
	assert_string_equal(m.data, "/disk/two");
	assert_string_equal(m.wal, "/disk/wal/x");
}

static void refuses_data_in_the_container(void **)
{
	const char *args[] = {
		"--name=a", "--data-dir=/database",
		"--initial-advertise-peer-urls=https://a:2380", NULL,
	};
	const char *env[] = { NULL }, *binds[] = { "/x:/data", NULL };
	struct etcd_paths m;
	struct err e = ERR_INIT;

	assert_int_equal(read_it(&m, args, env, binds, &e), -1);
	assert_int_equal(e.kind, ERR_REFUSED);
	assert_int_equal(read_it(&m, args + 1, env, binds, &e), -1);
	assert_string_equal(ERR_TEXT(&e), "etcd was started without --name");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(reads_rke_defaults),
		cmocka_unit_test(reads_user_overrides),
		cmocka_unit_test(refuses_data_in_the_container),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
