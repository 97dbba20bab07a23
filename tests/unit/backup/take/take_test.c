/* take_test.c - a snapshot is kept only if it is intact, and is verified only
 * if the members confirm it.  The calls to etcd are replaced; see tests.mk. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "backup/take/take.h"
#include "db/etcd/etcd_cluster.h"
#include "db/etcd/etcd_kv.h"
#include "db/etcd/etcd_maintenance.h"
#include "tests/unit/support/tempdir.h"
#include "util/base/digest.h"

#define FAKE(type, name, ...) \
	type __wrap_##name(__VA_ARGS__); \
	type __wrap_##name(__VA_ARGS__)

/* Nothing is sent to these. The port is the member's ID. */
#define URL "http://127.0.0.1:"
#define ALL URL "1," URL "2," URL "3"

enum { MEMBERS = 3, CLUSTER = 7, REVISION = 8 };

struct database {
	unsigned char data[256 << 10];
	size_t size;                    /* without the digest */
};

/* `good` is at REVISION. `other` has another history, up to revision 17, and
 * `compacted` is that history after a compaction at 16. */
static struct database good, other, compacted, damaged;
static uint32_t good_hash;

static struct member {
	struct etcd_maintenance_status status;
	const struct database *database;
	uint32_t hash;
	bool hash_times_out, sends_wrong_digest;
	unsigned hashes;                /* the requests that it has received */
} members[MEMBERS];

static int64_t quorum_revision;         /* -1: no quorum */
static struct take_options options;
static struct take_result result = TAKE_RESULT_INIT;
static uint64_t confirmed_revision;

/* ---- the fake etcd ---- */

static struct member *member_at(const struct etcd_client *c, size_t endpoint)
{
	return &members[strrchr(etcd_client_url(c, endpoint), ':')[1] - '1'];
}

FAKE(int, etcd_maintenance_status, struct etcd_client *c, size_t endpoint,
     struct etcd_maintenance_status *out, struct err *e)
{
	(void)e;
	*out = member_at(c, endpoint)->status;
	return 0;
}

FAKE(void, etcd_maintenance_status_all, struct etcd_client *c,
     struct etcd_maintenance_status_result *results)
{
	for (size_t i = 0; i < etcd_client_count(c); i++)
		results[i] = (struct etcd_maintenance_status_result){
			.status = member_at(c, i)->status,
		};
}

FAKE(int, etcd_maintenance_hash, struct etcd_client *c, size_t endpoint,
     int64_t revision, struct etcd_maintenance_hash *out, struct err *e)
{
	struct member *m = member_at(c, endpoint);

	assert_int_equal(revision, REVISION);
	m->hashes++;
	*out = (struct etcd_maintenance_hash){
		.revision = m->status.revision, .compact_revision = -1,
		.hash = m->hash,
	};
	return m->hash_times_out ? err_set(e, ERR_REMOTE, "timed out") : 0;
}

FAKE(int, etcd_maintenance_snapshot, struct etcd_client *c, size_t endpoint,
     const struct snapshot_stream_sink *sink,
     struct etcd_maintenance_snapshot *out, struct err *e)
{
	const struct member *m = member_at(c, endpoint);
	const struct database *d = m->database;

	*out = (struct etcd_maintenance_snapshot){ .size = d->size };
	assert_int_equal(digest_of(d->data, d->size, out->digest, e), 0);
	out->digest[DIGEST_LEN - 1] ^= m->sends_wrong_digest;
	return sink->size(sink->arg, d->size, e) < 0 ? -1
	       : sink->data(sink->arg, d->data, d->size, e);
}

FAKE(int, etcd_kv_revision, struct etcd_client *c, size_t endpoint,
     int64_t *out, struct err *e)
{
	(void)c;
	(void)endpoint;
	if (quorum_revision < 0)
		return err_set(e, ERR_REMOTE, "no leader");
	*out = quorum_revision;
	return 0;
}

FAKE(int, etcd_cluster_list, struct etcd_client *c, size_t endpoint,
     bool linearizable, struct etcd_cluster *out, struct err *e)
{
	(void)c;
	(void)endpoint;
	(void)e;
	assert_int_equal(linearizable, !options.without_leader);
	*out = (struct etcd_cluster){
		.cluster_id = CLUSTER, .count = MEMBERS,
		.members = calloc(MEMBERS, sizeof(*out->members)),
	};
	assert_non_null(out->members);
	for (int i = 0; i < MEMBERS; i++) {
		char **urls = calloc(2, sizeof(*urls));

		assert_non_null(urls);
		assert_true(asprintf(urls, URL "%d", i + 1) > 0);
		out->members[i] = (struct etcd_cluster_member){
			.id = (uint64_t)i + 1, .name = strdup("m"),
			.peer_urls = calloc(1, sizeof(*urls)),
			.client_urls = urls,
		};
	}
	return 0;
}

/* ---- helpers ---- */

static void take(void)
{
	struct err e = ERR_INIT;

	take_clear(&result);
	result = (struct take_result)TAKE_RESULT_INIT;
	if (take_snapshot(&options, &result, &e) < 0)
		fail_msg("%s", e.text);
}

static void expect_verdict(enum verdict verdict)
{
	take();
	assert_int_equal(result.manifest.verdict, verdict);
}

static void expect_failure(enum err_kind kind, const char *text)
{
	struct take_result failed = TAKE_RESULT_INIT;
	struct err e = ERR_INIT;

	assert_int_equal(take_snapshot(&options, &failed, &e), -1);
	take_clear(&failed);
	if (e.kind != kind || strstr(ERR_TEXT(&e), text) == NULL)
		fail_msg("error %d: %s", e.kind, e.text);
}

static void expect_reason(int member, const char *text)
{
	const char *reason = result.manifest.members[member].reason;

	if (reason == NULL || strstr(reason, text) == NULL)
		fail_msg("the reason is '%s'", reason != NULL ? reason : "");
}

static int stamp(void *, const struct take_facts *f, struct manifest *,
                 struct err *)
{
	confirmed_revision = f->confirmed_revision;
	return 0;
}

static int reset(void **)
{
	for (int i = 0; i < MEMBERS; i++)
		members[i] = (struct member){
			.status = {
				.cluster_id = CLUSTER, .leader_id = 3,
				.member_id = (uint64_t)i + 1,
				.revision = REVISION, .raft_applied = 20,
				.db_size = good.size, .version = "3.5.30",
			},
			.database = &good, .hash = good_hash,
		};
	quorum_revision = REVISION;
	options = (struct take_options){
		.etcd = { .endpoints = URL "1" }, .dir = tempdir, .node = "n",
		.level = 1, .one_thread = true, .stamp = stamp,
	};
	return 0;
}

static void load(struct database *d, const char *name)
{
	char command[128];
	FILE *f;

	(void)snprintf(command, sizeof(command),
	               "zcat tests/data/etcd/%s.db.gz", name);
	f = popen(command, "r");
	assert_non_null(f);
	d->size = fread(d->data, 1, sizeof(d->data), f) - DIGEST_LEN;
	assert_int_equal(pclose(f), 0);
}

static int setup(void **state)
{
	if (tempdir_make(state) < 0)
		return -1;
	load(&good, "snap-3.5.30");
	load(&other, "hk-3.5.30-0");
	load(&compacted, "hk-3.5.30-1");
	damaged = good;
	/* Change the number in the header of each page after the meta pages. */
	for (size_t at = 2 * 4096; at < damaged.size; at += 4096)
		damaged.data[at] ^= 0x80;
	(void)reset(state);
	take();
	good_hash = result.manifest.hash;
	return 0;
}

static int teardown(void **state)
{
	take_clear(&result);
	return tempdir_remove(state);
}

/* ---- the received data ---- */

static void refuses_a_damaged_stream_or_database(void **)
{
	members[0].sends_wrong_digest = true;
	expect_failure(ERR_CORRUPT, "does not match the SHA-256");
	members[0].sends_wrong_digest = false;
	members[0].database = &damaged;
	expect_failure(ERR_CORRUPT, "is damaged");
}

static void never_replaces_a_snapshot(void **)
{
	char first[sizeof(result.file)];

	take();
	(void)strcpy(first, result.file);
	take();
	assert_string_not_equal(result.file, first);
	options.name = "mine";
	take();
	expect_failure(ERR_REFUSED, "mine.tar.zst' already exists");
}

static void leaves_the_reserve_free(void **)
{
	options.space.bytes = UINT64_C(1) << 60;
	expect_failure(ERR_REFUSED, "not enough space");
}

/* ---- the cluster and its revision ---- */

static void refuses_another_cluster_unless_allowed(void **)
{
	options.previous = (struct take_previous){ CLUSTER + 1, 100, 0, 0 };
	expect_failure(ERR_REFUSED, "cluster");
	options.allow_lower_revision = true;
	expect_failure(ERR_REFUSED, "cluster");
	options.allow_lower_revision = false;
	options.new_cluster = true;
	take();
	options.new_cluster = false;
	options.follow_cluster = true;
	take();
	assert_non_null(strstr(result.manifest.warnings[0], "after a restore"));
}

static void refuses_a_lower_revision_unless_allowed(void **)
{
	options.previous = (struct take_previous){ CLUSTER, REVISION, 0, 0 };
	take();
	assert_int_equal(result.manifest.warning_count, 0);
	options.previous.revision++;
	expect_failure(ERR_REFUSED, "a quorum confirms that etcd was restored");
	options.allow_lower_revision = true;
	take();
	assert_non_null(strstr(result.manifest.warnings[0], "or lost data"));
}

static void only_a_quorum_confirms_a_restore(void **)
{
	options.previous =
		(struct take_previous){ CLUSTER, REVISION + 1, 0, 0 };
	options.follow_cluster = true;
	take();
	/* The member is merely behind, so its database is outdated. */
	quorum_revision = REVISION + 1;
	expect_failure(ERR_REFUSED, "the snapshot is at revision 8, below");
	quorum_revision = -1;
	expect_failure(ERR_REMOTE, "no quorum is available to confirm it");
	options.without_leader = true;
	expect_failure(ERR_REFUSED, "the cluster's revision is unknown");
}

static void a_lagging_member_starts_no_timeline(void **)
{
	options.timeline_revision = REVISION + 1;
	quorum_revision = REVISION + 2;
	take();
	assert_int_equal(confirmed_revision, REVISION + 2);
	quorum_revision = -1;
	take();
	assert_int_equal(confirmed_revision, 0);
	options.timeline_revision = REVISION;
	take();
	assert_int_equal(confirmed_revision, REVISION);
}

static void refuses_an_unhealthy_source(void **)
{
	members[0].status.corrupt = true;
	expect_failure(ERR_REFUSED, "CORRUPT");
	members[0].status.corrupt = false;
	members[0].status.no_leader = true;
	expect_failure(ERR_REFUSED, "leader");
}

/* ---- comparing the members ---- */

static void the_verdict_follows_the_members(void **)
{
	expect_verdict(VERDICT_VERIFIED);
	assert_false(result.pending);
	members[1].hash++;
	expect_verdict(VERDICT_VERIFIED);
	expect_reason(1, "differs");
	members[2].hash++;
	expect_verdict(VERDICT_DIVERGED);
}

static void leaves_a_source_that_is_outvoted(void **)
{
	options.etcd.endpoints = ALL;
	members[0].status.raft_applied++;
	members[1].hash++;
	take();
	assert_int_equal(result.manifest.member_id, 1);
	members[2].hash++;
	take();
	assert_int_not_equal(result.manifest.member_id, 1);
}

static void a_timeout_spares_the_other_members(void **)
{
	members[1].hash_times_out = true;
	expect_verdict(VERDICT_UNPROVEN);
	assert_true(result.pending);
	expect_reason(2, "another member timed out");
	assert_int_equal(members[1].hashes + members[2].hashes, 1);
}

static void downloads_a_member_that_is_too_large_to_hash(void **)
{
	members[1].status.db_size = members[2].status.db_size = UINT32_MAX;
	expect_verdict(VERDICT_UNPROVEN);
	options.full_compare = true;
	expect_verdict(VERDICT_VERIFIED);
	assert_int_equal(members[1].hashes, 0);

	members[1].database = &damaged;
	members[2].sends_wrong_digest = true;
	expect_verdict(VERDICT_UNPROVEN);
	expect_reason(1, "the member's database");
	expect_reason(2, "does not match the SHA-256");

	members[2].sends_wrong_digest = false;
	members[1].database = &other;
	members[2].database = &compacted;
	expect_verdict(VERDICT_DIVERGED);
	expect_reason(2, "has compacted the snapshot's revision");

	members[0].database = &other;
	members[2].database = &good;
	expect_verdict(VERDICT_UNPROVEN);
	expect_reason(2, "is lagging behind");
}

#define TEST(name) cmocka_unit_test_setup(name, reset)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(refuses_a_damaged_stream_or_database),
		TEST(never_replaces_a_snapshot),
		TEST(leaves_the_reserve_free),
		TEST(refuses_another_cluster_unless_allowed),
		TEST(refuses_a_lower_revision_unless_allowed),
		TEST(only_a_quorum_confirms_a_restore),
		TEST(a_lagging_member_starts_no_timeline),
		TEST(refuses_an_unhealthy_source),
		TEST(the_verdict_follows_the_members),
		TEST(leaves_a_source_that_is_outvoted),
		TEST(a_timeout_spares_the_other_members),
		TEST(downloads_a_member_that_is_too_large_to_hash),
	};

	return cmocka_run_group_tests(tests, setup, teardown);
}
