/* restore_wal_test.c - after quorum loss, `restore cluster latest` recovers the
 * writes that are only in the members' WALs, and never loses one in silence. */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "db/raft/wal.h"
#include "tests/unit/support/fake/checks.h"
#include "util/files/file.h"
#include "util/formats/protobuf.h"

#define LATEST "restore cluster latest"
#define MEMBER "/var/lib/etcd/member/"
#define DATABASE MEMBER "snap/db"
#define SEGMENT "wal/0000000000000000-0000000000000000.wal"
#define FROM_WALS "source: the members' databases and WALs"
#define NOTHING_LOST "no acknowledged write is lost"
#define BACKUP_CLUSTER_ID 0x53a67049d75b715     /* see give_backups() */

/* The members' database. */
enum { BASE_REVISION = 8, BASE_KEYS = 5, BASE_INDEX = 3, CLUSTER_ID = 77 };

/* ---- the members' files ---- */

static void give_file(int host, const char *path, const void *data, size_t len)
{
	(void)world_write_file(&world.hosts[host], (struct file){
		.path = world_text("%s", path), .data = world_keep(data, len),
	});
}

static void remove_file(int host, const char *path)
{
	*world_file(&world.hosts[host], path) = (struct file){ .path = NULL };
}

/* Overwrite `len` bytes, which start `before_end` bytes before the end. */
static void damage(int host, const char *path, size_t before_end, size_t len)
{
	const char *old = world_file(&world.hosts[host], path)->data;
	const size_t size = world_length(old);
	char *data = malloc(size);

	assert_non_null(data);
	(void)memcpy(data, old, size);
	(void)memset(data + size - before_end, 0x55, len);
	give_file(host, path, data, size);
	free(data);
}

static void destroy(int host, const char *path)
{
	size_t size = world_length(world_file(&world.hosts[host], path)->data);

	damage(host, path, size, size);
}

/* Append the entry of term 2 that writes the key "A", "B", ... */
static void add_put(struct wal_out *w, unsigned char n)
{
	const unsigned char entry[] = {
		0x08, 0, 0x10, 2, 0x18, BASE_INDEX + 1 + n, 0x22, 13,
		0xa2, 0x06, 2, 0x08, 1 + n,             /* the request's ID */
		0x22, 6, 0x0a, 1, 'A' + n, 0x12, 1, 'v',
	};

	wal_put(w, WAL_ENTRY, entry, sizeof(entry));
}

/* The WAL of a member that has just been restored, and then `puts` writes. */
static void give_wal(int host, uint64_t cluster_id, unsigned puts)
{
	static const uint64_t member_ids[] = {
		1143524885326647474, 2743428705305199853, 7134913968731009997,
	};
	const uint64_t records[][3] = {
		{ WAL_METADATA, member_ids[host], cluster_id },
		{ WAL_SNAPSHOT, BASE_INDEX, 1 },
	};
	struct buf b = BUF_INIT(BUF_MAX_TEXT), record = BUF_INIT(BUF_MAX_LINE);
	struct wal_out out;

	wal_begin(&out, &b, 0);
	for (int i = 0; i < 2; i++) {
		buf_clear(&record);
		protobuf_put_u64(&record, 1, records[i][1]);
		protobuf_put_u64(&record, 2, records[i][2]);
		wal_put(&out, (unsigned)records[i][0], record.data, record.len);
	}
	for (unsigned n = 0; n < puts; n++)
		add_put(&out, (unsigned char)n);
	wal_end(&out);
	give_file(host, MEMBER SEGMENT, b.data, b.len);
	buf_close(&record);
	buf_close(&b);
}

static void give_database(int host)
{
	struct buf db = BUF_INIT(BUF_MAX_RPC);
	struct err e = ERR_INIT;

	if (access("member.db", F_OK) < 0)
		assert_int_equal(system(world_text(
			"zcat '%s' >member.db", scenario_source(
			"tests/data/etcd/tri-3.5.30-restored.db.gz"))), 0);
	assert_int_equal(file_read("member.db", &db, &e), 0);
	give_file(host, DATABASE, db.data, db.len);
	buf_close(&db);
}

/* No member runs.  Their WALs have this many writes. */
static void cut_power(unsigned first, unsigned second, unsigned third)
{
	const unsigned puts[] = { first, second, third };

	for (int i = 0; i < 3; i++) {
		if (world_running(&world.hosts[i], "etcd") != NULL)
			world_crash(&world.hosts[i], "etcd");
		give_database(i);
		give_wal(i, CLUSTER_ID, puts[i]);
	}
}

/* A snapshot at revision 1, and a change log up to revision 32. */
static void give_backups(const char *change)
{
	assert_int_equal(system(world_text(
		"rm -rf backups && cp -r '%s' backups && cd backups && %s",
		scenario_source("tests/data/released/6c1e28a/changes"),
		change)), 0);
	scenario_give_snapshots(&world.hosts[0], "backups");
}

static void expect_ready(const char *options, int revision)
{
	scenario_expect_no_change(
		world_text(LATEST " --dry-run%s", options), 0,
		world_text("ready to restore revision %d;", revision));
}

static void expect_output(const char *text)
{
	if (checks_output_has(text) != NULL)
		fail_msg("no '%s' in:\n%s", text, scenario_output());
}

/* ---- nothing is lost ---- */

static void restores_the_longest_wal(void **)
{
	cut_power(3, 5, 4);
	expect_ready("", BASE_REVISION + 5);
	scenario_expect(LATEST, 0, "restored to revision 13;");
	expect_output(FROM_WALS);
	expect_output("3 of 3, which is a quorum: " NOTHING_LOST);
	expect_output("192.0.2.2/wal: WAL with entries");
	assert_non_null(checks_output_has("lifeboat-sockets"));
	scenario_assert(checks_cluster_runs);
	assert_int_not_equal(system("ls -A | grep ^lifeboat-"), 0);
}

static void combines_members_with_different_damage(void **)
{
	cut_power(5, 5, 4);
	destroy(0, DATABASE);
	damage(1, MEMBER SEGMENT, 60, 50);
	remove_file(2, DATABASE);
	expect_ready("", BASE_REVISION + 5);
	expect_output("2 of 3, which is a quorum: " NOTHING_LOST);
}

/* A member applies only the entries that it knows to be committed. */
static void prefers_the_wal_to_a_running_member(void **)
{
	const struct process running =
		*world_container(&world.hosts[0], "etcd");

	cut_power(5, 5, 5);
	*world_container(&world.hosts[0], "etcd") = running;
	world.hosts[0].data.revision = BASE_REVISION;
	expect_ready("", BASE_REVISION + 5);
}

/* ---- claims ---- */

static void a_minority_of_wals_promises_nothing(void **)
{
	cut_power(3, 5, 5);
	for (int i = 1; i < 3; i++) {
		remove_file(i, DATABASE);
		remove_file(i, MEMBER SEGMENT);
	}
	expect_ready("", BASE_REVISION + 3);
	expect_output("1 of 3, which is not a quorum: the other members may");
	assert_non_null(checks_output_has(NOTHING_LOST));
}

static void ignores_a_member_of_another_cluster(void **)
{
	cut_power(5, 5, 5);
	give_wal(0, CLUSTER_ID + 1, 1);
	expect_ready("", BASE_REVISION + 5);
	expect_output("192.0.2.1        warning: the files in '/var/lib/etcd' "
	              "are not used");
	assert_non_null(checks_output_has(NOTHING_LOST));
}

/* The longer WAL may be that of a member that has missed a restore. */
static void asks_which_history_to_keep(void **)
{
	cut_power(2, 2, 2);
	give_wal(2, CLUSTER_ID + 1, 9);
	scenario_expect_no_change(LATEST, EXIT_REFUSED, "add --history HOST");
	expect_output("192.0.2.1, 192.0.2.2: revision");
	scenario_expect_no_change(LATEST " --accept-loss", EXIT_REFUSED,
	                          "2 different histories");
	scenario_expect_no_change(LATEST " --history 192.0.2.9", 2,
	                          "is not a host with usable files");
	scenario_expect_no_change("restore cluster sample.db --history "
	                          "192.0.2.1", 2, "only to 'latest'");
	expect_ready(" --history 192.0.2.3", BASE_REVISION + 9);
	scenario_expect(LATEST " --history 192.0.2.2", 0, "to revision 10;");
	scenario_assert(checks_cluster_runs);
}

static void a_chosen_history_wins_over_newer_backups(void **)
{
	give_backups("true");
	cut_power(5, 5, 5);
	scenario_expect_no_change(LATEST, EXIT_REFUSED, "or --history HOST");
	expect_ready(" --history 192.0.2.1", BASE_REVISION + 5);
}

static void newer_backups_win(void **)
{
	give_backups("true");
	cut_power(5, 5, 5);
	scenario_expect_no_change(LATEST, EXIT_REFUSED, "quorum end at 13");
	assert_non_null(checks_output_has(NOTHING_LOST));
	expect_ready(" --accept-loss", 32);
	/* A minority may simply be behind. */
	remove_file(1, MEMBER SEGMENT);
	remove_file(2, MEMBER SEGMENT);
	expect_ready("", 32);
	expect_output("source: the backups");
	cut_power(26, 26, 26);
	expect_ready("", 34);
	expect_output("at revision 34; the backups end at revision 32");
}

static void an_explicit_target_ignores_the_wals(void **)
{
	give_backups("true");
	cut_power(26, 26, 26);
	expect_ready(" --at latest", 32);
	expect_ready(" --revision 20", 20);
	scenario_expect("restore cluster sample.db", 0, "to revision 8;");
	assert_non_null(checks_output_has("WAL"));
}

/* ---- consent ---- */

static void damaged_wals_need_consent(void **)
{
	cut_power(5, 5, 5);
	for (int i = 0; i < 3; i++)
		damage(i, MEMBER SEGMENT, 12, 4);
	scenario_expect_no_change(LATEST, EXIT_DAMAGED, "pass --accept-loss");
	expect_output("revisions 13 and later");
	scenario_expect_no_change(LATEST " --dry-run", EXIT_DAMAGED,
	                          "the newest data is incomplete");
	scenario_expect(LATEST " --accept-loss", 0, "restored to revision 12;");
	assert_non_null(checks_output_has(NOTHING_LOST));
}

static void a_refusal_names_the_source_and_what_may_be_lost(void **)
{
	cut_power(5, 5, 5);
	remove_file(1, DATABASE);
	remove_file(1, MEMBER SEGMENT);
	destroy(2, DATABASE);
	destroy(2, MEMBER SEGMENT);
	scenario_expect_no_change(LATEST, EXIT_DAMAGED,
	                          "writes after revision 13 may be lost");
	expect_output("uncertain: no loss was found up to this revision");
	expect_output(FROM_WALS ", at revision 13");
	expect_ready(" --accept-loss", BASE_REVISION + 5);
}

static void useless_files_need_consent(void **)
{
	give_backups("true");
	cut_power(5, 5, 5);
	for (int i = 0; i < 3; i++)
		destroy(i, DATABASE);
	scenario_expect_no_change(LATEST, EXIT_DAMAGED, "were not recovered");
	expect_ready(" --accept-loss", 32);
}

static void a_newer_change_log_that_fails_needs_consent(void **)
{
	give_backups("true");
	cut_power(5, 5, 5);
	scenario_options.fail_at = ".changes";
	scenario_expect_no_change(LATEST, 1, "has newer writes than the");
	scenario_options.fail_at = ".changes";
	expect_ready(" --accept-loss", BASE_REVISION + 5);
}

static void an_unread_host_needs_a_quorum_or_consent(void **)
{
	cut_power(5, 5, 4);
	scenario_options.fail_at = "wal";
	expect_ready("", BASE_REVISION + 5);
	expect_output("cannot copy etcd's files");
	remove_file(1, MEMBER SEGMENT);
	scenario_options.fail_at = "wal";
	scenario_expect_no_change(LATEST, 1, "may have the newest writes");
	scenario_options.fail_at = "wal";
	expect_ready(" --accept-loss", BASE_REVISION + 4);
}

static void files_without_an_etcd_are_not_ignored(void **)
{
	give_backups("true");
	cut_power(26, 26, 26);
	for (int i = 0; i < 3; i++)
		(void)memset(world_container(&world.hosts[i], "etcd"), 0,
		             sizeof(struct process));
	scenario_expect_no_change(LATEST " --dry-run", EXIT_DAMAGED,
	                          "were not recovered");
	for (int i = 0; i < 3; i++)
		give_wal(i, BACKUP_CLUSTER_ID, 26);
	expect_ready("", 34);
}

/* A fourth etcd host is not among the three members that the files name. */
static void a_quorum_does_not_excuse_a_host_outside_it(void **)
{
	scenario_configure("ce ce ce we", "");
	scenario_expect(UP, 0, "the cluster is up");
	cut_power(5, 5, 5);
	scenario_options.fail_at = "wal";
	scenario_expect_no_change(LATEST, 1, "may have the newest writes");
	assert_non_null(checks_output_has(NOTHING_LOST));
}

/* ---- changes during the restore ---- */

static void accept_a_write(struct host *h, const char *what)
{
	if (strstr(what, "data-dir") != NULL)
		h->data.revision = BASE_REVISION + 6;
}

static void stops_if_a_member_has_new_writes(void **)
{
	const struct process running =
		*world_container(&world.hosts[0], "etcd");

	cut_power(5, 5, 5);
	*world_container(&world.hosts[0], "etcd") = running;
	world.hosts[0].data.revision = BASE_REVISION;
	scenario_options.before_call = accept_a_write;
	scenario_expect(LATEST, EXIT_REFUSED, "has advanced to revision 14");
}

static void commit_again(struct host *h, const char *what)
{
	static char mark;
	struct file *f = world_file(h, DATABASE);
	char *data;

	if (h != &world.hosts[0] || strstr(what, "db") == NULL ||
	    (data = malloc(world_length(f->data))) == NULL)
		return;
	(void)memcpy(data, f->data, world_length(f->data));
	data[4000] = ++mark;
	f->data = world_keep(data, world_length(f->data));
	free(data);
}

static void leaves_out_a_database_that_keeps_changing(void **)
{
	cut_power(5, 4, 4);
	scenario_options.before_call = commit_again;
	scenario_expect(LATEST " --dry-run", 0, "restore revision 13;");
	expect_output("keeps changing");
	expect_output("192.0.2.1/snap/db: missing");
}

static void start_members(struct host *h, const char *what)
{
	if (strstr(what, "data-dir") == NULL)
		return;
	world_start(h, world_container(h, "etcd"));
	world_container(h, "etcd")->healthy_at_ms = 0;
}

static void stops_if_quorum_returns(void **)
{
	cut_power(5, 5, 5);
	scenario_options.before_call = start_members;
	scenario_expect(LATEST, EXIT_REFUSED, "etcd has regained quorum");
	scenario_assert(checks_cluster_serves);
}

static const char *has_every_write(void)
{
	for (int i = 0; i < 3; i++)
		if (world.hosts[i].data.keys != BASE_KEYS + 5)
			return "a write is missing";
	return NULL;
}

/* After a rollback or a failed last step, etcd has quorum again, so there is
 * nothing to restore. */
static const char *completes(void)
{
	if (scenario_run(LATEST) == 0)
		return has_every_write();
	if (world_live_etcd() == NULL)
		return "the restore does not resume";
	return world.hosts[0].data.hash == SCENARIO_LIVE_HASH
	       ? NULL : has_every_write();
}

static void survives_every_fault(void **)
{
	cut_power(5, 5, 4);
	scenario_explore(&(struct exploration){
		.command = LATEST, .succeeded = has_every_write,
		.replaces_data = checks_restore_replaces_data,
		.is_complete = checks_restore_is_complete,
		.recover = completes, .call_stride = 29, .recovery_stride = 13,
	});
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		SCENARIO(restores_the_longest_wal),
		SCENARIO(combines_members_with_different_damage),
		SCENARIO(prefers_the_wal_to_a_running_member),
		SCENARIO(a_minority_of_wals_promises_nothing),
		SCENARIO(ignores_a_member_of_another_cluster),
		SCENARIO(asks_which_history_to_keep),
		SCENARIO(a_chosen_history_wins_over_newer_backups),
		SCENARIO(newer_backups_win),
		SCENARIO(an_explicit_target_ignores_the_wals),
		SCENARIO(damaged_wals_need_consent),
		SCENARIO(a_refusal_names_the_source_and_what_may_be_lost),
		SCENARIO(useless_files_need_consent),
		SCENARIO(a_newer_change_log_that_fails_needs_consent),
		SCENARIO(an_unread_host_needs_a_quorum_or_consent),
		SCENARIO(files_without_an_etcd_are_not_ignored),
		SCENARIO(a_quorum_does_not_excuse_a_host_outside_it),
		SCENARIO(stops_if_a_member_has_new_writes),
		SCENARIO(leaves_out_a_database_that_keeps_changing),
		SCENARIO(stops_if_quorum_returns),
		SCENARIO(survives_every_fault),
	};

	return cmocka_run_group_tests(tests, scenario_setup, scenario_teardown);
}
