/* node_history_test.c - which snapshot has a node's files of a given time. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cluster/rebuild/node_history.h"

/* An edit stopped the API at revision 20, and was backed up at second 300. */
static const struct catalog_entry entries[] = {
	{ .revision = 30, .taken = 400, .files.name = "other" },
	{ .revision = 20, .taken = 300, .files.name = "node" },
	{ .revision = 20, .taken = 200, .files.name = "node" },
	{ .revision = 10, .taken = 100, .files.name = "node" },
};

static void no_later_files_are_chosen(void **state)
{
	static const struct {
		struct node_history_target target;
		int found;
	} cases[] = {
		{ { 0, 0 }, 1 }, { { 0, 299999 }, 2 }, { { 0, 99000 }, -1 },
		{ { 20, 200000 }, 2 }, { { 20, 300000 }, 1 }, { { 20, 0 }, 3 },
		{ { 21, 1 }, 1 }, { { 10, 0 }, 3 }, { { 9, 500000 }, -1 },
	};
	static struct node_backups_snapshot all[COUNT(entries)];
	static struct node_plan_source sources[COUNT(entries)];
	static struct snapshot_file base;
	static struct backup_set_member member;
	static struct backup_set set = { .members = &member, .count = 1 };
	struct node_backups b = {
		.set = &set, .base = &base,
		.snapshots = all, .snapshot_count = COUNT(all),
	};
	struct node_plan p = { .host = "node" };
	struct err e = ERR_INIT;

	(void)state;
	for (size_t i = 0; i < COUNT(all); i++) {
		all[i].entry = &entries[i];
		all[i].source = &sources[i];
		STR_COPY(sources[i].is.address, "node");
	}
	for (size_t i = 0; i < COUNT(cases); i++) {
		const int rc = node_history_find(&b, &cases[i].target, &p, &e);

		assert_int_equal(rc < 0 ? -1 : p.from - sources,
		                 cases[i].found);
	}
	STR_COPY(sources[1].is.address, "moved");
	assert_int_equal(node_history_find(&b, &cases[0].target, &p, &e), -1);
	assert_int_equal(e.kind, ERR_REFUSED);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(no_later_files_are_chosen),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
