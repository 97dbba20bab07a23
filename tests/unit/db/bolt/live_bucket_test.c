/* live_bucket_test.c - tests copies of buckets from files that change. */
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/wait.h>
#include <cmocka.h>

#include "db/bolt/live_bucket.h"
#include "db/bolt/tree.h"
#include "tests/unit/support/dbfile.h"

enum { PAGE = 4096 };

/* Return the number of entries, or -1 if the bucket is unreadable. */
static int count(int fd, const char *name)
{
	AUTO(tree_close) struct tree t = TREE_INIT;
	struct err e = ERR_INIT;
	struct tree_bucket b;
	struct tree_cursor c;
	struct page_item it;
	bool found = true;
	int n = -1;

	if (tree_open(&t, fd, &e) < 0 || tree_bucket(&t, name, &b, &e) < 0 ||
	    tree_first(&c, &t, &b, &e) < 0)
		return -1;
	for (; found; n++)
		if (tree_next(&c, &it, &found, &e) < 0)
			return -1;
	return n;
}

/* Return the copy, or -1 if the file itself is to be read. */
static int copy_of(int fd, const char *name)
{
	struct err e = ERR_INIT;
	const int given = dup(fd);
	int copy = given;

	assert_int_equal(live_bucket_copy(&copy, name, &e), 0);
	if (copy != given)
		return copy;
	(void)close(given);
	return -1;
}

static struct meta meta_of(int fd)
{
	AUTO(tree_close) struct tree t = TREE_INIT;
	struct err e = ERR_INIT;

	assert_int_equal(tree_open(&t, fd, &e), 0);
	return t.meta;
}

static void a_copy_outlives_the_pages(void **)
{
	const int fd = dbfile_load("tree-3.5.30");
	const int members = copy_of(fd, "members"), key = copy_of(fd, "key");

	assert_int_equal(ftruncate(fd, 0), 0);
	assert_int_equal(count(members, "members"), 1);
	assert_int_equal(count(key, "key"), 160);
	assert_int_equal(copy_of(fd, "members"), -1);
	(void)close(members);
	(void)close(key);
	(void)close(fd);
}

static void damage_is_left_to_the_reader(void **)
{
	const int fd = dbfile_load("tree-3.5.30");
	const off_t root = (off_t)meta_of(fd).root * PAGE;

	assert_int_equal(copy_of(fd, "no-such-bucket"), -1);
	assert_int_equal(pwrite(fd, "\xff\xff", 2, root + PAGE_HEADER + 6), 2);
	assert_int_equal(copy_of(fd, "members"), -1);
	(void)close(fd);
}

static void survives_random_damage(void **)
{
	const int fd = dbfile_load("tree-3.5.30");
	const int pages = (int)meta_of(fd).pages;
	unsigned seed = 1;

	for (int round = 0; round < 2000; round++) {
		const off_t at = (off_t)(rand_r(&seed) % pages) * PAGE +
		                 rand_r(&seed) % 64;
		unsigned char old, new = (unsigned char)(rand_r(&seed) >> 8);
		int copy;

		assert_int_equal(pread(fd, &old, 1, at), 1);
		assert_int_equal(pwrite(fd, &new, 1, at), 1);
		copy = copy_of(fd, "key");
		if (copy >= 0) {
			assert_int_equal(count(copy, "key"), count(fd, "key"));
			(void)close(copy);
		}
		assert_int_equal(pwrite(fd, &old, 1, at), 1);
	}
	(void)close(fd);
}

/* Move the root page in each transaction, and overwrite the one that the
 * transaction freed as early as bbolt may. */
static void commit_until_killed(int fd, struct meta m)
{
	const uint64_t spare = m.pages - 2;
	unsigned char root[PAGE], zeros[PAGE] = {}, meta[META_BYTES];

	(void)alarm(60);
	if (pread(fd, root, PAGE, (off_t)m.root * PAGE) != PAGE)
		_exit(1);
	for (;;) {
		const off_t freed = (off_t)m.root * PAGE;

		m.root = spare + ++m.txid % 2;
		(void)memcpy(root, &m.root, sizeof(m.root));
		meta_format(&m, m.txid % 2, meta);
		if (pwrite(fd, root, PAGE, (off_t)m.root * PAGE) != PAGE ||
		    pwrite(fd, meta, META_BYTES, (off_t)(m.txid % 2) * PAGE) !=
		            META_BYTES ||
		    pwrite(fd, zeros, PAGE, freed) != PAGE)
			_exit(1);
		if (m.txid % 50 == 0)
			(void)usleep(2000);
	}
}

static void a_commit_during_the_copy_repeats_it(void **)
{
	const int fd = dbfile_load("tree-3.5.30");
	struct meta m = meta_of(fd);
	int intact = 0, status = 0;
	pid_t writer;

	m.pages += 2;
	assert_int_equal(ftruncate(fd, (off_t)m.pages * PAGE), 0);
	writer = fork();
	assert_true(writer >= 0);
	if (writer == 0)
		commit_until_killed(fd, m);
	for (int i = 0; i < 2000; i++) {
		const int copy = copy_of(fd, "members");

		intact += copy >= 0 && count(copy, "members") == 1;
		if (copy >= 0)
			(void)close(copy);
	}
	assert_int_equal(kill(writer, SIGKILL), 0);
	assert_int_equal(waitpid(writer, &status, 0), writer);
	assert_true(WIFSIGNALED(status));
	assert_int_equal(intact, 2000);
	(void)close(fd);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_copy_outlives_the_pages),
		cmocka_unit_test(damage_is_left_to_the_reader),
		cmocka_unit_test(survives_random_damage),
		cmocka_unit_test(a_commit_during_the_copy_repeats_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
