/* metrics.c - the Prometheus exposition, and the daemon's HTTP routes. */
#include "snapshotd/monitor/metrics.h"

#include "snapshotd/monitor/health.h"
#include "snapshotd/monitor/status.h"
#include "util/base/commit.h"
#include "util/base/utf8.h"
#include "util/base/version.h"

enum { COMPARED_S = 1200 };             /* two Kubernetes compactions */

static const unsigned steps_s[METRICS_STEPS] = {
	1, 2, 5, 10, 30, 60, 120, 300, 600, 1800
};

void metrics_count(struct metrics *m, enum err_kind cause,
                   enum verdict verdict, double seconds)
{
	int i = 0;

	if (cause != ERR_NONE) {
		m->failures[cause]++;
		m->consecutive_failures++;
	} else {
		m->taken[verdict]++;
		m->consecutive_failures = 0;
	}
	if (!(seconds > 0))             /* also catches NaN */
		seconds = 0;
	while (i < METRICS_STEPS && seconds > steps_s[i])
		i++;
	m->steps[i]++;
	m->duration_sum_s += seconds;
	m->duration_last_s = seconds;
}

const char *metrics_data_loss(const struct metrics *m)
{
	if (m->data_loss[0] != '\0')
		return m->data_loss;
	for (size_t i = 0; i < m->destination_count; i++)
		if (m->dests[i].data_loss[0] != '\0')
			return m->dests[i].data_loss;
	return NULL;
}

bool metrics_is_deferring(const struct metrics *m)
{
	return m->deferred_at != 0 && m->compare_gap_s != 0 &&
	       m->now.wall - m->deferred_at <= m->max_age_s;
}

int64_t metrics_max_age(const struct metrics *m)
{
	if (metrics_is_deferring(m))
		return m->max_age_s + m->compare_gap_s;
	return m->max_age_s + (m->waiting > 0 ? COMPARED_S : 0);
}

int64_t metrics_max_lag_ms(const struct metrics *m,
                           const struct metrics_destination *d)
{
	return m->grace_s * 1000 + (d->changes.on ? d->changes.every_ms
	                                          : metrics_max_age(m) * 1000);
}

/* ---- the exposition format ---- */

enum metric {
#define METRIC(id, type, name, labels, legacy, help) id,
#include "snapshotd/monitor/metrics_table.h"
#undef METRIC
};

static const struct {
	const char *type, *name, *labels, *legacy, *help;
} table[] = {
#define METRIC(id, type, name, labels, legacy, help) \
	{ #type, name, labels, legacy, help },
#include "snapshotd/monitor/metrics_table.h"
#undef METRIC
};

/* One series of a metric that has at most one label. */
struct sample {
	const char *label;              /* the label's value, or NULL */
	char value[32];
};

static struct sample integer(const char *label, uint64_t value)
{
	struct sample s = { .label = label };

	(void)snprintf(s.value, sizeof(s.value), "%" PRIu64, value);
	return s;
}

static struct sample decimal(const char *label, double value)
{
	struct sample s = { .label = label };

	(void)snprintf(s.value, sizeof(s.value), "%.3f", value);
	return s;
}

/* Quote a label value.  Invalid UTF-8 becomes '?', and control characters
 * become spaces. */
static void quote(struct buf *b, const char *s)
{
	buf_puts(b, "\"");
	while (*s != '\0') {
		uint32_t c;
		size_t n = utf8_decode(s, strlen(s), &c);

		if (*s == '\\' || *s == '"')
			buf_printf(b, "\\%c", *s);
		else if (*s == '\n')
			buf_puts(b, "\\n");
		else if (n == 1 && utf8_is_control(c))
			buf_puts(b, " ");
		else if (n == 0)
			buf_puts(b, "?");
		else
			buf_append(b, s, n);
		s += n > 0 ? n : 1;
	}
	buf_puts(b, "\"");
}

static const char *put_header(struct buf *b, enum metric id)
{
	const char *name = table[id].name;

	buf_printf(b, "# HELP %s %s\n# TYPE %s %s\n", name, table[id].help,
	           name, table[id].type);
	return name;
}

static void put_samples(struct buf *b, const char *name, const char *label,
                        const struct sample *s, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		buf_puts(b, name);
		if (s[i].label != NULL) {
			buf_printf(b, "{%s=", label);
			quote(b, s[i].label);
			buf_puts(b, "}");
		}
		buf_printf(b, " %s\n", s[i].value);
	}
}

/* Write a metric, and then its legacy alias if it has one. The alias keeps its
 * old label, "place" instead of "destination". Giving it both labels would
 * start new series, and break queries that match with ignoring(place). */
static void put_all(struct buf *b, enum metric id, const struct sample *s,
                    size_t n)
{
	const char *legacy = table[id].legacy, *label = table[id].labels;

	put_samples(b, put_header(b, id), label, s, n);
	if (legacy[0] == '\0')
		return;
	buf_printf(b, "# HELP %s Legacy name of %s.\n# TYPE %s %s\n", legacy,
	           table[id].name, legacy, table[id].type);
	if (strcmp(label, "destination") == 0)
		label = "place";
	put_samples(b, legacy, label, s, n);
}

static void put(struct buf *b, enum metric id, uint64_t value)
{
	const struct sample s = integer(NULL, value);

	put_all(b, id, &s, 1);
}

static void put_seconds(struct buf *b, enum metric id, double value)
{
	const struct sample s = decimal(NULL, value);

	put_all(b, id, &s, 1);
}

/* ---- the values ---- */

const char *metrics_cluster(const struct metrics *m)
{
	return m->cluster_name != NULL && m->cluster_name[0] != '\0'
	       ? m->cluster_name : m->cluster_id;
}

static void print_process(const struct metrics *m, struct buf *b)
{
	const struct sample cluster = integer(metrics_cluster(m), 1);

	buf_printf(b, "%s{version=\"%s\",commit=\"%s\"} 1\n",
	           put_header(b, BUILD_INFO), LIFEBOAT_VERSION, commit_id());
	if (cluster.label[0] != '\0')
		put_all(b, CLUSTER_INFO, &cluster, 1);
	buf_printf(b, "%s{node=", put_header(b, NODE_INFO));
	quote(b, m->node);
	buf_puts(b, ",dir=");
	quote(b, m->dir);
	buf_puts(b, "} 1\n");
	put(b, START_TIME, (uint64_t)m->started.wall);
}

static void print_verified(const struct metrics *m, struct buf *b)
{
	struct health h;

	health_evaluate(m, &h);
	put(b, HEALTHY, h.ok);
	put(b, MAX_AGE, (uint64_t)metrics_max_age(m));
	if (m->next_at > 0)
		put(b, NEXT_RUN, (uint64_t)m->next_at);
	if (m->verified.wall <= 0)
		return;
	put(b, VERIFIED_TIME, (uint64_t)m->verified.wall);
	put(b, VERIFIED_AGE, (uint64_t)h.age_s);
	put(b, VERIFIED_REVISION, m->verified_revision);
	put(b, VERIFIED_SIZE, m->verified_bytes);
}

static void print_durations(const struct metrics *m, struct buf *b)
{
	const char *name;
	uint64_t n = 0;

	put_seconds(b, LAST_DURATION, m->duration_last_s);
	name = put_header(b, DURATION);
	for (int i = 0; i < METRICS_STEPS; i++) {
		n += m->steps[i];
		buf_printf(b, "%s_bucket{le=\"%u\"} %" PRIu64 "\n", name,
		           steps_s[i], n);
	}
	n += m->steps[METRICS_STEPS];
	buf_printf(b, "%s_bucket{le=\"+Inf\"} %" PRIu64 "\n", name, n);
	buf_printf(b, "%s_sum %.3f\n%s_count %" PRIu64 "\n", name,
	           m->duration_sum_s, name, n);
}

static void print_attempts(const struct metrics *m, struct buf *b)
{
	struct sample results[VERDICT_N + 1], causes[METRICS_CAUSE_N];
	size_t result_count = 0, cause_count = 0;
	uint64_t failed = 0;

	for (int i = ERR_NONE + 1; i < METRICS_CAUSE_N; i++) {
		causes[cause_count++] = integer(err_word((enum err_kind)i),
		                                m->failures[i]);
		failed += m->failures[i];
	}
	for (enum verdict v = 0; v <= VERDICT_DIVERGED; v++)
		results[result_count++] = integer(verdict_word(v), m->taken[v]);
	results[result_count++] = integer("failed", failed);
	put_all(b, SNAPSHOTS, results, result_count);
	put_all(b, FAILURES, causes, cause_count);
	put(b, CONSECUTIVE_FAILURES, m->consecutive_failures);
	put(b, REFUSED, m->refused[0] != '\0');
	put(b, HASHKV_MISMATCHES, m->hashkv_mismatches);
	if (m->verified.wall > 0 || m->members_diverged > 0)
		put(b, MEMBERS_DIVERGED, m->members_diverged);
}

static void print_database(const struct database_status *s, struct buf *b)
{
	const struct db_usage_part *part = &s->parts.usage.largest[0];
	const struct sample largest = integer(part->name, part->bytes);

	if (!s->known)
		return;
	put(b, DATABASE_SIZE, s->size);
	if (s->quota > 0)
		put(b, DATABASE_QUOTA, s->quota);
	put(b, DATABASE_NOSPACE, s->no_space);
	if (database_status_has_parts(s))
		put_all(b, DATABASE_LARGEST, &largest, 1);
}

static void print_dir(const struct metrics *m, struct buf *b)
{
	struct sample counts[VERDICT_N], sizes[VERDICT_N];

	for (enum verdict v = 0; v < VERDICT_N; v++) {
		counts[v] = integer(verdict_word(v), m->archives[v]);
		sizes[v] = integer(verdict_word(v), m->archive_bytes[v]);
	}
	put_all(b, ARCHIVES, counts, VERDICT_N);
	put_all(b, ARCHIVES_SIZE, sizes, VERDICT_N);
	put(b, ARCHIVES_OTHER, m->archives_before);
	put(b, DATA_LOST, metrics_data_loss(m) != NULL);
	put(b, ARCHIVES_WAITING, m->waiting);
	put(b, ARCHIVES_PRUNED, m->pruned);
	put(b, DIRECTORY_FREE, m->free_bytes);
	put(b, DIRECTORY_RESERVE, m->reserve_bytes);
	put(b, DIRECTORY_SIZE, m->total_bytes);
}

static void print_changes(const struct metrics *m, struct buf *b)
{
	const struct metrics_changelog *c = &m->changes;
	const struct recovery_points_spans *spans = &m->history.spans;
	struct sample at_risk[DESTINATIONS_MAX];
	size_t n = 0;

	if (!c->on)
		return;
	put_seconds(b, CHANGES_AT_RISK, (double)c->at_risk_ms / 1000);
	put(b, CHANGES_REVISION, c->revision);
	put(b, CHANGES_GAPS, c->gaps);
	if (spans->count > 0) {
		put(b, PITR_FIRST, (uint64_t)spans->list[0].from_ms / 1000);
		put(b, PITR_UNBROKEN,
		    (uint64_t)spans->list[spans->count - 1].from_ms / 1000);
	}
	if (c->verified != MANIFEST_SKIPPED)
		put(b, CHANGES_VERIFIED, c->verified == MANIFEST_OK);
	for (size_t i = 0; i < m->destination_count; i++) {
		const struct metrics_destination *d = &m->dests[i];
		double seconds = (double)d->changes.at_risk_ms / 1000;

		if (d->changes.on)
			at_risk[n++] = decimal(d->name, seconds);
	}
	if (n > 0)
		put_all(b, DESTINATION_AT_RISK, at_risk, n);
}

enum { UNKNOWN = -1 };

static int64_t known_if(bool is_known, int64_t value)
{
	return is_known ? value : UNKNOWN;
}

/* Return a metric's value for one destination, or UNKNOWN. */
static int64_t offsite_value(const struct metrics *m,
                             const struct metrics_destination *d,
                             enum metric id)
{
	const struct inventory *v = &d->inventory;
	const struct recovery_points_spans *spans = &v->history.spans;
	const struct drill_receipt *drill = drill_receipts_last(
		&v->drills, id == DESTINATION_DRILL_TIME);
	const struct inventory_node *pair[2];
	struct health h;

	switch (id) {
	case DESTINATION_VERIFIED:
		return known_if(d->verified != 0, d->verified);
	case DESTINATION_COPIED:
		return (int64_t)d->copied;
	case DESTINATION_REMOVED:
		return (int64_t)d->removed;
	case DESTINATION_FAILURES:
		return (int64_t)d->failures;
	case DESTINATION_HEALTHY:
		health_evaluate_destination(m, d, &h);
		return known_if(status_of_destination(d, &h) != STATUS_WARNING,
		                h.ok ? 1 : 0);
	case DESTINATION_RECOVERABLE:
		health_evaluate_destination(m, d, &h);
		return known_if(d->checked != 0 && !d->is_unknown &&
		                (v->is_recoverable || !h.ok),
		                v->is_recoverable);
	case DESTINATION_CHECKED:
		return known_if(d->checked != 0, d->checked);
	case DESTINATION_LAG:
		return known_if(v->is_recoverable, (d->lag_ms + 999) / 1000);
	case DESTINATION_MAX_LAG:
		return (metrics_max_lag_ms(m, d) + 999) / 1000;
	case DESTINATION_WINDOW_START:
		return spans->count > 0
		       ? spans->list[spans->count - 1].from_ms / 1000 : UNKNOWN;
	case DESTINATION_WINDOW_END:
		return known_if(v->is_recoverable, v->until_ms / 1000);
	case DESTINATION_REPAIRS:
		return (int64_t)d->repaired;
	case DESTINATION_SHARED:
		return v->other_cluster[0] != '\0'
		       ? 1 : known_if(v->is_recoverable, 0);
	case DESTINATION_UNSIGNED:
		return known_if(d->checked != 0,
		                (int64_t)v->foreign.unexpected);
	case DESTINATION_KEYS_DIFFER:
		return known_if(v->is_recoverable,
		                inventory_nodes_disagree(v, pair));
	case DESTINATION_DRILL_TIME:
		return drill != NULL ? drill->at : UNKNOWN;
	case DESTINATION_DRILL_OK:
		return drill != NULL ? drill->ok : UNKNOWN;
	default:
		return UNKNOWN;
	}
}

static void print_offsite(const struct metrics *m, struct buf *b)
{
	struct sample all[DESTINATIONS_MAX];

	for (enum metric id = DESTINATION_VERIFIED;
	     m->destination_count > 0 && id <= DESTINATION_DRILL_OK; id++) {
		size_t n = 0;

		for (const struct metrics_destination *d = m->dests;
		     d < m->dests + m->destination_count; d++) {
			const int64_t value = offsite_value(m, d, id);

			if (value >= 0)
				all[n++] = integer(d->name, (uint64_t)value);
		}
		if (n > 0 || id == DESTINATION_VERIFIED)
			put_all(b, id, all, n);
	}
}

void metrics_print(const struct metrics *m, struct buf *b)
{
	print_process(m, b);
	print_verified(m, b);
	print_durations(m, b);
	print_attempts(m, b);
	print_database(&m->database, b);
	print_dir(m, b);
	print_changes(m, b);
	print_offsite(m, b);
	if (m->drill.at != 0) {
		put(b, DRILL_TIME, (uint64_t)m->drill.at);
		put(b, DRILL_OK, m->drill.ok);
		put(b, DRILL_DURATION, (uint64_t)m->drill.took_ms / 1000);
	}
	if (m->certificate.until > 0)
		put(b, CERTIFICATE_EXPIRY, (uint64_t)m->certificate.until);
	if (m->ping.on)
		put(b, PING_FAILURES, m->ping.failures);
}

/* ---- routes ---- */

static void on_metrics(void *ctx, struct httpd_response *a)
{
	a->type = "text/plain; version=0.0.4; charset=utf-8";
	metrics_print(ctx, &a->body);
}

/* /livez always succeeds: the event loop serves it, so any response shows that
 * the loop is not stuck. It ignores the health of the backups, because
 * restarting the daemon would not fix that. */
static void on_live(void *, struct httpd_response *a)
{
	buf_puts(&a->body, "ok\n");
}

static void on_health(void *ctx, struct httpd_response *a)
{
	a->status = health_print(ctx, &a->body);
}

static void on_health_json(void *ctx, struct httpd_response *a)
{
	a->type = "application/json";
	a->status = status_json_print(ctx, &a->body);
}

static void on_status(void *ctx, struct httpd_response *a)
{
	struct health h;

	health_evaluate(ctx, &h);
	a->status = h.ok ? 200 : 503;
	status_print(ctx, &a->body);
}

static void on_page(void *ctx, struct httpd_response *a)
{
	a->type = "text/html; charset=utf-8";
	status_page_print(ctx, &a->body);
}

const struct httpd_route metrics_routes[] = {
	{ "/", on_page },
	{ "/status", on_status },
	{ "/metrics", on_metrics },
	{ "/livez", on_live },
	{ "/healthz", on_health },
	{ "/healthz.json", on_health_json },
	{ NULL, NULL },
};
