/* status_json.c - write the daemon's status as JSON. */
#include "snapshotd/monitor/status.h"

#include "snapshotd/monitor/offsite.h"
#include "util/base/str.h"
#include "util/formats/jsonout.h"

static void print_node(const struct inventory_node *n, struct jsonout *o)
{
	char text[OFFSITE_TEXT];

	jsonout_object(o, NULL);
	jsonout_str(o, "node", n->name);
	jsonout_bool(o, "active", n->is_active);
	if (!n->is_active)
		jsonout_str(o, "warning", offsite_node_warning(n, text));
	if (n->snapshot_at != 0) {
		jsonout_i64(o, "snapshot_time", n->snapshot_at);
		jsonout_str(o, "verdict", verdict_word(n->verdict));
		jsonout_str(o, "recipients",
		            recipients_describe(&n->recipients));
	}
	if (n->until_ms != 0) {
		jsonout_i64(o, "changes_time", n->until_ms / 1000);
		jsonout_u64(o, "revision", n->last);
	}
	jsonout_end(o);
}

static void print_contents(const struct metrics_destination *d,
                           struct jsonout *o)
{
	const struct inventory *v = &d->inventory;

	jsonout_i64(o, "checked", d->checked);
	jsonout_bool(o, "stale", d->is_unknown);
	jsonout_bool(o, "recoverable", v->is_recoverable);
	if (v->is_recoverable) {
		jsonout_u64(o, "revision", v->revision);
		jsonout_i64(o, "time", v->until_ms / 1000);
		jsonout_i64(o, "lag_ms", d->lag_ms);
		jsonout_bool(o, "encrypted", v->recipients.encrypted);
	}
	jsonout_bool(o, "recent_only", v->is_partial);
	recovery_points_print_json(&v->history.spans, "recoveryWindows", o);
	jsonout_bool(o, "other_cluster", v->other_cluster[0] != '\0');
	jsonout_u64(o, "unsigned_files", v->foreign.unexpected);
	if (v->drills_error[0] == '\0')
		drill_receipts_print(&v->drills, "drills", o);
	jsonout_list(o, "nodes");
	for (size_t i = 0; i < v->node_count; i++)
		print_node(&v->nodes[i], o);
	jsonout_end(o);
}

void status_json_destination(const struct metrics_destination *d,
                             const struct health *h, int64_t now,
                             struct jsonout *o)
{
	AUTO(strvec_clear) struct strvec warnings = STRVEC_INIT;

	jsonout_str(o, "name", d->name);
	if (status_of_destination(d, h) == STATUS_WARNING)
		jsonout_raw(o, "healthy", "null");
	else
		jsonout_bool(o, "healthy", h->ok);
	jsonout_str(o, "reason", h->why);
	if (d->checked != 0)
		print_contents(d, o);
	offsite_warnings(d, now, &warnings);
	jsonout_strings(o, "warnings", &warnings);
	o->b->failed |= warnings.failed;
}

static void print_offsite(const struct metrics *m, struct jsonout *o)
{
	jsonout_list(o, "destinations");
	for (size_t i = 0; i < m->destination_count; i++) {
		struct health h;

		health_evaluate_destination(m, &m->dests[i], &h);
		jsonout_object(o, NULL);
		status_json_destination(&m->dests[i], &h, m->now.wall, o);
		jsonout_u64(o, "repaired", m->dests[i].repaired);
		jsonout_u64(o, "unrepaired", m->dests[i].unrepaired);
		jsonout_end(o);
	}
	jsonout_end(o);
}

static void print_identity(const struct metrics *m, struct jsonout *o)
{
	const char *at = m->members, *name;
	size_t len;

	jsonout_str(o, "node", m->node);
	jsonout_str(o, "recipients", recipients_describe(&m->recipients));
	jsonout_u64(o, "recipients_crc", m->recipients.crc);
	if (m->member[0] == '\0')
		return;
	jsonout_str(o, "member", m->member);
	jsonout_list(o, "members");
	while (str_list_next(&at, ",", &name, &len))
		jsonout_text(o, NULL, name, len);
	jsonout_end(o);
}

static void print_uploads(const struct metrics *m, const char *key,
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
		jsonout_bool(o, "late", health_copy_is_late(c, m->grace_s));
		jsonout_str(o, "reason", c->why);
		jsonout_str(o, "why", c->why);
		jsonout_end(o);
	}
	jsonout_end(o);
}

static void print_changes(const struct metrics *m, struct jsonout *o)
{
	const char *verified = manifest_results[m->changes.verified];

	jsonout_object(o, "changes");
	jsonout_i64(o, "at_risk_ms", m->changes.at_risk_ms);
	jsonout_bool(o, "late", health_log_is_late(&m->changes));
	jsonout_str(o, "reason", m->changes.why);
	jsonout_u64(o, "revision", m->changes.revision);
	jsonout_u64(o, "gaps", m->changes.gaps);
	jsonout_u64(o, "holes", m->changes.gaps);
	jsonout_str(o, "verified", verified);
	jsonout_str(o, "proof", verified);
	print_uploads(m, "destinations", o);
	print_uploads(m, "places", o);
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

static void print_drill(const struct metrics_drill *d, struct jsonout *o)
{
	jsonout_object(o, "drill");
	jsonout_i64(o, "time", d->at);
	jsonout_bool(o, "ok", d->ok);
	jsonout_i64(o, "duration_ms", d->took_ms);
	jsonout_str(o, "reason", d->ok ? NULL : d->why);
	jsonout_end(o);
}

/* Some values are written twice: under their current name, and then under the
 * name that earlier releases used. */
unsigned status_json_print(const struct metrics *m, struct buf *b)
{
	struct jsonout o = JSONOUT_INIT(b, 1);
	struct health h;

	health_evaluate(m, &h);
	jsonout_object(&o, NULL);
	jsonout_bool(&o, "healthy", h.ok);
	jsonout_str(&o, "reason", h.why);
	jsonout_str(&o, "why", h.why);
	jsonout_bool(&o, "data_lost", metrics_data_loss(m) != NULL);
	if (m->unreachable[0] != '\0') {
		jsonout_str(&o, "unreachable", m->unreachable);
		jsonout_bool(&o, "running", m->is_running);
	}
	print_identity(m, &o);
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
	jsonout_str_if_set(&o, "space_warning", m->space_warning);
	jsonout_str_if_set(&o, "certificate_warning", m->certificate.warning);
	if (m->database.known)
		print_database(&m->database, &o);
	if (m->changes.on)
		print_changes(m, &o);
	recovery_points_print_json(&m->history.spans, "recoveryWindows", &o);
	recovery_points_print_json(&m->history.spans, "moments", &o);
	if (m->drill.at != 0)
		print_drill(&m->drill, &o);
	if (m->destination_count > 0)
		print_offsite(m, &o);
	jsonout_end(&o);
	return h.ok ? 200 : 503;
}
