/* apply_order_test.c - the steps that must wait for a missing one. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "restore/apply/apply_order.h"

/* An object in namespace "shop"; `rest` has its other members. */
static struct apply_step step(char *resource, const char *name,
                              const char *rest)
{
	struct apply_step s = { .resource = resource };
	struct err e = ERR_INIT;
	char text[400];

	(void)snprintf(text, sizeof(text), "{\"metadata\":{\"name\":\"%s\","
	               "\"namespace\":\"shop\"}%s}", name, rest);
	assert_int_equal(json_parse(&s.object, text, strlen(text), sizeof(text),
	                            &e), 0);
	return s;
}

static bool needs(const struct apply_step *s, char *resource, const char *name)
{
	struct apply_step earlier = step(resource, name, "");
	const bool result = apply_order_needs(s, &earlier);

	json_free(earlier.object);
	return result;
}

static void a_stateful_set_waits_for_its_own_claims(void **)
{
	char sets[] = "statefulsets", claims[] = "persistentvolumeclaims";
	struct apply_step set = step(
		sets, "db", ",\"spec\":{\"volumeClaimTemplates\":"
		"[{\"metadata\":{\"name\":\"data\"}}]}");

	assert_true(needs(&set, claims, "data-db-10"));
	assert_false(needs(&set, claims, "data-db-copy-0"));
	assert_false(needs(&set, claims, "logs-db-0"));
	json_free(set.object);
}

static void a_webhook_waits_only_for_possible_servers(void **)
{
	char hooks[] = "validatingwebhookconfigurations";
	char services[] = "services", maps[] = "configmaps";
	struct apply_step hook = step(
		hooks, "guard", ",\"webhooks\":[{\"clientConfig\":"
		"{\"service\":{\"namespace\":\"shop\"}}}]");

	hook.last = true;
	assert_true(needs(&hook, services, "web"));
	assert_false(needs(&hook, maps, "prices"));
	json_free(hook.object);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_stateful_set_waits_for_its_own_claims),
		cmocka_unit_test(a_webhook_waits_only_for_possible_servers),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
