/* status_page.c - lay out the status page. */
#include "snapshotd/monitor/status.h"

#include "snapshotd/monitor/offsite.h"
#include "util/base/embed.h"
#include "util/base/shown.h"
#include "util/base/version.h"

EMBED_FILE(style, "share/status/page.css");

static const char *class_of(enum status_state state)
{
	static const char *const attributes[] = {
		[STATUS_NEUTRAL] = "",
		[STATUS_GOOD] = " class=\"ok\"",
		[STATUS_WARNING] = " class=\"warning\"",
		[STATUS_FAILING] = " class=\"failing\"",
	};

	return attributes[state];
}

/* Open an element whose end tag is optional, and append its text. */
static void put_element(struct buf *b, const char *tag, enum status_state state,
                        const char *text)
{
	buf_printf(b, "<%s%s>", tag, class_of(state));
	status_put_html(b, text);
}

/* A drill on this node does not test the copies. */
static bool was_never_drilled(const struct metrics *m)
{
	for (const struct metrics_destination *d = m->dests;
	     d < m->dests + m->destination_count; d++)
		if (d->checked == 0 || d->inventory.drills_error[0] != '\0' ||
		    d->inventory.drills.count > 0)
			return false;
	return m->destination_count > 0 || m->drill.at == 0;
}

/* Health tolerates these destinations for a grace period. */
static void warn_about_unknown(const struct metrics *m, struct buf *b)
{
	for (const struct metrics_destination *d = m->dests;
	     d < m->dests + m->destination_count; d++) {
		struct health h;

		health_evaluate_destination(m, d, &h);
		if (status_of_destination(d, &h) != STATUS_WARNING)
			continue;
		put_element(b, "p", STATUS_WARNING, "Destination '");
		status_put_html(b, d->name);
		buf_puts(b, "' is not known to restore anything now.\n");
	}
}

static void print_summary(const struct metrics *m, const struct health *h,
                          struct buf *b)
{
	const enum status_state health = h->ok ? STATUS_GOOD : STATUS_FAILING;
	char cost[OFFSITE_TEXT];
	const bool is_recoverable = offsite_summary(m, h->ok, cost);

	cost[0] = (char)toupper((unsigned char)cost[0]);
	buf_printf(b, "<header%s>\n<p class=\"cost\">",
	           class_of(h->ok && !is_recoverable ? STATUS_WARNING
	                                             : health));
	status_put_html(b, cost);
	buf_printf(b, ".\n<p id=\"health\"%s>%s: ", class_of(health),
	           h->ok ? "Healthy" : "Failing");
	status_put_html(b, h->why);
	buf_puts(b, ".\n");
	if (m->database.no_quorum && !health_log_is_late(&m->changes))
		put_element(b, "p", STATUS_WARNING, DATABASE_STATUS_NO_QUORUM
		            "; run 'lifeboat doctor'.");
	warn_about_unknown(m, b);
	if (!m->recipients.encrypted)
		put_element(b, "p", STATUS_WARNING,
		            "Backups are not encrypted.");
	if (was_never_drilled(m))
		put_element(b, "p", STATUS_WARNING, "No drill is on record, "
		            "so a restore is untested.");
	buf_puts(b, "</header>\n");
}

static void print_destination(const struct metrics *m,
                              const struct metrics_destination *d,
                              struct buf *b)
{
	AUTO(strvec_clear) struct strvec warnings = STRVEC_INIT;
	char text[OFFSITE_TEXT];
	struct health h;

	health_evaluate_destination(m, d, &h);
	buf_puts(b, "<tr>");
	put_element(b, "th", STATUS_NEUTRAL, d->name);
	buf_puts(b, "<td>");
	if (!h.ok)
		put_element(b, "p", STATUS_FAILING, h.why);
	if (h.ok || d->inventory.is_recoverable)
		put_element(b, "p", h.ok ? status_of_destination(d, &h)
		                         : STATUS_NEUTRAL,
		            offsite_describe(d, m->now.wall, h.ok, text));
	offsite_warnings(d, m->now.wall, &warnings);
	for (size_t i = 0; i < warnings.count; i++)
		put_element(b, "p", STATUS_WARNING, warnings.list[i]);
	buf_puts(b, "\n");
	b->failed |= warnings.failed;
}

static void print_destinations(const struct metrics *m, struct buf *b)
{
	if (m->destination_count == 0)
		return;
	buf_puts(b, "<h2>Destinations</h2>\n<table class=\"facts\">\n");
	for (size_t i = 0; i < m->destination_count; i++)
		print_destination(m, &m->dests[i], b);
	buf_puts(b, "</table>\n");
}

static void print_row(struct buf *b, enum status_state state, const char *title,
                      const char *text)
{
	buf_printf(b, "<tr><th>%s", title);
	put_element(b, "td", state, text);
	buf_puts(b, "\n");
}

static enum status_state state_of(enum verdict v)
{
	if (v == VERDICT_DAMAGED || v == VERDICT_DIVERGED)
		return STATUS_FAILING;
	return v == VERDICT_VERIFIED ? STATUS_GOOD : STATUS_WARNING;
}

static void print_list(const struct metrics *m, struct buf *b)
{
	if (m->snapshot_count == 0)
		return;
	buf_puts(b, "<h2>Snapshots on this node</h2>\n"
	         "<div class=\"list\"><table>\n"
	         "<tr><th>Taken<th>State<th class=\"number\">Revision"
	         "<th class=\"number\">Size<th>Name\n");
	for (size_t i = m->snapshot_count; i-- > 0; ) {
		const struct metrics_snapshot *s = &m->snapshots[i];

		buf_printf(b, "<tr><td>%s", SHOWN_TIME(s->taken * CLOCK_NS));
		put_element(b, "td", state_of(s->verdict),
		            verdict_word(s->verdict));
		buf_puts(b, "<td class=\"number\">");
		if (s->revision != 0)
			buf_printf(b, "%" PRIu64, s->revision);
		buf_printf(b, "<td class=\"number\">%s", SHOWN_BYTES(s->bytes));
		put_element(b, "td", STATUS_NEUTRAL, s->name);
		buf_puts(b, "\n");
	}
	buf_puts(b, "</table></div>\n");
	if (m->snapshot_count == METRICS_SNAPSHOTS)
		buf_printf(b, "<p>These are the newest %d. <code>lifeboat "
		           "snapshot list</code> shows all.</p>\n",
		           METRICS_SNAPSHOTS);
}

static void print_title(const struct metrics *m, struct buf *b)
{
	buf_puts(b, "etcd backups");
	if (metrics_cluster(m)[0] != '\0')
		buf_puts(b, " of cluster ");
	status_put_html(b, metrics_cluster(m));
}

void status_page_print(const struct metrics *m, struct buf *b)
{
	struct health h;

	health_evaluate(m, &h);
	/* The empty icon keeps browsers from requesting one. */
	buf_printf(b, "<!doctype html>\n<html lang=\"en\">\n"
	           "<meta charset=\"utf-8\">\n"
	           "<meta name=\"viewport\" content=\"width=device-width\">\n"
	           "<meta http-equiv=\"refresh\" content=\"60\">\n"
	           "<link rel=\"icon\" href=\"data:,\">\n<title>%s",
	           h.ok ? "" : "Failing: ");
	status_put_html(b, m->node);
	buf_puts(b, ": ");
	print_title(m, b);
	buf_printf(b, "</title>\n<style>\n%s</style>\n<h1>", style);
	print_title(m, b);
	buf_puts(b, " on ");
	status_put_html(b, m->node);
	buf_puts(b, "</h1>\n");
	print_summary(m, &h, b);
	buf_puts(b, "<h2>Recovery windows</h2>\n");
	status_chart_print(m, b);
	print_destinations(m, b);
	buf_puts(b, "<h2>This node</h2>\n<table class=\"facts\">\n");
	status_node_lines(m, print_row, b);
	buf_puts(b, "</table>\n");
	print_list(m, b);
	buf_printf(b, "<footer>%s &middot; <a href=\"metrics\">metrics</a> "
	           "&middot; <a href=\"healthz.json\">JSON</a> &middot; "
	           "lifeboat " LIFEBOAT_VERSION "</footer>\n",
	           SHOWN_TIME(m->now.wall * CLOCK_NS));
}
