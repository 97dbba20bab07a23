/* status.c - the lines of the daemon's status. */
#include "snapshotd/monitor/status.h"

#include "snapshotd/monitor/offsite.h"
#include "util/base/shown.h"

struct lines {
	struct buf *b;
	status_line_fn print;
	bool is_healthy;
};

__attribute__((format(printf, 4, 5)))
static void line(const struct lines *l, enum status_state state,
                 const char *title, const char *fmt, ...)
{
	char text[ESCAPE_MAX];

	STR_FORMAT_ARGS(text, fmt);
	if (state == STATUS_FAILING && l->is_healthy)
		state = STATUS_WARNING;
	l->print(l->b, state, title, text);
}

static enum status_state failing_if(bool failed)
{
	return failed ? STATUS_FAILING : STATUS_NEUTRAL;
}

static void print_failures(const struct lines *l, const char *title,
                           uint64_t count, const char *why)
{
	if (count == 1)
		line(l, STATUS_FAILING, title, "the last attempt failed: %s",
		     why);
	else if (count > 1)
		line(l, STATUS_FAILING, title,
		     "the last %" PRIu64 " attempts failed: %s", count, why);
}

static void print_snapshots(const struct metrics *m, const struct lines *l)
{
	const int64_t wait_s = m->next_at - m->now.wall;

	if (m->verified.wall > 0)
		line(l, STATUS_NEUTRAL, "snapshot", "%s, taken %s, %s",
		     m->verified_name, SHOWN_TIME(m->verified.wall * CLOCK_NS),
		     SHOWN_BYTES(m->verified_bytes));
	print_failures(l, "snapshot", m->consecutive_failures, m->last_error);
	if (m->next_at > 0)
		line(l, STATUS_NEUTRAL, "next", "%s, in %s",
		     SHOWN_TIME(m->next_at * CLOCK_NS),
		     SHOWN_SPAN(wait_s > 0 ? wait_s * 1000 : 0));
}

static void print_database(const struct database_status *s,
                           const struct lines *l)
{
	enum status_state state = database_status_warns(s) ? STATUS_WARNING
	                                                   : STATUS_NEUTRAL;
	char text[DATABASE_STATUS_TEXT];

	if (s->no_quorum)
		line(l, STATUS_FAILING, "etcd", DATABASE_STATUS_NO_QUORUM
		     "; run 'lifeboat doctor'");
	if (s->known || s->why[0] != '\0')
		line(l, s->no_space ? STATUS_FAILING : state, "database", "%s",
		     database_status_format(s, text));
}

static void print_dir(const struct metrics *m, const struct lines *l)
{
	char counts[300] = "";
	uint64_t sum = 0;
	size_t len = 0;

	for (enum verdict v = 0; v < VERDICT_N; v++) {
		sum += m->archive_bytes[v];
		if (m->archives[v] > 0 && len < sizeof(counts))
			len += (size_t)snprintf(counts + len,
			                        sizeof(counts) - len,
			                        "%s%" PRIu64 " %s",
			                        len > 0 ? ", " : "",
			                        m->archives[v],
			                        verdict_word(v));
	}
	line(l, failing_if(m->archives[VERDICT_DAMAGED] > 0 ||
	                   m->archives[VERDICT_DIVERGED] > 0),
	     "directory", "%s: %s, %s; %s free", m->dir,
	     len > 0 ? counts : "no snapshots", SHOWN_BYTES(sum),
	     SHOWN_BYTES(m->free_bytes));
	if (m->space_warning[0] != '\0')
		line(l, STATUS_WARNING, "directory", "%s", m->space_warning);
}

static void print_drill(const struct metrics *m, const struct lines *l)
{
	if (m->drill.at == 0)
		return;
	if (m->drill.ok)
		line(l, STATUS_NEUTRAL, "drill", "%s: etcd started in %s",
		     SHOWN_TIME(m->drill.at * CLOCK_NS),
		     SHOWN_SPAN(m->drill.took_ms));
	else
		line(l, STATUS_FAILING, "drill", "%s: failed: %s",
		     SHOWN_TIME(m->drill.at * CLOCK_NS), m->drill.why);
}

static void print_ping(const struct metrics_ping *p, const struct lines *l)
{
	if (!p->on)
		return;
	if (p->failures > 0)
		print_failures(l, "ping", p->failures, p->why);
	else if (p->at != 0)
		line(l, STATUS_NEUTRAL, "ping", "delivered %s",
		     SHOWN_TIME(p->at * CLOCK_NS));
	else
		line(l, STATUS_NEUTRAL, "ping", "none yet");
}

static void print_changes(const struct metrics *m, const struct lines *l)
{
	static const char *const results[] = {
		[MANIFEST_SKIPPED] = "checksums only",
		[MANIFEST_OK] = "passed", [MANIFEST_FAILED] = "failed",
	};
	const struct metrics_changelog *c = &m->changes;
	char ago[UNITS_TEXT], extent[UNITS_TEXT + 80], gaps[60] = "";

	if (c->off != NULL)
		line(l, STATUS_NEUTRAL, "change log", "%s", c->off);
	if (!c->on)
		return;
	units_format_ms(c->at_risk_ms, ago);
	if (c->revision == 0)
		(void)snprintf(extent, sizeof(extent), "nothing recorded since "
		               "startup, %s ago", ago);
	else
		(void)snprintf(extent, sizeof(extent), "complete until %s ago, "
		               "revision %" PRIu64, ago, c->revision);
	if (c->gaps > 0)
		(void)snprintf(gaps, sizeof(gaps), "; %" PRIu64 " gap%s since "
		               "startup", c->gaps, c->gaps == 1 ? "" : "s");
	line(l, failing_if(c->why[0] != '\0' || health_log_is_late(c)),
	     "change log", "%s%s%s%s", extent, gaps,
	     c->why[0] != '\0' ? "; failed: " : "", c->why);
	if (c->verify_note[0] != '\0')
		line(l, failing_if(c->verified == MANIFEST_FAILED), "log check",
		     "%s: %s", results[c->verified], c->verify_note);
}

static void print_windows(const struct metrics *m, const struct lines *l)
{
	const struct recovery_points_spans *s = &m->history.spans;

	if (s->count > 0)
		line(l, STATUS_NEUTRAL, "recovery", "window from %s until %s",
		     SHOWN_TIME_MS(s->list[0].from_ms),
		     SHOWN_TIME_MS(s->list[s->count - 1].until_ms));
	for (size_t i = 1; i < s->count; i++)
		line(l, STATUS_WARNING, "recovery", "gap from %s until %s",
		     SHOWN_TIME_MS(s->list[i - 1].until_ms),
		     SHOWN_TIME_MS(s->list[i].from_ms));
}

void status_node_lines(const struct metrics *m, status_line_fn print,
                       struct buf *b)
{
	struct lines l = { .b = b, .print = print };
	struct health h;

	health_evaluate(m, &h);
	l.is_healthy = h.ok;
	print_snapshots(m, &l);
	print_database(&m->database, &l);
	print_dir(m, &l);
	print_changes(m, &l);
	print_windows(m, &l);
	print_drill(m, &l);
	print_ping(&m->ping, &l);
	if (m->certificate.warning[0] != '\0')
		line(&l, STATUS_WARNING, "warning", "%s",
		     m->certificate.warning);
	if (m->unreachable[0] == '\0')
		line(&l, STATUS_NEUTRAL, "recipients", "%s",
		     m->recipients.encrypted
		     ? recipients_describe(&m->recipients)
		     : "none; new backups are not encrypted");
}

enum status_state status_of_destination(const struct metrics_destination *d,
                                        const struct health *h)
{
	if (!h->ok)
		return STATUS_FAILING;
	return d->inventory.is_recoverable && !d->is_unknown ? STATUS_GOOD
	                                                     : STATUS_WARNING;
}

void status_put_html(struct buf *b, const char *text)
{
	char shown[ESCAPE_MAX];

	for (const char *c = escape_name(text, shown); *c != '\0'; c++) {
		if (*c == '<')
			buf_puts(b, "&lt;");
		else if (*c == '&')
			buf_puts(b, "&amp;");
		else if (*c == '"')
			buf_puts(b, "&quot;");
		else
			buf_append(b, c, 1);
	}
}

/* ---- plain text ---- */

void status_print_line(struct buf *b, const char *title, const char *text)
{
	buf_printf(b, "%-10s %s\n", title, SHOWN_NAME(text));
}

static void print_text(struct buf *b, enum status_state,
                       const char *title, const char *text)
{
	status_print_line(b, title, text);
}

void status_print_health(struct buf *b, const struct health *h)
{
	const struct lines l = { .b = b, .print = print_text };

	line(&l, STATUS_NEUTRAL, "health", "%s%s%s", h->ok ? "ok" : "failing",
	     h->why[0] != '\0' ? ": " : "", h->why);
}

/* The health line has only one reason, so the others are shown here. */
static void print_copies(const struct metrics *m, const struct health *overall,
                         const struct metrics_destination *d, struct buf *b)
{
	const struct lines l = { .b = b, .print = print_text };
	AUTO(strvec_clear) struct strvec warnings = STRVEC_INIT;
	char text[OFFSITE_TEXT];
	struct health h;

	health_evaluate_destination(m, d, &h);
	line(&l, STATUS_NEUTRAL, "copies", "%s: %s", d->name,
	     offsite_describe(d, m->now.wall, h.ok, text));
	if (!h.ok && overall->about != d)
		status_print_line(b, "problem", h.why);
	offsite_warnings(d, m->now.wall, &warnings);
	for (size_t i = 0; i < warnings.count; i++)
		line(&l, STATUS_WARNING, "warning", "%s: %s", d->name,
		     warnings.list[i]);
	b->failed |= warnings.failed;
}

void status_print(const struct metrics *m, struct buf *b)
{
	char text[OFFSITE_TEXT];
	struct health h;

	health_evaluate(m, &h);
	status_print_health(b, &h);
	status_node_lines(m, print_text, b);
	/* Without a daemon, nothing is known about the destinations. */
	if (m->unreachable[0] != '\0')
		return;
	for (size_t i = 0; i < m->destination_count; i++)
		print_copies(m, &h, &m->dests[i], b);
	(void)offsite_summary(m, h.ok, text);
	status_print_line(b, "off-site", text);
}
