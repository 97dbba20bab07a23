/* request_test.c - tests whether Raft requests change data. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "db/mvcc/request.h"
#include "tests/unit/support/dbfile.h"
#include "util/formats/protobuf.h"

/* The sample has the keys a, foo (bar2, revision 3), leased, t1 and t2. */
static struct tree tree = TREE_INIT;
static struct keyspace keys = KEYSPACE_INIT;

static int open_sample(void **)
{
	const struct keyspace_options newest = { .revision = 0 };
	struct err e = ERR_INIT;

	if (tree_open(&tree, dbfile_load("snap-3.5.30"), &e) < 0)
		return -1;
	return keyspace_open(&keys, &tree, &newest, &e);
}

static int close_sample(void **)
{
	int fd = tree.fd;

	keyspace_close(&keys);
	tree_close(&tree);
	return close(fd);
}

/* A request whose field `number` is the given message. */
static bool changes(unsigned number, const void *message, size_t len)
{
	struct buf b = BUF_INIT(BUF_MAX_LINE);
	bool yes;

	protobuf_put_u64(&b, 1, 42);
	protobuf_put_bytes(&b, number, message, len);
	yes = request_changes_data(b.data, b.len, &keys);
	/* Without a view, the answer must never be less cautious. */
	assert_true(!yes || request_changes_data(b.data, b.len, NULL));
	buf_close(&b);
	return yes;
}
#define CHANGES(number, bytes) changes(number, bytes, sizeof(bytes) - 1)

enum { PUT = 4, DELETE = 5, TXN = 6, COMPACT = 7, GRANT = 8, REVOKE = 9 };

static void simple_requests(void **)
{
	assert_true(CHANGES(PUT, "\12\1k"));
	assert_true(CHANGES(1100, "\12\4root"));        /* add a user */
	assert_false(CHANGES(1102, "\12\4root"));       /* read one */
	assert_false(CHANGES(COMPACT, "\10\5"));
	assert_false(CHANGES(GRANT, "\10\5"));
	assert_false(request_changes_data("", 0, &keys));
	assert_true(request_changes_data("\42\77", 2, &keys));  /* truncated */
	/* A v2 request has its value where a v3 request has the put. */
	assert_false(request_changes_data("\10\1\22\3PUT\42\1v", 10, &keys));
}

static void deletions_count_when_they_match(void **)
{
	assert_true(CHANGES(DELETE, "\12\3foo"));
	assert_false(CHANGES(DELETE, "\12\2fo"));
	assert_true(CHANGES(DELETE, "\12\1f\22\1g"));
	assert_false(CHANGES(DELETE, "\12\1b\22\3foo"));
	assert_true(CHANGES(DELETE, "\12\1t\22\1\0"));
	assert_false(CHANGES(DELETE, "\12\1u\22\1\0"));
}

static void revocations_count_when_keys_use_the_lease(void **)
{
	struct buf b = BUF_INIT(BUF_MAX_LINE);
	struct record leased;

	keyspace_get(&keys, keyspace_find(&keys, "leased", 6), &leased);
	protobuf_put_u64(&b, 1, (uint64_t)leased.lease);
	assert_true(changes(REVOKE, b.data, b.len));
	assert_false(CHANGES(REVOKE, "\10\5"));
	buf_close(&b);
}

#define IF_MOD_OF_FOO(result, revision) \
	"\12\13\10" result "\20\2\32\3foo\60" revision
#define IF_VALUE(key, value) "\12\15\20\3\32\3" key "\72\4" value
#define THEN_PUT "\22\5\22\3\12\1k"
#define ELSE_PUT "\32\5\22\3\12\1k"
#define ELSE_GET "\32\5\12\3\12\1k"

static void transactions_count_by_the_branch_they_take(void **)
{
	assert_true(CHANGES(TXN, IF_MOD_OF_FOO("\0", "\3") THEN_PUT ELSE_GET));
	assert_false(CHANGES(TXN, IF_MOD_OF_FOO("\0", "\2") THEN_PUT ELSE_GET));
	assert_true(CHANGES(TXN, IF_MOD_OF_FOO("\0", "\2") ELSE_PUT));
	assert_true(CHANGES(TXN, IF_MOD_OF_FOO("\1", "\2") THEN_PUT));
	assert_false(CHANGES(TXN, IF_MOD_OF_FOO("\2", "\2") THEN_PUT));
	assert_false(CHANGES(TXN, IF_MOD_OF_FOO("\3", "\3") THEN_PUT));
	assert_true(CHANGES(TXN, IF_VALUE("foo", "bar2") THEN_PUT));
	assert_false(CHANGES(TXN, IF_VALUE("foo", "bar1") THEN_PUT));
	assert_false(CHANGES(TXN, IF_VALUE("nil", "bar2") THEN_PUT));
	/* Kubernetes creates an object if its mod_revision is 0. */
	assert_true(CHANGES(TXN, "\12\11\20\2\32\3new\60\0" THEN_PUT));
	/* A nested transaction, and a comparison over a range. */
	assert_true(CHANGES(TXN, "\22\11\42\7" THEN_PUT));
	assert_true(CHANGES(TXN, "\12\7\32\1a\202\4\1b" THEN_PUT));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(simple_requests),
		cmocka_unit_test(deletions_count_when_they_match),
		cmocka_unit_test(revocations_count_when_keys_use_the_lease),
		cmocka_unit_test(transactions_count_by_the_branch_they_take),
	};

	return cmocka_run_group_tests(tests, open_sample, close_sample);
}
