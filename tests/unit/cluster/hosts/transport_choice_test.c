/* transport_choice_test.c - --ssh refuses a host that Lifeboat manages. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "cluster/hosts/host_probe.h"
#include "cluster/hosts/transport_choice.h"

static struct host_probe facts = { .is_root = true };

int __wrap_host_probe_run(const struct fleet_host *h, struct host_probe *out,
                          struct err *e);

int __wrap_host_probe_run(const struct fleet_host *, struct host_probe *out,
                          struct err *)
{
	*out = facts;
	return 0;
}

static int open_host(struct err *e)
{
	const struct config c = { .unmanaged = true };
	const struct config_node node = { .address = "127.0.0.1" };
	struct fleet_host h = { .config = &c, .node = &node,
	                        .exclusive = true };
	int rc;

	transport_choice_default(&h);
	rc = transport_choice_open(&h, e);
	h.transport->close(&h);
	return rc;
}

static void ssh_refuses_only_a_host_with_services(void **)
{
	struct err e = ERR_INIT;

	assert_int_equal(open_host(&e), 0);
	facts.has_services = true;
	assert_int_equal(open_host(&e), -1);
	assert_int_equal(e.kind, ERR_REFUSED);
	assert_non_null(strstr(ERR_TEXT(&e),
	                       "use its cluster.yml instead of --ssh"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(ssh_refuses_only_a_host_with_services),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
