/* system_pods_test.c - tests of the readiness report for kube-system. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "cluster/kube/system_pods.h"

#define NAME(name) "{\"metadata\": {\"name\": \"" name "\"}, "
#define LIST "{\"items\": [" \
	NAME("coredns") "\"spec\": {\"replicas\": 2}, \"status\": {%s}}, " \
	NAME("off") "\"spec\": {\"replicas\": 0}, \"status\": {}}, " \
	NAME("canal") "\"status\": {\"desiredNumberScheduled\": 3, " \
		"\"numberReady\": %d}}]}"

static void expect(const char *dns, int canal, const char *want)
{
	struct strvec all = STRVEC_INIT;
	struct err e = ERR_INIT;
	struct json *j = NULL;
	char text[1000];

	(void)snprintf(text, sizeof(text), LIST, dns, canal);
	assert_int_equal(json_parse(&j, text, strlen(text), sizeof(text), &e),
	                 0);
	system_pods_compare(j, "Thing", &all);
	json_free(j);
	assert_int_equal(all.count, want[0] != '\0');
	if (all.count > 0)
		assert_string_equal(all.list[0], want);
	strvec_clear(&all);
}

static void unready_workloads_are_listed(void **)
{
	expect("\"readyReplicas\": 2", 3, "");
	expect("\"readyReplicas\": 1", 3, "Thing coredns in kube-system: 1 of "
	       "2 pods are ready");
	/* The API omits fields that are 0. */
	expect("", 3, "Thing coredns in kube-system: 0 of 2 pods are ready");
	expect("\"readyReplicas\": 2", 1, "Thing canal in kube-system: 1 of 3 "
	       "pods are ready");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(unready_workloads_are_listed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
