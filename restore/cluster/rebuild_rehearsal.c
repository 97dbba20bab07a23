/* rebuild_rehearsal.c - the first and the last steps of a rehearsal. */

#include "backup/verify/drill_receipts.h"
#include "restore/cluster/rebuild.h"
#include "util/base/interrupt.h"
#include "util/base/shown.h"
#include "util/formats/json_lookup.h"

static void print_result(const struct rebuild *b, const char *text)
{
	const struct reporter *events = &b->r->session.events;

	reporter_end(events, b->s->dry_run ? "dry run" : NULL, "done");
	if (!events->json)
		(void)printf("%s\n", text);
}

static int discard(struct rebuild *b, struct err *e)
{
	struct session *s = &b->r->session;

	fleet_clear_errors(&s->fleet);
	if (fleet_all(&s->fleet, ~0U, node_host_discard, s, e) == 0)
		return 0;
	return err_hint(e, NODE_HOST_DISCARD_HINT, b->s->ssh.hosts);
}

int rebuild_rehearsal_discard(struct rebuild *b, struct err *e)
{
	if (!json_lookup_flag(b->hosts.facts[0], "rehearsal"))
		print_result(b, "the host has no rehearsal copy");
	else if (b->s->dry_run)
		print_result(b, "the rehearsal copy would be removed");
	else if (discard(b, e) == 0)
		print_result(b, "the rehearsal copy was removed");
	else
		return -1;
	return 0;
}

/* An interrupted rehearsal starts again, so that its duration is meaningful. */
int rebuild_rehearsal_open(struct rebuild *b, struct err *e)
{
	if (json_lookup_flag(b->hosts.facts[0], "rehearsal") &&
	    !json_lookup_flag(b->hosts.facts[0], "committed") &&
	    !b->s->dry_run &&
	    (discard(b, e) < 0 || node_host_inspect(&b->hosts, e) < 0))
		return -1;
	if (node_host_check_others(&b->hosts, NODE_HOST_REHEARSE, e) < 0)
		return -1;
	if (!node_host_is_empty(b->hosts.facts[0]))
		return err_set(e, ERR_REFUSED, "%s is a node of a cluster; a "
		               "rehearsal needs an empty spare host",
		               b->s->ssh.hosts);
	b->began_ms = clock_wall_ns() / CLOCK_MS;
	b->r->target.out_time_ms = &b->r->data_ms;
	return 0;
}

static void leave_receipt(const struct rebuild *b, int64_t took_ms)
{
	const struct recovery *r = b->r;
	const struct catalog_entry *en = backup_set_entry(r->ref.set, &r->from);
	const struct drill_receipt receipt = {
		.at = clock_wall_ns() / CLOCK_NS, .ok = true,
		.is_latest = !recovery_has_target(r),
		.took_ms = took_ms, .revision = r->revision,
		.recipients_crc = en != NULL ? en->recipients.crc : 0,
	};
	struct err why = ERR_INIT;

	if (drill_receipts_add(r->from.store, &receipt, &why) < 0)
		reporter_warn(&r->session.events, "drill receipt", "it was not "
		              "saved: %s", ERR_TEXT(&why));
}

/* Return the age of the data when the rehearsal began, or -1 if unknown. */
static int64_t data_age_ms(const struct rebuild *b)
{
	const char *taken = b->r->report.manifest.started;
	int64_t ns = b->r->data_ms * CLOCK_MS;
	struct err unknown = ERR_INIT;

	if (ns == 0 && (taken == NULL || clock_parse(taken, &ns, &unknown) < 0))
		return -1;
	return b->began_ms > ns / CLOCK_MS ? b->began_ms - ns / CLOCK_MS : 0;
}

static void report_number(const struct rebuild *b, const char *name, int64_t n)
{
	char text[24];

	(void)snprintf(text, sizeof(text), "%" PRId64, n);
	if (b->r->session.events.json && n >= 0)
		reporter_change(&b->r->session.events, NULL, name, text);
}

static void report_success(const struct rebuild *b, int64_t took_ms)
{
	char text[BUF_MAX_LINE];
	const int64_t age_ms = data_age_ms(b);

	report_number(b, "revision", (int64_t)b->r->revision);
	report_number(b, "tookMs", took_ms);
	report_number(b, "dataAgeMs", age_ms);
	(void)snprintf(text, sizeof(text), "the rehearsal passed in %s: the "
	               "API served revision %" PRIu64 " and read Secrets; age "
	               "of the data when the rehearsal began: %s",
	               SHOWN_SPAN(took_ms), b->r->revision,
	               age_ms < 0 ? "unknown" : SHOWN_SPAN(age_ms));
	print_result(b, text);
}

int rebuild_rehearsal_pass(struct rebuild *b, struct err *e)
{
	const int64_t took_ms = clock_wall_ns() / CLOCK_MS - b->began_ms;
	struct session *s = &b->r->session;

	if (b->s->dry_run) {
		print_result(b, "ready to rehearse; no host was changed");
		return 0;
	}
	if ((b->s->keep ? fleet_all(&s->fleet, ~0U, node_host_commit, s, e)
	                : discard(b, e)) < 0)
		return err_wrap(e, "the copy worked, but the last step failed");
	if (b->s->keep)
		reporter_warn(&s->events, s->c.nodes[0].address, "the copy has "
		              "production's keys, and runs until a reboot; use "
		              "it on that host with " KUBEADM_DIR "admin.conf; "
		              NODE_HOST_DISCARD_HINT, b->s->ssh.hosts);
	if (rebuild_is_from_destination(b))
		leave_receipt(b, took_ms);
	report_success(b, took_ms);
	return 0;
}

/* The spare may be at fault, and a receipt would make production unhealthy. */
int rebuild_rehearsal_fail(struct rebuild *b, struct err *e)
{
	struct err why = ERR_INIT;

	if (!b->is_isolated)
		return -1;
	*interrupt_by_signal() = 0;
	(void)err_wrap(e, "the rehearsal failed");
	if (b->s->keep || discard(b, &why) < 0)
		return err_hint(e, NODE_HOST_DISCARD_HINT, b->s->ssh.hosts);
	return err_hint(e, "the copy was removed; to examine it, repeat the "
	                "command with --keep-copy");
}
