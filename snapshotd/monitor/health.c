/* health.c - evaluate the daemon's health for /healthz and /healthz.json. */
#include "snapshotd/monitor/health.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "backup/catalog/recency.h"
#include "util/base/units.h"
#include "util/formats/jsonout.h"

enum { CHANGES_MS = 60000 };            /* the normal lag is half a second */

static int64_t since(const struct schedule_time *t,
                     const struct schedule_time *now)
{
	if (t->mono >= 0 && t->mono <= now->mono)
		return now->mono - t->mono;
	return now->wall - t->wall;
}

/* Format a duration such as "6h 12m". */
static const char *duration(int64_t s, char out[UNITS_TEXT])
{
	return units_format_ms(s * 1000, out);
}

/* Mark the daemon as unhealthy, replacing any earlier reason. */
__attribute__((format(printf, 2, 3)))
static void fail(struct health *h, const char *fmt, ...)
{
	va_list ap;

	h->ok = 0;
	va_start(ap, fmt);
	(void)vsnprintf(h->why, sizeof(h->why), fmt, ap);
	va_end(ap);
}

static void check_none(const struct metrics *m, struct health *h)
{
	int64_t up = since(&m->started, &m->now);
	int64_t grace = m->grace_s + metrics_max_age(m) - m->max_age_s;
	char t[UNITS_TEXT];

	h->age_s = -1;
	if (up <= grace)
		(void)snprintf(h->why, sizeof(h->why),
		               "no verified snapshot yet; the grace period "
		               "ends in %s",
		               duration(grace - up, t));
	else
		fail(h, "no verified snapshot since the daemon started %s ago",
		     duration(up, t));
}

static void check_age(const struct metrics *m, struct health *h)
{
	int64_t age = since(&m->verified, &m->now), max = metrics_max_age(m);
	char t[UNITS_TEXT], limit[UNITS_TEXT];

	h->age_s = age > 0 ? age : 0;
	if (recency_is_future(m->now.wall - age, m->now.wall))
		fail(h, "the last verified snapshot is dated %s in the future; "
		     "check the system clock", duration(-age, t));
	else if (age > max)
		fail(h, "the last verified snapshot is %s old, which exceeds "
		     "the limit of %s", duration(h->age_s, t),
		     duration(max, limit));
	else
		(void)snprintf(h->why, sizeof(h->why),
		               "the last verified snapshot is %s old (limit "
		               "%s)", duration(h->age_s, t),
		               duration(max, limit));
}

/* Check the newest verified snapshot in each destination. It may exceed the
 * local age limit by the grace period, which leaves time for the upload. */
static void check_destinations(const struct metrics *m, struct health *h)
{
	int64_t limit = metrics_max_age(m) + m->grace_s;
	char t[UNITS_TEXT];

	for (size_t i = 0; h->ok && i < m->destination_count; i++) {
		const struct metrics_destination *p = &m->dests[i];
		int64_t age = m->now.wall - p->verified;

		if (p->verified == 0 && m->now.mono >= p->unknown_until_s &&
		    since(&m->started, &m->now) > limit)
			fail(h, "no verified snapshot in destination '%s'",
			     p->name);
		else if (p->verified != 0 && age > limit)
			fail(h, "the newest verified snapshot in destination "
			     "'%s' is %s old", p->name, duration(age, t));
	}
}

_Bool health_log_is_late(const struct metrics_changelog *c)
{
	return c->on && c->at_risk_ms >= CHANGES_MS;
}

/* In a destination, the change log may lag by its upload interval plus the
 * grace period. */
_Bool health_copy_is_late(const struct metrics *m,
                          const struct metrics_shipped *c)
{
	return c->on && c->at_risk_ms >= c->every_ms + m->grace_s * 1000;
}

static void check_changes(const struct metrics *m, struct health *h)
{
	const struct metrics_changelog *c = &m->changes;
	char t[UNITS_TEXT];

	if (h->ok && health_log_is_late(c))
		fail(h, "the change log is %s behind etcd%s%.*s",
		     duration(c->at_risk_ms / 1000, t),
		     c->why[0] != '\0' ? ": " : "",
		     (int)strcspn(c->why, "\n"), c->why);
}

static void check_shipped(const struct metrics *m, struct health *h)
{
	char t[UNITS_TEXT];

	for (size_t i = 0; h->ok && i < m->destination_count; i++) {
		const struct metrics_shipped *c = &m->dests[i].changes;

		if (health_copy_is_late(m, c))
			fail(h, "the change log is %s behind etcd in "
			     "destination '%s'",
			     duration(c->at_risk_ms / 1000, t),
			     m->dests[i].name);
	}
}

void health_evaluate(const struct metrics *m, struct health *out)
{
	size_t n;

	*out = (struct health){ .ok = 1 };
	if (m->verified.wall <= 0)
		check_none(m, out);
	else
		check_age(m, out);
	if (m->members_diverged > 0)
		fail(out, "etcd members have diverged: the last comparison "
		     "found %.180s", m->diverged_note);
	check_destinations(m, out);
	check_changes(m, out);
	check_shipped(m, out);
	if (out->ok && m->changes.on && m->changes.verified == MANIFEST_FAILED)
		fail(out, "%s", m->changes.verify_note);
	if (m->refused[0] != '\0')
		fail(out, "snapshots are refused: %s", m->refused);
	if (out->ok && m->drill.at != 0 && !m->drill.ok)
		fail(out, "the restore drill failed: %s", m->drill.why);
	if (out->ok && m->missing_files[0] != '\0')
		fail(out, "the newest snapshot cannot rebuild this node: it "
		     "lacks %s", m->missing_files);
	if (metrics_data_loss(m) != NULL)
		fail(out, "%s", metrics_data_loss(m));
	n = strlen(out->why);
	if (m->consecutive_failures > 0)
		(void)snprintf(out->why + n, sizeof(out->why) - n,
		               "; consecutive failures: %" PRIu64,
		               m->consecutive_failures);
}

unsigned health_print(const struct metrics *m, struct buf *b)
{
	struct health h;

	health_evaluate(m, &h);
	buf_printf(b, "%s: %s\n", h.ok ? "ok" : "failing", h.why);
	return h.ok ? 200 : 503;
}

static void print_destinations(const struct metrics *m, const char *key,
                               struct jsonout *o)
{
	jsonout_list(o, key);
	for (size_t i = 0; i < m->destination_count; i++) {
		const struct metrics_shipped *c = &m->dests[i].changes;

		if (!c->on)
			continue;
		jsonout_object(o, NULL);
		jsonout_str(o, "name", m->dests[i].name);
		jsonout_i64(o, "at_risk_ms", c->at_risk_ms);
		jsonout_bool(o, "late", health_copy_is_late(m, c));
		jsonout_str(o, "reason", c->why);
		jsonout_str(o, "why", c->why);
		jsonout_end(o);
	}
	jsonout_end(o);
}

static void print_changes(const struct metrics *m, struct jsonout *o)
{
	const char *verified = manifest_result_word(m->changes.verified);

	jsonout_object(o, "changes");
	jsonout_i64(o, "at_risk_ms", m->changes.at_risk_ms);
	jsonout_bool(o, "late", health_log_is_late(&m->changes));
	jsonout_u64(o, "revision", m->changes.revision);
	jsonout_u64(o, "gaps", m->changes.gaps);
	jsonout_u64(o, "holes", m->changes.gaps);
	jsonout_str(o, "verified", verified);
	jsonout_str(o, "proof", verified);
	print_destinations(m, "destinations", o);
	print_destinations(m, "places", o);
	jsonout_end(o);
}

static void print_database(const struct database_status *s, struct jsonout *o)
{
	char usage[DB_USAGE_TEXT];

	jsonout_object(o, "database");
	jsonout_u64(o, "size_bytes", s->size);
	if (s->quota > 0)
		jsonout_u64(o, "quota_bytes", s->quota);
	jsonout_bool(o, "nospace", s->no_space);
	jsonout_bool(o, "warning", database_status_warns(s));
	if (database_status_has_parts(s)) {
		jsonout_str(o, "largest",
		            db_usage_format(&s->parts.usage, usage));
		jsonout_str(o, "snapshot", s->parts.snapshot);
	}
	jsonout_end(o);
}

/* Some values are written twice: under their current name, and then under the
 * name that earlier releases used. */
unsigned health_print_json(const struct metrics *m, struct buf *b)
{
	struct jsonout o = JSONOUT_INIT(b, 1);
	struct health h;

	health_evaluate(m, &h);
	jsonout_object(&o, NULL);
	jsonout_bool(&o, "healthy", h.ok);
	jsonout_str(&o, "reason", h.why);
	jsonout_str(&o, "why", h.why);
	jsonout_bool(&o, "data_lost", metrics_data_loss(m) != NULL);
	jsonout_str(&o, "node", m->node);
	if (h.age_s >= 0) {
		jsonout_object(&o, "last_verified");
		jsonout_i64(&o, "time", m->verified.wall);
		jsonout_i64(&o, "age_s", h.age_s);
		jsonout_u64(&o, "revision", m->verified_revision);
		jsonout_u64(&o, "size_bytes", m->verified_bytes);
		jsonout_end(&o);
	}
	jsonout_i64(&o, "max_age_s", metrics_max_age(m));
	jsonout_i64(&o, "next_run", m->next_at);
	jsonout_u64(&o, "failures_consecutive", m->consecutive_failures);
	jsonout_u64(&o, "failures_in_row", m->consecutive_failures);
	if (m->space_warning[0] != '\0')
		jsonout_str(&o, "space_warning", m->space_warning);
	if (m->database.known)
		print_database(&m->database, &o);
	if (m->changes.on)
		print_changes(m, &o);
	recovery_points_print_json(&m->changes.spans, "recoveryWindows", &o);
	recovery_points_print_json(&m->changes.spans, "moments", &o);
	jsonout_end(&o);
	return h.ok ? 200 : 503;
}
