/* data_dir_test.c - a data directory or an export has the data that was asked
 * for, and is not created from a damaged or ambiguous source. */
#include <fcntl.h>
#include <limits.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <time.h>
#include <unistd.h>

#include <cmocka.h>

#include "backup/archive/archive_out.h"
#include "backup/datadir/data_dir.h"
#include "backup/datadir/database_open.h"
#include "backup/datadir/revision_bump.h"
#include "backup/datadir/snapshot_export.h"
#include "backup/source/locator.h"
#include "backup/verify/verify.h"
#include "tests/unit/support/dbfile.h"
#include "tests/unit/support/tempdir.h"
#include "util/files/file.h"

#define ONE "a=http://a:2380"
#define THREE ONE ",b=http://b:2380,c=http://c:2380"

/* In changes/: a snapshot at revision 1, and a change log up to revision 32. */
#define BASE "20261226T155256Z-m1-r000000000001.tar.zst"

enum { REVISION = 8 };                  /* of good.db */

static char source_dir[PATH_MAX];
static char messages[8192];             /* of the last operation */
static struct err e;

/* The arguments and results of make() and export(). */
static struct data_dir_options options;
static struct data_dir_report made;
static struct snapshot_export_options export_options;
static bool accepts_loss;
static struct snapshot_export_report exported;

/* ---- helpers ---- */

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

static void shell(const char *command)
{
	assert_int_equal(system(command), 0);
}

static void finish(int rc, struct buf *warnings, const char *result)
{
	note(warnings->len > 0 ? warnings->data : "");
	buf_close(warnings);
	if (rc < 0)
		note(ERR_TEXT(&e));
	else
		e.kind = ERR_NONE;
	assert_int_equal(access(result, F_OK), rc);
}

static void expect(enum err_kind kind, const char *text)
{
	if (e.kind != kind)
		fail_msg("the result is %d, not %d: %s", e.kind, kind,
		         messages);
	expect_message(text);
}

/* The reference is valid until the next call. */
static const struct backup_ref *find(const char *text)
{
	static struct locator l = {
		.is_implicit = true, .legacy = true, .notice = note,
	};
	static struct backup_ref ref;

	locator_close(&l);
	l.accepts_loss = accepts_loss;
	if (locator_find(&l, text, &ref, &e) < 0)
		ref = BACKUP_REF_FILE(text, text);
	return &ref;
}

static void make(const char *file, enum err_kind kind, const char *text)
{
	shell("rm -rf data");
	messages[0] = '\0';
	options.backup = *find(file);
	made = (struct data_dir_report)DATA_DIR_REPORT_INIT;
	finish(data_dir_make(&options, &made, &e), &made.warnings,
	       "data/member");
	expect(kind, text);
}

static void export(const char *file, enum err_kind kind, const char *text)
{
	(void)unlink("out.db");
	messages[0] = '\0';
	export_options.backup = *find(file);
	exported = (struct snapshot_export_report)SNAPSHOT_EXPORT_REPORT_INIT;
	finish(snapshot_export_write(&export_options, &exported, &e),
	       &exported.warnings, "out.db");
	expect(kind, text);
}

static void pack(const char *database, const char *name)
{
	struct atomic_file file = ATOMIC_FILE_INIT;
	struct buf data = BUF_INIT(BUF_MAX_RPC);
	struct tar_entry entry = { .role = TAR_ENTRY_DATABASE, .mode = 0600 };
	struct snapshot_writer *w = NULL;

	assert_int_equal(file_read(database, &data, &e), 0);
	entry.size = data.len;
	assert_int_equal(atomic_file_open(&file, ".", name, 0600, &e), 0);
	assert_int_equal(archive_out_new(&w, &file, 1, 0, &e), 0);
	assert_int_equal(snapshot_writer_begin(w, &entry, &e), 0);
	assert_int_equal(snapshot_writer_write(w, data.data, data.len, &e), 0);
	assert_int_equal(snapshot_writer_end(w, &e), 0);
	assert_int_equal(snapshot_writer_finish(w, "{}", 2, &e), 0);
	assert_int_equal(atomic_file_publish(&file, &e), 0);
	snapshot_writer_free(w);
	atomic_file_close(&file);
	buf_close(&data);
}

static int setup(void **state)
{
	if (getcwd(source_dir, sizeof(source_dir)) == NULL ||
	    tempdir_make(state) < 0 || setenv("TMPDIR", tempdir, 1) < 0)
		return -1;
	shell("cd tests/data && cp -r released/6c1e28a/changes "
	      "released/6c1e28a/restored etcd/*.db.gz \"$TMPDIR\"");
	if (chdir(tempdir) < 0)
		return -1;
	shell("gunzip *.gz && "
	      "mv snap-3.5.30.db good.db && head -c -32 good.db >bare.db && "
	      "{ cat bare.db && head -c 32 /dev/zero; } >digest.db && "
	      "{ head -c 8192 bare.db && tail -c +8193 bare.db | "
	      "tr '\\2' '\\7'; } >pages.db");
	pack("good.db", "good.tar.zst");
	pack("digest.db", "digest.tar.zst");
	return 0;
}

static int teardown(void **state)
{
	return chdir(source_dir) < 0 ? -1 : tempdir_remove(state);
}

static int reset(void **)
{
	options = (struct data_dir_options){
		.notice = note, .data_dir = "data", .name = "a", .token = "t",
		.initial_cluster = ONE, .peer_urls = "http://a:2380",
		.quota_bytes = UINT64_MAX,
	};
	export_options = (struct snapshot_export_options){
		.notice = note, .output = "out.db",
	};
	accepts_loss = false;
	return 0;
}

/* ---- damaged sources ---- */

static void every_way_of_copying_checks_the_digest(void **)
{
	static const char *const files[][2] = {
		{ "good.db", "digest.db" },
		{ "good.tar.zst", "digest.tar.zst" },
	};

	for (int i = 0; i < 4; i++) {
		options.compact = export_options.compact = i / 2;
		make(files[i % 2][0], ERR_NONE, "");
		assert_int_equal(made.revision, REVISION);
		make(files[i % 2][1], ERR_CORRUPT, "digest mismatch");
		export(files[i % 2][1], ERR_CORRUPT, "digest mismatch");
	}
}

static struct db_check_summary summary_of(const char *file)
{
	struct db_check_summary sum;
	int fd = open(file, O_RDONLY | O_CLOEXEC);

	assert_string_equal(dbfile_check(fd, &sum), "");
	(void)close(fd);
	return sum;
}

static void a_known_status_hash_replaces_the_digest(void **)
{
	options.status_hash = summary_of("bare.db").status_hash;
	make("digest.tar.zst", ERR_NONE, "");
	options.status_hash++;
	make("good.tar.zst", ERR_CORRUPT, "status hash");
	make("good.db", ERR_CORRUPT, "status hash");
}

static void damaged_pages_are_found_without_a_digest(void **)
{
	options.skip_hash_check = true;
	make("pages.db", ERR_CORRUPT, "page");
	options.compact = true;
	make("pages.db", ERR_CORRUPT, "page");
}

static void a_missing_digest_must_be_accepted(void **)
{
	make("bare.db", ERR_REFUSED, "has no trailing digest");
	export("bare.db", ERR_REFUSED, "has no trailing digest");
	options.skip_hash_check = true;
	make("bare.db", ERR_NONE, "the database has no digest");
}

static void the_end_of_an_archive_must_be_intact(void **)
{
	shell("head -c -3 good.tar.zst >cut.tar.zst");
	make("cut.tar.zst", ERR_CORRUPT, "cut.tar.zst");
}

static void refuses_the_database_of_a_running_etcd(void **)
{
	int fd = open("good.db", O_RDONLY | O_CLOEXEC);

	assert_int_equal(flock(fd, LOCK_EX), 0);
	make("good.db", ERR_BUSY, "is in use by another process");
	(void)close(fd);
}

static void a_members_database_must_be_complete(void **)
{
	make("good.db", ERR_NONE, "");
	shell("mv data own");
	options.skip_hash_check = true;
	make("own/member/snap/db", ERR_NONE, "every write that is in its WAL");

	/* The database has applied index 1. */
	shell(": >own/member/snap/0000000000000001-0000000000000002.snap");
	make("own/member/snap/db", ERR_CORRUPT, "behind the member's Raft");
	accepts_loss = true;
	make("own/member/snap/db", ERR_NONE, "accepted loss: the database is");

	accepts_loss = false;
	shell("cd own/member && rm snap/*2.snap wal/*.wal && "
	      "mkdir wal/0000000000000000-0000000000000000.wal");
	make("own/member/snap/db", ERR_CORRUPT, "may lack writes");
}

/* Read a database, and run a command before the result is judged. */
static void query(const char *file, const char *command, enum err_kind kind,
                  const char *text)
{
	struct database d = DATABASE_INIT;
	int rc = database_open_tree(&d, find(file), note, &e);

	messages[0] = '\0';
	shell(command);
	if (rc == 0 && database_done(&d, &e) == 0)
		e.kind = ERR_NONE;
	else
		note(ERR_TEXT(&e));
	database_close(&d);
	expect(kind, text);
}

static void a_query_checks_its_database(void **)
{
	query("good.db", "true", ERR_NONE, "");
	query("digest.db", "true", ERR_CORRUPT, "digest mismatch");
	query("digest.tar.zst", "true", ERR_CORRUPT, "digest mismatch");
	shell("cp good.db moving.db && touch -d @1.5 moving.db");
	query("moving.db", "touch -d @1.6 moving.db", ERR_REFUSED, "modified");
	query("moving.db", "touch -d @2.6 moving.db", ERR_REFUSED, "modified");
}

/* ---- the new cluster ---- */

static uint64_t cluster_id_of(const char *file)
{
	make(file, ERR_NONE, "");
	return made.cluster_id;
}

static void members_with_different_data_reject_each_other(void **)
{
	uint64_t id;

	assert_int_equal(cluster_id_of("good.db"), cluster_id_of("au.db"));
	options.initial_cluster = ONE ",b=http://b:2380";
	id = cluster_id_of("good.db");
	assert_int_not_equal(cluster_id_of("au.db"), id);
	options.compact = true;
	assert_int_equal(cluster_id_of("good.tar.zst"), id);
	options.bump_revision = options.mark_compacted = true;
	assert_int_not_equal(cluster_id_of("good.db"), id);

	options.bump_revision = options.mark_compacted = false;
	id = cluster_id_of("al.db");
	options.clear_alarms = true;
	assert_int_not_equal(cluster_id_of("al.db"), id);
}

static void a_bump_must_be_marked_as_compacted(void **)
{
	options.mark_compacted = true;
	make("good.db", ERR_USAGE, "must be used together");
	options.bump_revision = 100;
	options.mark_compacted = false;
	make("good.db", ERR_USAGE, "must be used together");
	options.mark_compacted = true;
	make("good.db", ERR_NONE, "");
	assert_int_equal(made.revision, REVISION + 100);
	assert_int_equal(made.compact_revision, REVISION + 100);

	/* The export reads its hash from the file that it has written. */
	export_options.bump_revision = 100;
	export("good.db", ERR_NONE, "");
	assert_int_equal(exported.revision, made.revision);
	assert_int_equal(exported.hash_kv, made.hash_kv);
}

static void members_get_the_same_safe_revision(void **)
{
	static const char *const invalid[] = { "", "10m", "-1", "1000000000" };
	const uint64_t day = UINT64_C(8640000000);
	uint64_t cluster_id;

	options.initial_cluster = THREE;
	options.token = "t";
	options.safe_revision = "now";
	make("good.db", ERR_USAGE, "a different revision");
	for (size_t i = 0; i < COUNT(invalid); i++) {
		options.safe_revision = invalid[i];
		make("good.db", ERR_USAGE, "must be 'now' or");
	}
	options.safe_revision = "99999999999999999999999";
	make("good.db", ERR_USAGE, "in the future");

	options.safe_revision = export_options.safe_revision = "1577923200";
	make("good.db", ERR_NONE, "may be lower");
	assert_int_equal(made.revision, day);
	assert_int_equal(made.compact_revision, day);
	cluster_id = made.cluster_id;
	export("good.db", ERR_NONE, "may be lower");
	assert_int_equal(exported.revision, day);
	assert_int_equal(exported.hash_kv, made.hash_kv);

	options.name = "b";
	options.peer_urls = "http://b:2380";
	options.compact = true;
	make("good.db", ERR_NONE, "");
	assert_int_equal(made.cluster_id, cluster_id);
	options.safe_revision = "1577923201";
	make("good.db", ERR_NONE, "");
	assert_int_not_equal(made.cluster_id, cluster_id);
	options.bump_revision = 1;
	make("good.db", ERR_USAGE, "cannot be combined");
}

static void a_falling_revision_causes_a_warning(void **)
{
	make("good.db", ERR_NONE, "the revision is not bumped");
	options.target.revision = 20;
	make("changes/latest", ERR_NONE, "goes back to 20");
	options.bump_revision = options.mark_compacted = true;
	make("changes/latest", ERR_NONE, "had reached 32");
	options.bump_revision = 0;
	options.safe_revision = "now";
	make("changes/latest", ERR_NONE, "");
	assert_null(strstr(messages, "-revision"));
}

static void each_restore_starts_above_the_previous_one(void **)
{
	struct revision_bump b = revision_bump_now();
	uint64_t served = 0;

	/* Alternate between the first timeline and the current one. */
	for (int i = 0; i < 4; i++, b.time_s += 60) {
		uint64_t revision = i % 2 == 0 ? REVISION : served - 10;

		revision += revision_bump_amount(&b, revision);
		assert_true(revision > served);
		served = revision + 5000;
	}
	/* With a wrong clock, the data and the backups still set a minimum. */
	b.time_s = 0;
	assert_true(revision_bump_amount(&b, served) >= 1000000000);
	b.recorded = served;
	assert_true(revision_bump_amount(&b, REVISION) > served);
}

static void a_bump_leaves_no_history_to_compact(void **)
{
	struct db_check_summary sum = summary_of("bare.db");
	const uint64_t keys = sum.rows.served_keys;

	assert_true(sum.rows.rows > keys && sum.rows.tombstones > 0);
	options.bump_revision = options.mark_compacted = true;
	options.skip_hash_check = true;
	shell("cp bare.db again.db");
	/* The second round also removes the row of the first bump. */
	for (int round = 1; round <= 2; round++) {
		make("again.db", ERR_NONE, "");
		shell("cp data/member/snap/db again.db");
		sum = summary_of("again.db");
		assert_int_equal(sum.rows.served_keys, keys);
		assert_int_equal(sum.rows.rows, keys + 1);
		assert_int_equal(sum.compact_revision, REVISION + round);
		assert_int_equal(sum.scheduled_compact, REVISION + round);
	}
}

static void refuses_a_server_that_cannot_read_the_data(void **)
{
	options.server_version = "3.5";
	make("snap-3.6.14.db", ERR_NONE, "does not support this downgrade");
	options.server_version = "3.3";
	make("good.db", ERR_REFUSED, "etcd 3.3 cannot start");
}

static void warns_of_a_cluster_that_would_not_work(void **)
{
	make("al.db", ERR_NONE, "the NOSPACE alarm is kept");
	options.quota_bytes = made.size_bytes;
	make("al.db", ERR_NONE, "etcd rejects writes at its quota");
	options.skip_hash_check = true;
	make("tri-3.5.30-restored.db", ERR_NONE, "split brain");
	options.initial_cluster = THREE;
	options.token = NULL;
	make("tri-3.5.30-restored.db", ERR_NONE, "gets the same cluster ID");
	assert_null(strstr(messages, "split brain"));
}

static void members_without_a_token_form_one_new_cluster(void **)
{
	char now[32], earlier[32];
	uint64_t id, member;

	(void)snprintf(now, sizeof(now), "%lld", (long long)time(NULL));
	(void)snprintf(earlier, sizeof(earlier), "%lld", atoll(now) - 1);
	options.token = NULL;
	id = cluster_id_of("good.db");
	assert_int_not_equal(cluster_id_of("good.db"), id);

	options.initial_cluster = THREE;
	options.safe_revision = earlier;
	id = cluster_id_of("good.db");
	member = made.member_id;
	assert_null(strstr(messages, "cluster ID"));
	options.safe_revision = now;
	assert_int_not_equal(cluster_id_of("good.db"), id);
	assert_int_not_equal(made.member_id, member);

	options.safe_revision = earlier;
	options.name = "b";
	options.peer_urls = "http://b:2380";
	options.compact = true;
	assert_int_equal(cluster_id_of("good.tar.zst"), id);
	assert_int_not_equal(cluster_id_of("al.db"), id);

	/* The restored cluster has the same keys, but other members. */
	options.safe_revision = NULL;
	options.skip_hash_check = true;
	id = cluster_id_of("good.db");
	assert_int_equal(rename("data/member/snap/db", "restored.db"), 0);
	assert_int_not_equal(cluster_id_of("restored.db"), id);
}

/* ---- exports ---- */

static void an_export_clears_alarms_only_on_request(void **)
{
	export("al.db", ERR_NONE, "");
	make("out.db", ERR_NONE, "NOSPACE");
	export_options.clear_alarms = true;
	export("al.db", ERR_NONE, "");
	make("out.db", ERR_NONE, "");
	assert_null(strstr(messages, "NOSPACE"));
}

/* Runs a command while the export is being written. */
static int interfere(void *command, const struct keyspace *, struct err *why)
{
	return system(command) == 0 ? 0 : err_set(why, ERR_REFUSED, "rejected");
}

static void an_export_is_checked_before_it_is_published(void **)
{
	static char reject[] = "false";
	static char replace[] = "for f in .out.db* out.db?*; do "
		"if [ -f $f ]; then mv $f other && : >$f; fi; done";
	static char damage[] = "for f in .out.db* out.db?*; do if [ -f $f ]; "
		"then dd if=pages.db of=$f conv=notrunc status=none; fi; done";

	export_options.check = interfere;
	export_options.arg = reject;
	export("good.db", ERR_REFUSED, "rejected");
	export_options.arg = damage;
	export("good.db", ERR_CORRUPT, "failed verification");
	export_options.arg = replace;
	export("good.db", ERR_BUSY, "another process is writing");
}

static void an_export_replaces_no_file(void **)
{
	static char create[] = "echo mine >out.db";

	(void)unlink("out.db");
	export_options.backup = *find("good.db");
	export_options.check = interfere;
	export_options.arg = create;
	/* The file appears during the first export, and before the second. */
	for (int i = 0; i < 2; i++) {
		exported = (struct snapshot_export_report)
			SNAPSHOT_EXPORT_REPORT_INIT;
		assert_int_equal(snapshot_export_write(&export_options,
		                                       &exported, &e), -1);
		buf_close(&exported.warnings);
		shell("grep -qx mine out.db");
	}
	assert_non_null(strstr(ERR_TEXT(&e), "'out.db' already exists"));
}

/* ---- recovery targets ---- */

static void expect_revision(const char *file, struct pitr target,
                            uint64_t revision)
{
	export_options.target = target;
	export(file, ERR_NONE, "");
	assert_int_equal(exported.revision, revision);
}

static void reaches_exactly_the_target(void **)
{
	expect_revision("changes/" BASE, (struct pitr){}, 1);
	expect_revision("changes/" BASE, (struct pitr){ .revision = 21 }, 21);
	expect_revision("changes/latest", (struct pitr){}, 32);
	expect_revision("changes/latest",
	                (struct pitr){ .at = "2026-12-26T15:53:04Z" }, 27);
	expect_revision("good.db", (struct pitr){ .revision = REVISION },
	                REVISION);
	expect_revision("good.db", (struct pitr){ .revision = 7 }, 7);
	options.target.revision = 20;
	make("changes/latest", ERR_NONE, "revision 20");
	assert_int_equal(made.revision, 20);
}

static uint64_t expect_fork(const char *cause, uint64_t revision,
                            uint64_t start)
{
	const struct db_check_summary s = summary_of("data/member/snap/db");
	const struct timeline_fork f = timeline_fork_parse(s.fork);

	assert_string_equal(f.cause, cause);
	assert_int_equal(f.revision, revision);
	assert_int_equal(f.start, start);
	return f.cluster_id;
}

static void a_restore_records_its_fork(void **)
{
	uint64_t parent;
	uint32_t hash;

	make("changes/" BASE, ERR_NONE, "");
	parent = expect_fork("data-dir", 1, 1);
	assert_int_not_equal(parent, 0);
	make("changes/latest", ERR_NONE, "");
	assert_int_equal(expect_fork("data-dir", 32, 32), parent);
	export_options.bump_revision = 100;
	export("changes/latest", ERR_NONE, "");
	make("out.db", ERR_NONE, "");
	assert_int_equal(expect_fork("data-dir", 32, 132), parent);

	/* Members that name their parent differently still form a cluster. */
	options.initial_cluster = THREE;
	make("good.db", ERR_NONE, "");
	assert_int_equal(expect_fork("data-dir", REVISION, REVISION), 0);
	parent = made.cluster_id;
	hash = made.hash_kv;
	options.fork = (struct timeline_fork){ "rebuild", .cluster_id = 7 };
	make("good.db", ERR_NONE, "");
	assert_int_equal(expect_fork("rebuild", REVISION, REVISION), 7);
	assert_int_equal(made.cluster_id, parent);
	assert_int_equal(made.hash_kv, hash);
}

static void a_packed_replay_is_checked_against_the_original(void **)
{
	const struct verify_options o = { .spill_dir = ".",
	                                  .is_replayed = true };
	struct verify_report v = VERIFY_REPORT_INIT;
	int raw = -1, archive = -1;
	const struct pitr target = { .out_archive = &archive };
	struct snapshot_file base;
	char path[32];

	assert_int_equal(pitr_open(&target, find("changes/latest"), NULL, note,
	                           &base, &raw, &e), 0);
	assert_int_equal(verify_file(raw, &o, &v, &e), 0);
	assert_true(v.ok);
	(void)snprintf(path, sizeof(path), "/proc/self/fd/%d", archive);
	options.status_hash = v.sum.status_hash;
	make(path, ERR_REFUSED, "has no trailing digest");
	options.skip_hash_check = true;
	make(path, ERR_NONE, "");
	assert_null(strstr(messages, "no digest"));
	assert_int_equal(made.revision, 32);
	assert_int_equal(made.hash_kv, v.hash_kv);
	options.status_hash++;
	make(path, ERR_CORRUPT, "status hash");
	verify_clear(&v);

	v = (struct verify_report)VERIFY_REPORT_INIT;
	assert_int_equal(file_write_at(raw, "damage", 6, 8192), 0);
	assert_int_equal(verify_file(raw, &o, &v, &e), 0);
	assert_false(v.ok);
	verify_clear(&v);
	(void)close(raw);
	(void)close(archive);
}

static void refuses_a_target_that_it_cannot_reach(void **)
{
	export_options.target.revision = 33;
	export("changes/latest", ERR_MISSING, "outside the recovery window");
	export_options.target.revision = REVISION + 1;
	export("good.db", ERR_REFUSED, "is newer than the snapshot");
	export_options.target.at = "latest";
	export("good.db", ERR_USAGE, "cannot be combined");
	export_options.target = (struct pitr){ .at = "2020-01-01T00:00:00Z" };
	export("changes/latest", ERR_MISSING, "outside the recovery window");
	export("good.db", ERR_MISSING, "no change log is stored");
	export_options.target = (struct pitr){ .timeline = "0-c393a9c8" };
	export("good.db", ERR_USAGE, "--timeline requires");
}

/* The replay would give the damaged data a valid digest. */
static void a_replay_checks_its_base(void **)
{
	export_options.target.revision = 7;
	export("digest.db", ERR_CORRUPT, "digest mismatch");
}

static void a_damaged_change_log_ends_the_window(void **)
{
	shell("cp -r changes damaged && printf xxxx | dd bs=1 seek=400 "
	      "of=$(echo damaged/*.changes) conv=notrunc status=none");
	export("damaged/latest", ERR_CORRUPT, "after revision 6 is damaged");
	expect_message("use --revision 6\n");
	expect_revision("damaged/latest", (struct pitr){ .revision = 6 }, 6);
	export_options.target.revision = 7;
	export("damaged/latest", ERR_MISSING, "outside the recovery window");
}

static void a_damaged_base_is_replaced_by_a_copy(void **)
{
	shell("cp -r changes torn && printf xxxx | dd bs=1 seek=300 "
	      "of=torn/" BASE " conv=notrunc status=none");
	export("torn/latest", ERR_CORRUPT, BASE);
	export_options.target.revision = 7;
	export("torn/latest", ERR_CORRUPT, BASE);
	shell("cp changes/" BASE " torn/copy.tar.zst");
	expect_revision("torn/latest", (struct pitr){}, 32);
	expect_message(BASE);
	expect_message("using torn/copy.tar.zst");
}

static void latest_is_a_snapshot_that_is_ahead_of_the_log(void **)
{
	shell("cp -r restored ahead && cd ahead && rm *175238Z* && "
	      "truncate -s 300 *.changes");
	expect_revision("ahead/latest", (struct pitr){}, 9);
	shell("rm ahead/*.changes");
	expect_revision("ahead/latest", (struct pitr){}, 9);
	expect_revision("ahead/latest", (struct pitr){ .revision = 2 }, 2);
	expect_revision("ahead/latest", (struct pitr){ .revision = 5 }, 5);
}

/* After a restore, revisions 3 to 8 exist on two timelines. */
static void stays_on_one_timeline(void **)
{
	expect_revision("restored/latest",
	                (struct pitr){ .timeline = "0-c393a9c8" }, 10);
	export_options.target = (struct pitr){ .revision = 6 };
	export("restored/latest", ERR_REFUSED, "--timeline");
	export_options.target = (struct pitr){ .at = "latest" };
	export("restored/20261226T175238Z-n1-r000000000003.tar.zst",
	       ERR_REFUSED, "if you know that they belong together");
	expect_revision("restored/20261226T175238Z-n1-r000000000003.tar.zst",
	                (struct pitr){ .at = "latest",
	                               .timeline = "0-cd810762" }, 8);
}

#define TEST(name) cmocka_unit_test_setup(name, reset)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(every_way_of_copying_checks_the_digest),
		TEST(a_restore_records_its_fork),
		TEST(a_known_status_hash_replaces_the_digest),
		TEST(damaged_pages_are_found_without_a_digest),
		TEST(a_missing_digest_must_be_accepted),
		TEST(the_end_of_an_archive_must_be_intact),
		TEST(refuses_the_database_of_a_running_etcd),
		TEST(a_members_database_must_be_complete),
		TEST(a_query_checks_its_database),
		TEST(members_with_different_data_reject_each_other),
		TEST(a_bump_must_be_marked_as_compacted),
		TEST(members_get_the_same_safe_revision),
		TEST(a_falling_revision_causes_a_warning),
		TEST(each_restore_starts_above_the_previous_one),
		TEST(a_bump_leaves_no_history_to_compact),
		TEST(refuses_a_server_that_cannot_read_the_data),
		TEST(warns_of_a_cluster_that_would_not_work),
		TEST(members_without_a_token_form_one_new_cluster),
		TEST(an_export_clears_alarms_only_on_request),
		TEST(an_export_is_checked_before_it_is_published),
		TEST(an_export_replaces_no_file),
		TEST(reaches_exactly_the_target),
		TEST(refuses_a_target_that_it_cannot_reach),
		TEST(a_packed_replay_is_checked_against_the_original),
		TEST(a_replay_checks_its_base),
		TEST(a_damaged_change_log_ends_the_window),
		TEST(a_damaged_base_is_replaced_by_a_copy),
		TEST(latest_is_a_snapshot_that_is_ahead_of_the_log),
		TEST(stays_on_one_timeline),
	};

	return cmocka_run_group_tests(tests, setup, teardown);
}
