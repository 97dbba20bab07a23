/* timelines_test.c - files are grouped into timelines by evidence, never by the
 * clock alone. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "backup/catalog/lineage.h"
#include "backup/catalog/timeline_select.h"

#define NOW_MS INT64_C(1798122753000)
#define HOUR_MS INT64_C(3600000)

static struct timelines all;
static struct err e;

struct file {
	const char *name, *node;
	struct timeline_id id;
	uint64_t revision, index, keys;
	int hours_ago;
	uint64_t log_after;             /* not 0: a change log */
};

static const struct timelines_one *timeline_of(const char *name)
{
	for (size_t i = 0; i < all.item_count; i++)
		if (strcmp(all.items[i].name, name) == 0)
			return all.items[i].timeline;
	return NULL;
}

static void add(const struct file *files, size_t n)
{
	timelines_clear(&all);
	for (size_t i = 0; i < n; i++) {
		const struct file *f = &files[i];
		const struct timelines_item item = {
			.name = f->name, .node = f->node, .id = f->id,
			.cluster_id = 9, .is_log = f->log_after != 0,
			.first = f->log_after != 0 ? f->log_after : f->revision,
			.last = f->revision, .usable = f->log_after == 0,
			.raft_index = f->index, .keys = f->keys,
			.from_ms = NOW_MS - f->hours_ago * HOUR_MS,
			.until_ms = NOW_MS - f->hours_ago * HOUR_MS,
		};

		assert_int_equal(timelines_add(&all, &item, &e), 0);
	}
}

static void group(const struct file *files, size_t n)
{
	add(files, n);
	assert_int_equal(lineage_build(&all, NOW_MS, &e), 0);
}
#define GROUP(files) group(files, sizeof(files) / sizeof((files)[0]))

/* Returns NULL, with the reason in `e`, when the request is refused. */
static const struct timelines_one *select_by(const char *name,
                                             uint64_t revision)
{
	const struct timeline_select_request r = {
		.name = name, .revision = revision,
	};
	const struct timelines_one *one = NULL;

	return timeline_select(&all, &r, &one, &e) == 0 ? one : NULL;
}

static void ids_are_parsed_strictly(void **)
{
	static const char *const invalid[] = {
		"", "2", "-9c1d2a3f", "2-9c1d2a3", "2-9c1d2a3f0", "2-9C1D2A3F",
		"12345678901-9c1d2a3f",
	};
	struct timeline_id id = { 0, 0 };
	char text[TIMELINE_TEXT];

	for (size_t i = 0; i < COUNT(invalid); i++)
		assert_false(timeline_parse(invalid[i], &id));
	assert_true(timeline_parse("12-0c1d2a3f", &id));
	assert_string_equal(timeline_format(id, text), "12-0c1d2a3f");
}

static void nodes_of_one_history_share_a_timeline(void **)
{
	static const struct file files[] = {
		{ "old", "a", { 0, 0 }, 50, 70, 5, 9, 0 },
		{ "a1", "a", { 1, 1 }, 100, 130, 5, 3, 0 },
		{ "b1", "b", { 2, 4 }, 200, 240, 5, 2, 0 },
		{ "log", "c", { 3, 1 }, 300, 0, 0, 1, 150 },
	};

	GROUP(files);
	assert_int_equal(all.count, 1);
	assert_ptr_equal(select_by(NULL, 0), all.list[0]);
	assert_ptr_equal(select_by("4-00000002", 0), all.list[0]);
}

/* The Raft index of "next" would continue either of them. */
static void a_new_directory_joins_the_later_timeline(void **)
{
	for (int hours_ago = 2; hours_ago <= 4; hours_ago++) {
		const struct file files[] = {
			{ "new", "a", { 1, 2 }, 11, 15, 1, hours_ago, 0 },
			{ "old", "a", { 1, 1 }, 13, 17, 12, 3, 0 },
			{ "next", "a", { 2, 1 }, 20, 24, 4, 1, 0 },
		};

		GROUP(files);
		assert_int_equal(all.count, 2);
		assert_ptr_equal(timeline_of("next"), timeline_of("new"));
	}
}

static void a_second_loss_does_not_continue_the_first(void **)
{
	static const struct file files[] = {
		{ "old", "a", { 1, 1 }, 13, 17, 12, 5, 0 },
		{ "empty", "a", { 1, 2 }, 1, 5, 0, 4, 0 },
		{ "restored", "a", { 2, 1 }, 900, 9, 12, 3, 0 },
		{ "empty again", "a", { 3, 1 }, 2, 6, 1, 2, 0 },
	};

	GROUP(files);
	assert_int_equal(all.count, 4);
	assert_ptr_equal(timeline_select_lost(&all),
	                 timeline_of("empty again"));
}

/* The clock of "b" dates its last snapshot after the loss. */
static void two_nodes_see_one_loss(void **)
{
	static const struct file files[] = {
		{ "old a", "a", { 1, 1 }, 100, 104, 12, 5, 0 },
		{ "empty a", "a", { 1, 2 }, 1, 60, 0, 4, 0 },
		{ "old b", "b", { 2, 1 }, 100, 104, 12, 3, 0 },
		{ "empty b", "b", { 2, 2 }, 2, 61, 1, 2, 0 },
	};

	GROUP(files);
	assert_ptr_equal(timeline_of("empty a"), timeline_of("empty b"));
}

static void a_later_timeline_wins_against_the_clock(void **)
{
	static const struct file files[] = {
		{ "new", "a", { 1, 2 }, 500, 4, 5, 9, 0 },
		{ "old", "a", { 1, 1 }, 900, 950, 5, 1, 0 },
	};

	GROUP(files);
	assert_ptr_equal(select_by(NULL, 0), timeline_of("new"));
	assert_ptr_equal(all.list[0], timeline_of("old"));
}

static void a_corrected_clock_is_no_restore(void **)
{
	struct file files[] = {
		{ "a1", "a", { 1, 1 }, 400, 6, 5, 50, 0 },
		{ "misdated", "b", { 2, 1 }, 500, 110, 5, 9000, 0 },
		{ "b2", "b", { 2, 1 }, 600, 220, 5, 2, 0 },
		{ "a2", "a", { 1, 1 }, 610, 230, 5, 2, 0 },
	};

	GROUP(files);
	assert_int_equal(all.count, 1);
	/* A copy that was restored next to the running cluster. */
	group(files, 3);
	assert_int_equal(all.count, 2);
	/* A restored cluster that has overtaken the lost one. */
	files[2].hours_ago = 60;
	GROUP(files);
	assert_int_equal(all.count, 2);
}

/* Group two snapshots of each node, which were stored that many hours ago. */
static size_t count_if_stored(const int hours_ago[4])
{
	static const struct file files[] = {
		{ "a1", "a", { 1, 1 }, 400, 6, 5, 30, 0 },
		{ "a2", "a", { 1, 1 }, 600, 220, 5, 24, 0 },
		{ "b1", "b", { 2, 1 }, 402, 9, 5, 10, 0 },
		{ "b2", "b", { 2, 1 }, 605, 226, 5, 4, 0 },
	};

	add(files, COUNT(files));
	for (size_t i = 0; i < COUNT(files); i++)
		all.items[i].stored_ms = NOW_MS - hours_ago[i] * HOUR_MS;
	assert_int_equal(lineage_build(&all, NOW_MS, &e), 0);
	return all.count;
}

static void the_store_tells_a_fast_clock_from_a_restore(void **)
{
	assert_int_equal(count_if_stored((int[]){ 30, 24, 30, 24 }), 1);
	/* The same backup was restored a second time, on node b. */
	assert_int_equal(count_if_stored((int[]){ 30, 24, 10, 4 }), 2);
	/* Node a uploaded late. */
	assert_int_equal(count_if_stored((int[]){ 1, 1, 10, 4 }), 2);
	/* The clock of the store is slow. */
	assert_int_equal(count_if_stored((int[]){ 130, 124, 110, 104 }), 2);
}

static void one_slow_clock_does_not_reorder_timelines(void **)
{
	static const struct file files[] = {
		{ "a1", "a", { 1, 1 }, 400, 450, 5, 60, 0 },
		{ "a2", "a", { 1, 1 }, 900, 990, 5, 50, 0 },
		{ "b1", "b", { 2, 1 }, 500, 6, 5, 20, 0 },
		{ "c1", "c", { 3, 1 }, 501, 7, 5, 20, 0 },
		{ "misdated", "c", { 3, 1 }, 600, 110, 5, 9000, 0 },
	};

	GROUP(files);
	assert_int_equal(all.count, 2);
	assert_ptr_equal(all.list[1], timeline_of("b1"));
	assert_ptr_equal(all.list[1], timeline_of("c1"));
	assert_int_equal(all.list[1]->origin, TIMELINE_RESTORE);
}

static void raft_index_separates_a_new_node(void **)
{
	static const struct file files[] = {
		{ "a1", "a", { 1, 1 }, 400, 450, 5, 5, 0 },
		{ "a2", "a", { 1, 1 }, 900, 990, 5, 4, 0 },
		{ "b1", "b", { 2, 1 }, 500, 6, 5, 3, 0 },
		{ "b2", "b", { 2, 1 }, 1000, 520, 5, 2, 0 },
	};

	GROUP(files);
	assert_int_equal(all.count, 2);
	assert_int_equal(all.list[1]->origin, TIMELINE_RESTORE);
	assert_null(select_by(NULL, 600));
	assert_int_equal(e.kind, ERR_REFUSED);
	assert_ptr_equal(select_by(NULL, 450), timeline_of("a1"));
	/* The first snapshot after the restore may hold up to 2 new writes. */
	assert_null(select_by(NULL, 498));
	assert_ptr_equal(select_by(NULL, 950), timeline_of("b1"));
	/* Both nodes call their timeline 1. */
	assert_null(select_by("1", 0));
}

static void data_loss_is_found_in_files_without_an_origin(void **)
{
	static const struct file files[] = {
		{ "good", "a", { 0, 0 }, 900, 1200, 400, 2, 0 },
		{ "empty", "b", { 0, 0 }, 200, 260, 150, 1, 0 },
	};

	GROUP(files);
	assert_null(select_by(NULL, 0));
	assert_non_null(strstr(ERR_TEXT(&e), "etcd lost its data"));
	assert_non_null(strstr(ERR_TEXT(&e), "empty on b "));
	assert_non_null(strstr(ERR_TEXT(&e), "doctor' before a restore"));
	assert_non_null(strstr(ERR_TEXT(&e), "'good'"));
}

/* The only earlier snapshot is of the new etcd, and has another series. */
static void a_second_empty_etcd_is_another_timeline(void **)
{
	static const struct file files[] = {
		{ "new", "a", { 7, 1 }, 1, 15, 0, 3, 0 },
		{ "log", "a", { 7, 1 }, 61, 0, 0, 2, 1 },
		{ "emptied", "a", { 8, 2 }, 1, 8, 0, 1, 0 },
	};

	add(files, COUNT(files));
	all.items[2].origin = TIMELINE_RESET;
	assert_int_equal(lineage_build(&all, NOW_MS, &e), 0);
	assert_ptr_equal(timeline_of("new"), timeline_of("log"));
	assert_ptr_not_equal(timeline_of("new"), timeline_of("emptied"));
	assert_null(select_by(NULL, 0));
	assert_non_null(strstr(ERR_TEXT(&e), "is revision 61"));
}

static void a_timeline_without_a_snapshot_is_not_skipped(void **)
{
	static const struct file files[] = {
		{ "old", "a", { 1, 1 }, 900, 950, 5, 2, 0 },
		{ "log", "a", { 1, 2 }, 510, 0, 0, 1, 500 },
	};

	GROUP(files);
	assert_null(select_by(NULL, 0));
	assert_non_null(strstr(ERR_TEXT(&e), "no usable snapshot yet"));
}

static void nodes_that_disagree_are_refused(void **)
{
	static const struct file files[] = {
		{ "a1", "a", { 1, 1 }, 900, 950, 5, 5, 0 },
		{ "b1", "b", { 2, 1 }, 910, 960, 5, 5, 0 },
		{ "a2", "a", { 1, 2 }, 800, 4, 5, 4, 0 },
		{ "b2", "b", { 2, 1 }, 990, 1060, 5, 1, 0 },
	};

	GROUP(files);
	assert_null(select_by(NULL, 0));
	assert_non_null(strstr(ERR_TEXT(&e), "the nodes disagree"));

	/* Node b was retired, and the reader's clock is a little slow. */
	add(files, 3);
	assert_int_equal(lineage_build(&all, NOW_MS - 4 * HOUR_MS - 5000, &e),
	                 0);
	assert_ptr_equal(select_by(NULL, 0), timeline_of("a2"));
}

static void a_node_can_return_to_a_timeline(void **)
{
	static const struct file files[] = {
		{ "a1", "a", { 1, 1 }, 900, 950, 400, 5, 0 },
		{ "b1", "b", { 2, 1 }, 910, 960, 400, 5, 0 },
		{ "wiped", "a", { 1, 2 }, 100, 110, 90, 4, 0 },
		{ "a3", "a", { 1, 3 }, 980, 1040, 400, 3, 0 },
		{ "b2", "b", { 2, 1 }, 990, 1060, 400, 1, 0 },
	};
	static const struct file rolled_back[] = {
		{ "a1", "a", { 1, 1 }, 100, 150, 90, 5, 0 },
		{ "a2", "a", { 1, 2 }, 800, 4, 400, 4, 0 },
		{ "a3", "a", { 1, 3 }, 900, 990, 400, 3, 0 },
	};
	static const struct file restored[] = {
		{ "a1", "a", { 1, 1 }, 900, 950, 400, 5, 0 },
		{ "a3", "a", { 1, 3 }, 980, 4, 400, 3, 0 },
	};

	GROUP(files);
	assert_int_equal(all.count, 2);
	assert_ptr_equal(timeline_of("a3"), timeline_of("b2"));
	assert_ptr_equal(select_by(NULL, 0), timeline_of("b2"));
	GROUP(rolled_back);
	assert_ptr_equal(select_by(NULL, 0), timeline_of("a1"));
	GROUP(restored);
	assert_int_equal(all.count, 2);
}

/* The third restore went back to revision 40, and etcd passed revision 5100
 * before the daemon started.  The Raft index would also fit timeline 1. */
static void a_repeated_restore_is_not_a_return(void **)
{
	static const struct file files[] = {
		{ "a1", "a", { 1, 1 }, 5100, 110, 400, 5, 0 },
		{ "a2", "a", { 1, 2 }, 4500, 4, 400, 4, 0 },
		{ "a3", "a", { 1, 3 }, 5300, 5410, 400, 3, 0 },
		/* A second node saw no restore, so its files show that a1 and
		 * a3 are on the same timeline. */
		{ "b1", "b", { 2, 1 }, 5110, 120, 400, 5, 0 },
		{ "b2", "b", { 2, 1 }, 5400, 5520, 400, 1, 0 },
	};

	group(files, 3);
	assert_int_equal(all.count, 3);
	assert_ptr_equal(select_by(NULL, 0), timeline_of("a3"));
	GROUP(files);
	assert_ptr_equal(timeline_of("a3"), timeline_of("a1"));
	assert_ptr_equal(select_by(NULL, 0), timeline_of("b2"));
}

/* One backup was restored twice, and etcd was idle until each node's first
 * snapshot.  Only the change logs would show that the histories differ. */
static void an_equal_revision_is_not_a_return(void **)
{
	static const struct file files[] = {
		{ "a1", "a", { 1, 1 }, 900, 8, 400, 5, 0 },
		{ "a2", "a", { 1, 2 }, 500, 4, 400, 4, 0 },
		{ "a3", "a", { 1, 3 }, 900, 9, 400, 3, 0 },
		{ "b1", "b", { 2, 1 }, 900, 8, 400, 5, 0 },
		/* Node b has stayed on the first timeline. */
		{ "b2", "b", { 2, 1 }, 900, 9, 400, 1, 0 },
	};

	for (size_t n = 3; n < COUNT(files); n++) {
		group(files, n);
		assert_ptr_not_equal(timeline_of("a3"), timeline_of("a1"));
		assert_ptr_equal(select_by(NULL, 0), timeline_of("a3"));
	}
	GROUP(files);
	assert_ptr_equal(timeline_of("a3"), timeline_of("a1"));
	assert_ptr_equal(select_by(NULL, 0), timeline_of("b2"));
}

static void one_damaged_member_does_not_end_a_timeline(void **)
{
	static const struct file files[] = {
		{ "a1", "a", { 1, 1 }, 900, 950, 400, 5, 0 },
		{ "log", "a", { 1, 2 }, 70, 0, 0, 4, 60 },
		{ "b1", "b", { 2, 1 }, 990, 1060, 400, 1, 0 },
	};

	GROUP(files);
	assert_ptr_equal(select_by(NULL, 0), timeline_of("b1"));
}

/* Node a has left timeline 2, and has only change logs after that. */
static const struct timelines_one *place_log(uint32_t resumed)
{
	static const struct file files[] = {
		{ "a1", "a", { 1, 1 }, 500, 950, 400, 7, 0 },
		{ "b2", "b", { 2, 2 }, 900, 4, 400, 6, 0 },
		{ "log2", "a", { 1, 2 }, 950, 0, 0, 5, 900 },
		{ "log3", "a", { 1, 3 }, 70, 0, 0, 4, 60 },
		{ "log4", "a", { 1, 4 }, 990, 0, 0, 3, 960 },
	};

	add(files, COUNT(files));
	all.items[all.item_count - 1].resumed = resumed;
	assert_int_equal(lineage_build(&all, NOW_MS, &e), 0);
	return timeline_of("log4");
}

static void a_log_resumes_only_the_timeline_that_it_names(void **)
{
	const struct timelines_one *one = place_log(2);

	assert_ptr_equal(one, timeline_of("b2"));
	assert_ptr_equal(one, select_by(NULL, 0));
	assert_int_equal(all.count, 3);
	one = place_log(1);
	assert_ptr_equal(one, timeline_of("a1"));
	one = place_log(0);
	assert_null(one->newest);
	assert_int_equal(all.count, 4);
}

static int teardown(void **)
{
	timelines_clear(&all);
	return 0;
}

static void loss_of_a_restored_cluster_is_found(void **)
{
	struct file files[] = {
		{ "first", "m1", { 1, 1 }, 130, 140, 130, 9, 0 },
		{ "restored", "m1", { 1, 2 }, 900035, 45, 165, 5, 0 },
		{ "empty", "m1", { 2, 1 }, 1, 8, 0, 1, 0 },
	};

	/* With and without the timeline that has the same cluster ID. */
	for (size_t skip = 0; skip < 2; skip++) {
		add(files + skip, 3 - skip);
		all.items[1 - skip].cluster_id = 10;
		assert_int_equal(lineage_build(&all, NOW_MS, &e), 0);
		assert_null(select_by(NULL, 0));
		assert_non_null(strstr(ERR_TEXT(&e), "--timeline 2-00000001"));
	}
	/* On other nodes, it may also be a clone. */
	files[1].node = "x1";
	add(files, 3);
	all.items[1].cluster_id = 10;
	assert_int_equal(lineage_build(&all, NOW_MS, &e), 0);
	assert_null(select_by(NULL, 0));
	assert_non_null(strstr(ERR_TEXT(&e),
	                       "2-00000001 may have restored it"));
}

/* The nodes a and b have one cluster ID, and the others a second one. */
static const struct timelines_one *select_of_two(const struct file *files,
                                                 uint32_t uid, uint32_t uid2)
{
	add(files, 4);
	for (size_t i = 0; i < 4; i++) {
		all.items[i].cluster_id = i < 2 ? 9 : 10;
		all.items[i].kube_uid_crc = i < 2 ? uid : uid2;
	}
	assert_int_equal(lineage_build(&all, NOW_MS, &e), 0);
	return select_by(NULL, 0);
}

static void only_a_restored_successor_is_the_same_cluster(void **)
{
	struct file files[] = {
		{ "a1", "a", { 1, 1 }, 900, 950, 400, 9, 0 },
		{ "b1", "b", { 2, 1 }, 910, 960, 400, 9, 0 },
		{ "x1", "x", { 3, 1 }, 5000, 10, 400, 5, 0 },
		{ "y1", "y", { 4, 1 }, 5001, 11, 400, 5, 0 },
	};

	assert_int_equal(select_of_two(files, 0, 0)->last, 5001);
	assert_int_equal(select_of_two(files, 7, 7)->last, 5001);
	assert_null(select_of_two(files, 7, 8));
	assert_non_null(strstr(ERR_TEXT(&e),
	                       "--timeline 1-00000001: revisions "));
	assert_non_null(strstr(ERR_TEXT(&e), "; 'b1' of node "));
	assert_non_null(strstr(ERR_TEXT(&e),
	                       "--timeline 1-00000003: revisions "));
	assert_non_null(strstr(ERR_TEXT(&e), "; 'y1' of node "));
	assert_null(select_by(NULL, 5001));
	assert_ptr_equal(select_by(NULL, 905), timeline_of("a1"));

	files[1].hours_ago = 1;         /* one fast clock */
	assert_int_equal(select_of_two(files, 7, 7)->last, 5001);
	files[1].node = "a";            /* the original outlives its copy */
	assert_null(select_of_two(files, 7, 7));

	files[1].hours_ago = 9;         /* a new etcd, without a restore */
	files[2].index = files[3].index = 6000;
	assert_null(select_of_two(files, 0, 0));
}

/* Comparing all pairs would take minutes. */
static void one_conflict_is_found_among_many_files(void **)
{
	static const char *const nodes[] = { "a", "b", "c" };
	static struct file files[99999];

	for (unsigned i = 0; i < COUNT(files); i++)
		files[i] = (struct file){
			.name = "s", .node = nodes[i % 3],
			.id = { 1 + i % 3, 1 }, .revision = 1 + i / 3,
			.index = 1000 + i / 3, .hours_ago = 40000 - (int)i / 3,
		};
	add(files, COUNT(files));
	all.items[60000].hash = 1;
	all.items[60002].hash = 2;
	assert_int_equal(lineage_build(&all, NOW_MS, &e), 0);
	assert_int_equal(all.count, 2);
	assert_ptr_equal(all.items[0].timeline, all.items[1].timeline);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(loss_of_a_restored_cluster_is_found),
		cmocka_unit_test(only_a_restored_successor_is_the_same_cluster),
		cmocka_unit_test(one_conflict_is_found_among_many_files),
		cmocka_unit_test(ids_are_parsed_strictly),
		cmocka_unit_test(nodes_of_one_history_share_a_timeline),
		cmocka_unit_test(a_new_directory_joins_the_later_timeline),
		cmocka_unit_test(a_second_loss_does_not_continue_the_first),
		cmocka_unit_test(two_nodes_see_one_loss),
		cmocka_unit_test(a_later_timeline_wins_against_the_clock),
		cmocka_unit_test(a_corrected_clock_is_no_restore),
		cmocka_unit_test(the_store_tells_a_fast_clock_from_a_restore),
		cmocka_unit_test(one_slow_clock_does_not_reorder_timelines),
		cmocka_unit_test(raft_index_separates_a_new_node),
		cmocka_unit_test(data_loss_is_found_in_files_without_an_origin),
		cmocka_unit_test(a_second_empty_etcd_is_another_timeline),
		cmocka_unit_test(a_timeline_without_a_snapshot_is_not_skipped),
		cmocka_unit_test(nodes_that_disagree_are_refused),
		cmocka_unit_test(a_node_can_return_to_a_timeline),
		cmocka_unit_test(a_repeated_restore_is_not_a_return),
		cmocka_unit_test(an_equal_revision_is_not_a_return),
		cmocka_unit_test(one_damaged_member_does_not_end_a_timeline),
		cmocka_unit_test(a_log_resumes_only_the_timeline_that_it_names),
	};

	return cmocka_run_group_tests(tests, NULL, teardown);
}
