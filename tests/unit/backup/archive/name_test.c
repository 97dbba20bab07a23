/* name_test.c - tests for generating, parsing and validating snapshot names. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "backup/archive/name.h"

static void names_have_time_node_and_revision(void **)
{
	char a[NAME_MAX_LEN + 1], b[NAME_MAX_LEN + 1];
	struct name n;

	name_make(a, 1795410367, "etcd/a b", 12345);
	assert_string_equal(a, "20261123T050607Z-etcd-a-b-r000000012345");
	assert_true(name_parse("20261123T050607Z-etcd-a-b-r000000012345"
	                       ".tar.zst", &n));
	assert_int_equal(n.form, NAME_OURS);
	assert_int_equal(n.time, 1795410367);
	assert_string_equal(n.node, "etcd-a-b");
	assert_int_equal(n.revision, 12345);
	name_make(b, 1795410367, "etcd/a b", 1000000);
	assert_true(strcmp(a, b) < 0);
	name_make(b, 1795410368, "a", 1);
	assert_true(strcmp(a, b) < 0);
	name_make(b, 0, "", UINT64_MAX);
	assert_string_equal(b, "19700101T000000Z-unknown-"
	                       "r18446744073709551615");
	name_make(b, INT32_MAX, "0123456789012345678901234567890123456789012345"
	          "67890123456789012345678901234567890123456789", INT64_MAX);
	assert_true(name_parse(b, &n));
	assert_int_equal(strlen(n.node), NAME_NODE_MAX);
	assert_int_equal(n.revision, INT64_MAX);
}

static void parses_rke_names(void **)
{
	static const struct { const char *text; int64_t time; } good[] = {
		{ "2021-03-05T12:00:00Z_etcd", 1614945600 },
		{ "2021-03-05T12:00:00Z_etcd.zip", 1614945600 },
		{ "2021-03-05T13:30:00+01:30_etcd.zip", 1614945600 },
		{ "2021-03-05T10:00:00.123-02:00_etcd", 1614945600 },
	};
	struct name n;

	for (size_t i = 0; i < COUNT(good); i++) {
		assert_true(name_parse(good[i].text, &n));
		assert_int_equal(n.form, NAME_RKE);
		assert_int_equal(n.time, good[i].time);
	}
}

static void parses_other_tools_names(void **)
{
	static const char *const good[] = {
		"c-m5xq7-rl-9kz4d_2021-03-05T12:00:00Z",
		"c-m5xq7-ml-9kz4d_2021-03-05T13:00:00+01:00.zip",
		"etcd-snapshot-node1-1614945600",
		"on-demand-node-1-1614945600.zip",
	};
	struct name n;

	for (size_t i = 0; i < COUNT(good); i++) {
		assert_true(name_parse(good[i], &n));
		assert_int_equal(n.form, NAME_OTHER);
		assert_int_equal(n.time, 1614945600);
		assert_string_equal(n.node, "");
		assert_int_equal(n.revision, 0);
	}
}

static void rejects_names_without_a_time(void **)
{
	static const char *const bad[] = {
		"", "x", ".tar.zst", "20261123T050607Z", "20261123T050607Z-",
		"20261123T050607Z-r000000012345", "20261123T050607Z-a-r12",
		"20261123T050607Z-a-r00000001234x", "20261123T050607Z--r",
		"20260230T044607Z-a-r000000012345",
		"20261123T254607Z-a-r000000012345",
		"20261123T050607Z-a-r000000012345.db",
		"20261123T050607Z-a:b-r000000012345",
		"2021-03-05T12:00:00Z", "2021-03-05T12:00:00Z_etcd2",
		"2021-03-05T12:00:00_etcd", "2021-03-05T12:00:00+25:00_etcd",
		"2021-13-05T12:00:00Z_etcd", "2021-03-05T12:00:00.Z_etcd",
		"\xff\xfe", "2021-03-05T12:00:00+", "_2021-03-05T12:00:00Z",
		"a_2021-03-05T12:00:00Zb", "a-0614945600", "a-161494560",
		"a-16149456000", "a-161494560x", "-1614945600", "1614945600",
	};
	struct name n = { .time = 7 };

	for (size_t i = 0; i < COUNT(bad); i++)
		if (name_parse(bad[i], &n))
			fail_msg("'%s' was taken", bad[i]);
	assert_int_equal(n.time, 7);
}

static void parses_change_log_names(void **)
{
	struct name n = { .time = 7 };

	assert_true(name_parse_changelog("20261123T050607Z-etcd-a-r000000012345"
	                                 ".changes", &n));
	assert_int_equal(n.revision, 12345);
	assert_string_equal(n.node, "etcd-a");
	n.time = 7;
	assert_false(name_parse_changelog("lifeboat_1.0_amd64.changes", &n));
	assert_false(name_parse_changelog("2021-03-05T12:00:00Z_etcd.changes",
	                                  &n));
	assert_false(name_parse_changelog("20261123T050607Z-a-r000000012345",
	                                  &n));
	assert_false(name_parse_changelog(".changes", &n));
	assert_int_equal(n.time, 7);
}

static void detects_user_given_names(void **)
{
	assert_false(name_is_given("20261123T050607Z-n-r000000012345.tar.zst"));
	assert_false(name_is_given("20261123T050607Z-n-r000000012345.tar.zst"
	                           ".age"));
	assert_false(name_is_given("2026-11-23T05:06:07Z_etcd.zip"));
	assert_true(name_is_given("before-upgrade.tar.zst"));
	assert_true(name_is_given("daily-2026-11-23.zip"));
	assert_true(name_is_given("daily_2026-11-23T05:06:07Z.tar.zst"));
	assert_true(name_is_given("20261123T050607Z.tar.zst"));
}

static void users_names_are_checked(void **)
{
	static const struct { const char *text, *result; } t[] = {
		{ "before-upgrade", "before-upgrade" },
		{ "before.tar.zst", "before" },
		{ "s1.zip", "s1" },
		{ "s1.db", "s1.db" },
		{ "Sch\xc3\xb6n 1:2", "Sch\xc3\xb6n 1:2" },
	};
	static const struct { const char *text, *error; } bad[] = {
		{ "", "the snapshot name is empty" },
		{ "a\nb", "the snapshot name contains a control character" },
		{ "../x", "invalid snapshot name '../x'\nhint: a name must not "
		  "contain '/' or start with '.' or '-'" },
		{ ".zip", "invalid snapshot name '.zip'\nhint: a name must not "
		  "contain '/' or start with '.' or '-'" },
		{ "-n", "invalid snapshot name '-n'\nhint: a name must not "
		  "contain '/' or start with '.' or '-'" },
	};
	char out[NAME_MAX_LEN + 1], longer[NAME_MAX_LEN + 2];
	struct err e = ERR_INIT;

	for (size_t i = 0; i < COUNT(t); i++) {
		assert_int_equal(name_check(t[i].text, out, &e), 0);
		assert_string_equal(out, t[i].result);
	}
	for (size_t i = 0; i < COUNT(bad); i++) {
		assert_int_equal(name_check(bad[i].text, out, &e), -1);
		assert_int_equal(e.kind, ERR_USAGE);
		assert_string_equal(ERR_TEXT(&e), bad[i].error);
	}
	(void)memset(longer, 'a', sizeof(longer) - 1);
	longer[sizeof(longer) - 1] = '\0';
	assert_int_equal(name_check(longer, out, &e), -1);
	assert_string_equal(ERR_TEXT(&e),
	                    "the snapshot name is longer than 200 bytes");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(names_have_time_node_and_revision),
		cmocka_unit_test(parses_rke_names),
		cmocka_unit_test(parses_other_tools_names),
		cmocka_unit_test(rejects_names_without_a_time),
		cmocka_unit_test(parses_change_log_names),
		cmocka_unit_test(detects_user_given_names),
		cmocka_unit_test(users_names_are_checked),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
