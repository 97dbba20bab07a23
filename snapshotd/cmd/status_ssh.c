/* status_ssh.c - combine the reports of the daemons on the etcd hosts. */

#include "cluster/unmanaged/unmanaged.h"
#include "cluster/unmanaged/unmanaged_daemon.h"
#include "snapshotd/cmd/commands.h"
#include "snapshotd/cmd/status_table.h"
#include "snapshotd/monitor/status.h"
#include "util/base/escape.h"
#include "util/base/units.h"
#include "util/formats/json_lookup.h"
#include "util/formats/jsonout.h"

/* A host, or an etcd member without one.  The texts are borrowed. */
struct host_row {
	const char *host, *member;      /* "": unknown */
	const char *state, *reason;
	const struct json *status;      /* the host's report, or NULL */
	char error[ERR_TEXT_MAX];       /* storage for `reason` */
};

struct report {
	struct json **answers;          /* by host number; NULL: none */
	struct host_row *rows;
	size_t count, failing;
	struct strvec warnings;
};

static int ask(struct fleet_host *h, void *arg, struct err *e)
{
	const struct report *r = arg;

	return unmanaged_daemon_ask(h, "status", "--json",
	                            &r->answers[h->number], e);
}

static bool is_from_daemon(const struct json *status)
{
	return status != NULL && json_find(status, "unreachable") == NULL;
}

static bool is_ok(const struct host_row *row)
{
	return strcmp(row->state, "ok") == 0;
}

/* ---- rows ---- */

/* Return the members as of the newest snapshot, or NULL. */
static const struct json *find_members(const struct report *r, size_t hosts)
{
	const struct json *members = NULL;
	int64_t newest = -1;

	for (size_t i = 0; i < hosts; i++) {
		const struct json *list = json_find(r->answers[i], "members");
		const int64_t at = json_lookup_number(r->answers[i],
		                                      "last_verified.time", 0);

		if (list != NULL && at > newest) {
			members = list;
			newest = at;
		}
	}
	return members;
}

/* A host without snapshots does not know its member, but is usually named like
 * it. */
static const char *member_of(const struct fleet_host *h,
                             const struct json *status,
                             const struct json *members)
{
	const char *const names[] = {
		json_text_at(status, "node"), json_text_at(status, "member"),
		h->node->address,
	};

	for (size_t i = 0; i < COUNT(names); i++)
		if (json_lookup_item(members, "", names[i]) != NULL)
			return names[i];
	return "";
}

static const char *state_of(const struct json *status)
{
	if (is_from_daemon(status))
		return json_lookup_flag(status, "healthy") ? "ok" : "failing";
	if (status == NULL || json_lookup_flag(status, "running"))
		return "unknown";
	return "no daemon";
}

static const char *reason_of(const struct fleet_host *h,
                             const struct json *status, char out[ERR_TEXT_MAX])
{
	if (status == NULL)
		return err_skip_context(err_format(&h->err, out, ERR_TEXT_MAX),
		                        h->node->address);
	return json_text_at(status, is_from_daemon(status) ? "reason"
	                                                   : "unreachable");
}

static bool has_row(const struct report *r, const char *member)
{
	for (size_t i = 0; i < r->count; i++)
		if (strcmp(r->rows[i].member, member) == 0)
			return true;
	return false;
}

/* Hosts need not be named like their members, so members count as omitted only
 * if there are too few hosts. */
static int add_rows(struct report *r, const struct fleet *f, struct err *e)
{
	const struct json *members = find_members(r, f->count);

	r->rows = calloc(f->count + json_count(members), sizeof(*r->rows));
	if (r->rows == NULL)
		return err_nomem(e);
	for (size_t i = 0; i < f->count; i++) {
		const struct fleet_host *h = &f->hosts[i];
		const struct json *status = r->answers[i];

		r->rows[r->count++] = (struct host_row){
			.host = h->node->address, .status = status,
			.member = member_of(h, status, members),
			.state = state_of(status),
		};
		r->rows[i].reason = reason_of(h, status, r->rows[i].error);
	}
	for (size_t i = 0; i < json_count(members); i++) {
		const char *name = json_text_at(json_item(members, i), "");

		if (json_count(members) > f->count && !has_row(r, name))
			r->rows[r->count++] = (struct host_row){
				.host = "", .member = name, .state = "unknown",
				.reason = "no host in --ssh reports this etcd "
				          "member",
			};
	}
	for (size_t i = 0; i < r->count; i++)
		r->failing += !is_ok(&r->rows[i]);
	return 0;
}

/* ---- warnings ---- */

/* A daemon of an earlier release does not report its recipients. */
static bool has_recipients(const struct json *status)
{
	return is_from_daemon(status) &&
	       json_find(status, "recipients_crc") != NULL;
}

static void warn_about_recipients(struct report *r)
{
	const struct host_row *first = NULL;

	for (size_t n = 0; n < r->count; n++) {
		const struct host_row *w = &r->rows[n];

		if (!has_recipients(w->status))
			continue;
		if (first == NULL)
			first = w;
		if (json_lookup_number(w->status, "recipients_crc", 0) !=
		    json_lookup_number(first->status, "recipients_crc", 0))
			strvec_add(&r->warnings, "%s and %s are configured "
			           "with different recipients", first->host,
			           w->host);
	}
}

/* Has another daemon since found the backups that a warning of `d` misses? */
static bool is_outdated(const struct report *r, const struct json *d,
                        const char *warning)
{
	const struct json *about =
		json_lookup_item(json_find(d, "nodes"), "warning", warning);

	for (size_t n = 0; about != NULL && n < r->count; n++) {
		const struct json *other = json_lookup_item(
			json_find(r->rows[n].status, "destinations"), "name",
			json_text_at(d, "name"));
		const struct json *node = json_lookup_item(
			json_find(other, "nodes"), "node",
			json_text_at(about, "node"));

		if (json_lookup_flag(node, "active") &&
		    json_lookup_number(other, "checked", 0) >=
		    json_lookup_number(d, "checked", 0))
			return true;
	}
	return false;
}

/* The daemons that share a destination repeat each other's warnings. */
static void warn_about_destination(struct report *r, const struct json *d)
{
	const struct json *all = json_find(d, "warnings");
	char text[ESCAPE_MAX];

	for (size_t i = 0; i < json_count(all); i++) {
		const char *own = json_text_at(json_item(all, i), "");

		(void)snprintf(text, sizeof(text), "%s: %s",
		               json_text_at(d, "name"), own);
		if (!strvec_has(&r->warnings, text) && !is_outdated(r, d, own))
			strvec_add(&r->warnings, "%s", text);
	}
}

/* The health check tolerates this for a while, because etcd may restart. */
static void warn_about_changes(struct report *r, const struct host_row *w)
{
	const char *why = json_text_at(w->status, "changes.reason");

	if (is_ok(w) && why[0] != '\0')
		strvec_add(&r->warnings, "%s: the change log is interrupted: "
		           "%.*s", w->host, (int)strcspn(why, "\n"), why);
}

static void add_warnings(struct report *r)
{
	warn_about_recipients(r);
	for (size_t n = 0; n < r->count; n++) {
		const struct host_row *w = &r->rows[n];
		const struct json *all = json_find(w->status, "destinations");
		const char *due = json_text_at(w->status,
		                               "certificate_warning");

		if (due[0] != '\0')
			strvec_add(&r->warnings, "%s: %s", w->host, due);
		warn_about_changes(r, w);
		for (size_t i = 0; i < json_count(all); i++)
			warn_about_destination(r, json_item(all, i));
	}
}

/* ---- output ---- */

static void print_json(const struct report *r, struct buf *b)
{
	struct jsonout o = JSONOUT_INIT(b, 1);

	jsonout_object(&o, NULL);
	jsonout_bool(&o, "healthy", r->failing == 0);
	jsonout_list(&o, "hosts");
	for (size_t n = 0; n < r->count; n++) {
		const struct host_row *w = &r->rows[n];
		AUTO(buf_close) struct buf own = BUF_INIT(BUF_MAX_TEXT);

		if (w->status != NULL)
			json_print(w->status, &own, false);
		jsonout_object(&o, NULL);
		jsonout_str(&o, "host", w->host[0] != '\0' ? w->host : NULL);
		jsonout_str(&o, "member",
		            w->member[0] != '\0' ? w->member : NULL);
		jsonout_str(&o, "state", w->state);
		jsonout_str(&o, "reason", w->reason);
		jsonout_raw(&o, "status", own.len > 0 ? own.data : "null");
		jsonout_end(&o);
		b->failed |= own.failed;
	}
	jsonout_end(&o);
	jsonout_strings(&o, "warnings", &r->warnings);
	jsonout_end(&o);
}

/* Format the lag of the most current healthy destination, or return "". */
static const char *format_lag(const struct json *status, char out[UNITS_TEXT])
{
	const struct json *all = json_find(status, "destinations");
	int64_t least_ms = -1;

	for (size_t i = 0; i < json_count(all); i++) {
		const int64_t ms = json_lookup_number(json_item(all, i),
		                                      "lag_ms", -1);

		if (json_lookup_flag(json_item(all, i), "healthy") &&
		    ms >= 0 && (least_ms < 0 || ms < least_ms))
			least_ms = ms;
	}
	return least_ms >= 0 ? units_format_ms(least_ms, out) : "";
}

static void print_table(const struct report *r, struct buf *b)
{
	static const char *const titles[STATUS_TABLE_COLUMNS] = {
		"HOST", "MEMBER", "HEALTH", "SNAPSHOT AGE", "OFF-SITE LAG",
		"RECIPIENTS",
	};
	struct strvec cells = STRVEC_INIT;
	char text[UNITS_TEXT];

	for (size_t i = 0; i < STATUS_TABLE_COLUMNS; i++)
		status_table_add(&cells, titles[i]);
	for (size_t n = 0; n < r->count; n++) {
		const struct host_row *w = &r->rows[n];
		/* The host computes the age, because its clock may differ. */
		const int64_t age_s = json_lookup_number(
			w->status, "last_verified.age_s", -1);

		status_table_add(&cells, w->host);
		status_table_add(&cells, w->member);
		status_table_add(&cells, w->state);
		status_table_add(&cells, age_s >= 0 && age_s < INT32_MAX
		                 ? units_format_ms(age_s * 1000, text) : "");
		status_table_add(&cells, format_lag(w->status, text));
		status_table_add(&cells, has_recipients(w->status)
		                 ? json_text_at(w->status, "recipients") : "");
	}
	status_table_print(&cells, b);
}

static void print_text(const struct report *r, struct buf *b)
{
	struct health h = { .ok = r->failing == 0 };
	char text[ESCAPE_MAX];

	print_table(r, b);
	(void)snprintf(h.why, sizeof(h.why), "healthy daemons: %zu of %zu",
	               r->count - r->failing, r->count);
	status_print_health(b, &h);
	for (size_t n = 0; n < r->count; n++) {
		const struct host_row *w = &r->rows[n];

		(void)snprintf(text, sizeof(text), "%s: %s%s",
		               w->host[0] != '\0' ? w->host : w->member,
		               w->status != NULL && !is_from_daemon(w->status)
		               ? "no daemon responds: " : "", w->reason);
		if (!is_ok(w))
			status_print_line(b, "problem", text);
	}
	for (size_t i = 0; i < r->warnings.count; i++)
		status_print_line(b, "warning", r->warnings.list[i]);
}

static int collect(struct report *r, struct fleet *f, struct err *e)
{
	r->answers = calloc(f->count, sizeof(struct json *));
	if (r->answers == NULL)
		return err_nomem(e);
	(void)fleet_each(f, ~0U, ask, r);       /* each row shows its error */
	if (add_rows(r, f, e) < 0)
		return -1;
	add_warnings(r);
	return strvec_check(&r->warnings, e);
}

int status_ssh_run(const struct backup_flags *hosts, bool json, struct err *e)
{
	const struct fleet_options options = {
		.accept_new = hosts->accept_new_hosts,
		.stop = &settings_stop,
	};
	struct report r = { .warnings = STRVEC_INIT };
	struct buf text = BUF_INIT(BUF_MAX_RPC);
	struct session session = SESSION_INIT;
	int code = -1;

	if (unmanaged_connect(&session, hosts->ssh, &options, e) < 0 ||
	    collect(&r, &session.fleet, e) < 0)
		goto out;
	if (json)
		print_json(&r, &text);
	else
		print_text(&r, &text);
	code = status_table_finish(&text, r.failing == 0, e);
out:
	for (size_t i = 0; r.answers != NULL && i < session.fleet.count; i++)
		json_free(r.answers[i]);
	free(r.answers);
	free(r.rows);
	strvec_clear(&r.warnings);
	session_close(&session);
	return code;
}
