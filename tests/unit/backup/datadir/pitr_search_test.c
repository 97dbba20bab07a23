/* pitr_search_test.c - a recovery combines the usable files of all nodes, and
 * follows the majority of their clocks. */
#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "backup/changelog/changelog_writer.h"
#include "backup/datadir/database_open.h"
#include "backup/store/local_store.h"
#include "tests/unit/support/dbfile.h"
#include "tests/unit/support/tempdir.h"
#include "util/formats/protobuf.h"

#define PUBLIC "age1xmwwc06ly3ee5rytxm9mflaz2u56jjj36s0mypdrwsvlul" \
	"66mv4q47ryef"
#define SECRET "AGE-SECRET-KEY-1EGTZVFFV20835NWYV6270LXYVK2VKNX2MMDKWYKLMGR4" \
	"8UAWX40Q2P2LM0"
#define OTHER "age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p"

/* An empty etcd.  Revision N creates one key, N seconds after START_S. */
#define BASE "20261226T155256Z-m1-r000000000001.tar.zst"
enum { START_S = 1798300376, PER_FILE = 10, FILES = 3, LAST = 31 };

enum fault {
	INTACT, MISSING, HEADER, SECTION, WRONG_KEY, OTHER_DATA,
	SLOW, FAST,                     /* the clock, during this file */
};

static char messages[8192];
static uint64_t cluster_id;
static struct err e;
static const char *after_listing;       /* a shell command, or NULL */

static void note(const char *text)
{
	size_t n = strlen(messages);

	(void)snprintf(messages + n, sizeof(messages) - n, "%s\n", text);
}

static void expect_message(const char *text)
{
	if (strstr(messages, text) == NULL)
		fail_msg("'%s' is not in: %s", text, messages);
}

static void add_revision(struct changelog_writer *w, uint64_t revision,
                         const char *value, int64_t at_ms)
{
	const struct revision r = { .main = revision };
	struct buf b = BUF_INIT(BUF_MAX_LINE);

	protobuf_put_bytes(&b, 1, &revision, sizeof(revision));
	protobuf_put_u64(&b, 2, revision);
	protobuf_put_u64(&b, 3, revision);
	protobuf_put_u64(&b, 4, 1);
	protobuf_put_bytes(&b, 5, value, strlen(value));
	assert_int_equal(changelog_writer_row(w, &r, b.data, b.len, at_ms, &e),
	                 0);
	assert_int_equal(changelog_writer_section(w, at_ms, &e), 0);
	buf_close(&b);
}

static void damage(const char *name, enum fault fault)
{
	const off_t at = fault == HEADER ? 20 : CHANGELOG_FORMAT_HEAD + 1;
	const int fd = open(tempdir_path(name), O_WRONLY | O_CLOEXEC);

	if (fault == MISSING)
		assert_int_equal(unlink(tempdir_path(name)), 0);
	if (fault == HEADER || fault == SECTION)
		assert_int_equal(pwrite(fd, "X", 1, at), 1);
	(void)close(fd);
}

static int64_t clock_error_ms(enum fault fault)
{
	const int64_t day_ms = 86400000;

	if (fault == SLOW)
		return -day_ms;
	return fault == FAST ? 36500 * day_ms : 0;
}

/* Write the change log of a node whose clock is `fast_s` ahead. */
static void record(const char *node, int fast_s, const enum fault *faults)
{
	struct changelog_writer_options o = {
		.dir = open(tempdir, O_RDONLY | O_CLOEXEC), .node = node,
		.cluster_id = cluster_id, .chain = 1,
	};
	int64_t now_ms = (START_S + 1 + fast_s) * INT64_C(1000);
	uint64_t revision = 1;

	for (size_t i = 0; i < FILES; i++) {
		const int64_t error_ms = clock_error_ms(faults[i]);
		struct changelog_writer *w;

		now_ms += error_ms;
		o.recipients = faults[i] == INTACT ? PUBLIC : NULL;
		if (faults[i] == WRONG_KEY)
			o.recipients = OTHER;
		assert_int_equal(
			changelog_writer_new(&w, &o, revision, now_ms, &e), 0);
		for (size_t k = 0; k < PER_FILE; k++)
			add_revision(w, ++revision,
			             faults[i] == OTHER_DATA ? "other" : "same",
			             now_ms += 1000);
		(void)changelog_writer_revision(w, &o.after_crc);
		damage(changelog_writer_name(w), faults[i]);
		changelog_writer_free(w);
		now_ms -= error_ms;
	}
	(void)close(o.dir);
}
#define RECORD(node, fast_s, ...) \
	record(node, fast_s, (enum fault[FILES]){ __VA_ARGS__ })

/* The daemon stops after revision `seen`, and catches up at second 100.  It may
 * also have missed the revisions up to `missed`, and recorded them in a file of
 * their own just before the next one. */
static void record_outages(const char *node, int fast_s, uint64_t missed,
                           enum fault fault, uint64_t seen)
{
	struct changelog_writer_options o = {
		.dir = open(tempdir, O_RDONLY | O_CLOEXEC), .node = node,
		.cluster_id = cluster_id, .chain = 1,
	};
	const int64_t start_ms = (START_S + fast_s) * INT64_C(1000);
	int64_t now_ms = start_ms + 1000;
	struct changelog_writer *w;

	assert_int_equal(changelog_writer_new(&w, &o, 1, now_ms, &e), 0);
	for (uint64_t revision = 2; revision <= missed; revision++) {
		assert_int_equal(changelog_writer_late(w, now_ms, &e), 0);
		add_revision(w, revision, "same",
		             start_ms + 1000 * (int64_t)missed);
	}
	if (missed > 1) {
		now_ms = start_ms + 1000 * (int64_t)missed;
		(void)changelog_writer_revision(w, &o.after_crc);
		damage(changelog_writer_name(w), fault);
		changelog_writer_free(w);
		assert_int_equal(
			changelog_writer_new(&w, &o, missed, now_ms, &e), 0);
	}
	for (uint64_t revision = missed + 1; revision <= seen; revision++)
		add_revision(w, revision, "same", now_ms += 1000);
	for (uint64_t revision = seen + 1; revision <= LAST; revision++) {
		assert_int_equal(changelog_writer_late(w, now_ms, &e), 0);
		add_revision(w, revision, "same", start_ms + 100000);
	}
	changelog_writer_free(w);
	(void)close(o.dir);
}

static void record_outage(const char *node, int fast_s, uint64_t seen)
{
	record_outages(node, fast_s, 1, INTACT, seen);
}

/* Return the revision that was recovered, or 0. */
static uint64_t recover(struct pitr target)
{
	struct database d = DATABASE_INIT;
	struct backup_set *set;
	struct backup_ref ref;
	uint64_t revision = 0;

	messages[0] = '\0';
	assert_int_equal(backup_set_new(&set, "set", note, &e), 0);
	assert_int_equal(local_store_open(&backup_set_add(set, "s", &e)->store,
	                                  tempdir, &e), 0);
	ref = backup_ref_in(set, NULL);
	d.in.identity = tempdir_path("key");
	d.in.target = target;
	if (after_listing != NULL) {
		assert_int_equal(backup_set_index(set, d.in.identity, &e), 0);
		assert_int_equal(system(after_listing), 0);
		after_listing = NULL;
	}
	if (database_open(&d, &ref, &(struct keyspace_options){}, note,
	                  &e) == 0 && database_done(&d, &e) == 0) {
		revision = d.view.revision;
		assert_int_equal(d.view.count, revision - 1);
	} else {
		note(ERR_TEXT(&e));
	}
	database_close(&d);
	backup_set_free(set);
	return revision;
}
#define RECOVER(...) recover((struct pitr){ __VA_ARGS__ })

static uint64_t recover_at(int second)
{
	char at[16];

	(void)snprintf(at, sizeof(at), "%d", START_S + second);
	return RECOVER(.at = at);
}

static int reset(void **)
{
	return system("rm -f \"$TMPDIR\"/*.changes");
}

static int setup(void **state)
{
	struct catalog_entry en;
	struct store *s = NULL;

	if (tempdir_make(state) < 0 || setenv("TMPDIR", tempdir, 1) < 0 ||
	    system("cp tests/data/released/6c1e28a/changes/" BASE " \"$TMPDIR\""
	           " && umask 077 && echo " SECRET " >\"$TMPDIR\"/key") != 0 ||
	    local_store_open(&s, tempdir, &e) < 0 ||
	    catalog_read_one(&en, s, BASE, &e) < 0)
		return -1;
	cluster_id = en.cluster_id;
	store_close(s);
	return 0;
}

static void nodes_fill_each_others_gaps(void **state)
{
	for (enum fault f = MISSING; f <= WRONG_KEY; f++) {
		assert_int_equal(reset(state), 0);
		RECORD("a", 0, INTACT, f, INTACT);
		RECORD("b", 0, f, INTACT, f);
		assert_int_equal(RECOVER(0), LAST);
		expect_message("warning: ");
		expect_message("change log of a, then of b, then of a");
		assert_int_equal(RECOVER(.revision = 15), 15);
		assert_int_equal(recover_at(25), 25);
	}
}

static void logs_with_different_data_are_not_joined(void **)
{
	RECORD("a", 0, INTACT, OTHER_DATA, MISSING);
	RECORD("b", 0, MISSING);
	assert_int_equal(RECOVER(0), 0);
	expect_message("they differ at revision 21");
}

static void an_earlier_state_must_be_requested(void **state)
{
	for (enum fault f = MISSING; f <= WRONG_KEY; f++)
		for (int in_last = 0; in_last < (f == MISSING ? 1 : 2);
		     in_last++) {
			assert_int_equal(reset(state), 0);
			RECORD("a", 0, INTACT, f, in_last ? MISSING : INTACT);
			RECORD("b", 0, INTACT, MISSING, MISSING);
			assert_int_equal(RECOVER(0), 0);
			expect_message(f == WRONG_KEY ? "(after revision 11)"
			                              : "use --revision 11\n");
			if (f == WRONG_KEY)
				assert_null(strstr(messages, "--revision"));
			assert_int_equal(RECOVER(.revision = 11), 11);
			assert_int_equal(RECOVER(.revision = 12), 0);
			assert_int_equal(recover_at(15), 0);
		}
}

static void damage_is_no_loss_while_another_log_is_unread(void **state)
{
	for (enum fault f = MISSING; f <= SECTION; f++) {
		assert_int_equal(reset(state), 0);
		RECORD("a", 0, INTACT, f, INTACT);
		RECORD("b", 0, INTACT, WRONG_KEY, MISSING);
		assert_int_equal(RECOVER(0), 0);
		assert_int_equal(e.cause, ERR_CAUSE_DENIED);
		assert_null(strstr(messages, "--revision"));
	}
}

static void a_damaged_log_may_grow_after_the_listing(void **)
{
	RECORD("a", 0, INTACT, INTACT, SECTION);
	RECORD("b", 0, INTACT);
	/* Remove about half of a's last file, and one section of b's. */
	assert_int_equal(system("cd \"$TMPDIR\" && cp *-a-*22.changes whole && "
	                        "truncate -s 500 *-a-*22.changes && "
	                        "truncate -s -1 *-b-*22.changes"), 0);
	after_listing = "cd \"$TMPDIR\" && cp whole *-a-*22.changes";
	assert_int_equal(RECOVER(0), LAST - 1);
	assert_int_equal(RECOVER(0), 0);
	expect_message("use --revision 30\n");
}

static void a_time_follows_the_majority_of_clocks(void **state)
{
	for (int error_s = -8; error_s <= 8; error_s += 16) {
		assert_int_equal(reset(state), 0);
		RECORD("a", error_s, INTACT);
		RECORD("b", 0, MISSING);
		assert_int_equal(recover_at(16), 0);
		expect_message("by the clock of b, etcd was at revision 16");
		RECORD("c", 0, MISSING);
		assert_int_equal(recover_at(16), 16);
		expect_message("warning: the clock of a");
		assert_int_equal(RECOVER(0), LAST);
	}
}

static void a_wrong_clock_does_not_win_by_surviving(void **state)
{
	for (int error_s = -5; error_s <= 5; error_s += 5) {
		assert_int_equal(reset(state), 0);
		RECORD("a", error_s, INTACT);
		RECORD("b", 0, INTACT, MISSING, MISSING);
		RECORD("c", 0, INTACT, MISSING, MISSING);
		assert_int_equal(recover_at(22), error_s == 0 ? 22 : 0);
	}
}

/* The clock of a may have jumped after c stopped. */
static void a_node_that_had_stopped_breaks_no_tie(void **)
{
	RECORD("a", 8, INTACT);
	RECORD("b", 0, INTACT);
	RECORD("c", 8, INTACT, MISSING, MISSING);
	assert_int_equal(recover_at(27), 0);
	expect_message("clocks disagree");
}

static void a_clock_may_be_set_back_between_files(void **state)
{
	RECORD("a", 0, INTACT, SLOW, INTACT);
	assert_int_equal(recover_at(25), 25);
	assert_int_equal(recover_at(6), 0);
	expect_message("by the clock of a, etcd was at revision 6");
	RECORD("b", 0, INTACT);
	assert_int_equal(recover_at(6), 6);

	assert_int_equal(reset(state), 0);
	RECORD("a", 0, INTACT, INTACT, SLOW);
	assert_int_equal(recover_at(16), 16);

	assert_int_equal(reset(state), 0);
	RECORD("a", 0, INTACT, FAST, INTACT);
	assert_int_equal(recover_at(6), 6);
	assert_int_equal(recover_at(25), 25);
}

static void an_outage_of_all_daemons_gives_the_last_timely_change(void **state)
{
	record_outage("a", 0, 12);
	record_outage("b", 5, 10);
	record_outage("c", 0, 12);
	assert_int_equal(recover_at(20), 12);
	expect_message("revisions 13 to 31 were recorded late");

	assert_int_equal(reset(state), 0);
	record_outage("a", 0, 10);
	record_outage("b", 0, 12);
	record_outage("c", 0, 10);
	assert_int_equal(recover_at(20), 12);

	/* A slow clock alone adds no change from after the requested time. */
	assert_int_equal(reset(state), 0);
	record_outage("a", 0, 10);
	record_outage("b", -20, 25);
	record_outage("c", 0, 10);
	assert_int_equal(recover_at(20), 10);
}

static void a_fast_clock_hides_no_change_of_the_last_daemon(void **state)
{
	record_outage("a", 0, 12);
	record_outage("b", 5, 10);
	assert_int_equal(recover_at(20), 12);
	record_outage("c", 5, 10);
	assert_int_equal(recover_at(20), 12);
	/* By two of the clocks, revision 12 is from second 17. */
	assert_int_equal(recover_at(16), 10);

	assert_int_equal(reset(state), 0);
	record_outage("a", 0, 10);
	record_outage("b", -20, 25);
	assert_int_equal(recover_at(20), 10);
}

/* Its clock would otherwise seem to have seen revision 10 just before 25. */
static void a_gap_in_a_log_does_not_let_its_slow_clock_win(void **state)
{
	record_outage("a", 0, 10);
	record_outages("b", -20, 23, INTACT, 25);
	assert_int_equal(recover_at(20), 10);

	assert_int_equal(reset(state), 0);
	record_outage("a", 0, 10);
	record_outages("b", -20, 23, SECTION, 25);
	assert_int_equal(recover_at(20), 10);
}

#define TEST(name) cmocka_unit_test_setup(name, reset)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(nodes_fill_each_others_gaps),
		TEST(logs_with_different_data_are_not_joined),
		TEST(an_earlier_state_must_be_requested),
		TEST(damage_is_no_loss_while_another_log_is_unread),
		TEST(a_damaged_log_may_grow_after_the_listing),
		TEST(a_time_follows_the_majority_of_clocks),
		TEST(a_wrong_clock_does_not_win_by_surviving),
		TEST(a_node_that_had_stopped_breaks_no_tie),
		TEST(a_clock_may_be_set_back_between_files),
		TEST(an_outage_of_all_daemons_gives_the_last_timely_change),
		TEST(a_fast_clock_hides_no_change_of_the_last_daemon),
		TEST(a_gap_in_a_log_does_not_let_its_slow_clock_win),
	};

	return cmocka_run_group_tests(tests, setup, tempdir_remove);
}
