/* node_history_test.c - which snapshot has a node's files of a given time. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <cmocka.h>

#include "backup/store/store_recent.h"
#include "cluster/rebuild/node_history.h"

/* An edit stopped the API at revision 20, and was backed up at second 300. */
static const struct catalog_entry entries[] = {
	{ .revision = 30, .taken = 400, .files.name = "other" },
	{ .revision = 20, .taken = 300, .files.name = "node" },
	{ .revision = 20, .taken = 200, .files.name = "node" },
	{ .revision = 10, .taken = 100, .files.name = "node" },
};

static struct node_plan_source sources[COUNT(entries)];
static struct node_backups b;

static int set_up(void **)
{
	static struct node_backups_snapshot all[COUNT(entries)];
	static struct snapshot_file base;
	static struct backup_set_member member;
	static struct backup_set set = { .members = &member, .count = 1 };

	b = (struct node_backups){
		.set = &set, .base = &base,
		.snapshots = all, .snapshot_count = COUNT(all),
		.nodes = { &sources[0], &sources[1] }, .count = 2,
	};
	for (size_t i = 0; i < COUNT(all); i++) {
		all[i].entry = &entries[i];
		all[i].source = &sources[i];
		STR_COPY(sources[i].is.name, i == 0 ? "other" : "node");
		STR_COPY(sources[i].is.address, "node");
	}
	return 0;
}

static void no_later_files_are_chosen(void **)
{
	static const struct {
		struct node_history_target target;
		int found;
	} cases[] = {
		{ { 0, 0 }, 1 }, { { 0, 299999 }, 2 }, { { 0, 99000 }, -1 },
		{ { 20, 200000 }, 2 }, { { 20, 300000 }, 1 }, { { 20, 0 }, 3 },
		{ { 21, 1 }, 1 }, { { 10, 0 }, 3 }, { { 9, 500000 }, -1 },
	};
	struct node_plan p = { .host = "node" };
	struct err e = ERR_INIT;

	for (size_t i = 0; i < COUNT(cases); i++) {
		const int rc = node_history_find(&b, &cases[i].target, &p, &e);

		assert_int_equal(rc < 0 ? -1 : p.from - sources,
		                 cases[i].found);
	}
	STR_COPY(sources[1].is.address, "moved");
	assert_int_equal(node_history_find(&b, &cases[0].target, &p, &e), -1);
	assert_int_equal(e.kind, ERR_REFUSED);
}

static void a_rebuild_needs_one_node_of_that_time(void **)
{
	struct node_history_target target = { .revision = 9 };
	struct err e = ERR_INIT;

	assert_int_equal(node_history_rewind(&b, &target, &e), -1);
	assert_int_equal(e.kind, ERR_MISSING);
	assert_non_null(strstr(e.hints, "--newest-files"));
	target.revision = 15;
	assert_int_equal(node_history_rewind(&b, &target, &e), 0);
	assert_int_equal(b.count, 1);
	assert_ptr_equal(b.nodes[0], &sources[3]);
}

/* Node "a" has a snapshot from today, and "b" only one from a week ago. */
static int read_catalog(struct catalog *out, struct store *s, struct err *)
{
	const int64_t now = time(NULL);

	out->entries = calloc(2, sizeof(*out->entries));
	assert_non_null(out->entries);
	for (int i = 0; i < 2; i++) {
		struct catalog_entry en = {
			.kind = CATALOG_ARCHIVE, .verdict = VERDICT_VERIFIED,
			.ours = true, .store = s, .members = "a,b",
			.cluster_id = 1, .revision = 5, .name = { "ba"[i] },
			.taken = now - (i == 0 ? 7 * STORE_RECENT_DAY_S : 0),
			.member = { "ba"[i] }, .files.name = { "ba"[i] },
		};

		if (en.taken >= s->since)
			out->entries[out->count++] = en;
	}
	s->is_partial = s->since != 0;
	return 0;
}

static void old_files_are_listed_until_each_member_has_some(void **)
{
	for (const char *name = "ab"; *name != '\0'; name++) {
		struct store store = { .since = 0 };
		struct backup_set_member member = {
			.store = &store, .read_catalog = read_catalog,
		};
		struct backup_set set = { .members = &member, .count = 1 };
		struct snapshot_file base = { .store = &store };
		struct node_backups all = { .set = &set, .base = &base };
		struct err e = ERR_INIT;

		base.name[0] = *name;
		store_recent_limit(&store, 0);
		assert_int_equal(node_backups_list(&all, &e), 0);
		assert_int_equal(all.snapshot_count, 2);
		/* Only "b" has no files of the other node before it. */
		assert_int_equal(store.is_partial, *name == 'a');
		node_backups_clear(&all);
		backup_set_forget(&set);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			old_files_are_listed_until_each_member_has_some),
		cmocka_unit_test_setup(no_later_files_are_chosen, set_up),
		cmocka_unit_test_setup(a_rebuild_needs_one_node_of_that_time,
		                       set_up),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
