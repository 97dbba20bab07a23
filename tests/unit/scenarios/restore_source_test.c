/* restore_source_test.c - `restore cluster` restores the data that was asked
 * for, and only if it is intact and belongs to the cluster. */
#include <stdio.h>
#include <stdlib.h>

#include "db/etcd/etcd_kv.h"
#include "tests/unit/support/fake/checks.h"
#include "util/pack/tarball.h"

#define RELEASED "tests/data/released/6c1e28a/"
#define ENCRYPT(more) "services: {kube-api: {secrets_encryption_config: " \
	"{enabled: true" more "}}}\n"

/* A snapshot at revision 1, and a change log up to revision 32. */
#define SNAPSHOT "20261226T155256Z-m1-r000000000001"

/* Give a host a copy of a sample directory, changed by a shell command. */
static void give_samples(int host, const char *sample, const char *change)
{
	const char *copy = world_text("host%d", host);

	assert_int_equal(system(world_text(
		"rm -rf %s && cp -r '%s' %s && cd %s && %s", copy,
		scenario_source(world_text(RELEASED "%s", sample)), copy, copy,
		change)), 0);
	scenario_give_snapshots(&world.hosts[host], copy);
}

/* The members hold this revision, and two of them cannot start. */
static void lose_quorum(uint64_t revision)
{
	for (int i = 0; i < 3; i++)
		world.hosts[i].data.revision = revision;
	for (int i = 1; i < 3; i++) {
		world_crash(&world.hosts[i], "etcd");
		world.hosts[i].data.member_id = 1;
	}
}

static int write_block(void *file, const void *data, size_t len, struct err *)
{
	return fwrite(data, 1, len, file) == len ? 0 : -1;
}

/* Write saved.zip, an RKE snapshot with this cluster state. */
static void save_snapshot(const char *state)
{
	const char *const names[] = {
		"/backup/saved", "/etc/kubernetes/saved.rkestate",
	};
	const char *const parts[] = { scenario_database(), state };
	FILE *file = fopen("saved.zip", "w");
	struct err e = ERR_INIT;
	struct tarball_zip *z;

	assert_non_null(file);
	assert_int_equal(tarball_zip_new(&z, write_block, file, &e), 0);
	for (int i = 0; i < 2; i++) {
		const struct tar_entry entry = {
			.size = world_length(parts[i]), .mode = 0600,
		};

		assert_int_equal(tarball_zip_begin(z, names[i], &entry, &e), 0);
		assert_int_equal(tarball_zip_write(z, parts[i], entry.size, &e),
		                 0);
		assert_int_equal(tarball_zip_end(z, &e), 0);
	}
	assert_int_equal(tarball_zip_finish(z, &e), 0);
	tarball_zip_free(z);
	assert_int_equal(fclose(file), 0);
}

/* ---- whose data is it? ---- */

static void refuses_a_snapshot_of_another_cluster(void **)
{
	static const struct etcd_kv_pair unchanged[] = {
		{ .key = { "a", 1 }, .mod_revision = 6 },
		{ .key = { "foo", 3 }, .mod_revision = 3 },
		{ .key = { "leased", 6 }, .mod_revision = 7 },
		{ .key = { "t1", 2 }, .mod_revision = 8 },
		{ .key = { "t2", 2 }, .mod_revision = 8 },
		{ .key = { "", 0 } },
	};

	scenario_options.live_keys = unchanged;
	save_snapshot(world.state_file);
	scenario_expect_no_change("restore cluster saved.zip --dry-run", 0,
	                          "ready to restore");
	assert_non_null(checks_output_has("warning"));

	(void)memset(&world, 0, sizeof(world));
	scenario_configure("ce", "");
	scenario_expect(UP, 0, "the cluster is up");
	scenario_expect_no_change("restore cluster saved.zip", EXIT_REFUSED,
	                          "belongs to another cluster");
	scenario_expect("restore cluster saved.zip --other-cluster", 0,
	                "signed with a different key");
}

static const char *with_keys(const char *keys)
{
	return world_text(ENCRYPT(", custom_config: %s"), keys);
}

static void refuses_a_snapshot_whose_secrets_key_is_missing(void **)
{
	scenario_write_secret();
	scenario_expect_no_change("restore cluster secret.db", EXIT_REFUSED,
	                          "key 'key1' is missing");
	scenario_configure("ce ce ce w", ENCRYPT(""));
	scenario_expect(UP, 0, "the cluster is up");
	scenario_expect_no_change("restore cluster secret.db", EXIT_REFUSED,
	                          "key 'key1' is missing");
	scenario_expect("restore cluster secret.db --other-cluster", 0,
	                "key 'key1' is missing");
	scenario_expect("restore cluster secret.db --accept-missing-keys", 0,
	                "key 'key1' is missing");
	scenario_configure("ce ce ce w", with_keys(SCENARIO_KEYS("N")));
	scenario_expect_no_change("restore cluster secret.db", EXIT_REFUSED,
	                          "has a different secret");
	scenario_configure("ce ce ce w", with_keys(SCENARIO_KEYS("M")));
	scenario_expect(UP, 0, "the cluster is up");
	scenario_expect("restore cluster secret.db", 0, "is restored");
}

/* The key that signs service account tokens still identifies the cluster. */
static void accepts_a_snapshot_from_before_a_new_ca(void **)
{
	save_snapshot(world.state_file);
	scenario_expect("cert rotate --rotate-ca --key-type ecdsa-p256", 0, "");
	scenario_expect("cert rotate --drop-old-ca --key-type ecdsa-p256", 0,
	                "");
	scenario_expect("restore cluster saved.zip --dry-run", 0, "ready to");
}

/* ---- damage ---- */

static void refuses_a_damaged_snapshot(void **)
{
	assert_int_equal(system("cp sample.db damaged.db && printf x | dd "
	                        "of=damaged.db bs=1 seek=9000 conv=notrunc "
	                        "status=none"), 0);
	scenario_expect_no_change("restore cluster damaged.db", EXIT_DAMAGED,
	                          "is damaged");
}

static void has_the_host_record_the_damage(void **)
{
	give_samples(1, "changes", "printf xxxx | dd of=" SNAPSHOT ".tar.zst "
	             "bs=1 seek=200 conv=notrunc status=none");
	scenario_expect_no_change("restore cluster " SNAPSHOT " --dry-run",
	                          EXIT_DAMAGED, "does not mark the snapshot");
	scenario_expect("restore cluster " SNAPSHOT, EXIT_DAMAGED, "damaged");
	assert_int_equal(world.hosts[1].snapshots_verified, 1);
}

/* ---- targets ---- */

static void expect_revision(const char *target, int revision)
{
	scenario_expect(world_text("restore cluster %s --dry-run", target), 0,
	                world_text("ready to restore revision %d;", revision));
}

static void restores_a_name_a_revision_or_a_time(void **)
{
	give_samples(2, "changes", "true");
	expect_revision(SNAPSHOT, 1);
	expect_revision("--revision 20", 20);
	assert_non_null(strstr(scenario_output(), "recreates these deleted"));
	expect_revision(SNAPSHOT " --revision 21", 21);
	expect_revision("--at 2026-12-26T15:53:04Z", 27);
	expect_revision("--at latest", 32);
	scenario_expect_no_change("restore cluster --revision 33", EXIT_MISSING,
	                          "(revision 32)");
	scenario_expect_no_change("restore cluster other", EXIT_MISSING,
	                          "'other'");
	scenario_expect_no_change("restore cluster 2026", EXIT_MISSING,
	                          "did you mean '" SNAPSHOT);
}

static void refuses_latest_while_etcd_has_quorum(void **)
{
	give_samples(0, "changes", "true");
	scenario_expect_no_change("restore cluster latest", EXIT_REFUSED,
	                          "etcd still has quorum");
	scenario_expect_no_change("restore cluster latest --dir host0",
	                          EXIT_REFUSED, "etcd still has quorum");
}

static void a_file_named_latest_is_restored_only_by_its_path(void **)
{
	give_samples(0, "changes", "cp ../sample.db ../latest");
	scenario_expect_no_change("restore cluster latest", EXIT_REFUSED,
	                          "give ./latest");
	expect_revision("./latest", 8);
	expect_revision("--at latest", 32);
	assert_int_equal(remove("latest"), 0);
}

static void a_damaged_base_is_recorded_and_replaced(void **)
{
	give_samples(0, "changes", "printf xxxx | dd of=" SNAPSHOT ".tar.zst "
	             "bs=1 seek=200 conv=notrunc status=none");
	give_samples(1, "changes", "rm *.changes");
	expect_revision(SNAPSHOT, 1);
	scenario_expect("restore cluster --revision 20", 0, "to revision 20;");
	assert_non_null(checks_output_has("/proc/"));
	assert_int_equal(world.hosts[0].snapshots_verified, 1);
	scenario_assert(checks_cluster_runs);
}

static void a_change_log_that_fails_is_not_left_out_unasked(void **)
{
	give_samples(1, "changes", "true");
	lose_quorum(20);
	scenario_options.fail_at = ".changes";
	scenario_expect("restore cluster latest --dry-run", 1,
	                "repeat the command");
	scenario_options.fail_at = ".changes";
	scenario_expect("restore cluster latest --dry-run --accept-loss", 0,
	                "live etcd data revision 20");
}

static void latest_is_the_longest_change_log(void **)
{
	give_samples(0, "changes", "truncate -s 1000 *.changes");
	give_samples(1, "changes", "true");
	give_samples(2, "changes", "rm *.changes");
	lose_quorum(20);
	expect_revision("latest", 32);
}

static void latest_is_a_survivor_with_newer_data(void **)
{
	give_samples(0, "changes", "true");
	lose_quorum(40);
	/* A stopped member is started, and it is the newer one. */
	world.hosts[2].data.member_id = world.etcds[0].members[2].id;
	world.hosts[2].data.revision = 41;
	world.etcds[0].members[3].id = world.etcds[0].members[4].id = 9;
	scenario_expect("restore cluster latest", 0,
	                "192.0.2.3        live etcd data revision 41");
}

static void a_survivor_must_reach_the_change_log(void **)
{
	give_samples(1, "changes", "true");
	lose_quorum(31);
	expect_revision("latest", 32);
	world.hosts[0].data.revision = 32;
	scenario_expect("restore cluster latest --dry-run", 0,
	                "live etcd data revision 32");
}

static void a_survivor_is_used_without_any_snapshot(void **)
{
	lose_quorum(40);
	scenario_expect("restore cluster latest --dry-run", 0,
	                "live etcd data revision 40;");
	scenario_options.fail_at = "snapshot";
	scenario_expect_no_change("restore cluster latest", 1, "192.0.2.1");
}

static void a_named_timeline_ignores_the_survivor(void **)
{
	give_samples(0, "restored", "true");
	lose_quorum(40);
	expect_revision("--timeline 0-c393a9c8", 10);
}

static void a_host_that_cannot_be_listed_is_not_skipped(void **)
{
	give_samples(1, "changes", "true");
	lose_quorum(1);
	scenario_options.fail_at = "[\"backups\",";
	scenario_expect_no_change("restore cluster latest", 1, "192.0.2.1");
}

/* After a restore, revisions 3 to 8 exist on two timelines. */
static void latest_is_on_the_current_timeline(void **)
{
	give_samples(0, "restored", "true");
	lose_quorum(1);
	/* These old files have no timeline ID that would connect them. */
	scenario_expect("restore cluster latest --dry-run", EXIT_REFUSED,
	                "--timeline 0-cd810762");
	expect_revision("latest --accept-loss", 3);
	expect_revision("20261226T175238Z-n1-r000000000003 --at latest "
	                "--timeline 0-cd810762", 8);
	expect_revision("--timeline 0-c393a9c8", 10);
	scenario_expect_no_change("restore cluster --revision 6", EXIT_REFUSED,
	                          "--timeline");
}

static void refuses_a_revision_that_hosts_have_on_two_timelines(void **)
{
	give_samples(0, "restored", "rm *175238Z*");
	give_samples(1, "restored", "rm *175230Z* *175231Z*");
	scenario_expect_no_change("restore cluster --revision 6", EXIT_REFUSED,
	                          "revision 6 is ambiguous");
}

static const char *has_the_newest_data(void)
{
	return checks_output_has("revision 32;");
}

static void choosing_the_source_survives_every_fault(void **)
{
	give_samples(1, "changes", "true");
	lose_quorum(20);
	scenario_explore(&(struct exploration){
		.command = "restore cluster latest --dry-run",
		.succeeded = has_the_newest_data, .recovery_stride = 3,
	});
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		SCENARIO(refuses_a_snapshot_of_another_cluster),
		SCENARIO(refuses_a_snapshot_whose_secrets_key_is_missing),
		SCENARIO(accepts_a_snapshot_from_before_a_new_ca),
		SCENARIO(refuses_a_damaged_snapshot),
		SCENARIO(has_the_host_record_the_damage),
		SCENARIO(restores_a_name_a_revision_or_a_time),
		SCENARIO(refuses_latest_while_etcd_has_quorum),
		SCENARIO(a_file_named_latest_is_restored_only_by_its_path),
		SCENARIO(a_damaged_base_is_recorded_and_replaced),
		SCENARIO(a_change_log_that_fails_is_not_left_out_unasked),
		SCENARIO(latest_is_the_longest_change_log),
		SCENARIO(latest_is_a_survivor_with_newer_data),
		SCENARIO(a_survivor_must_reach_the_change_log),
		SCENARIO(a_survivor_is_used_without_any_snapshot),
		SCENARIO(a_named_timeline_ignores_the_survivor),
		SCENARIO(a_host_that_cannot_be_listed_is_not_skipped),
		SCENARIO(latest_is_on_the_current_timeline),
		SCENARIO(refuses_a_revision_that_hosts_have_on_two_timelines),
		SCENARIO(choosing_the_source_survives_every_fault),
	};

	return cmocka_run_group_tests(tests, scenario_setup, scenario_teardown);
}
