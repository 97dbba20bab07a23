/* member_select_test.c - identifying a member, and the flags of its
 * replacement. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "restore/member/member_start_hint.h"
#include "tests/unit/support/tempdir.h"

/* Three members, and a learner that has never started. */
static char *urls[][2] = {
	{ "https://10.0.0.1:2380" }, { "https://10.0.0.2:2380" },
	{ "https://[fd00::3]:2380" }, { "https://10.0.0.2:2480" },
};
static struct etcd_cluster_member members[] = {
	{ .id = 0x1a, .name = "m1", .peer_urls = urls[0] },
	{ .id = 0x2b, .name = "m2", .peer_urls = urls[1] },
	{ .id = 0x3c, .name = "m3", .peer_urls = urls[2] },
	{ .id = 0x4d, .name = "", .peer_urls = urls[3], .learner = true },
};
static const struct etcd_cluster all = {
	.cluster_id = 0xc1, .members = members, .count = 4,
};

static void a_member_is_found_by_name_id_or_address(void **)
{
	static const struct {
		const char *word;
		uint64_t id;
		const char *name, *urls;
	} cases[] = {
		{ "m1", 0x1a, "m1", "https://10.0.0.1:2380" },
		{ "2b", 0x2b, "m2", "https://10.0.0.2:2380" },
		{ "10.0.0.1", 0x1a, "m1", "https://10.0.0.1:2380" },
		{ "fd00::3", 0x3c, "m3", "https://[fd00::3]:2380" },
		{ "https://10.0.0.2:2380", 0x2b, "m2",
		  "https://10.0.0.2:2380" },
		/* Naming an unnamed member, and changing an address. */
		{ "m4=https://10.0.0.2:2480", 0x4d, "m4",
		  "https://10.0.0.2:2480" },
		{ "m3=https://10.0.0.9:2380", 0x3c, "m3",
		  "https://10.0.0.9:2380" },
		/* One that was removed from the cluster. */
		{ "m5=https://10.0.0.5:2380", 0, "m5",
		  "https://10.0.0.5:2380" },
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		struct err e = ERR_INIT;
		struct member_select l;

		assert_int_equal(
			member_select_find(&l, &all, cases[i].word, &e), 0);
		assert_int_equal(l.id, cases[i].id);
		assert_string_equal(l.name, cases[i].name);
		assert_string_equal(l.urls, cases[i].urls);
	}
}

static void unknown_or_ambiguous_names_are_refused(void **)
{
	static const struct {
		const char *word;
		enum err_kind kind;
		const char *text;
	} cases[] = {
		{ "m9", ERR_MISSING, "etcd has no member 'm9'; members: m1 "
		  "(https://10.0.0.1:2380), m2 " },
		{ "", ERR_USAGE, "specify the member to replace; members: m1" },
		{ "10.0.0.2", ERR_USAGE,
		  "more than one member matches '10.0.0.2'" },
		{ "4d", ERR_USAGE,
		  "has never been started, so it has no name" },
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		struct err e = ERR_INIT;
		struct member_select l;

		assert_int_equal(
			member_select_find(&l, &all, cases[i].word, &e), -1);
		assert_int_equal(e.kind, cases[i].kind);
		assert_non_null(strstr(ERR_TEXT(&e), cases[i].text));
	}
}

/* Between two runs etcd may have forgotten the member. */
static void a_removed_member_is_remembered(void **)
{
	const struct etcd_cluster two = {
		.cluster_id = 0xc1, .members = members, .count = 2,
	};
	struct err e = ERR_INIT;
	struct member_select l;

	assert_int_equal(member_select_find(&l, &all, "m3", &e), 0);
	assert_int_equal(member_select_note(&l, two.cluster_id, &e), 0);
	assert_int_equal(member_select_find(&l, &two, "3c", &e), 0);
	assert_int_equal(l.id, 0);
	assert_string_equal(l.name, "m3");
	assert_string_equal(l.urls, "https://[fd00::3]:2380");
	member_select_forget(two.cluster_id);
	assert_int_equal(member_select_find(&l, &two, "m3", &e), -1);
	assert_int_equal(e.kind, ERR_MISSING);
}

static void etcd_gets_the_options_to_join(void **)
{
	static const char *const want[] = {
		"--name=m4",
		"--initial-advertise-peer-urls=https://10.0.0.2:2480",
		"--initial-cluster=m1=https://10.0.0.1:2380,"
		"m2=https://10.0.0.2:2380,m3=https://[fd00::3]:2380,"
		"m4=https://10.0.0.2:2480",
		"--initial-cluster-state=existing",
	};
	struct strvec flags = STRVEC_INIT;
	struct err e = ERR_INIT;
	struct member_select l;

	assert_int_equal(
		member_select_find(&l, &all, "m4=https://10.0.0.2:2480", &e),
		0);
	member_start_hint_flags(&l, &all, &flags);
	assert_int_equal(strvec_check(&flags, &e), 0);
	assert_int_equal(flags.count, 4);
	for (size_t i = 0; i < 4; i++)
		assert_string_equal(flags.list[i], want[i]);
	strvec_clear(&flags);
}

/* The note about a removed member goes to $TMPDIR. */
static int set_up(void **state)
{
	return tempdir_make(state) < 0 ? -1 : setenv("TMPDIR", tempdir, 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_member_is_found_by_name_id_or_address),
		cmocka_unit_test(unknown_or_ambiguous_names_are_refused),
		cmocka_unit_test(a_removed_member_is_remembered),
		cmocka_unit_test(etcd_gets_the_options_to_join),
	};

	return cmocka_run_group_tests(tests, set_up, tempdir_remove);
}
