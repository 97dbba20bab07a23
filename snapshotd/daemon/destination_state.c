/* destination_state.c - combine a destination's inventory with the progress of
 * the uploads. */
#include "snapshotd/daemon/destination_state.h"

#include <string.h>

#include "snapshotd/monitor/metrics_update.h"
#include "util/base/clock.h"

/* The nodes that share a destination spread their snapshots over this time. */
enum { TURNS_S = 900 };
enum { READ_BACK_ATTEMPTS = 3 };

static _Bool has_log(const struct daemon *d, size_t i)
{
	return d->ship_names[i][0] != '\0';
}

void destination_state_begin(struct daemon *d, size_t i)
{
	const struct changelog_upload_state *ship = &d->shared->ship[i];
	struct daemon_upload *u = &d->uploads[i];

	u->chains = d->shared->capture.chains;
	u->since = d->shared->capture.since;
	u->shipped = ship->revision;
	u->is_catching_up = u->shipped == 0;
	u->logs_repaired = ship->repaired;
}

/* Does the destination have all that was uploaded of this node's current chain,
 * and a state that this chain continues? */
static _Bool continues_log(const struct daemon *d, size_t i)
{
	const struct inventory *v = &d->metrics.dests[i].inventory;
	const struct inventory_node *own =
		inventory_nodes_find(v, d->metrics.node);
	const struct daemon_upload *u = &d->uploads[i];

	return has_log(d, i) && v->is_recoverable && own != NULL &&
	       own->until_ms != 0 && !own->is_damaged && !u->is_catching_up &&
	       own->last >= u->shipped && own->last >= u->since &&
	       own->after <= v->revision;
}

static void take_turns(struct daemon *d, size_t i)
{
	struct schedule *schedule = &d->snapshot.schedule;
	unsigned turn;
	const unsigned nodes = inventory_nodes_turn(
		&d->metrics.dests[i].inventory, d->metrics.node, &turn);

	d->shared->ship[i].turn = turn;
	d->shared->ship[i].nodes = nodes;
	if (i > 0 || nodes == 1 || d->settings->has_jitter)
		return;
	/* A cron expression names the time that the user wants. */
	schedule_take_turn(schedule, turn, nodes, schedule->interval_s > 0
	                   ? TURNS_S : schedule->spread_s);
}

static void log_changes(const struct metrics_destination *m,
                        const struct inventory *now, _Bool had_snapshot)
{
	const struct inventory *was = &m->inventory;

	if (now->other_cluster[0] != '\0' && was->other_cluster[0] == '\0')
		log_say(LOG_WARN_LINE, "destination-shared",
		        LOG_TEXT("destination", m->name),
		        LOG_TEXT("error", now->other_cluster));
	if (!now->is_recoverable && had_snapshot &&
	    (was->is_recoverable || m->checked == 0 || m->awaits_snapshot))
		log_say(LOG_ERROR_LINE, "destination-unusable",
		        LOG_TEXT("destination", m->name),
		        LOG_TEXT("error", now->problem));
}

/* A drill finds the damage that a listing cannot show. */
static void follow_up_drill(struct daemon *d, size_t i)
{
	const struct drill_receipt *last =
		drill_receipts_failed(&d->metrics.dests[i].inventory.drills);
	struct daemon_upload *u = &d->uploads[i];

	if (last == NULL || last->at == u->failed_drill_at)
		return;
	u->failed_drill_at = last->at;
	u->read_back_ms = 0;
	if (d->settings->read_back_ms != 0)
		d->shared->ship[i].read_backs = READ_BACK_ATTEMPTS;
}

void destination_state_end(struct daemon *d, size_t i,
                           const struct reconcile_result *r)
{
	const struct inventory *found = &d->shared->reconcile[i].inventory;
	const struct schedule_time now = metrics_update_now();
	struct metrics_destination *m = &d->metrics.dests[i];

	d->uploads[i].repaired += r->upload.repaired;
	if (!r->is_read) {
		if (!m->is_unknown)
			m->unknown_until_s = now.mono + d->metrics.grace_s;
		m->is_unknown = 1;
		return;
	}
	log_changes(m, found, r->had_snapshot);
	m->inventory = *found;
	m->checked = now.wall;
	m->is_unknown = 0;
	m->unknown_until_s = 0;
	m->awaits_snapshot = !r->had_snapshot;
	m->is_current = continues_log(d, i);
	d->uploads[i].unrepaired = r->upload.damaged + r->upload.postponed;
	take_turns(d, i);
	follow_up_drill(d, i);
	d->shared->ship[i].needed_from = r->upload.logs_needed_from;
	d->shared->ship[i].compares++;
}

void destination_state_refresh(struct daemon *d, size_t i)
{
	const struct changelog_upload_state *ship = &d->shared->ship[i];
	struct metrics_destination *m = &d->metrics.dests[i];
	const struct daemon_upload *u = &d->uploads[i];
	/* Read these first: they are of the same chain if that has not changed
	 * afterwards. */
	const int64_t until_ms = ship->until_ms;
	const uint64_t revision = ship->revision;
	const int64_t now_ms = clock_wall_ns() / CLOCK_MS;

	if (d->shared->capture.chains != u->chains)
		m->is_current = 0;
	if (m->is_current)
		inventory_extend(&m->inventory, d->metrics.node, revision,
		                 until_ms);
	m->lag_ms = now_ms > m->inventory.until_ms
	            ? now_ms - m->inventory.until_ms : 0;
	/* An idle etcd has no changes to lose. */
	if (m->is_current && m->changes.at_risk_ms < m->lag_ms)
		m->lag_ms = m->changes.at_risk_ms;
	/* What was sent does not count unless a restore can reach it. */
	if (m->inventory.is_recoverable && !m->is_current &&
	    !u->is_catching_up && m->changes.at_risk_ms < m->lag_ms)
		m->changes.at_risk_ms = m->lag_ms;
	if (m->repaired != u->repaired + ship->repaired)
		m->repaired_at = now_ms / 1000;
	m->repaired = u->repaired + ship->repaired;
	m->unrepaired = u->unrepaired + ship->unrepaired;
}

_Bool destination_state_is_complete(const struct daemon *d, size_t i)
{
	const struct metrics_destination *m = &d->metrics.dests[i];

	return m->inventory.is_recoverable && m->inventory.problem[0] == '\0' &&
	       (!has_log(d, i) || m->is_current);
}
