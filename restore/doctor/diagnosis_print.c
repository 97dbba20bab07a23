/* diagnosis_print.c - prints a diagnosis as text or JSON. */

#include "restore/doctor/diagnosis.h"
#include "util/base/colour.h"
#include "util/base/doc_hint.h"
#include "util/base/shown.h"
#include "util/base/str.h"
#include "util/formats/jsonout.h"

#define LABEL "%-12s "

static const char *const severities[] = {
	[DIAGNOSIS_NOTE] = "note",
	[DIAGNOSIS_PROBLEM] = "problem",
	[DIAGNOSIS_DAMAGE] = "damage",
};

/* Return how many more members may fail, or -1 if that is unknown. */
static int64_t quorum_margin(const struct diagnosis *d)
{
	int64_t margin = -(int64_t)(d->voters / 2 + 1);

	for (size_t i = 0; i < d->member_count; i++)
		margin += diagnosis_is_serving(&d->members[i]) &&
		          !d->members[i].learner;
	return margin < 0 || d->split_undecided ? -1 : margin;
}

/* Return NULL for an etcd that is not known to serve Kubernetes. */
static const char *not_checked(const struct diagnosis *d)
{
	if (d->has_node)
		return "the components of other nodes, the pod network, "
		       "workloads and backups";
	if (d->cluster_yml != NULL ||
	    (d->distribution != NULL &&
	     strcmp(d->distribution, "package") != 0))
		return "the Kubernetes API and components";
	return NULL;
}

static void summarise(const struct diagnosis *d, char out[DIAGNOSIS_TEXT])
{
	const enum diagnosis_severity worst = diagnosis_worst(d, NULL);
	const char *state = "no member has a leader";

	if (d->split_undecided)
		state = "split brain";
	else if (diagnosis_find(d, CAUSE_DATA_LOST) != NULL)
		state = "etcd has restarted empty";
	else if (diagnosis_has_quorum(d))
		state = worst == DIAGNOSIS_NOTE ? "etcd is healthy"
		                                : "etcd has quorum";
	if (diagnosis_responding(d) > 0)
		(void)snprintf(out, DIAGNOSIS_TEXT, "%s; %zu of %zu members "
		               "respond%s", state, diagnosis_responding(d),
		               d->voters, quorum_margin(d) == 0 && d->voters > 1
		               ? "; one more failure loses quorum" : "");
	else if (d->member_count == 0)
		(void)snprintf(out, DIAGNOSIS_TEXT, "no member was found");
	else if (diagnosis_asked_all(d))
		(void)snprintf(out, DIAGNOSIS_TEXT, "no member responds");
	else if (diagnosis_is_live(d))
		(void)snprintf(out, DIAGNOSIS_TEXT, "no known address "
		               "responds, but other members may have quorum");
	else
		(void)snprintf(out, DIAGNOSIS_TEXT, "%s; no member was queried",
		               worst == DIAGNOSIS_NOTE
		               ? "no damage was found in these files"
		               : "only the files were checked");
}

/* ---- text ---- */

static void format_finding(const struct diagnosis_finding *f, struct buf *b)
{
	const enum diagnosis_severity severity = diagnosis_severity(f->cause);
	const enum colour c = severity == DIAGNOSIS_NOTE ? COLOUR_WARNING
	                                                 : COLOUR_BAD;
	const char *effect = diagnosis_effect(f->cause);

	buf_printf(b, "%s" LABEL "%s", colour_begin(c), severities[severity],
	           colour_end(c));
	if (f->member != NULL)
		buf_printf(b, "%s: ", SHOWN_NAME(diagnosis_label(f->member)));
	else if (f->node != NULL)
		buf_printf(b, "%s: ", f->node->address);
	buf_printf(b, "%s\n", SHOWN_NAME(f->text));
	if (effect[0] != '\0')
		buf_printf(b, LABEL "%s\n", "", effect);
}

/* Copy the line at `*at` to `out`, and advance.  Returns false at the end. */
static bool next_line(const char **at, char out[DIAGNOSIS_TEXT])
{
	const char *end = *at != NULL ? strchr(*at, '\n') : NULL;

	if (end == NULL)
		return false;
	str_copy_upto(out, DIAGNOSIS_TEXT, *at, (size_t)(end - *at));
	*at = end + 1;
	return true;
}

/* A command may be longer than escape_name() allows. */
static void put_escaped(struct buf *b, const struct buf *text)
{
	for (size_t i = 0; i < text->len; i++) {
		const unsigned char c = (unsigned char)text->data[i];

		if (c < ' ' || c == 0x7f)
			buf_printf(b, "\\x%02x", c);
		else
			buf_append(b, &c, 1);
	}
}

static void format_files(const struct diagnosis *d, struct buf *b)
{
	const char *label = "files";

	for (size_t i = 0; i < d->member_count; i++) {
		const struct diagnosis_member *m = &d->members[i];

		if (!m->examined || m->index == 0)
			continue;
		buf_printf(b, LABEL "%s: Raft index %" PRIu64, label,
		           SHOWN_NAME(diagnosis_label(m)), m->index);
		if (m->minor_version != 0)
			buf_printf(b, ", written by etcd 3.%u",
			           m->minor_version);
		buf_puts(b, "\n");
		label = "";
	}
}

static void format_text(const struct diagnosis *d, const char *summary,
                        struct buf *b)
{
	const char *at = d->recoverable.data;
	char line[DIAGNOSIS_TEXT];

	buf_printf(b, LABEL "%s\n", "state", summary);
	if (d->api_servers > 0)
		buf_printf(b, LABEL "%" PRId64 " of %" PRId64 " checked API "
		           "servers are ready\n", "", d->api_servers_ready,
		           d->api_servers);
	for (int severity = DIAGNOSIS_DAMAGE; severity >= 0; severity--)
		for (size_t i = 0; i < d->finding_count; i++)
			if ((int)diagnosis_severity(d->findings[i].cause) ==
			    severity)
				format_finding(&d->findings[i], b);
	if (not_checked(d) != NULL)
		buf_printf(b, LABEL "%s\n", "not checked", not_checked(d));
	format_files(d, b);
	for (size_t i = 0; next_line(&at, line); i++)
		buf_printf(b, LABEL "%s\n", i == 0 ? "recoverable" : "",
		           SHOWN_NAME(line));
	for (size_t i = 0; i < d->step_count; i++) {
		const struct diagnosis_step *step = &d->steps[i];

		buf_printf(b, LABEL, i == 0 ? "next" : "then");
		put_escaped(b, &step->text);
		buf_puts(b, step->command.len > 0 ? ":\n\n    " : "");
		put_escaped(b, &step->command);
		buf_puts(b, step->command.len > 0 ? "\n\n" : "\n");
	}
	if (diagnosis_worst(d, NULL) != DIAGNOSIS_NOTE)
		buf_printf(b, LABEL "%s\n", "see", SHOWN_RUNBOOK());
}

/* ---- JSON ---- */

static void list_findings(const struct diagnosis *d, struct jsonout *j)
{
	jsonout_list(j, "findings");
	for (size_t i = 0; i < d->finding_count; i++) {
		const struct diagnosis_finding *f = &d->findings[i];
		const struct diagnosis_member *m = f->member;
		const char *effect = diagnosis_effect(f->cause);

		jsonout_object(j, NULL);
		jsonout_str(j, "code", diagnosis_code(f->cause));
		jsonout_str(j, "severity",
		            severities[diagnosis_severity(f->cause)]);
		jsonout_str(j, "member", m != NULL ? diagnosis_label(m) : NULL);
		jsonout_str(j, "directory", m != NULL ? m->dir : NULL);
		jsonout_str(j, "host", f->node ? f->node->address : NULL);
		jsonout_str_if_set(j, "subject", f->subject);
		jsonout_str(j, "message", f->text);
		jsonout_str(j, "effect", effect[0] != '\0' ? effect : NULL);
		jsonout_end(j);
	}
	jsonout_end(j);
}

static void list_removals(const struct diagnosis *d,
                          const struct diagnosis_member *m, struct jsonout *j)
{
	jsonout_list(j, "removedMembers");
	for (size_t i = 0; i < d->removal_count; i++) {
		const struct diagnosis_removal *r = &d->removals[i];

		if (r->witness != m)
			continue;
		jsonout_object(j, NULL);
		jsonout_hex(j, "memberId", r->id);
		if (r->index != 0)
			jsonout_u64(j, "raftIndex", r->index);
		jsonout_end(j);
	}
	jsonout_end(j);
}

static void list_directories(const struct diagnosis *d, struct jsonout *j)
{
	jsonout_list(j, "directories");
	for (size_t i = 0; i < d->member_count; i++) {
		const struct diagnosis_member *m = &d->members[i];

		if (!m->examined)
			continue;
		jsonout_object(j, NULL);
		jsonout_str(j, "member", diagnosis_label(m));
		jsonout_str(j, "directory", m->dir);
		if (m->cluster_id != 0)
			jsonout_hex(j, "clusterId", m->cluster_id);
		if (m->revision != 0)
			jsonout_u64(j, "revision", m->revision);
		if (m->index != 0)
			jsonout_u64(j, "raftIndex", m->index);
		if (m->last_index != 0)
			jsonout_u64(j, "lastRaftIndex", m->last_index);
		if (m->id != 0)
			jsonout_hex(j, "memberId", m->id);
		if (m->minor_version != 0)
			jsonout_fmt(j, "etcdVersion", "3.%u", m->minor_version);
		list_removals(d, m, j);
		jsonout_end(j);
	}
	jsonout_end(j);
}

static void format_json(const struct diagnosis *d, const char *summary,
                        struct buf *b)
{
	struct jsonout j = JSONOUT_INIT(b, 1);
	char line[DIAGNOSIS_TEXT];

	jsonout_object(&j, NULL);
	jsonout_str(&j, "summary", summary);
	if (diagnosis_responding(d) > 0)
		jsonout_bool(&j, "quorum", diagnosis_has_quorum(d));
	else
		jsonout_str(&j, "quorum", NULL);
	if (quorum_margin(d) >= 0)
		jsonout_i64(&j, "quorumMargin", quorum_margin(d));
	jsonout_object(&j, "apiServers");
	jsonout_i64(&j, "ready", d->api_servers_ready);
	jsonout_i64(&j, "total", d->api_servers);
	jsonout_end(&j);
	jsonout_str(&j, "notChecked", not_checked(d));
	if (d->is_host_report)
		diagnosis_ssh_put(d, &j);
	list_findings(d, &j);
	list_directories(d, &j);
	jsonout_list(&j, "recoverable");
	for (const char *at = d->recoverable.data; next_line(&at, line);)
		jsonout_str(&j, NULL, line);
	jsonout_end(&j);
	if (d->rescue != NULL) {
		jsonout_object(&j, "rescue");
		rescue_format_json(rescue_result(d->rescue), &j);
		jsonout_end(&j);
	}
	jsonout_list(&j, "next");
	for (size_t i = 0; i < d->step_count; i++) {
		const struct diagnosis_step *step = &d->steps[i];

		jsonout_object(&j, NULL);
		jsonout_str(&j, "action", step->action);
		jsonout_str(&j, "text", step->text.data);
		jsonout_str(&j, "command",
		            step->command.len > 0 ? step->command.data : NULL);
		jsonout_end(&j);
	}
	jsonout_end(&j);
	jsonout_end(&j);
}

int diagnosis_print(const struct diagnosis *d, bool json, struct err *e)
{
	static const enum err_kind outcomes[] = {
		[DIAGNOSIS_NOTE] = ERR_NONE,
		[DIAGNOSIS_PROBLEM] = ERR_REMOTE,
		[DIAGNOSIS_DAMAGE] = ERR_CORRUPT,
	};
	struct buf b = BUF_INIT(BUF_MAX_RPC);
	char summary[DIAGNOSIS_TEXT];

	if (buf_check(&d->recoverable, e) < 0)
		return -1;
	for (size_t i = 0; i < d->step_count; i++)
		if (buf_check(&d->steps[i].text, e) < 0 ||
		    buf_check(&d->steps[i].command, e) < 0)
			return -1;
	summarise(d, summary);
	if (json)
		format_json(d, summary, &b);
	else
		format_text(d, summary, &b);
	if (cli_print(&b, e) < 0)
		return -1;
	return err_exit_code(outcomes[diagnosis_worst(d, NULL)]);
}
