/* lineage_test.c - scenarios for the rules in lineage.h. */
#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "backup/catalog/lineage.h"
#include "backup/catalog/timeline_select.h"

#define DAY_MS INT64_C(86400000)

enum { RUNS_MAX = 3, WRITES = 1000 };

/* One node takes a snapshot on the first and on the last day of an etcd, WRITES
 * revisions apart.  The runs of a scenario are called A, B and C. */
struct run {
	const char *node;               /* runs on one node share a directory */
	int from, until;
	uint64_t cluster;
	uint32_t uid;
	uint64_t start;                 /* the restored revision; 0: empty */
	char parent;                    /* 0: Lifeboat did not restore it */
	uint64_t fork;
	bool is_rescue;                 /* the record has no timeline ID */
	bool copies_record;             /* of the preceding run */
	bool is_reinstalled;            /* the directory was lost */
	enum timeline_origin origin;
};

/* `answers` has what `latest` selects, and then the last run's parent and the
 * runs that it has replaced, may expire, takes node files from and searches. */
static const struct scenario {
	const char *name;
	struct run runs[RUNS_MAX];
	const char *answers;
} scenarios[] = {
	{ "a rebuild of plain etcd",
	  { { "a", 1, 2, .cluster = 1 },
	    { "b", 3, 4, 2, .start = 9000, 'A', 500 } },
	  "B; recorded A; replaced A; expires A; files A; searches A500" },
	{ "the same with etcdutl",
	  { { "a", 1, 2, .cluster = 1 }, { "b", 3, 4, 2, .start = 500 } },
	  "B; guessed A; replaced A; expires; files; searches" },
	{ "etcdutl restores Kubernetes on a new node",
	  { { "a", 1, 2, 1, .uid = 7 }, { "b", 3, 4, 2, 7, .start = 500 } },
	  "B; proven A; replaced A; expires A; files A; searches" },
	{ "etcdutl on the same node, whose clock is set back",
	  { { "a", 5, 6, .cluster = 1 }, { "a", 1, 2, 1, .start = 500 } },
	  "B; guessed A; replaced A; expires A; files; searches" },
	{ "a rehearsal next to production",
	  { { "a", 1, 6, 1, .uid = 7 },
	    { "b", 3, 4, 2, 7, .start = 9000, 'A', 500 } },
	  "refused; recorded A; replaced; expires; files A; searches A500" },
	{ "a second restore from the first timeline",
	  { { "a", 1, 2, .cluster = 1 },
	    { "b", 3, 4, 2, .start = 9000, 'A', 900 },
	    { "c", 5, 6, 3, .start = 20000, 'A', 400 } },
	  "C; recorded A; replaced A B; expires A B; files A B; "
	  "searches A400" },
	{ "a rescue after a rebuild",
	  { { "a", 1, 2, .cluster = 1 },
	    { "b", 3, 4, 2, .start = 9000, 'A', 900 },
	    { "b", 5, 6, 3, .start = 20000, 'B', 9500, .is_rescue = true } },
	  "C; recorded B; replaced A B; expires A B; files A B; "
	  "searches A900 B9500" },
	{ "a record after a guess",
	  { { "a", 1, 2, .cluster = 1 }, { "b", 3, 4, 2, .start = 500 },
	    { "c", 5, 6, 3, .start = 9000, 'B', 800 } },
	  "C; recorded B; replaced A B; expires B; files B; searches B800" },
	{ "a loss",
	  { { "a", 1, 2, 1, .uid = 7 },
	    { "a", 3, 4, 1, 8, .origin = TIMELINE_RESET } },
	  "refused; none; replaced A; expires; files; searches" },
	{ "an accepted loss",
	  { { "a", 1, 2, 1, .uid = 7 },
	    { "a", 3, 4, 1, 8, .origin = TIMELINE_ACCEPTED } },
	  "B; none; replaced A; expires A; files; searches" },
	{ "an accepted loss on a reinstalled node",
	  { { "a", 1, 2, 1, .uid = 7 },
	    { "a", 3, 4, 1, 8, .is_reinstalled = true, TIMELINE_ACCEPTED } },
	  "B; none; replaced A; expires; files; searches" },
	{ "a rebuild after a loss",
	  { { "a", 1, 2, 1, .uid = 7 },
	    { "a", 3, 4, 1, 8, .is_reinstalled = true },
	    { "c", 5, 6, 3, 7, .start = 9000, 'A', 1000 } },
	  "C; recorded A; replaced A B; expires A; files A; searches A1000" },
	{ "another Kubernetes cluster is restored later",
	  { { "a", 1, 2, 1, .uid = 7 }, { "b", 3, 4, 2, 8, .start = 500 } },
	  "refused; none; replaced; expires; files; searches" },
	{ "one of two plain clusters is rebuilt",
	  { { "a", 1, 3, .cluster = 1 }, { "b", 2, 4, .cluster = 2 },
	    { "c", 5, 6, 3, .start = 9000, 'A', 700 } },
	  "refused; recorded A; replaced A; expires A; files A; "
	  "searches A700" },
	{ "etcdutl copies a record",
	  { { "a", 1, 2, 1, .uid = 7 },
	    { "b", 3, 4, 2, 7, .start = 9000, 'A', 900 },
	    { "c", 5, 6, 3, 7, .start = 9500, .copies_record = true } },
	  "C; proven B; replaced A B; expires A B; files A B; searches" },
	{ "a slow clock does not let a parent replace its child",
	  { { "a", 5, 6, 1, .uid = 7 },
	    { "b", 1, 2, 2, 7, .start = 9000, 'A', 500 } },
	  "refused; recorded A; replaced; expires; files A; searches A500" },
	{ "a rescue of one of two timelines with the same cluster ID",
	  { { "a", 1, 2, .cluster = 1 }, { "b", 3, 4, 1, .start = 500 },
	    { "c", 5, 6, 3, .start = 9000, 'A', 800, .is_rescue = true } },
	  "C; guessed B; replaced A B; expires; files; searches" },
};

static struct timeline_id id_of(const struct run *all, const struct run *r)
{
	struct timeline_id id = {
		(uint32_t)(2 * r->node[0] + r->is_reinstalled), 1,
	};

	for (; all < r && !r->is_reinstalled; all++)
		id.number += strcmp(all->node, r->node) == 0;
	return id;
}

static struct timeline_fork fork_of(const struct run *all, const struct run *r)
{
	struct timeline_fork f = { .cause = "cluster", .revision = r->fork };

	if (r->copies_record)
		return fork_of(all, r - 1);
	if (r->parent == 0)
		return f;
	f.start = r->start;
	f.cluster_id = all[r->parent - 'A'].cluster;
	if (!r->is_rescue)
		f.parent = id_of(all, &all[r->parent - 'A']);
	return f;
}

static void add_run(struct timelines *t, const struct run *all,
                    const struct run *r)
{
	static const char *const names[RUNS_MAX] = { "A", "B", "C" };
	struct timelines_item it = {
		.name = names[r - all], .node = r->node, .id = id_of(all, r),
		.cluster_id = r->cluster, .kube_uid_crc = r->uid, .keys = 100,
		.fork = fork_of(all, r), .origin = r->origin, .usable = true,
	};
	struct err e = ERR_INIT;

	for (uint64_t i = 0; i < 2; i++) {
		it.first = it.last = r->start + 1 + i * WRITES;
		it.raft_index = 10 + i * WRITES;
		it.from_ms = (i == 0 ? r->from : r->until) * DAY_MS;
		it.until_ms = it.from_ms;
		assert_int_equal(timelines_add(t, &it, &e), 0);
	}
}

static void list_relatives(const struct timelines *t,
                           const struct timelines_one *own, struct buf *out)
{
	static const char *const questions[] = {
		"replaced", "expires", "files", "searches",
	};

	for (size_t q = 0; q < COUNT(questions); q++) {
		buf_printf(out, "; %s", questions[q]);
		for (size_t i = 0; i + 2 < t->item_count; i += 2) {
			const struct timelines_one *one = t->items[i].timeline;
			const uint64_t answers[] = {
				lineage_replaced(t, one, own),
				lineage_may_expire(t, one, own),
				lineage_has_node_files(one, own),
				lineage_shared_until(one, own),
			};

			if (answers[q] == 0)
				continue;
			buf_printf(out, " %s", t->items[i].name);
			if (q + 1 == COUNT(questions))
				buf_printf(out, "%" PRIu64, answers[q]);
		}
	}
}

static void answer(const struct run *all, struct buf *out)
{
	static const char *const words[] = {
		"none", "guessed ", "proven ", "recorded ",
	};
	const struct timeline_select_request latest = { .name = NULL };
	AUTO(timelines_clear) struct timelines t = TIMELINES_INIT;
	const struct timelines_one *own, *selected;
	struct err e = ERR_INIT;

	for (size_t i = 0; i < RUNS_MAX && all[i].node != NULL; i++)
		add_run(&t, all, &all[i]);
	assert_int_equal(lineage_build(&t, 10 * DAY_MS, &e), 0);
	assert_int_equal(2 * t.count, t.item_count);
	own = t.items[t.item_count - 1].timeline;
	buf_puts(out, timeline_select(&t, &latest, &selected, &e) == 0
	              ? selected->newest->name : "refused");
	buf_printf(out, "; %s%s", words[own->parent_evidence],
	           own->parent != NULL ? own->parent->newest->name : "");
	list_relatives(&t, own, out);
}

static void the_rules_predict_each_scenario(void **)
{
	for (size_t i = 0; i < COUNT(scenarios); i++) {
		AUTO(buf_close) struct buf got = BUF_INIT(BUF_MAX_LINE);

		answer(scenarios[i].runs, &got);
		if (strcmp(got.data, scenarios[i].answers) != 0)
			fail_msg("%s: %s", scenarios[i].name, got.data);
	}
}

static void only_an_outlived_copy_is_a_stray(void **)
{
	for (size_t i = 0; i < COUNT(scenarios); i++) {
		AUTO(timelines_clear) struct timelines t = TIMELINES_INIT;
		const struct run *all = scenarios[i].runs;
		const bool has_stray = strstr(scenarios[i].name, "rehearsal");
		const struct timelines_one *one;
		struct err e = ERR_INIT;
		char id[TIMELINE_TEXT];

		for (size_t k = 0; k < RUNS_MAX && all[k].node != NULL; k++)
			add_run(&t, all, &all[k]);
		assert_int_equal(lineage_build(&t, 10 * DAY_MS, &e), 0);
		for (size_t k = 0; k < t.count; k++) {
			(void)timeline_format(t.list[k]->id, id);
			if ((timeline_select_stray(&t, id, &one, &e) == 0) !=
			    (has_stray && k == 1))
				fail_msg("%s: %s", scenarios[i].name, id);
		}
	}
}

static void an_absent_parent_is_not_recorded(void **)
{
	struct run all[] = {
		{ "a", 1, 2, .cluster = 1 }, { "b", 3, 4, 1, .start = 500 },
		{ "c", 5, 6, 3, .start = 9000, 'B', 900 },
	};

	for (int is_rescue = 0; is_rescue < 2; is_rescue++) {
		AUTO(timelines_clear) struct timelines t = TIMELINES_INIT;
		struct err e = ERR_INIT;

		all[2].is_rescue = is_rescue;
		add_run(&t, all, &all[0]);
		add_run(&t, all, &all[2]);
		assert_int_equal(lineage_build(&t, 10 * DAY_MS, &e), 0);
		assert_int_equal(t.list[1]->parent_evidence, TIMELINES_GUESSED);
	}
}

static void a_rollback_resumes_a_restored_timeline(void **)
{
	const struct run all[] = {
		{ "a", 1, 2, .cluster = 1 },
		{ "a", 3, 4, 2, .start = 9000, 'A', 900 },
		{ "a", 5, 6, 3, .start = 20000, 'B', 9500 },
	};
	AUTO(timelines_clear) struct timelines t = TIMELINES_INIT;
	struct timelines_item back;
	struct err e = ERR_INIT;

	for (size_t i = 0; i < COUNT(all); i++)
		add_run(&t, all, &all[i]);
	back = t.items[3];
	back.id.number += 2;
	back.first = back.last += WRITES;
	back.raft_index += WRITES;
	back.from_ms = back.until_ms = 7 * DAY_MS;
	assert_int_equal(timelines_add(&t, &back, &e), 0);
	assert_int_equal(lineage_build(&t, 10 * DAY_MS, &e), 0);
	assert_ptr_equal(t.items[6].timeline, t.items[3].timeline);
	assert_ptr_equal(lineage_current(&t), t.items[3].timeline);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_rules_predict_each_scenario),
		cmocka_unit_test(only_an_outlived_copy_is_a_stray),
		cmocka_unit_test(an_absent_parent_is_not_recorded),
		cmocka_unit_test(a_rollback_resumes_a_restored_timeline),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
