/* health.c - evaluate the daemon's health for /healthz and the status. */
#include "snapshotd/monitor/health.h"

#include "backup/catalog/recency.h"
#include "snapshotd/monitor/offsite.h"
#include "util/base/shown.h"

enum { CHANGES_MS = 60000 };            /* the normal lag is half a second */

#define SHOWN_SECONDS(s) SHOWN_SPAN((s) * 1000)

static int64_t since(const struct schedule_time *t,
                     const struct schedule_time *now)
{
	if (t->mono >= 0 && t->mono <= now->mono)
		return now->mono - t->mono;
	return now->wall - t->wall;
}

/* Mark the daemon as unhealthy, replacing any earlier reason. */
__attribute__((format(printf, 2, 3)))
static void fail(struct health *h, const char *fmt, ...)
{
	h->ok = false;
	h->about = NULL;
	STR_FORMAT_ARGS(h->why, fmt);
}

static void check_none(const struct metrics *m, struct health *h)
{
	int64_t up = since(&m->started, &m->now);
	int64_t grace = m->grace_s + metrics_max_age(m) - m->max_age_s;

	h->age_s = -1;
	if (m->had_verified && !metrics_is_deferring(m))
		fail(h, "the verified snapshots in the snapshot directory are "
		     "gone or damaged");
	else if (up <= grace)
		(void)snprintf(h->why, sizeof(h->why),
		               "no verified snapshot yet; the grace period "
		               "ends in %s", SHOWN_SECONDS(grace - up));
	else
		fail(h, "no verified snapshot since the daemon started %s ago",
		     SHOWN_SECONDS(up));
}

static void check_age(const struct metrics *m, struct health *h)
{
	int64_t age = since(&m->verified, &m->now), max = metrics_max_age(m);

	h->age_s = age > 0 ? age : 0;
	if (recency_is_future(m->now.wall - age, m->now.wall))
		fail(h, "the last verified snapshot is dated %s in the future; "
		     "check the system clock", SHOWN_SECONDS(-age));
	else if (age > max)
		fail(h, "the last verified snapshot is %s old, which exceeds "
		     "the limit of %s", SHOWN_SECONDS(h->age_s),
		     SHOWN_SECONDS(max));
	else
		(void)snprintf(h->why, sizeof(h->why),
		               "the last verified snapshot is %s old (limit "
		               "%s)", SHOWN_SECONDS(h->age_s),
		               SHOWN_SECONDS(max));
}

static void check_intact_age(const struct metrics_destination *d, int64_t now,
                             int64_t limit_s, struct health *h)
{
	const int64_t age = now - d->inventory.snapshot_at;

	if (d->inventory.is_recoverable && age > limit_s)
		fail(h, "the newest snapshot in destination '%s' is %s old",
		     d->name, SHOWN_SECONDS(age));
}

/* The newest snapshot in a destination may exceed the local age limit by the
 * grace period, which leaves time for the upload. */
static void check_copies(const struct metrics *m,
                         const struct metrics_destination *d, struct health *h)
{
	const int64_t limit = metrics_max_age(m) + m->grace_s;
	const int64_t age = m->now.wall - d->verified;

	if (d->verified == 0 && m->now.mono >= d->unknown_until_s &&
	    since(&m->started, &m->now) > limit)
		fail(h, "no verified snapshot in destination '%s'", d->name);
	else if (d->verified != 0 && age > limit)
		fail(h, "the newest verified snapshot in destination '%s' is "
		     "%s old", d->name, SHOWN_SECONDS(age));
	else if (metrics_is_deferring(m))
		check_intact_age(d, m->now.wall, m->max_age_s + m->grace_s, h);
}

/* After a change of the recipients, the former key may be lost. */
static bool has_former_keys(const struct metrics *m,
                            const struct metrics_destination *d)
{
	const struct inventory_node *own =
		inventory_nodes_find(&d->inventory, m->node);

	return own != NULL && own->snapshot_at != 0 &&
	       since(&m->configured, &m->now) > m->grace_s &&
	       own->snapshot_at < m->configured.wall &&
	       recipients_differ(&own->recipients, &m->recipients);
}

static bool awaits_first_copy(const struct metrics *m,
                              const struct metrics_destination *d)
{
	return d->awaits_snapshot &&
	       since(&m->configured, &m->now) <= m->grace_s;
}

bool health_log_is_late(const struct metrics_changelog *c)
{
	return c->on && c->at_risk_ms >= CHANGES_MS;
}

/* In a destination, the change log may lag by its upload interval plus the
 * grace period. */
bool health_copy_is_late(const struct metrics_shipped *c, int64_t grace_s)
{
	return c->on && c->at_risk_ms >= c->every_ms + grace_s * 1000;
}

static void check_changes(const struct metrics *m, struct health *h)
{
	const struct metrics_changelog *c = &m->changes;

	if (health_log_is_late(c) && m->database.no_quorum)
		fail(h, DATABASE_STATUS_NO_QUORUM ", and the change log ended "
		     "%s ago; run 'lifeboat doctor'",
		     SHOWN_SECONDS(c->at_risk_ms / 1000));
	else if (h->ok && health_log_is_late(c))
		fail(h, "the change log is %s behind etcd%s%.*s",
		     SHOWN_SECONDS(c->at_risk_ms / 1000),
		     c->why[0] != '\0' ? ": " : "",
		     (int)strcspn(c->why, "\n"), c->why);
}

/* Does "latest" select this cluster's data in the destination? */
static void check_latest(const struct metrics_destination *d, bool may_be_empty,
                         struct health *out)
{
	const struct inventory *v = &d->inventory;

	if (!v->is_recoverable && !may_be_empty)
		fail(out, "destination '%s' %s: %.240s", d->name,
		     offsite_inability(v),
		     d->error[0] != '\0' ? d->error : v->problem);
	else if (v->not_latest[0] != '\0')
		fail(out, "destination '%s': %s", d->name, v->not_latest);
}

/* Would a recovery from that data be complete? */
static void check_complete(const struct metrics_destination *d, int64_t grace_s,
                           struct health *out)
{
	const struct inventory *v = &d->inventory;
	const struct drill_receipt *drill = drill_receipts_failed(&v->drills);
	const struct inventory_node *incomplete = inventory_nodes_incomplete(v);

	if (health_copy_is_late(&d->changes, grace_s))
		fail(out, "the change log is %s behind etcd in destination "
		     "'%s'", SHOWN_SECONDS(d->changes.at_risk_ms / 1000),
		     d->name);
	else if (v->is_recoverable && v->problem[0] != '\0')
		fail(out, "destination '%s' cannot restore its newest state: "
		     "%.240s", d->name, v->problem);
	else if (incomplete != NULL)
		fail(out, "destination '%s' cannot rebuild a node: the newest "
		     "snapshot of %s lacks %s", d->name, incomplete->name,
		     incomplete->files.missing);
	else if (drill != NULL)
		fail(out, "the last drill of destination '%s' failed: %s; "
		     "repeat it once the cause is fixed", d->name,
		     drill->reason);
}

void health_evaluate_contents(const struct metrics_destination *d,
                              int64_t max_age_s, struct health *out)
{
	*out = (struct health){ .ok = true };
	check_latest(d, false, out);
	if (out->ok)
		check_intact_age(d, d->checked, max_age_s + METRICS_GRACE_S,
		                 out);
	if (out->ok)
		check_complete(d, METRICS_GRACE_S, out);
}

void health_evaluate_destination(const struct metrics *m,
                                 const struct metrics_destination *d,
                                 struct health *out)
{
	*out = (struct health){ .ok = true };
	if (d->is_unknown && m->now.mono >= d->unknown_until_s) {
		fail(out, "destination '%s' cannot be read: %s", d->name,
		     d->error[0] != '\0' ? d->error : "its first check has "
		     "not finished");
		return;
	}
	check_latest(d, d->checked == 0 || awaits_first_copy(m, d), out);
	if (out->ok)
		check_copies(m, d, out);
	if (out->ok)
		check_complete(d, m->grace_s, out);
	if (out->ok && has_former_keys(m, d))
		fail(out, "destination '%s' has no snapshot of this node for "
		     "the current recipients", d->name);
}

static void check_destinations(const struct metrics *m, struct health *h)
{
	struct health one;

	for (size_t i = 0; h->ok && i < m->destination_count; i++) {
		health_evaluate_destination(m, &m->dests[i], &one);
		if (one.ok)
			continue;
		fail(h, "%s", one.why);
		h->about = &m->dests[i];
	}
}

void health_evaluate(const struct metrics *m, struct health *out)
{
	size_t n;

	*out = (struct health){ .ok = true };
	if (m->verified.wall <= 0)
		check_none(m, out);
	else
		check_age(m, out);
	if (m->members_diverged > 0)
		fail(out, "etcd members have diverged: the last comparison "
		     "found %.180s", m->diverged_note);
	if (out->ok && m->latest_error[0] != '\0')
		fail(out, "the snapshot directory cannot restore its newest "
		     "state: %s", m->latest_error);
	check_changes(m, out);
	check_destinations(m, out);
	if (out->ok && m->changes.on && m->changes.verified == MANIFEST_FAILED)
		fail(out, "%s", m->changes.verify_note);
	if (m->refused[0] != '\0')
		fail(out, "snapshots are refused: %s", m->refused);
	if (out->ok && m->drill.at != 0 && !m->drill.ok)
		fail(out, "the restore drill failed: %s", m->drill.why);
	if (out->ok && m->missing_files[0] != '\0')
		fail(out, "the newest snapshot cannot rebuild this node: it "
		     "lacks %s", m->missing_files);
	if (m->dir_error[0] != '\0')
		fail(out, "%s", m->dir_error);
	if (out->ok && m->unreachable[0] != '\0')
		fail(out, "the daemon is unreachable: %s", m->unreachable);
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
