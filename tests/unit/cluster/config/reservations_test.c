/* reservations_test.c - tests of the node allocatable computation. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <cmocka.h>

#include "cluster/config/reservations.h"
#include "tests/unit/support/tempname.h"

#define GIB (INT64_C(1) << 30)
#define MIB (INT64_C(1) << 20)

static void read_config(struct config *c, const char *args)
{
	struct diag n = DIAG_INIT;
	struct err e = ERR_INIT;
	char path[64];
	FILE *f;
	int fd;

	tempname(path, sizeof(path), "reserve");
	fd = mkstemp(path);
	assert_true(fd >= 0);
	f = fdopen(fd, "w");
	(void)fprintf(f, "services:\n  kubelet:\n    extra_args:\n%s", args);
	(void)fclose(f);
	assert_int_equal(config_read(c, path, &n, &e), 0);
	assert_int_equal(unlink(path), 0);
	diag_clear(&n);
}

static int allocatable(const char *args, const char *size,
                       struct reservations_size *out, struct err *e)
{
	struct config c = CONFIG_INIT;
	struct reservations_size node;
	int rc;

	read_config(&c, args);
	assert_int_equal(reservations_parse_size(size, &node, e), 0);
	rc = reservations_allocatable(&c, &node, out, e);
	config_clear(&c);
	return rc;
}

static void reservations_are_subtracted(void **)
{
	static const char recipe[] =
		"      kube-reserved: cpu=1,memory=2Gi,ephemeral-storage=1Gi\n"
		"      system-reserved: cpu=1,memory=1Gi,"
		"ephemeral-storage=1Gi\n"
		"      eviction-hard: memory.available<500Mi,"
		"nodefs.available<10%\n";
	struct reservations_size s;
	struct err e = ERR_INIT;

	assert_int_equal(allocatable(recipe, "32,64Gi,100Gi", &s, &e), 0);
	assert_int_equal(s.cpu, 30000);
	assert_int_equal(s.memory, 61 * GIB - 500 * MIB);
	assert_int_equal(s.storage, 88 * GIB - 160);
	/* The default eviction thresholds apply without any flags. */
	assert_int_equal(allocatable("      v: 2\n", "2,4Gi,10Gi", &s, &e), 0);
	assert_int_equal(s.cpu, 2000);
	assert_int_equal(s.memory, 4 * GIB - 100 * MIB);
	assert_int_equal(s.storage, 9 * GIB - 16);
	assert_int_equal(allocatable(recipe, "2,4Gi,100Gi", &s, &e), -1);
	assert_string_equal(ERR_TEXT(&e),
	                    "the kubelet's reservations leave no CPU "
	                    "for pods");
	assert_int_equal(allocatable("      kube-reserved: cpu=one\n",
	                             "2,4Gi,100Gi", &s, &e), -1);
	assert_string_equal(ERR_TEXT(&e),
	                    "the kubelet flag 'kube-reserved' has an "
	                    "invalid quantity 'one'");
}

static void quantities_are_parsed(void **)
{
	static const struct { const char *text; int64_t milli; } good[] = {
		{ "1", 1000 }, { "100m", 100 }, { "1.5", 1500 },
		{ "2Ki", 2048000 }, { "1k", 1000000 }, { "0", 0 },
		{ "1e3", 1000000 },
	};
	static const char *const bad[] = {
		"", "x", "-1", "1 Gi", "1gi", "0x10", "Gi", "nan",
		"99999999999Ti",
	};
	struct reservations_size s;
	struct err e = ERR_INIT;
	int64_t v;

	for (size_t i = 0; i < COUNT(good); i++) {
		assert_true(reservations_quantity(good[i].text, &v));
		assert_int_equal(v, good[i].milli);
	}
	for (size_t i = 0; i < COUNT(bad); i++)
		if (reservations_quantity(bad[i], &v))
			fail_msg("'%s' was taken", bad[i]);
	assert_int_equal(reservations_parse_size("32,64Gi", &s, &e), -1);
	assert_int_equal(reservations_parse_size("32,64Gi,1Gi,2", &s, &e), -1);
	assert_int_equal(reservations_parse_size("0,64Gi,1Gi", &s, &e), -1);
}

/* Report the enforced limits, and whether they are too low. */
static void only_enforced_limits_are_listed(void **)
{
	static const struct {
		const char *enforced, *group, *memory;
		int count;
		bool tight;
	} cases[] = {
		{ "pods,system-reserved", "/system.slice", "500Mi", 1, true },
		{ "pods,system-reserved", "/system.slice", "1Gi", 1, false },
		{ "pods,system-reserved", "/system", "500Mi", 1, true },
		{ "pods,system-reserved", "/apart", "500Mi", 1, false },
		{ "pods", "/system.slice", "500Mi", 0, false },
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		struct reservations_limit all[RESERVATIONS_LIMITS];
		struct config c = CONFIG_INIT;
		char args[400], text[300] = "";

		(void)snprintf(args, sizeof(args),
		               "      enforce-node-allocatable: %s\n"
		               "      system-reserved-cgroup: %s\n"
		               "      system-reserved: cpu=1,memory=%s\n",
		               cases[i].enforced, cases[i].group,
		               cases[i].memory);
		read_config(&c, args);
		assert_int_equal(reservations_limits_on(&c, NULL, all),
		                 cases[i].count);
		assert_int_equal(cases[i].count > 0 &&
		                 reservations_is_tight(&all[0], text),
		                 cases[i].tight);
		assert_true(!cases[i].tight ||
		            strstr(text, " to 500 MiB of memory; ") != NULL);
		config_clear(&c);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(reservations_are_subtracted),
		cmocka_unit_test(quantities_are_parsed),
		cmocka_unit_test(only_enforced_limits_are_listed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
