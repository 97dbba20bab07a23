/* status_cluster.c - `lifeboat status` with --destination or --ssh. */
#include "snapshotd/cmd/status_cluster.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/unmanaged/unmanaged.h"
#include "cluster/unmanaged/unmanaged_daemon.h"
#include "snapshotd/monitor/offsite.h"
#include "snapshotd/monitor/status_json.h"
#include "snapshotd/work/repository.h"
#include "util/base/clock.h"
#include "util/base/str.h"
#include "util/base/units.h"
#include "util/formats/json_lookup.h"

#define ROW "%-20s  %-10s  %-12s  %-12s  %s\n"

/* How far a change log may trail the other nodes', and the present. */
enum { LOG_SLACK_MS = 900000 };

static const char *age(int64_t wall, char out[UNITS_TEXT])
{
	const int64_t now = clock_wall_ns() / CLOCK_NS;

	if (wall <= 0)
		return "-";
	return units_format_ms(now > wall ? (now - wall) * 1000 : 0, out);
}

static int finish(struct buf *text, _Bool ok)
{
	struct err e = ERR_INIT;

	if (cli_print(text, &e) < 0)
		return cli_fail(&e);
	return ok ? 0 : err_exit_code(ERR_REMOTE);
}

/* ---- a destination ---- */

static int read_destination(const struct settings *s,
                            struct metrics_destination *d, int64_t *max_age_s,
                            struct err *e)
{
	struct inventory_options o = { .log_slack_ms = LOG_SLACK_MS };
	struct repository repo = REPOSITORY_INIT;
	struct schedule schedule;
	int rc;

	d->checked = clock_wall_ns() / CLOCK_NS;
	str_copy_upto(d->name, sizeof(d->name), s->dest, strlen(s->dest));
	if (settings_schedule(s, &schedule, e) < 0 ||
	    schedule_allows_age(&schedule, d->checked, max_age_s, e) < 0 ||
	    repository_open(&repo, s, e) < 0)
		return -1;
	o.snapshot_slack_s = *max_age_s;
	rc = inventory_read(&d->inventory, repo.store, &repo.list, &o, e);
	repository_close(&repo);
	d->lag_ms = clock_wall_ns() / CLOCK_MS - d->inventory.until_ms;
	if (d->lag_ms < 0)
		d->lag_ms = 0;
	return rc;
}

/* Without a change log, this machine's schedule sets the limit. */
static void judge(const struct metrics_destination *d, int64_t max_age_s,
                  struct health *h)
{
	const struct inventory *v = &d->inventory;
	const struct drill_receipt *drill = drill_receipts_last(&v->drills, 0);
	const int64_t limit_ms = v->history.spans.count > 0 ? LOG_SLACK_MS
	                                                    : max_age_s * 1000;
	char lag[UNITS_TEXT], limit[UNITS_TEXT];

	h->ok = 0;
	if (!v->is_recoverable || v->problem[0] != '\0') {
		(void)snprintf(h->why, sizeof(h->why), "%s", v->problem);
	} else if (drill != NULL && !drill->ok) {
		(void)snprintf(h->why, sizeof(h->why), "the last drill "
		               "failed: %s", drill->reason);
	} else {
		h->ok = d->lag_ms <= limit_ms;
		(void)snprintf(h->why, sizeof(h->why), "the newest state is %s "
		               "old (limit %s)", units_format_ms(d->lag_ms, lag),
		               units_format_ms(limit_ms, limit));
	}
}

static const char *state_of(const struct inventory_node *n)
{
	if (n->is_active)
		return "active";
	return n->snapshot_at != 0 || n->until_ms != 0 ? "behind"
	                                               : "no backups";
}

static void print_destination(const struct metrics_destination *d,
                              const struct health *h, struct buf *b)
{
	const struct inventory *v = &d->inventory;
	char shown[ESCAPE_MAX], text[OFFSITE_TEXT], t[2][UNITS_TEXT];
	struct strvec warnings = STRVEC_INIT;

	if (v->node_count > 0)
		buf_printf(b, ROW, "NODE", "STATE", "SNAPSHOT AGE", "LOG AGE",
		           "RECIPIENTS");
	for (const struct inventory_node *n = v->nodes;
	     n < v->nodes + v->node_count; n++)
		buf_printf(b, ROW, n->name, state_of(n),
		           age(n->snapshot_at, t[0]),
		           age(n->until_ms / 1000, t[1]),
		           n->snapshot_at == 0 ? "-" : escape_name(
		                   recipients_describe(&n->recipients), shown));
	buf_printf(b, "%shealth     %s: %s\n", v->node_count > 0 ? "\n" : "",
	           h->ok ? "ok" : "failing", escape_name(h->why, shown));
	buf_printf(b, "copies     %s\n",
	           escape_name(offsite_describe(d, d->checked, text), shown));
	offsite_warnings(d, d->checked, &warnings);
	for (size_t i = 0; i < warnings.count; i++)
		buf_printf(b, "warning    %s\n",
		           escape_name(warnings.list[i], shown));
	b->failed |= warnings.failed;
	strvec_clear(&warnings);
}

int status_cluster_destination(const struct settings *s)
{
	struct metrics_destination d = { .checked = 0 };
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct jsonout o = JSONOUT_INIT(&text, 1);
	struct err e = ERR_INIT;
	int64_t max_age_s;
	struct health h;

	if (read_destination(s, &d, &max_age_s, &e) < 0)
		return cli_fail(&e);
	judge(&d, max_age_s, &h);
	if (s->json) {
		jsonout_object(&o, NULL);
		status_json_destination(&d, &h, d.checked, &o);
		jsonout_end(&o);
	} else {
		print_destination(&d, &h, &text);
	}
	return finish(&text, h.ok);
}

/* ---- the hosts ---- */

struct report {
	struct json **answers;          /* by host number; NULL: none */
	struct buf text, notes;
	struct jsonout o;
	_Bool is_json, ok;
};

static int ask(struct fleet_host *h, void *arg, struct err *e)
{
	const struct report *r = arg;

	return unmanaged_daemon_status(h, &r->answers[h->number], e);
}

/* `status` is the daemon's own report, or NULL. */
static void add_row(struct report *r, const char *name, const char *state,
                    const char *reason, const struct json *status)
{
	const struct json *all = json_find(status, "destinations");
	char shown[2][ESCAPE_MAX], t[2][UNITS_TEXT];
	const _Bool ok = strcmp(state, "ok") == 0;
	int64_t newest = 0;

	r->ok &= ok;
	if (r->is_json) {
		struct buf own = BUF_INIT(BUF_MAX_TEXT);

		if (status != NULL)
			json_print(status, &own, 0);
		jsonout_object(&r->o, NULL);
		jsonout_str(&r->o, "host", name);
		jsonout_str(&r->o, "state", state);
		jsonout_str(&r->o, "reason", reason);
		jsonout_raw(&r->o, "status", own.len > 0 ? own.data : "null");
		jsonout_end(&r->o);
		r->text.failed |= own.failed;
		buf_close(&own);
		return;
	}
	for (size_t i = 0; i < json_count(all); i++)
		if (json_lookup_number(json_item(all, i), "time", 0) > newest)
			newest = json_lookup_number(json_item(all, i), "time",
			                            0);
	buf_printf(&r->text, ROW, escape_name(name, shown[0]), state,
	           age(json_lookup_number(status, "last_verified.time", 0),
	               t[0]), age(newest, t[1]),
	           escape_name(json_text_at(status, "recipients"), shown[1]));
	if (!ok)
		buf_printf(&r->notes, "%s: %s\n", shown[0],
		           escape_name(reason, shown[1]));
}

static void add_host(struct report *r, const struct fleet_host *h)
{
	const struct json *j = r->answers[h->number];
	const char *state = json_lookup_flag(j, "healthy") ? "ok" : "failing";

	if (json_lookup_flag(j, "unreachable") || h->err.kind == ERR_MISSING)
		state = "no daemon";
	else if (j == NULL)
		state = "unknown";
	add_row(r, h->node->address, state,
	        j != NULL ? json_text_at(j, "reason") : fleet_reason(h), j);
}

static _Bool is_asked(const struct report *r, const struct fleet *f,
                      const char *member)
{
	for (size_t i = 0; i < f->count; i++)
		if (strcmp(f->hosts[i].node->address, member) == 0 ||
		    json_is_text(r->answers[i], "member", member) ||
		    json_is_text(r->answers[i], "node", member))
			return 1;
	return 0;
}

/* Hosts need not be named like their members, so names decide only if there are
 * fewer hosts than members. */
static void add_omitted(struct report *r, const struct fleet *f)
{
	const struct json *members = NULL;

	for (size_t i = 0; i < f->count && members == NULL; i++)
		members = json_find(r->answers[i], "members");
	for (size_t i = 0; json_count(members) > f->count &&
	     i < json_count(members); i++) {
		const char *name = json_text_at(json_item(members, i), "");

		if (!is_asked(r, f, name))
			add_row(r, name, "unknown", "no host of --ssh reports "
			        "this etcd member", NULL);
	}
}

static int report_hosts(struct report *r, struct fleet *f)
{
	(void)fleet_each(f, ~0U, ask, r);
	if (r->is_json) {
		jsonout_object(&r->o, NULL);
		jsonout_list(&r->o, "hosts");
	} else {
		buf_printf(&r->text, ROW, "HOST", "HEALTH", "SNAPSHOT AGE",
		           "OFF-SITE AGE", "RECIPIENTS");
	}
	for (size_t i = 0; i < f->count; i++)
		add_host(r, &f->hosts[i]);
	add_omitted(r, f);
	if (r->is_json) {
		jsonout_end(&r->o);
		jsonout_bool(&r->o, "healthy", r->ok);
		jsonout_end(&r->o);
	} else if (r->notes.len > 0) {
		buf_printf(&r->text, "\n%s", r->notes.data);
	}
	r->text.failed |= r->notes.failed;
	buf_close(&r->notes);
	for (size_t i = 0; i < f->count; i++)
		json_free(r->answers[i]);
	return finish(&r->text, r->ok);
}

int status_cluster_ssh(const struct settings *s)
{
	const struct fleet_options options = {
		.accept_new = s->backups.accept_new_hosts,
		.stop = &settings_stop,
	};
	struct report r = {
		.text = BUF_INIT(BUF_MAX_RPC), .notes = BUF_INIT(BUF_MAX_TEXT),
		.o = JSONOUT_INIT(&r.text, 1), .is_json = s->json, .ok = 1,
	};
	struct session session = SESSION_INIT;
	struct err e = ERR_INIT;
	int rc = unmanaged_connect(&session, s->backups.ssh, &options, &e);

	if (rc == 0)
		r.answers = calloc(session.fleet.count, sizeof(struct json *));
	if (rc == 0 && r.answers == NULL)
		rc = err_nomem(&e);
	rc = rc < 0 ? cli_fail(&e) : report_hosts(&r, &session.fleet);
	free(r.answers);
	session_close(&session);
	return rc;
}
