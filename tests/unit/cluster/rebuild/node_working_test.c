/* node_working_test.c - which restarts put a change of a node file to use. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cluster/rebuild/node_working.h"
#include "tests/unit/support/tempdir.h"

#define ADMIN "/etc/kubernetes/admin.conf"
#define KUBELET "/var/lib/kubelet/"
#define INSTANCE KUBELET "instance-config.yaml"
#define SOCKET KUBELET "device-plugins/kubelet.sock"
#define API KUBELET "pods/0123456789abcdef0123456789abcdef/containers/" \
	"kube-apiserver"

static void touch(const char *path, int minutes)
{
	char line[400];

	(void)snprintf(line, sizeof(line), "f=%s%s; mkdir -p ${f%%/*} && "
	               "echo %d >$f && touch -d '%d min' $f", tempdir, path,
	               minutes, minutes);
	assert_int_equal(system(line), 0);
}

static void record(void)
{
	AUTO(node_working_clear) struct node_working w = {
		.root = tempdir, .dir = tempdir,
	};
	struct err e = ERR_INIT;

	assert_int_equal(node_working_compare(&w, &e), 0);
	assert_int_equal(node_working_save(&w, "snapshot", &e), 0);
}

static bool is_in_use(const char *path)
{
	AUTO(node_working_clear) struct node_working w = {
		.root = tempdir, .dir = tempdir,
	};
	struct err e = ERR_INIT;

	assert_int_equal(node_working_compare(&w, &e), 0);
	assert_true(strvec_has(&w.changed, path));
	return node_working_is_in_use(&w, path);
}

/* The file's directory changes after all of these starts. */
static void a_deletion_needs_starts_that_the_record_lacks(void **)
{
	touch(INSTANCE, -90);
	touch(SOCKET, -80);
	touch(API, -70);
	record();
	assert_int_equal(remove(tempdir_path(INSTANCE)), 0);
	assert_false(is_in_use(INSTANCE));
	touch(SOCKET, -60);
	assert_false(is_in_use(INSTANCE));
	touch(API, -50);
	assert_true(is_in_use(INSTANCE));
}

static void an_upgrade_ends_with_the_restart_of_the_kubelet(void **)
{
	touch(ADMIN, -90);
	touch(INSTANCE, -90);
	touch(SOCKET, -80);
	record();
	touch(API, -10);
	touch(ADMIN, 0);
	touch(INSTANCE, 0);
	assert_false(is_in_use(ADMIN) || is_in_use(INSTANCE));
	touch(SOCKET, 10);
	assert_true(is_in_use(ADMIN) && is_in_use(INSTANCE));
}

#define TEST(name) \
	cmocka_unit_test_setup_teardown(name, tempdir_make, tempdir_remove)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_deletion_needs_starts_that_the_record_lacks),
		TEST(an_upgrade_ends_with_the_restart_of_the_kubelet),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
