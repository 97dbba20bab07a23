/* diagnosis_test.c - the advice for states in which a wrong step loses data. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <cmocka.h>

#include "backup/rescue/rescue_run.h"
#include "cluster/certs/cert.h"
#include "restore/doctor/diagnosis.h"
#include "util/net/http_errors.h"

static struct diagnosis *d;
static struct diagnosis_member *m1, *m2, *m3;
static struct rescue rescue;

static int setup(void **)
{
	struct err e = ERR_INIT;

	d = diagnosis_new(&e);
	for (d->voters = 0; d->voters < 3; d->voters++) {
		struct diagnosis_member *m = diagnosis_add_member(d, &e);

		(void)snprintf(m->name, sizeof(m->name), "m%zu", d->voters + 1);
		m->id = d->voters + 1;
		m->listed = m->asked = true;
	}
	m1 = &d->members[0];
	m2 = &d->members[1];
	m3 = &d->members[2];
	return 0;
}

static int teardown(void **)
{
	d->rescue = NULL;
	diagnosis_free(d);
	return 0;
}

static void responds(struct diagnosis_member *m, uint64_t leader,
                     int64_t revision)
{
	m->responds = true;
	m->is.cluster_id = 0xc1;
	m->is.leader_id = leader;
	m->is.revision = revision;
	m->is.raft_index = 50;
}

static void damaged(struct diagnosis_member *m, uint64_t revision,
                    uint64_t index)
{
	m->examined = true;
	m->dir = m->name;
	m->cluster_id = 0xc1;
	m->revision = revision;
	m->index = index;
	diagnosis_add(d, m, CAUSE_WAL_CHECKSUM, "damaged");
}

static void rescues(uint64_t revision, enum rescue_verdict verdict)
{
	rescue.report.revision = revision;
	rescue.report.verdict = verdict;
	rescue.report.voters = 3;
	d->rescue = &rescue;
}

/* Check the action of the last step, and return its command. */
static const char *advises(const char *action)
{
	const struct diagnosis_step *last;

	diagnosis_members(d);
	diagnosis_advice(d);
	assert_true(d->step_count > 0);
	last = &d->steps[d->step_count - 1];
	assert_string_equal(last->action, action);
	return last->command.len > 0 ? last->command.data : "";
}

/* ---- files that are ahead of the running cluster ---- */

static void a_newer_revision_is_not_replaced(void **)
{
	responds(m1, 1, 10);
	damaged(m2, 9000, 20);
	(void)advises("choose-cluster");
	assert_int_equal(d->recoverable.len, 0);
}

static void the_index_counts_without_a_revision(void **)
{
	responds(m1, 1, 10);
	damaged(m2, 0, 9000);
	(void)advises("choose-cluster");
}

static void a_member_from_before_a_restore_is_replaced(void **)
{
	responds(m1, 1, 1000000);
	responds(m3, 1, 1000000);
	damaged(m2, 9000, 9000);
	m2->cluster_id = 0xc2;
	(void)advises("replace-member");
	assert_non_null(diagnosis_find(d, CAUSE_SPLIT));
}

static void a_silent_foreign_member_may_be_ahead(void **)
{
	responds(m1, 1, 10);
	responds(m3, 1, 10);
	m2->data = DIVERGENCE_FOREIGN;
	(void)advises("choose-cluster");
}

/* ---- without quorum ---- */

static void a_newer_survivor_is_preferred(void **)
{
	damaged(m1, 100, 100);
	responds(m3, 0, 101);
	rescues(100, RESCUE_COMPLETE);
	(void)advises("save-snapshot");
}

static void loss_is_not_accepted_while_directories_are_missing(void **)
{
	damaged(m1, 100, 100);
	responds(m3, 0, 99);
	rescues(100, RESCUE_UNCERTAIN);
	assert_string_equal(advises("rescue"),
	                    "lifeboat rescue m1 --output rescued.tar.zst");
	assert_non_null(strstr(d->steps[1].text.data, "the other members"));
}

static void loss_is_accepted_with_all_directories(void **)
{
	for (size_t i = 0; i < 3; i++)
		damaged(&d->members[i], 100, 100);
	rescues(100, RESCUE_UNCERTAIN);
	assert_non_null(strstr(advises("rescue"), "--accept-loss"));
}

static void lose_quorum_on(const char *distribution, bool tls)
{
	static char cert[] = "client.crt";

	d->distribution = distribution;
	d->etcd.cert = tls ? cert : NULL;
	(void)strcpy(m1->peer_url, "https://10.0.0.1:2380");
	(void)strcpy(m2->peer_url, "https://cp2:2380");
	responds(m1, 0, 100);
}

static void kubeadm_is_restored_with_ssh(void **)
{
	lose_quorum_on("kubeadm", true);
	(void)strcpy(m3->peer_url, "https://[fd00::3]:2380");
	(void)advises("save-snapshot");
	assert_string_equal(d->steps[1].action, "restore-cluster");
	assert_string_equal(d->steps[1].command.data, "lifeboat restore "
	                    "cluster --ssh 10.0.0.1,cp2,fd00::3 --dry-run");
}

static void an_incomplete_host_list_is_not_printed(void **)
{
	lose_quorum_on("kubespray", true);
	(void)advises("save-snapshot");
	assert_non_null(strstr(d->steps[1].command.data, "--ssh HOST1,"));
}

static void moved_hosts_are_named_without_their_old_addresses(void **)
{
	lose_quorum_on("kubeadm", true);
	m2->detail = ERR_DETAIL_SILENT_HOST;
	diagnosis_add(d, m1, CAUSE_ADDRESS, "moved");
	assert_string_equal(advises("restore-addresses"),
	                    "lifeboat restore addresses --ssh m1,m2,m3");
}

static void ssh_is_not_advised_without_tls(void **)
{
	lose_quorum_on("kubeadm", false);
	(void)advises("save-snapshot");
	assert_int_equal(d->step_count, 2);
}

static void a_damaged_member_is_not_started(void **)
{
	d->cluster_yml = "cluster.yml";
	m1->examined = m2->examined = true;
	m1->last_index = m2->last_index = 100;
	damaged(m3, 100, 100);
	(void)advises("replace-member");
	assert_non_null(strstr(d->steps[0].text.data, "only on m1, m2:"));
	assert_int_equal(d->steps[0].command.len, 0);
}

/* ---- directories that are ahead of the intact ones ---- */

static void intact(struct diagnosis_member *m, uint64_t index, uint64_t last)
{
	m->examined = true;
	m->dir = m->name;
	m->cluster_id = 0xc1;
	m->index = index;
	m->last_index = last;
}

static void removes(const struct diagnosis_member *witness,
                    const struct diagnosis_member *m, uint64_t index)
{
	const struct diagnosis_removal r = { witness, m->id, index };
	struct err e = ERR_INIT;

	assert_int_equal(diagnosis_history_add_removal(d, r, &e), 0);
}

static void assert_nothing_is_started_or_replaced(void)
{
	for (size_t i = 0; i < d->step_count; i++) {
		assert_string_not_equal(d->steps[i].action, "start-etcd");
		assert_string_not_equal(d->steps[i].action, "replace-member");
	}
}

static void members_that_lack_committed_entries_are_not_started(void **)
{
	intact(m1, 50, 50);
	intact(m2, 50, 99);
	damaged(m3, 0, 100);
	rescues(100, RESCUE_COMPLETE);
	(void)advises("rescue");
	assert_nothing_is_started_or_replaced();
}

static void an_entry_counts_before_it_is_known_to_be_committed(void **)
{
	intact(m1, 50, 50);
	intact(m2, 99, 100);
	damaged(m3, 0, 100);
	(void)advises("replace-member");
	assert_string_equal(d->steps[0].action, "start-etcd");
}

static void a_member_that_ran_after_its_removal_is_rescued(void **)
{
	intact(m1, 60, 60);
	intact(m2, 50, 50);
	intact(m3, 100, 100);
	removes(m3, m1, 51);
	removes(m3, m2, 52);
	rescues(100, RESCUE_COMPLETE);
	(void)advises("rescue");
	assert_nothing_is_started_or_replaced();
}

static void a_forced_member_is_not_replaced_from_the_old_ones(void **)
{
	responds(m1, 1, 9000);
	responds(m2, 1, 9000);
	damaged(m3, 20, 20);
	removes(m3, m1, 0);
	(void)advises("choose-cluster");
	assert_string_equal(d->steps[0].command.data,
	                    "lifeboat rescue m3 --output rescued.tar.zst");
}

static void writes_that_are_only_in_the_wal_count(void **)
{
	responds(m1, 1, 40);
	responds(m2, 1, 40);
	damaged(m3, 30, 90);
	m3->pending = 55;
	(void)advises("choose-cluster");
}

static void a_database_that_is_ahead_of_raft_is_not_replaced(void **)
{
	responds(m1, 2, 8000);
	responds(m2, 2, 1);
	responds(m3, 2, 1);
	m1->applied = 9000;
	(void)advises("compare-files");
}

static void two_directories_of_one_member_are_no_quorum(void **)
{
	intact(m1, 100, 100);
	intact(m2, 50, 50);
	m2->id = m1->id;
	m2->dir = "last-week";
	damaged(m3, 100, 100);
	rescues(100, RESCUE_COMPLETE);
	diagnosis_history_duplicates(d);
	assert_true(m2->copy);
	(void)advises("rescue");
	assert_nothing_is_started_or_replaced();
}

static void nothing_is_started_if_the_rescue_refuses(void **)
{
	intact(m1, 100, 100);
	intact(m2, 100, 100);
	damaged(m3, 100, 100);
	d->rescue_refused = true;
	assert_string_equal(advises("choose-cluster"),
	                    "lifeboat rescue m1 m2 m3 --dry-run");
	assert_nothing_is_started_or_replaced();
}

/* ---- distributions ---- */

static void rke2_gets_an_export_of_the_survivor(void **)
{
	lose_quorum_on("RKE2", true);
	assert_non_null(strstr(advises("export-snapshot"),
	                       "lifeboat snapshot export survivor-"));
}

static void k3s_gets_an_export_of_a_backup(void **)
{
	d->distribution = "k3s";
	assert_non_null(strstr(advises("export-snapshot"), "export latest "));
}

/* ---- certificates ---- */

static void check_certificate(int first_day, bool is_ca)
{
	const int64_t from = time(NULL) + first_day * 86400;
	const struct cert_spec spec = {
		.name = "etcd", .authority = is_ca, .server = !is_ca,
		.from = from, .until = from + 86400,
	};
	struct cert_pair pair = CERT_PAIR_INIT;
	struct err e = ERR_INIT;

	assert_int_equal(cert_issue(&spec, NULL, &pair, &e), 0);
	assert_true(diagnosis_certs_check(d, "etcd", &pair.cert, false));
	cert_pair_clear(&pair);
}

static void a_wrong_clock_renews_nothing(void **)
{
	check_certificate(10, false);
	(void)advises("check-clock");
}

static void an_expired_ca_is_rotated(void **)
{
	d->cluster_yml = "cluster.yml";
	check_certificate(-10, true);
	assert_string_equal(advises("rotate-ca"),
	                    "lifeboat cert rotate --rotate-ca");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

static void a_certificate_from_the_future_shows_a_wrong_clock(void **)
{
	const struct http_errors not_yet_valid = {
		.where = "https://m1", .detail = "", .verify = 9,
	};
	struct err e = ERR_INIT;

	(void)http_errors_explain(&not_yet_valid, &e);
	(void)err_brief(&e, m1->why, sizeof(m1->why));
	m1->detail = e.detail;
	diagnosis_members(d);
	assert_non_null(diagnosis_find(d, CAUSE_CLOCK));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_newer_revision_is_not_replaced),
		TEST(the_index_counts_without_a_revision),
		TEST(a_member_from_before_a_restore_is_replaced),
		TEST(a_silent_foreign_member_may_be_ahead),
		TEST(a_newer_survivor_is_preferred),
		TEST(loss_is_not_accepted_while_directories_are_missing),
		TEST(loss_is_accepted_with_all_directories),
		TEST(kubeadm_is_restored_with_ssh),
		TEST(an_incomplete_host_list_is_not_printed),
		TEST(moved_hosts_are_named_without_their_old_addresses),
		TEST(ssh_is_not_advised_without_tls),
		TEST(a_damaged_member_is_not_started),
		TEST(members_that_lack_committed_entries_are_not_started),
		TEST(an_entry_counts_before_it_is_known_to_be_committed),
		TEST(a_member_that_ran_after_its_removal_is_rescued),
		TEST(a_forced_member_is_not_replaced_from_the_old_ones),
		TEST(writes_that_are_only_in_the_wal_count),
		TEST(a_database_that_is_ahead_of_raft_is_not_replaced),
		TEST(two_directories_of_one_member_are_no_quorum),
		TEST(nothing_is_started_if_the_rescue_refuses),
		TEST(rke2_gets_an_export_of_the_survivor),
		TEST(k3s_gets_an_export_of_a_backup),
		TEST(a_wrong_clock_renews_nothing),
		TEST(a_certificate_from_the_future_shows_a_wrong_clock),
		TEST(an_expired_ca_is_rotated),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
