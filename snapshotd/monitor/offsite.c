/* offsite.c - describe what the destinations can restore. */
#include "snapshotd/monitor/offsite.h"

#include "util/base/shown.h"

enum { REPAIR_SHOWN_S = 24 * 3600 };

static const char *age_of(int64_t wall, int64_t now, char out[UNITS_TEXT])
{
	return units_format_ms(now > wall ? (now - wall) * 1000 : 0, out);
}

static const char *why_none(const struct metrics *m)
{
	if (m->destination_count == 0)
		return "the backups would be lost with them, because no "
		       "destination is configured";
	for (size_t i = 0; i < m->destination_count; i++) {
		const struct metrics_destination *d = &m->dests[i];

		if (d->is_unknown)
			return "a recovery might be impossible: the contents "
			       "of a destination are unknown";
		if (drill_receipts_failed(&d->inventory.drills) != NULL)
			return "a recovery might be impossible: the last "
			       "drill failed";
		if (d->inventory.is_recoverable)
			return "a recovery might be impossible or incomplete: "
			       "the health check fails";
	}
	return "no destination could restore the cluster";
}

bool offsite_summary(const struct metrics *m, bool is_healthy,
                     char out[OFFSITE_TEXT])
{
	const struct metrics_destination *best = NULL;

	for (const struct metrics_destination *d = m->dests;
	     is_healthy && d < m->dests + m->destination_count; d++)
		if (d->inventory.is_recoverable && !d->is_unknown &&
		    (best == NULL || d->lag_ms < best->lag_ms))
			best = d;
	if (metrics_data_loss(m) != NULL) {
		(void)snprintf(out, OFFSITE_TEXT, "etcd has lost its data; "
		               "earlier backups have it, and other members "
		               "may too");
		return false;
	}
	if (best == NULL)
		(void)snprintf(out, OFFSITE_TEXT, "if all nodes were lost now, "
		               "%s", why_none(m));
	else
		(void)snprintf(out, OFFSITE_TEXT, "if all nodes were lost now, "
		               "a restore from '%s' would lack at most the "
		               "last %s of changes", best->name,
		               SHOWN_SPAN(best->lag_ms));
	return best != NULL;
}

static size_t count_snapshots(const struct inventory *v, unsigned verdicts)
{
	size_t count = 0;

	for (size_t i = 0; i < v->history.snapshot_count; i++)
		count += 1 & verdicts >> v->history.snapshots[i].verdict;
	return count;
}

const char *offsite_inability(const struct inventory *v)
{
	return count_snapshots(v, CATALOG_USABLE) == 0 ? "can restore nothing"
	       : "has snapshots, but cannot restore its newest state";
}

static void describe_reach(const struct inventory *v, bool is_healthy,
                           char *out, size_t size)
{
	const struct recovery_points_spans *s = &v->history.spans;
	char gaps[40] = "";

	if (s->count == 0 ||
	    s->list[s->count - 1].until_ms / 1000 < v->snapshot_at) {
		(void)snprintf(out, size, "%s the snapshot of %s",
		               is_healthy ? "restores" : "failing; has",
		               SHOWN_TIME(v->snapshot_at * CLOCK_NS));
		return;
	}
	if (s->count > 1)
		(void)snprintf(gaps, sizeof(gaps), ", with %zu gap%s",
		               s->count - 1, s->count == 2 ? "" : "s");
	(void)snprintf(out, size, "%s from %s%s until %s%s",
	               is_healthy ? "restores" : "failing; has files",
	               SHOWN_TIME_MS(s->list[0].from_ms),
	               v->is_partial ? " (older files not checked)" : "",
	               SHOWN_TIME_MS(s->list[s->count - 1].until_ms), gaps);
}

const char *offsite_describe(const struct metrics_destination *d, int64_t now,
                             bool is_healthy, char out[OFFSITE_TEXT])
{
	const struct inventory *v = &d->inventory;
	const struct drill_receipt *drill = drill_receipts_last(&v->drills,
	                                                        false);
	char reach[200], age[UNITS_TEXT], drilled[60] = "";

	if (d->checked == 0)
		return "not checked yet";
	if (d->is_unknown) {
		(void)snprintf(out, OFFSITE_TEXT, "unknown; last read %s ago",
		               age_of(d->checked, now, age));
		return out;
	}
	if (!v->is_recoverable) {
		(void)snprintf(out, OFFSITE_TEXT, "it %s: %s",
		               offsite_inability(v), v->problem);
		return out;
	}
	describe_reach(v, is_healthy, reach, sizeof(reach));
	if (drill != NULL && drill->ok)
		(void)snprintf(drilled, sizeof(drilled), "; passed a drill %s "
		               "ago", age_of(drill->at, now, age));
	(void)snprintf(out, OFFSITE_TEXT, "%s; lag %s; checked %s ago%s", reach,
	               SHOWN_SPAN(d->lag_ms),
	               age_of(d->checked, now, age), drilled);
	return out;
}

static void warn_about_uploads(const struct metrics_destination *d, int64_t now,
                               struct strvec *out)
{
	if (d->failures == 1)
		strvec_add(out, "the last attempt failed: %s", d->error);
	else if (d->failures > 1)
		strvec_add(out, "the last %" PRIu64 " attempts failed: %s",
		           d->failures, d->error);
	if (d->changes.on && d->changes.why[0] != '\0')
		strvec_add(out, "the change log cannot be uploaded: %s",
		           d->changes.why);
	if (d->repaired > 0 && now - d->repaired_at < REPAIR_SHOWN_S)
		strvec_add(out, "missing or damaged files that were uploaded "
		           "again: %" PRIu64 "; look for a lifecycle rule or a "
		           "job that deletes them", d->repaired);
	if (d->unrepaired > 0)
		strvec_add(out, "files that are still missing or damaged: %"
		           PRIu64 "; repeated repairs are delayed, and pinned "
		           "or append-only copies are not replaced",
		           d->unrepaired);
}

const char *offsite_node_warning(const struct inventory_node *n,
                                 char out[OFFSITE_TEXT])
{
	(void)snprintf(out, OFFSITE_TEXT, "it has no %sbackups from %.*s",
	               n->snapshot_at != 0 || n->until_ms != 0 ? "recent " : "",
	               (int)sizeof(n->name), n->name);
	return out;
}

static void warn_about_nodes(const struct inventory *v, struct strvec *out)
{
	const struct inventory_node *pair[2];
	char text[OFFSITE_TEXT];

	for (const struct inventory_node *n = v->nodes;
	     n < v->nodes + v->node_count; n++)
		if (!n->is_active)
			strvec_add(out, "%s", offsite_node_warning(n, text));
	if (inventory_nodes_disagree(v, pair))
		strvec_add(out, "the nodes have different recipients: %s has "
		           "%s, and %s has %s", pair[0]->name,
		           recipients_describe(&pair[0]->recipients),
		           pair[1]->name,
		           recipients_describe(&pair[1]->recipients));
}

static void warn_about_drills(const struct inventory *v, struct strvec *out)
{
	const struct drill_receipt *last = drill_receipts_last(&v->drills,
	                                                       false);

	if (v->drills_error[0] != '\0')
		strvec_add(out, "%s", v->drills_error);
	else if (last == NULL)
		strvec_add(out, "it has never been drilled");
	else if (last->ok && last->recipients_crc != v->recipients.crc)
		strvec_add(out, "it has not been drilled since the recipients "
		           "changed");
}

void offsite_warnings(const struct metrics_destination *d, int64_t now,
                      struct strvec *out)
{
	const struct inventory *v = &d->inventory;
	const size_t damaged = count_snapshots(v, 1U << VERDICT_DAMAGED);
	char text[UNSIGNED_FILES_TEXT];

	warn_about_uploads(d, now, out);
	if (v->other_cluster[0] != '\0')
		strvec_add(out, "%s", v->other_cluster);
	if (v->foreign.unexpected > 0)
		strvec_add(out, "%s; if a node wrote it, repeat the "
		           "installation with all nodes in --ssh; otherwise "
		           "replace the destination's credentials",
		           unsigned_files_describe(&v->foreign, text));
	if (damaged > 0)
		strvec_add(out, "damaged snapshots: %zu; 'lifeboat snapshot "
		           "list' shows them", damaged);
	if (!v->is_recoverable)
		return;
	if (v->problem[0] != '\0')
		strvec_add(out, "'latest' is refused: %s", v->problem);
	warn_about_nodes(v, out);
	if (!v->recipients.encrypted)
		strvec_add(out, "its newest snapshot is not encrypted");
	warn_about_drills(v, out);
}
