/* raft_roles_test.c - tests which members the Raft files show as removed. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "db/raft/raft_roles.h"

enum { SURVIVOR = 1, PEER = 2 };

/* raftpb.ConfChange with a type and a member. */
static const unsigned char add_peer[] = { 0x10, 0, 0x18, PEER };
static const unsigned char remove_peer[] = { 0x10, 1, 0x18, PEER };

/* Ask about the entry `index`.  The log has the entries from `first` to 12, of
 * which 11 is `change` unless that is NULL. */
static bool is_removed(const struct raft_roles *r, uint64_t first,
                       const unsigned char *change, uint64_t id,
                       uint64_t index)
{
	struct raft_log_entry entries[12] = { { 0 } };
	struct raft_log log = { .entries = entries, .last_index = 12 };

	for (uint64_t i = first; i <= log.last_index; i++) {
		struct raft_log_entry *entry = &entries[log.count++];

		entry->index = i;
		if (i != 11 || change == NULL)
			continue;
		entry->request = change;
		entry->change_len = sizeof(add_peer);
		entry->changes_members = true;
	}
	return raft_roles_is_removed(r, &log, id, index);
}

static void test_a_removal_in_the_wal_counts_from_its_index(void **)
{
	const struct raft_roles r = { .snapshot = {
		.index = 8, .voters = { SURVIVOR, PEER }, .n_voters = 2,
	} };

	assert_true(is_removed(&r, 9, remove_peer, PEER, 11));
	assert_false(is_removed(&r, 9, remove_peer, PEER, 10));
	assert_false(is_removed(&r, 9, remove_peer, SURVIVOR, 12));
	assert_false(is_removed(&r, 9, NULL, PEER, 12));
}

static void test_a_snapshot_shows_a_purged_removal(void **)
{
	const struct raft_roles r = { .snapshot = {
		.index = 8, .voters = { SURVIVOR }, .n_voters = 1,
	} };

	assert_true(is_removed(&r, 9, NULL, PEER, 12));
	assert_false(is_removed(&r, 9, NULL, SURVIVOR, 12));
	/* The member has joined since, or may have joined in a gap. */
	assert_false(is_removed(&r, 9, add_peer, PEER, 12));
	assert_false(is_removed(&r, 10, NULL, PEER, 12));
	/* It may have left only after the entry in question. */
	assert_false(is_removed(&r, 1, NULL, PEER, 7));
}

static void test_nothing_is_removed_without_evidence(void **)
{
	const struct raft_roles none = { .snapshot = { .index = 0 } };

	assert_false(is_removed(&none, 1, NULL, PEER, 12));
}

static void test_voters_are_counted_only_without_later_changes(void **)
{
	struct raft_roles r = { .snapshot = { .index = 8, .n_voters = 1 } };
	struct raft_log_entry entries[] = { { .index = 9 }, { .index = 10 } };
	const struct raft_log log = {
		.entries = entries, .count = 2, .last_index = 10,
	};

	assert_int_equal(raft_roles_count(&r, &log), 1);
	r.snapshot.index = 7;
	assert_int_equal(raft_roles_count(&r, &log), 0);
	r.snapshot.index = 8;
	entries[1].changes_members = true;
	assert_int_equal(raft_roles_count(&r, &log), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			test_a_removal_in_the_wal_counts_from_its_index),
		cmocka_unit_test(test_a_snapshot_shows_a_purged_removal),
		cmocka_unit_test(test_nothing_is_removed_without_evidence),
		cmocka_unit_test(
			test_voters_are_counted_only_without_later_changes),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
