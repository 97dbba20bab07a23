/* metrics_test.c - the metrics, the health check and the status page. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <cmocka.h>

#include "snapshotd/monitor/health.h"
#include "snapshotd/monitor/metrics_update.h"
#include "snapshotd/monitor/status.h"
#include "util/base/version.h"

#define NOW ((int64_t)1795154400)
#define H ((int64_t)3600)

static struct metrics sample(void)
{
	struct metrics m = {
		.node = "master-1", .dir = "/opt/rke/etcd-snapshots",
		.now = { NOW, 50000 }, .started = { NOW - 9 * H, 17600 },
		.verified = { NOW - 2 * H, 42800 },
		.verified_revision = UINT64_MAX, .verified_bytes = 20480,
		.max_age_s = 12 * H + 2160, .grace_s = H,
		.next_at = NOW + 4 * H,
		.hashkv_mismatches = 2,
		.free_bytes = 1000, .total_bytes = 5000, .pruned = 7,
		.reserve_bytes = 600,
	};

	m.archives[VERDICT_VERIFIED] = 12;
	m.archive_bytes[VERDICT_VERIFIED] = 245760;
	m.archives[VERDICT_DAMAGED] = 1;
	return m;
}

static char *page(const struct metrics *m)
{
	static char text[32768];
	struct buf b = BUF_INIT(BUF_MAX_TEXT);
	struct err e = ERR_INIT;

	metrics_print(m, &b);
	assert_int_equal(buf_check(&b, &e), 0);
	assert_true(b.len < sizeof(text));
	(void)memcpy(text, b.data, b.len + 1);
	buf_close(&b);
	return text;
}

/* ---- a strict parser of the exposition format ---- */

struct reading {
	char family[64], type[16];      /* of the last # TYPE */
	char helped[64];                /* of the last # HELP */
	char seen[96][64];              /* families so far */
	char series[192][160];          /* names with labels so far */
	int families, series_n;
};

static size_t name_len(const char *s)
{
	size_t n = 0;

	if (isalpha((unsigned char)*s) || *s == '_')
		while (isalnum((unsigned char)s[n]) || s[n] == '_')
			n++;
	return n;
}

/* Return the length of a label set {a="..",b=".."}, or 0 if it is invalid. */
static size_t labels_len(const char *s)
{
	const char *p = s;

	do {
		size_t n = name_len(++p);

		if (n == 0 || p[n] != '=' || p[n + 1] != '"')
			return 0;
		for (p += n + 2; *p != '"'; p++) {
			if (*p == '\0' || *p == '\n')
				return 0;
			if (*p == '\\' && strchr("\\\"n", *++p) == NULL)
				return 0;
		}
	} while (*++p == ',');
	return *p == '}' ? (size_t)(p - s) + 1 : 0;
}

static void check_comment(struct reading *r, const char *line)
{
	char word[8], name[64], rest[128];

	assert_int_equal(sscanf(line, "# %7s %63s %127[^\n]", word, name, rest),
	                 3);
	assert_int_equal(name_len(name), strlen(name));
	if (strcmp(word, "HELP") == 0) {
		assert_int_equal(rest[strlen(rest) - 1], '.');
		(void)strcpy(r->helped, name);
		for (int i = 0; i < r->families; i++)
			assert_string_not_equal(r->seen[i], name);
		(void)strcpy(r->seen[r->families++], name);
		return;
	}
	assert_string_equal(word, "TYPE");
	assert_string_equal(name, r->helped);
	assert_non_null(strstr("gauge counter histogram", rest));
	(void)strcpy(r->family, name);
	(void)strcpy(r->type, rest);
	assert_int_equal(strcmp(rest, "counter") == 0,
	                 strlen(name) > 6 &&
	                 !strcmp(name + strlen(name) - 6, "_total"));
}

static void check_sample(struct reading *r, const char *line)
{
	size_t n = name_len(line), family = strlen(r->family), all = n;
	char *end;

	assert_true(n > 0);
	assert_int_equal(strncmp(line, r->family, family), 0);
	if (strcmp(r->type, "histogram") == 0)
		assert_true(!strncmp(line + family, "_bucket{", 8) ||
		            !strncmp(line + family, "_sum ", 5) ||
		            !strncmp(line + family, "_count ", 7));
	else
		assert_int_equal(n, family);
	if (line[n] == '{') {
		assert_true(labels_len(line + n) > 0);
		all += labels_len(line + n);
	}
	assert_int_equal(line[all], ' ');
	assert_true(isdigit((unsigned char)line[all + 1]));
	(void)strtod(line + all + 1, &end);
	assert_int_equal(*end, '\0');
	for (int i = 0; i < r->series_n; i++)
		assert_false(!strncmp(r->series[i], line, all) &&
		             r->series[i][all] == '\0');
	(void)snprintf(r->series[r->series_n++], 160, "%.*s", (int)all, line);
}

static int check_page(char *text)
{
	struct reading r = { .families = 0 };
	char *line, *next;

	assert_int_equal(text[strlen(text) - 1], '\n');
	for (line = text; *line != '\0'; line = next) {
		next = strchr(line, '\n');
		*next++ = '\0';
		if (line[0] == '#')
			check_comment(&r, line);
		else
			check_sample(&r, line);
	}
	return r.families;
}

/* ---- tests ---- */

static void has(const char *text, const char *line)
{
	const char *p = strstr(text, line);
	size_t n = strlen(line);

	while (p != NULL && ((p != text && p[-1] != '\n') || p[n] != '\n'))
		p = strstr(p + 1, line);
	if (p == NULL)
		fail_msg("no line '%s' in:\n%s", line, text);
}

static void prints_what_monitoring_reads(void **)
{
	struct metrics m = sample();
	const char *t = page(&m);

	has(t, "lifeboat_snapshot_last_verified_timestamp_seconds 1795147200");
	has(t, "lifeboat_snapshot_last_verified_age_seconds 7200");
	has(t, "lifeboat_snapshot_last_verified_revision 18446744073709551615");
	has(t, "lifeboat_snapshot_last_verified_size_bytes 20480");
	has(t, "lifeboat_snapshot_max_age_seconds 45360");
	has(t, "lifeboat_snapshot_next_run_timestamp_seconds 1795168800");
	has(t, "lifeboat_healthy 1");
	has(t, "lifeboat_hashkv_mismatches_total 2");
	has(t, "lifeboat_archives{verdict=\"verified\"} 12");
	has(t, "lifeboat_archives{verdict=\"damaged\"} 1");
	has(t, "lifeboat_archives{verdict=\"not-checked\"} 0");
	has(t, "lifeboat_archives_size_bytes{verdict=\"verified\"} 245760");
	has(t, "lifeboat_archives_pruned_total 7");
	has(t, "lifeboat_folder_free_bytes 1000");
	has(t, "lifeboat_directory_reserve_bytes 600");
	has(t, "lifeboat_folder_size_bytes 5000");
	has(t, "process_start_time_seconds 1795122000");
	has(t, "lifeboat_build_info{version=\"" LIFEBOAT_VERSION "\","
	       "commit=\"unknown\"} 1");
	has(t, "# TYPE lifeboat_snapshots_total counter");
	assert_int_equal(check_page(page(&m)), 30);
}

static void omits_unknown_values(void **)
{
	struct metrics m = sample();
	const char *t;

	m.verified = (struct schedule_time)SCHEDULE_NEVER;
	m.next_at = 0;
	t = page(&m);
	assert_null(strstr(t, "last_verified"));
	assert_null(strstr(t, "next_run"));
	assert_null(strstr(t, "members_diverged"));
	assert_int_equal(check_page(page(&m)), 24);
}

static void counts_attempts(void **)
{
	struct metrics m = sample();
	const char *t;

	metrics_count(&m, ERR_NONE, VERDICT_VERIFIED, 0.25);
	metrics_count(&m, ERR_NONE, VERDICT_VERIFIED, 2);
	metrics_count(&m, ERR_REMOTE, 0, 2.001);
	metrics_count(&m, ERR_CORRUPT, 0, 5000);
	metrics_count(&m, ERR_REMOTE, 0, -3);
	t = page(&m);
	has(t, "lifeboat_snapshots_total{result=\"verified\"} 2");
	has(t, "lifeboat_snapshots_total{result=\"failed\"} 3");
	has(t, "lifeboat_snapshots_total{result=\"diverged\"} 0");
	has(t, "lifeboat_snapshot_failures_total{cause=\"remote\"} 2");
	has(t, "lifeboat_snapshot_failures_total{cause=\"damaged\"} 1");
	has(t, "lifeboat_snapshot_failures_total{cause=\"refused\"} 0");
	has(t, "lifeboat_snapshot_failures_in_row 3");
	has(t, "lifeboat_snapshot_duration_seconds_bucket{le=\"1\"} 2");
	has(t, "lifeboat_snapshot_duration_seconds_bucket{le=\"2\"} 3");
	has(t, "lifeboat_snapshot_duration_seconds_bucket{le=\"5\"} 4");
	has(t, "lifeboat_snapshot_duration_seconds_bucket{le=\"1800\"} 4");
	has(t, "lifeboat_snapshot_duration_seconds_bucket{le=\"+Inf\"} 5");
	has(t, "lifeboat_snapshot_duration_seconds_sum 5004.251");
	has(t, "lifeboat_snapshot_duration_seconds_count 5");
	has(t, "lifeboat_snapshot_last_duration_seconds 0.000");
	(void)check_page(page(&m));
	metrics_count(&m, ERR_NONE, VERDICT_UNPROVEN, 1);
	has(page(&m), "lifeboat_snapshot_failures_in_row 0");
}

static void escapes_labels(void **)
{
	struct metrics m = sample();

	m.node = "a\"b\\c\nd\te";
	m.dir = "/m\xc3\xbcll/\xff\xe2\x82/\xed\xa0\x80";
	has(page(&m), "lifeboat_node_info{node=\"a\\\"b\\\\c\\nd e\","
	    "dir=\"/m\xc3\xbcll/\?\?\?/\?\?\?\"} 1");
	(void)check_page(page(&m));
}

static void health(const struct metrics *m, unsigned status, const char *want)
{
	struct buf b = BUF_INIT(BUF_MAX_LINE);

	assert_int_equal(health_print(m, &b), status);
	assert_string_equal(b.data, want);
	buf_close(&b);
}

static void health_depends_on_snapshot_age(void **)
{
	struct metrics m = sample();

	health(&m, 200,
	       "ok: the last verified snapshot is 2h old (limit 12h 36m)\n");
	m.verified.mono = -1;
	m.verified.wall = NOW - m.max_age_s;
	health(&m, 200, "ok: the last verified snapshot is 12h 36m old (limit "
	       "12h 36m)\n");
	m.verified.wall -= 3 * 86400;
	m.consecutive_failures = 4;
	health(&m, 503, "failing: the last verified snapshot is 3d 13h old, "
	       "which exceeds the limit of 12h 36m; consecutive failures: 4\n");
	has(page(&m), "lifeboat_healthy 0");
	m.consecutive_failures = 0;
	m.verified.wall = NOW + 59;
	health(&m, 200,
	       "ok: the last verified snapshot is 0 ms old (limit 12h 36m)\n");
	m.verified.wall = NOW + 660;
	health(&m, 503, "failing: the last verified snapshot is dated 11m in "
	       "the future; check the system clock\n");
	/* The age of a snapshot that this process took is immune to clock
	 * changes. */
	m.verified.mono = 42800;
	health(&m, 200,
	       "ok: the last verified snapshot is 2h old (limit 12h 36m)\n");
}

/* The consistency check has to wait for etcd's next compactions. */
static void pending_check_extends_max_age(void **)
{
	struct metrics m = sample();

	m.verified.mono = -1;
	m.verified.wall = NOW - m.max_age_s - 600;
	health(&m, 503, "failing: the last verified snapshot is 12h 46m old, "
	       "which exceeds the limit of 12h 36m\n");
	m.waiting = 1;
	health(&m, 200, "ok: the last verified snapshot is 12h 46m old (limit "
	       "12h 56m)\n");
	has(page(&m), "lifeboat_snapshot_max_age_seconds 46560");
	has(page(&m), "lifeboat_archives_waiting 1");
	m.verified.wall -= 1200;
	health(&m, 503, "failing: the last verified snapshot is 13h 6m old, "
	       "which exceeds the limit of 12h 56m\n");
}

static void no_snapshot_fails_after_grace_period(void **)
{
	struct metrics m = sample();

	m.verified = (struct schedule_time)SCHEDULE_NEVER;
	m.started.mono = m.now.mono - 600;
	health(&m, 200,
	       "ok: no verified snapshot yet; the grace period ends in 50m\n");
	m.started.mono = m.now.mono - H - 1;
	health(&m, 503, "failing: no verified snapshot since the daemon "
	       "started 1h ago\n");
}

static void health_covers_each_destination(void **)
{
	struct metrics m = sample();
	const char *t;

	m.dests[0] = (struct metrics_destination){
		.name = "s3://b/\"x\"", .verified = NOW - 13 * H,
		.copied = 4, .removed = 1,
	};
	m.dests[1] =
		(struct metrics_destination){.name = "nas", .failures = 2};
	m.destination_count = 2;
	t = page(&m);
	has(t, "lifeboat_place_last_verified_timestamp_seconds{place="
	    "\"s3://b/\\\"x\\\"\"} 1795107600");
	assert_null(strstr(t, "verified_timestamp_seconds{place=\"nas\"}"));
	has(t, "lifeboat_place_copied_total{place=\"nas\"} 0");
	has(t, "lifeboat_place_failures_in_row{place=\"nas\"} 2");
	assert_int_equal(check_page(page(&m)), 40);

	/* Nine hours after startup, a destination may still be empty. */
	health(&m, 200,
	       "ok: the last verified snapshot is 2h old (limit 12h 36m)\n");
	m.started.mono = 0;
	/* After a reload, its contents are not known at first. */
	m.dests[1].unknown_until_s = m.now.mono + 1;
	health(&m, 200,
	       "ok: the last verified snapshot is 2h old (limit 12h 36m)\n");
	m.dests[1].unknown_until_s = m.now.mono;
	health(&m, 503, "failing: no verified snapshot in destination 'nas'\n");
	m.dests[1].verified = NOW;
	m.dests[0].verified -= H;
	health(&m, 503, "failing: the newest verified snapshot in destination "
	       "'s3://b/\"x\"' is 14h old\n");
}

static void failed_drill_is_unhealthy(void **)
{
	struct metrics m = sample();

	m.drill = (struct metrics_drill){ .at = NOW - H, .ok = true,
	                                  .took_ms = 2500 };
	has(page(&m), "lifeboat_drill_ok 1");
	has(page(&m), "lifeboat_drill_duration_seconds 2");
	assert_int_equal(check_page(page(&m)), 33);
	health(&m, 200,
	       "ok: the last verified snapshot is 2h old (limit 12h 36m)\n");
	m.drill.ok = false;
	(void)snprintf(m.drill.why, sizeof(m.drill.why), "etcd ended");
	health(&m, 503, "failing: the restore drill failed: etcd ended\n");
}

static void lagging_change_log_is_unhealthy(void **)
{
	struct metrics m = sample();

	assert_null(strstr(page(&m), "lifeboat_changes"));
	m.changes = (struct metrics_changelog){ .on = true, .at_risk_ms = 59999,
	                                        .revision = 12, .gaps = 2 };
	has(page(&m), "lifeboat_changes_at_risk_seconds 59.999");
	has(page(&m), "lifeboat_changes_revision 12");
	has(page(&m), "lifeboat_changes_holes_total 2");
	assert_int_equal(check_page(page(&m)), 34);
	health(&m, 200,
	       "ok: the last verified snapshot is 2h old (limit 12h 36m)\n");
	m.changes.at_risk_ms = 60000;
	health(&m, 503, "failing: the change log is 1m behind etcd\n");
	(void)snprintf(m.changes.why, sizeof(m.changes.why), "the disk is full"
	               "\nhint: x");
	health(&m, 503,
	       "failing: the change log is 1m behind etcd: the disk is full\n");
	m.changes.on = false;
	health(&m, 200,
	       "ok: the last verified snapshot is 2h old (limit 12h 36m)\n");
}

static size_t count_late(const struct metrics *m)
{
	struct buf b = BUF_INIT(BUF_MAX_TEXT);
	size_t n = 0;

	(void)status_json_print(m, &b);
	for (const char *at = b.data;
	     (at = strstr(at + 1, "\"late\": true")) != NULL;)
		n++;
	buf_close(&b);
	return n;
}

static void json_marks_late_change_logs(void **)
{
	struct metrics m = sample();
	struct metrics_shipped *copy =
		&m.dests[m.destination_count++].changes;

	m.changes = (struct metrics_changelog){ .on = true,
	                                        .at_risk_ms = 59999 };
	*copy = (struct metrics_shipped){
		.on = true, .every_ms = 1000, .at_risk_ms = H * 1000 + 999,
	};
	assert_int_equal(count_late(&m), 0);
	copy->at_risk_ms++;
	/* A destination is listed under its current and its legacy key. */
	assert_int_equal(count_late(&m), 2);
	m.changes.at_risk_ms++;
	assert_int_equal(count_late(&m), 3);
}

static void refusal_is_unhealthy_at_once(void **)
{
	struct metrics m = sample();

	has(page(&m), "lifeboat_snapshot_refused 0");
	(void)snprintf(m.refused, sizeof(m.refused), "no space");
	m.consecutive_failures = 1;
	has(page(&m), "lifeboat_snapshot_refused 1");
	health(&m, 503, "failing: snapshots are refused: no space; consecutive "
	       "failures: 1\n");
}

static void prints_health_as_json(void **)
{
	struct metrics m = sample();
	struct buf b = BUF_INIT(BUF_MAX_LINE);

	m.node = "m\"1";
	m.verified_revision = 4711;
	/* The overlapping windows of two nodes are merged. */
	recovery_points_add(&m.history.spans,
	                    (struct recovery_points_span){4000, 9000});
	recovery_points_add(&m.history.spans,
	                    (struct recovery_points_span){1000, 5000});
	assert_int_equal(status_json_print(&m, &b), 200);
	assert_string_equal(b.data, "{\n"
		"  \"healthy\": true,\n"
		"  \"reason\": \"the last verified snapshot is 2h old "
		"(limit 12h 36m)\",\n"
		"  \"why\": \"the last verified snapshot is 2h old "
		"(limit 12h 36m)\",\n"
		"  \"data_lost\": false,\n"
		"  \"node\": \"m\\\"1\",\n"
		"  \"recipients\": \"none\",\n"
		"  \"recipients_crc\": 0,\n"
		"  \"last_verified\": {\n"
		"    \"time\": 1795147200,\n"
		"    \"age_s\": 7200,\n"
		"    \"revision\": 4711,\n"
		"    \"size_bytes\": 20480\n"
		"  },\n"
		"  \"max_age_s\": 45360,\n"
		"  \"next_run\": 1795168800,\n"
		"  \"failures_consecutive\": 0,\n"
		"  \"failures_in_row\": 0,\n"
		"  \"recoveryWindows\": [\n"
		"    {\n"
		"      \"from\": \"1970-01-01T00:00:01Z\",\n"
		"      \"until\": \"1970-01-01T00:00:09Z\"\n"
		"    }\n"
		"  ],\n"
		"  \"moments\": [\n"
		"    {\n"
		"      \"from\": \"1970-01-01T00:00:01Z\",\n"
		"      \"until\": \"1970-01-01T00:00:09Z\"\n"
		"    }\n"
		"  ]\n"
		"}\n");
	buf_clear(&b);
	m.verified = (struct schedule_time)SCHEDULE_NEVER;
	m.history.spans.count = 0;
	assert_int_equal(status_json_print(&m, &b), 503);
	assert_string_equal(b.data, "{\n"
		"  \"healthy\": false,\n"
		"  \"reason\": \"no verified snapshot since the daemon "
		"started 9h ago\",\n"
		"  \"why\": \"no verified snapshot since the daemon "
		"started 9h ago\",\n"
		"  \"data_lost\": false,\n"
		"  \"node\": \"m\\\"1\",\n"
		"  \"recipients\": \"none\",\n"
		"  \"recipients_crc\": 0,\n"
		"  \"max_age_s\": 45360,\n"
		"  \"next_run\": 1795168800,\n"
		"  \"failures_consecutive\": 0,\n"
		"  \"failures_in_row\": 0,\n"
		"  \"recoveryWindows\": [],\n"
		"  \"moments\": []\n"
		"}\n");
	buf_close(&b);
}

/* Return a state in which every optional metric and status line is present. */
static struct metrics full_sample(void)
{
	struct metrics m = sample();

	m.changes = (struct metrics_changelog){ .on = true, .gaps = 2,
	                                        .verified = MANIFEST_OK };
	recovery_points_add(&m.history.spans,
	                    (struct recovery_points_span){1000, 5000});
	recovery_points_add(&m.history.spans,
	                    (struct recovery_points_span){60000, 90000});
	m.dests[m.destination_count++] = (struct metrics_destination){
		.name = "nas", .verified = NOW, .copied = 4, .removed = 1,
		.changes = { .on = true, .at_risk_ms = 1500 },
		.checked = NOW - 60, .lag_ms = 1500,
		.inventory = {
			.is_recoverable = true, .snapshot_at = NOW - H,
			.until_ms = NOW * 1000 - 1500,
			.history.spans.list = { { 60000, NOW * 1000 - 1500 } },
			.history.spans.count = 1,
			.drills = { { { .at = NOW - H, .ok = true,
			                .is_latest = true } }, 1 },
		},
	};
	m.drill = (struct metrics_drill){ .at = NOW - H, .ok = true };
	m.database = (struct database_status){
		.known = true, .size = 90, .quota = 100,
		.parts.usage = { .largest = { { "pods", 50, 0 } }, .count = 1 },
	};
	m.ping.on = true;
	return m;
}

static void exports_every_metric_of_the_table(void **)
{
	struct metrics m = full_sample();
	int families = 0;

	m.certificate.until = 1800000000;
	m.cluster_name = "prod";
#define METRIC(id, type, name, labels, legacy, help) \
	has(page(&m), "# TYPE " name " " #type); \
	families += sizeof(legacy) > 1 ? 2 : 1;
#include "snapshotd/monitor/metrics_table.h"
#undef METRIC
	assert_int_equal(check_page(page(&m)), families);
}

static void legacy_metrics_keep_their_labels(void **)
{
	struct metrics m = full_sample();
	const char *t = page(&m);

	has(t, "lifeboat_destination_copied_total{destination=\"nas\"} 4");
	has(t, "lifeboat_place_copied_total{place=\"nas\"} 4");
	has(t, "lifeboat_place_removed_total{place=\"nas\"} 1");
	has(t, "lifeboat_place_changes_at_risk_seconds{place=\"nas\"} 1.500");
	has(t, "lifeboat_directory_free_bytes 1000");
	has(t, "lifeboat_changes_gaps_total 2");
	has(t, "lifeboat_changes_verified 1");
	has(t, "lifeboat_changes_proof_ok 1");
	has(t, "lifeboat_pitr_first_timestamp_seconds 1");
	has(t, "lifeboat_moments_first_timestamp_seconds 1");
	has(t, "lifeboat_pitr_unbroken_timestamp_seconds 60");
	has(t, "lifeboat_moments_unbroken_timestamp_seconds 60");
}

static bool html_has(const struct metrics *m, const char *text)
{
	struct buf b = BUF_INIT(BUF_MAX_TEXT);
	bool found;

	status_page_print(m, &b);
	found = strstr(b.data, text) != NULL;
	buf_close(&b);
	return found;
}

static void status_page_lists_snapshots_with_time_zone(void **)
{
	struct metrics m = sample();

	assert_int_equal(setenv("TZ", "CET-1", 1), 0);
	tzset();
	m.snapshots[m.snapshot_count++] = (struct metrics_snapshot){
		.taken = NOW, .verdict = VERDICT_DAMAGED, .revision = 7,
		.name = "<b>.tar.zst",
	};
	assert_true(html_has(&m, "<tr><td>2026-11-20 07:00:00+01:00"
	                     "<td class=\"failing\">damaged"
	                     "<td class=\"number\">7<"));
	assert_true(html_has(&m, "<td>&lt;b>.tar.zst\n"));
}

static void status_page_warns_of_failures_while_healthy(void **)
{
	struct metrics m = full_sample();

	m.archives[VERDICT_DAMAGED] = 0;
	assert_false(html_has(&m, "class=\"failing\""));
	m.consecutive_failures = 2;
	(void)strcpy(m.last_error, "no leader");
	m.dests[0].failures = 1;
	(void)strcpy(m.changes.why, "disk full");
	assert_true(html_has(&m, "class=\"ok\">Healthy: "));
	assert_true(html_has(&m, "<td class=\"warning\">the last 2 attempts "
	                     "failed: no leader\n"));
	assert_true(html_has(&m, "<p class=\"warning\">the last attempt "
	                     "failed"));
	assert_true(html_has(&m, "change log<td class=\"warning\">"));
	assert_false(html_has(&m, "class=\"failing\""));
}

static void status_page_claims_no_changes_that_it_lacks(void **)
{
	struct metrics m = full_sample();

	m.changes.revision = 0;
	assert_true(html_has(&m, "nothing recorded since startup"));
	assert_false(html_has(&m, "complete until"));
	m.changes.revision = 7;
	m.dests[0].changes = (struct metrics_shipped){
		.on = true, .at_risk_ms = 60000, .why = "not mounted",
	};
	assert_true(html_has(&m, "the change log cannot be uploaded: not "
	                     "mounted"));
}

static void status_page_lists_a_truncated_archive(void **)
{
	struct catalog_entry cut = {
		.name = "cut.tar.zst", .kind = CATALOG_NO_INDEX,
		.verdict = VERDICT_NOT_CHECKED,
	};
	struct metrics m = sample();

	metrics_update_dir(&m, &(struct catalog){ &cut, 1 });
	assert_true(html_has(&m, "<td class=\"warning\">not-checked"));
	assert_true(html_has(&m, "<td>cut.tar.zst\n"));
}

static bool json_has(const struct metrics *m, const char *text)
{
	struct buf b = BUF_INIT(BUF_MAX_TEXT);
	bool found;

	(void)status_json_print(m, &b);
	found = strstr(b.data, text) != NULL;
	buf_close(&b);
	return found;
}

#define NAS(metric) "lifeboat_destination_" metric "{destination=\"nas\"}"

static void exports_what_a_destination_restores(void **)
{
	struct metrics m = full_sample();
	struct metrics_destination *d = &m.dests[0];

	d->changes.every_ms = 10000;
	has(page(&m), NAS("healthy") " 1");
	has(page(&m), NAS("recoverable") " 1");
	has(page(&m), NAS("lag_seconds") " 2");
	has(page(&m), NAS("max_lag_seconds") " 3610");
	has(page(&m), NAS("window_start_timestamp_seconds") " 60");
	has(page(&m), NAS("drill_passed_timestamp_seconds") " 1795150800");
	d->changes.on = false;
	has(page(&m), NAS("max_lag_seconds") " 48960");
	d->inventory.drills.list[0].ok = false;
	has(page(&m), NAS("drill_ok") " 0");
	assert_null(strstr(page(&m), NAS("drill_passed_timestamp_seconds")));
	d->inventory = (struct inventory){ .is_recoverable = false };
	has(page(&m), NAS("healthy") " 0");
	has(page(&m), NAS("recoverable") " 0");
	assert_null(strstr(page(&m), NAS("lag_seconds")));
	assert_true(html_has(&m, "&middot; restores nothing"));
}

static void check_that_did_not_run_has_not_passed(void **)
{
	struct metrics m = full_sample();
	struct metrics_destination *d = &m.dests[0];

	m.changes.verified = MANIFEST_SKIPPED;
	assert_null(strstr(page(&m), "lifeboat_changes_verified"));
	assert_true(json_has(&m, "\"verified\": \"skipped\""));
	d->is_unknown = true;
	d->unknown_until_s = m.now.mono + 1;
	has(page(&m), "lifeboat_healthy 1");
	assert_null(strstr(page(&m), NAS("healthy")));
	assert_null(strstr(page(&m), NAS("recoverable")));
	assert_true(json_has(&m, "\"healthy\": null"));
	assert_true(html_has(&m, "'nas' is not known to restore"));
	assert_true(html_has(&m, "class=\"lane stale\""));
	d->checked = 0;
	d->inventory = (struct inventory){ .is_recoverable = false };
	assert_null(strstr(page(&m), NAS("drill_ok")));
	assert_null(strstr(page(&m), NAS("recipients_differ")));
	assert_null(strstr(page(&m), NAS("other_cluster")));
	assert_false(html_has(&m, "No drill"));
}

/* The axis spans 42 hours: 40 of history, and a margin at each end. */
static void chart_draws_each_item_at_its_time(void **)
{
	const int64_t hour_ms = H * 1000, now_ms = NOW * 1000;
	struct metrics m = sample();

	m.history = (struct inventory_history){
		.spans.list = {
			{ now_ms - 40 * hour_ms, now_ms - 20 * hour_ms },
			{ now_ms - 13 * hour_ms, now_ms - 6 * hour_ms },
		},
		.spans.count = 2,
		.snapshots = { { NOW - 13 * H, VERDICT_DAMAGED },
		               { NOW - 900 * H, VERDICT_VERIFIED } },
		.snapshot_count = 2,
		.timelines_ms = { now_ms - 13 * hour_ms }, .timeline_count = 1,
	};
	m.drill = (struct metrics_drill){ .at = NOW - 20 * H, .ok = true };
	assert_true(html_has(&m, "window\" style=\"left:2.38%;width:47.62%"));
	assert_true(html_has(&m, "gap\" style=\"left:50.00%;width:16.67%"));
	assert_true(html_has(&m, "snapshot damaged\" style=\"left:66.67%"));
	assert_true(html_has(&m, "timeline new\" style=\"left:66.67%"));
	assert_true(html_has(&m, "drill passed\" style=\"left:50.00%"));
	assert_true(html_has(&m, "older snapshots are not drawn"));
	assert_false(html_has(&m, "gap\" style=\"left:83.33%"));
	m.changes = (struct metrics_changelog){ .on = true,
	                                        .at_risk_ms = 6 * hour_ms };
	assert_true(html_has(&m, "gap\" style=\"left:83.33%;width:14.29%"));
}

static void largest_page_fits_into_a_response(void **)
{
	struct metrics m = full_sample();
	struct inventory_history *h = &m.dests[0].inventory.history;
	struct buf b = BUF_INIT(BUF_MAX_TEXT);

	while (h->snapshot_count < INVENTORY_MARKS)
		h->snapshots[h->snapshot_count++] =
			(struct inventory_mark){ NOW, VERDICT_NOT_CHECKED };
	m.history = *h;
	while (m.destination_count < DESTINATIONS_MAX)
		m.dests[m.destination_count++] = m.dests[0];
	status_page_print(&m, &b);
	assert_false(b.failed);
	buf_close(&b);
}

static void check_route(const char *path, unsigned status, const char *type,
                        const char *body)
{
	struct metrics m = sample();
	struct httpd_response a = { .status = 200, .type = "?",
	                            .body = BUF_INIT(BUF_MAX_TEXT) };
	const struct httpd_route *r = metrics_routes;

	m.verified.mono = -1;
	m.verified.wall = 1;
	while (strcmp(r->path, path) != 0)
		r++;
	r->fn(&m, &a);
	assert_int_equal(a.status, status);
	if (type != NULL)
		assert_string_equal(a.type, type);
	assert_int_equal(strncmp(a.body.data, body, strlen(body)), 0);
	buf_close(&a.body);
}

static void serves_pages(void **)
{
	check_route("/metrics", 200, "text/plain; version=0.0.4; charset=utf-8",
	            "# HELP ");
	check_route("/healthz", 503, NULL, "failing: ");
	check_route("/healthz.json", 503, "application/json",
	            "{\n  \"healthy\": false");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(prints_what_monitoring_reads),
		cmocka_unit_test(omits_unknown_values),
		cmocka_unit_test(counts_attempts),
		cmocka_unit_test(escapes_labels),
		cmocka_unit_test(health_depends_on_snapshot_age),
		cmocka_unit_test(pending_check_extends_max_age),
		cmocka_unit_test(no_snapshot_fails_after_grace_period),
		cmocka_unit_test(health_covers_each_destination),
		cmocka_unit_test(failed_drill_is_unhealthy),
		cmocka_unit_test(lagging_change_log_is_unhealthy),
		cmocka_unit_test(json_marks_late_change_logs),
		cmocka_unit_test(refusal_is_unhealthy_at_once),
		cmocka_unit_test(prints_health_as_json),
		cmocka_unit_test(exports_every_metric_of_the_table),
		cmocka_unit_test(legacy_metrics_keep_their_labels),
		cmocka_unit_test(status_page_lists_snapshots_with_time_zone),
		cmocka_unit_test(status_page_warns_of_failures_while_healthy),
		cmocka_unit_test(status_page_claims_no_changes_that_it_lacks),
		cmocka_unit_test(status_page_lists_a_truncated_archive),
		cmocka_unit_test(exports_what_a_destination_restores),
		cmocka_unit_test(check_that_did_not_run_has_not_passed),
		cmocka_unit_test(chart_draws_each_item_at_its_time),
		cmocka_unit_test(largest_page_fits_into_a_response),
		cmocka_unit_test(serves_pages),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
