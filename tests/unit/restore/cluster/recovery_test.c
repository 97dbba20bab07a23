/* recovery_test.c - the task of a restore follows from the hosts' phases. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "restore/cluster/recovery.h"

enum { HOSTS = 5 };

/* Each host is one letter: '-' is not part of a restore, 's' has staged data,
 * 'h' has half swapped it in, 'm' has swapped it in, 'e' has committed it, 'x'
 * is like '-' but has no etcd yet, and 'w' is a worker. */
struct cluster {
	struct recovery r;
	struct recovery_host of[HOSTS];
	struct config_node nodes[HOSTS];
};

static void set_up(struct cluster *c, const char *hosts)
{
	(void)memset(c, 0, sizeof(*c));
	c->r.of = c->of;
	c->r.session.c.nodes = c->nodes;
	for (size_t i = 0; hosts[i] != '\0'; i++) {
		c->nodes[i].roles = hosts[i] == 'w' ? CONFIG_WORKER
		                    : CONFIG_ETCD;
		c->of[i].etcd.has_container = hosts[i] != 'x';
		if (hosts[i] == 's')
			c->of[i].phase = RECOVERY_STAGED;
		else if (hosts[i] == 'm' || hosts[i] == 'h')
			c->of[i].phase = RECOVERY_MOVED;
		else if (hosts[i] == 'e')
			c->of[i].phase = RECOVERY_ENDED;
		c->of[i].in_place = hosts[i] == 'm' || hosts[i] == 'e';
		c->r.committed |= hosts[i] == 'e';
		c->r.session.c.count++;
	}
}

static void the_phases_determine_the_task(void **)
{
	static const struct {
		const char *hosts;
		bool undo;
		enum recovery_task want;
	} cases[] = {
		{ "---w", false, RECOVERY_NEW },
		/* Killed while staging, before anything was stopped. */
		{ "s--w", false, RECOVERY_NEW },
		{ "sssw", false, RECOVERY_NEW },
		/* Killed after etcd had stopped. */
		{ "mssw", false, RECOVERY_RESUME },
		{ "mmhw", false, RECOVERY_RESUME },
		{ "mmmw", false, RECOVERY_RESUME_REST },
		{ "emmw", false, RECOVERY_RESUME_REST },
		/* An earlier release rolled back a part of a commit. */
		{ "eesw", false, RECOVERY_RESUME },
		/* The others were rolled back, or are new in cluster.yml. */
		{ "m--w", false, RECOVERY_UNDO_FIRST },
		{ "mhxw", false, RECOVERY_UNDO_FIRST },
		/* Clients may have written to the new data. */
		{ "mmxw", false, RECOVERY_KEEP_FIRST },
		{ "mmm-", false, RECOVERY_KEEP_FIRST },
		{ "emxw", false, RECOVERY_KEEP_FIRST },

		{ "mmmw", true, RECOVERY_UNDO },
		{ "mssw", true, RECOVERY_UNDO },
		/* A rollback was killed before the API servers started. */
		{ "sssw", true, RECOVERY_UNDO },
		{ "s--w", true, RECOVERY_UNDO_REST },
		{ "ss-w", true, RECOVERY_UNDO_REST },
		/* One host was down when the others were rolled back. */
		{ "m--w", true, RECOVERY_UNDO_REST },
		/* No quorum has the old data, so etcd serves the new data. */
		{ "mm-w", true, RECOVERY_UNDO },
		{ "mxxw", true, RECOVERY_UNDO },
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		struct cluster c;

		set_up(&c, cases[i].hosts);
		c.r.task = recovery_decide(&c.r, cases[i].undo);
		if (c.r.task != cases[i].want)
			print_error("%s: %d, not %d\n", cases[i].hosts,
			            (int)c.r.task, (int)cases[i].want);
		assert_int_equal(c.r.task, cases[i].want);
		assert_int_equal(recovery_undoes(&c.r), cases[i].undo);
	}
}

static void note(struct cluster *c, size_t host, const char *id,
                 const char *phase)
{
	struct err e = ERR_INIT;

	assert_int_equal(recovery_note(&c->of[host], id, phase, &e), 0);
}

static void an_unfinished_restore_is_found(void **)
{
	struct cluster c;

	set_up(&c, "---w");
	for (size_t i = 0; i < 3; i++)
		note(&c, i, "old-r1-aa", "ended");
	recovery_find_begun(&c.r);
	assert_string_equal(c.r.id, "");
	assert_int_equal(recovery_count(&c.r, RECOVERY_NONE), 3);

	note(&c, 0, "new-r2-bb", "ended");
	note(&c, 1, "new-r2-bb", "swapped");
	/* A different restore whose ID has the same prefix. */
	note(&c, 2, "new-r2-bb-member", "ended");
	recovery_find_begun(&c.r);
	assert_string_equal(c.r.id, "new-r2-bb");
	assert_int_equal(c.of[0].phase, RECOVERY_ENDED);
	assert_int_equal(c.of[1].phase, RECOVERY_MOVED);
	assert_int_equal(c.of[2].phase, RECOVERY_NONE);
	for (size_t i = 0; i < 3; i++)
		free(c.of[i].traces);
}

/* With --wal-dir, two directories are swapped one after the other. */
static void a_host_between_two_phases_has_moved_data(void **)
{
	static const struct {
		const char *data, *log;
		enum recovery_phase want;
		bool in_place, committed;
	} cases[] = {
		{ "begun", "begun", RECOVERY_STAGED, false, false },
		{ "swapped", "begun", RECOVERY_MOVED, false, false },
		{ "swapped", "entering", RECOVERY_MOVED, false, false },
		{ "begun", "swapped", RECOVERY_MOVED, false, false },
		{ "begun", "returning", RECOVERY_MOVED, false, false },
		{ "swapped", "swapped", RECOVERY_MOVED, true, false },
		{ "ended", "swapped", RECOVERY_MOVED, true, true },
		{ "ended", "ended", RECOVERY_ENDED, true, true },
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		struct cluster c;

		set_up(&c, "-");
		note(&c, 0, "one", cases[i].data);
		note(&c, 0, "one", cases[i].log);
		assert_int_equal(c.of[0].trace_count, 1);
		assert_int_equal(c.of[0].traces[0].phase, cases[i].want);
		assert_int_equal(c.of[0].traces[0].in_place, cases[i].in_place);
		assert_int_equal(c.of[0].traces[0].committed,
		                 cases[i].committed);
		free(c.of[0].traces);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_phases_determine_the_task),
		cmocka_unit_test(an_unfinished_restore_is_found),
		cmocka_unit_test(a_host_between_two_phases_has_moved_data),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
