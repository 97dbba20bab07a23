/* agent_bundle_test.c - tests for the archive that is sent to the hosts. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <cmocka.h>

#include "cluster/hosts/agent_bundle.h"

static void former_names_are_links_to_one_binary(void **)
{
	static const char *const links[] = {
		"lifeboat-snapshotd", "lifeboat-restore", NULL,
	};
	struct agent_bundle bundle = AGENT_BUNDLE_INIT;
	struct agent_bundle_tar tar;
	struct err e = ERR_INIT;
	char piece[300];
	size_t len = 1;
	FILE *check = popen(
		"d=$(mktemp -d) && trap 'rm -r \"$d\"' EXIT && cd \"$d\" && "
		"tar -x && cd usr/bin && cmp lifeboat /bin/sh && "
		"test \"$(readlink lifeboat-snapshotd)\" = lifeboat && "
		"test \"$(readlink lifeboat-restore)\" = lifeboat", "w");

	assert_non_null(check);
	strvec_add(&bundle.paths, "/bin/sh");
	strvec_add(&bundle.names, "usr/bin/lifeboat");
	bundle.links = links;
	agent_bundle_tar_open(&tar, &bundle);
	while (len > 0) {
		assert_int_equal(agent_bundle_tar_read(&tar, piece,
		                                       sizeof(piece), &len, &e),
		                 0);
		assert_int_equal(fwrite(piece, 1, len, check), len);
	}
	assert_int_equal(pclose(check), 0);
	agent_bundle_tar_close(&tar);
	agent_bundle_clear(&bundle);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(former_names_are_links_to_one_binary),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
