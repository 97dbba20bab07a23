/* cluster_backups_test.c - snapshot selection across hosts and a bucket. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "backup/store/local_store.h"
#include "cluster/backups/cluster_backups.h"
#include "cluster/backups/host_listing.h"
#include "util/formats/json_edit.h"

/* Two hosts, 0 and 1, and a bucket.  `size` identifies an entry. */
enum { BUCKET = 2 };
#define ONE(at, time, id, text, word) { .store = &stores[at], .taken = (time), \
	.revision = (time), .cluster_id = (id), .name = text, \
	.verdict = VERDICT_##word, .ours = 1, .size = __LINE__ }
#define USE(list) (files = (struct catalog){ \
	list, COUNT(list) })

static struct store stores[3];
static struct catalog files;
static struct backup_set *set;
static unsigned bucket_opened;

static int read_files(struct catalog *out, struct store *s, struct err *e)
{
	out->entries = calloc(files.count + 1, sizeof(*out->entries));
	if (out->entries == NULL)
		return err_nomem(e);
	for (size_t i = 0; i < files.count; i++)
		if (files.entries[i].store == s)
			out->entries[out->count++] = files.entries[i];
	return 0;
}

static int open_bucket(struct store **out, void *, struct err *)
{
	bucket_opened++;
	*out = &stores[BUCKET];
	return 0;
}

static int free_set(void **)
{
	if (set != NULL)
		set->count = 0;         /* the stores are static */
	backup_set_free(set);
	set = NULL;
	return 0;
}

static enum err_kind find(const char *name, const struct catalog_entry **out)
{
	struct err e = ERR_INIT;

	(void)free_set(NULL);
	bucket_opened = 0;
	assert_int_equal(backup_set_new(&set, "the hosts", NULL, &e), 0);
	for (int i = 0; i <= BUCKET; i++) {
		struct backup_set_member *m = backup_set_add(set, "", &e);

		m->read_catalog = read_files;
		m->store = i < BUCKET ? &stores[i] : NULL;
		m->address = i < BUCKET ? "host" : NULL;
		m->open_shared = i < BUCKET ? NULL : open_bucket;
	}
	return backup_set_find(set, name, out, &e) < 0 ? e.kind : ERR_NONE;
}

#define is_found(name, at) do { \
	const struct catalog_entry *found; \
	assert_int_equal(find(name, &found), ERR_NONE); \
	assert_int_equal(found->size, files.entries[at].size); \
} while (0)

static void the_latest_is_the_newest_of_our_cluster(void **)
{
	struct catalog_entry list[] = {
		ONE(0, 10, 7, "a.tar.zst", VERIFIED),
		ONE(1, 20, 7, "b.tar.zst", VERIFIED),
		ONE(2, 20, 7, "b.tar.zst", VERIFIED),
		ONE(0, 30, 7, "c.tar.zst", DAMAGED),
		ONE(2, 40, 9, "theirs.tar.zst", VERIFIED),
		ONE(2, 50, 7, "d.tar.zst.age", VERIFIED),
	};

	USE(list);
	is_found(NULL, 5);
	files.count = 5;
	is_found(NULL, 1);
	is_found("theirs", 4);
	is_found("c", 3);
}

static void the_bucket_is_opened_only_if_a_name_needs_it(void **)
{
	struct catalog_entry list[] = {
		ONE(1, 20, 7, "b.tar.zst", VERIFIED),
		ONE(2, 20, 7, "b.tar.zst", VERIFIED),
	};

	USE(list);
	is_found("b", 0);
	assert_int_equal(bucket_opened, 0);
	list[0].verdict = VERDICT_DAMAGED;
	is_found("b", 1);
}

static void future_date_is_not_the_latest(void **)
{
	struct catalog_entry list[] = {
		ONE(1, 20, 7, "b.tar.zst", VERIFIED),
		ONE(0, INT64_C(1) << 40, 7, "wrong.tar.zst", VERIFIED),
	};

	USE(list);
	list[1].revision = 15;
	is_found(NULL, 0);
	is_found("wrong", 1);
	files = (struct catalog){ list + 1, 1 };
	is_found(NULL, 0);
}

static void running_cluster_is_preferred(void **)
{
	struct catalog_entry list[] = {
		ONE(0, 10, 7, "before.tar.zst", VERIFIED),
		ONE(0, 20, 8, "after.tar.zst", VERIFIED),
		ONE(1, 30, 7, "missed-the-restore.tar.zst", VERIFIED),
		ONE(0, 40, 8, "now.tar.zst", UNPROVEN),
	};
	const struct catalog_entry *out;

	USE(list);
	list[0].timeline = (struct timeline_id){ 5, 1 };
	list[1].timeline = list[3].timeline = (struct timeline_id){ 5, 2 };
	list[2].timeline = (struct timeline_id){ 6, 1 };
	is_found(NULL, 1);
	is_found("before", 0);
	list[1].verdict = VERDICT_UNPROVEN;
	assert_int_equal(find(NULL, &out), ERR_MISSING);
}

/* Hours of data matter more than a consistency check that is minutes away. */
static void pending_check_counts_as_good(void **)
{
	struct catalog_entry list[] = {
		ONE(0, 10, 7, "a.tar.zst", VERIFIED),
		ONE(0, 20, 7, "early.tar.zst", UNPROVEN),
		ONE(1, 30, 7, "member-was-down.tar.zst", UNPROVEN),
	};

	USE(list);
	is_found(NULL, 0);
	list[1].early = true;
	is_found(NULL, 1);
	list[1].verdict = VERDICT_DIVERGED;
	is_found(NULL, 0);
}

static void newest_of_the_same_name_wins(void **)
{
	struct catalog_entry list[] = {
		ONE(0, 10, 7, "a.tar.zst", VERIFIED),
		ONE(1, 10, 7, "a.tar.zst", VERIFIED),
	};

	USE(list);
	is_found("a", 0);
	list[1].revision++;
	is_found("a", 1);
	list[1].verdict = VERDICT_UNPROVEN;
	is_found("a", 0);
}

static void hosts_with_recent_snapshots_are_counted(void **)
{
	struct catalog_entry list[] = {
		ONE(0, 1000, 6, "before-a-restore", VERIFIED),
		ONE(0, 1000, 7, "a", DAMAGED),
		ONE(1, 1000, 7, "b", VERIFIED),
		ONE(0, 1060, 7, "c", VERIFIED),
		ONE(2, 1060, 7, "c", VERIFIED),
	};

	USE(list);
	is_found("a", 1);
	assert_int_equal(cluster_backups_count_current(set, &list[3]), 2);
	list[3].taken = 2000;
	is_found("a", 1);
	assert_int_equal(cluster_backups_count_current(set, &list[3]), 1);
	assert_int_equal(cluster_backups_count_current(set, &list[2]), 2);
	files.count = 3;
	is_found("a", 1);
	assert_int_equal(cluster_backups_count_current(set, &list[2]), 1);
}

static void bucket_alone_must_be_unambiguous(void **)
{
	struct catalog_entry list[] = {
		ONE(2, 10, 7, "a.tar.zst", VERIFIED),
		ONE(2, 20, 7, "b.tar.zst.age", VERIFIED),
		ONE(2, 30, 9, "theirs.tar.zst", VERIFIED),
	};
	const struct catalog_entry *out;

	USE(list);
	assert_int_equal(find(NULL, &out), ERR_REFUSED);
	is_found("b", 1);
	files.count = 2;
	is_found(NULL, 1);
	files.count = 0;
	assert_int_equal(find(NULL, &out), ERR_MISSING);
}

static void a_listing_has_whole_entries_and_is_checked(void **)
{
	static const char dir[] = "tests/data/released/6c1e28a/restored";
	static const char *const bad[] = { "kind", "verdict", "origin" };
	struct buf text = BUF_INIT(HOST_LISTING_MAX);
	struct err e = ERR_INIT;
	struct store *s;
	struct json *j;

	assert_int_equal(local_store_open(&s, dir, &e), 0);
	assert_int_equal(catalog_read(&files, s, &e), 0);
	assert_int_equal(host_listing_print(dir, &text, &e), 0);
	assert_int_equal(json_parse_buf(&j, &text, &e), 0);
	for (size_t i = 0; i < files.count; i++) {
		struct json *f = json_edit_item(json_edit_find(j, "files"), i);
		struct catalog_entry en;

		(void)memset(&en, 0, sizeof(en));
		en.store = s;
		assert_int_equal(host_listing_entry(f, &en, &e), 0);
		assert_memory_equal(&en, &files.entries[i],
		                    offsetof(struct catalog_entry, note));
		assert_int_equal(json_edit_set_text(f, bad[i % 3], "f", &e), 0);
		assert_int_equal(host_listing_entry(f, &en, &e), -1);
	}
	json_free(j);
	buf_close(&text);
	catalog_clear(&files);
	store_close(s);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_latest_is_the_newest_of_our_cluster),
		cmocka_unit_test(the_bucket_is_opened_only_if_a_name_needs_it),
		cmocka_unit_test(future_date_is_not_the_latest),
		cmocka_unit_test(running_cluster_is_preferred),
		cmocka_unit_test(pending_check_counts_as_good),
		cmocka_unit_test(newest_of_the_same_name_wins),
		cmocka_unit_test(hosts_with_recent_snapshots_are_counted),
		cmocka_unit_test(bucket_alone_must_be_unambiguous),
		cmocka_unit_test(a_listing_has_whole_entries_and_is_checked),
	};

	return cmocka_run_group_tests(tests, NULL, free_set);
}
