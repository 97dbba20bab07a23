/* health_test.c - when health fails, and what the daemon reports then. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "snapshotd/monitor/health.h"
#include "snapshotd/monitor/status.h"

#define NOW ((int64_t)1795154400)
#define H ((int64_t)3600)

enum { GRACE_S = 900 };

static struct metrics m;
static struct metrics_destination *const d = m.dests;

/* An hourly schedule, with a destination that has just been checked. */
static int reset(void **)
{
	(void)memset(&m, 0, sizeof(m));
	m.node = "m1";
	m.dir = "/backup";
	m.now = (struct schedule_time){ NOW, 100 * H };
	m.started = m.configured = (struct schedule_time){ NOW - 99 * H, H };
	m.verified = (struct schedule_time){ NOW, 100 * H };
	m.max_age_s = 2 * H;
	m.grace_s = GRACE_S;
	m.destination_count = 1;
	(void)strcpy(d->name, "s3");
	d->verified = d->checked = d->inventory.snapshot_at = NOW;
	d->inventory.is_recoverable = true;
	return 0;
}

static bool shows(void (*print)(const struct metrics *, struct buf *),
                  const char *text)
{
	struct buf b = BUF_INIT(BUF_MAX_TEXT);
	bool found;

	print(&m, &b);
	found = strstr(b.data, text) != NULL;
	buf_close(&b);
	return found;
}

/* `why` is NULL if the check must pass.  Every failure must set the metric of
 * the alert LifeboatUnhealthy, and withdraw the promise of a restore. */
static void expect(const char *why)
{
	const bool promises = why == NULL && !d->is_unknown &&
	                      d->inventory.is_recoverable;
	struct health h;

	health_evaluate(&m, &h);
	if (why == NULL ? !h.ok : h.ok || strstr(h.why, why) == NULL)
		fail_msg("%s", h.why);
	assert_int_equal(shows(metrics_print, "\nlifeboat_healthy 0\n"), !h.ok);
	assert_int_equal(shows(status_print, "would lack at most"), promises);
	assert_int_equal(shows(status_page_print, "would lack at most"),
	                 promises);
}

static void every_reported_error_fails_health(void **state)
{
	char *const errors[] = {
		m.refused, m.data_loss, m.missing_files, m.dir_error,
		m.latest_error, m.unreachable, d->data_loss,
		d->inventory.problem, d->inventory.not_latest,
	};

	for (size_t i = 0; i < COUNT(errors); i++) {
		(void)reset(state);
		(void)strcpy(errors[i], "the cause");
		expect("the cause");
	}
}

/* Each cause takes precedence over those before it. */
static void every_failed_check_fails_health(void **state)
{
	m.drill.at = NOW;
	expect("the restore drill failed");
	m.changes = (struct metrics_changelog){
		.on = true, .verified = MANIFEST_FAILED,
		.verify_note = "wrong" };
	expect("wrong");
	d->changes = (struct metrics_shipped){ .on = true, .at_risk_ms = NOW };
	expect("behind etcd in destination");
	d->verified = NOW - 3 * H;
	expect("the newest verified snapshot in destination");
	d->verified = 0;
	expect("no verified snapshot in destination");
	m.changes.at_risk_ms = H * 1000;
	expect("the change log is 1h");
	m.database.no_quorum = true;
	expect("lost quorum");
	expect("'lifeboat doctor'");
	m.database.no_quorum = false;
	m.members_diverged = 1;
	expect("have diverged");
	(void)reset(state);
	m.verified = (struct schedule_time){ NOW + H, -1 };
	expect("in the future");
	m.verified.wall = 0;
	expect("no verified snapshot since");
	m.had_verified = true;
	expect("gone or damaged");
}

static void a_destination_needs_the_files_of_one_active_node(void **)
{
	struct inventory *v = &d->inventory;

	v->nodes[v->node_count++] = (struct inventory_node){
		.is_active = true,
		.files = { .name = "m2", .missing = "sa.key" } };
	v->nodes[v->node_count++].files = (struct catalog_node){ .name = "m3" };
	expect("lacks sa.key");
	v->nodes[1].is_active = true;
	expect(NULL);
}

static void only_a_new_destination_may_be_empty(void **)
{
	expect(NULL);
	d->inventory.is_recoverable = false;
	expect("'s3' can restore nothing");
	d->awaits_snapshot = true;
	expect("'s3' can restore nothing");
	m.configured = (struct schedule_time){ NOW - 60, m.now.mono - 60 };
	expect(NULL);
	d->awaits_snapshot = false;
	expect("'s3' can restore nothing");
	d->inventory.history.snapshots[0].verdict = VERDICT_VERIFIED;
	d->inventory.history.snapshot_count = 1;
	expect("'s3' has snapshots, but cannot restore its newest state");
}

static void a_short_outage_is_tolerated(void **)
{
	d->is_unknown = true;
	d->unknown_until_s = m.now.mono + 1;
	(void)strcpy(d->error, "access denied");
	expect(NULL);
	d->unknown_until_s--;
	expect("'s3' cannot be read: access denied");
}

static void a_failed_drill_lasts_until_the_newest_state_passes(void **)
{
	struct drill_receipts *r = &d->inventory.drills;

	r->list[r->count++] = (struct drill_receipt){
		.at = NOW, .is_latest = true, .reason = "no key matches" };
	expect("no key matches");
	r->list[r->count++] = (struct drill_receipt){ .at = NOW, .ok = true };
	expect("no key matches");
	r->list[r->count++] = (struct drill_receipt){ .at = NOW, .ok = true,
	                                              .is_latest = true };
	expect(NULL);
}

static void new_recipients_need_a_new_snapshot(void **)
{
	m.recipients = (struct recipients){ .encrypted = true, .crc = 2 };
	d->inventory.nodes[d->inventory.node_count++] = (struct inventory_node){
		.name = "m1", .snapshot_at = NOW - H,
		.recipients = { .encrypted = true, .crc = 1 },
	};
	m.configured = (struct schedule_time){ NOW - 60, m.now.mono - 60 };
	expect(NULL);
	m.now.mono += GRACE_S;
	expect("for the current recipients");
}

static void a_daily_comparison_suffices_for_timely_snapshots(void **)
{
	m.compare_gap_s = 45 * H;
	m.verified = (struct schedule_time){ NOW - 23 * H, 77 * H };
	d->verified = m.verified.wall;
	m.deferred_at = NOW - H;
	expect(NULL);
	d->inventory.snapshot_at = NOW - 3 * H;
	expect("the newest snapshot in destination 's3' is 3h");
	d->inventory.snapshot_at = NOW;
	m.deferred_at = NOW - 3 * H;
	expect("the last verified snapshot is 23h");
	m.deferred_at = NOW;
	m.verified = (struct schedule_time){ NOW - 48 * H, 52 * H };
	expect("the last verified snapshot is 2d");
}

#define TEST(name) cmocka_unit_test_setup(name, reset)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(every_reported_error_fails_health),
		TEST(every_failed_check_fails_health),
		TEST(a_destination_needs_the_files_of_one_active_node),
		TEST(only_a_new_destination_may_be_empty),
		TEST(a_short_outage_is_tolerated),
		TEST(a_failed_drill_lasts_until_the_newest_state_passes),
		TEST(new_recipients_need_a_new_snapshot),
		TEST(a_daily_comparison_suffices_for_timely_snapshots),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
