/* status.c - `cluster status`: print the health of a cluster. */

#include "cluster/certs/state_nodes.h"
#include "cluster/config/nginx_conf.h"
#include "cluster/session/cluster_flags.h"
#include "provision/cmd/status_collect.h"
#include "util/base/doc_hint.h"
#include "util/base/shown.h"
#include "util/formats/json_lookup.h"
#include "util/formats/jsonout.h"

struct cluster_status_flags {
	struct cluster_flags cluster;
	bool json;
};

static const struct cli_opt opts[] = {
	{ CLI_GROUP(cluster_flags, cluster_status_flags, cluster) },
	{ CLI_JSON(cluster_status_flags) },
	{ .name = NULL },
};

static const struct cli_opt variant_opts[] = {
	{ CLUSTER_FLAGS_INSTEAD(cluster_status_flags) },
	{ CLI_GROUP(cluster_flags, cluster_status_flags, cluster) },
	{ CLI_JSON(cluster_status_flags) },
	{ .name = NULL },
};

/* ---- as text: hosts ---- */

static const char *node_word(const struct status_collect *l, size_t i)
{
	const struct nodes_one *n = l->hosts[i].node;

	if (!l->has_api)
		return "?";
	if (n == NULL)
		return "missing";
	if (!n->ready)
		return "not ready";
	return n->closed || n->pressure[0] != '\0' ? "no pods" : "Ready";
}

static void print_host(const struct status_collect *l, size_t i)
{
	const struct config_node *n = &l->session.c.nodes[i];
	const struct status_host *h = &l->hosts[i];
	char roles[CONFIG_ROLES_TEXT];

	config_roles_text(n->roles, roles);
	(void)printf("%-15s  %-15s  %-26s  %-9s  ", n->address,
	             SHOWN_NAME(n->name), roles, node_word(l, i));
	if (!l->session.fleet.hosts[i].up)
		(void)printf("unreachable\n");
	else if (!h->compared)
		(void)printf("unknown\n");
	else if (h->as_planned == h->count)
		(void)printf("%zu as planned\n", h->count);
	else
		(void)printf("%zu of %zu as planned\n", h->as_planned,
		             h->count);
}

/* ---- as text: etcd ---- */

static const char *member_word(const struct divergence_one *m)
{
	if (m->is.learner)
		return "learner";
	if (m->is.leader_id == 0)
		return "no leader";
	return etcd_maintenance_leads(&m->is) ? "leader" : "follower";
}

static void print_member(const struct fleet_host *h,
                         const struct divergence_one *m)
{
	static const char *const data[] = {
		[DIVERGENCE_UNKNOWN] = "",
		[DIVERGENCE_SAME] = "same",
		[DIVERGENCE_DIFFERENT] = "DIFFERENT",
		[DIVERGENCE_FOREIGN] = "FOREIGN",
	};

	if (!h->up) {
		(void)printf("%-15s  unknown: the host could not be queried\n",
		             h->node->address);
		return;
	}
	if (!m->answers) {
		(void)printf("%-15s  unreachable%s%s\n", h->node->address,
		             data[m->data][0] == '\0' ? "" : "  ",
		             data[m->data]);
		return;
	}
	(void)printf("%-15s  %-9s  %-9s  %14" PRId64 "  %10s  %s\n",
	             h->node->address, member_word(m), m->is.version,
	             m->is.revision, SHOWN_BYTES(m->is.db_size), data[m->data]);
}

/* ---- as text: the summary ---- */

/* Return how many milliseconds of changes may not be stored yet, in the host's
 * change log or in one of its destinations. */
static int64_t at_risk_ms(const struct json *changes)
{
	return json_lookup_number(changes, "at_risk_ms", 0);
}

static void print_at_risk(const struct status_collect *l, size_t i)
{
	const struct json *changes = json_find(l->hosts[i].daemon, "changes");
	const struct json *list = json_member(changes, "places");

	if (changes == NULL)
		return;
	(void)printf("changes at risk   %s: %.1f s",
	             l->session.c.nodes[i].address,
	             (double)at_risk_ms(changes) / 1000);
	for (size_t k = 0; k < json_count(list); k++) {
		const struct json *p = json_item(list, k);
		const char *name = json_text(json_member(p, "name"));

		(void)printf("; in %s %.1f s",
		             SHOWN_NAME(name != NULL ? name : "?"),
		             (double)at_risk_ms(p) / 1000);
	}
	(void)printf("\n");
}

static void print_window(const struct status_collect *l)
{
	struct recovery_points_spans windows = l->windows;
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);

	/* The daemons round down to seconds, so a window may start later. */
	for (size_t i = 0; i < windows.count; i++)
		if (windows.list[i].from_ms < windows.list[i].until_ms)
			windows.list[i].from_ms += 1000;
	recovery_points_print(&windows, &text);
	if (text.len > 0)
		(void)printf("recovery window   %s\n", text.data);
	for (size_t i = 0; i < l->session.fleet.count; i++)
		print_at_risk(l, i);
}

static void print_backups(const struct status_collect *l)
{
	const int64_t now = clock_wall_ns() / CLOCK_NS;
	char day[CLOCK_TEXT], at[CONFIG_URL_HOST + 16];

	(void)printf("\n");
	if (l->newest != NULL) {
		(void)printf("newest snapshot   %s, %s, %s old; %zu of %u "
		             "hosts are up to date",
		             SHOWN_NAME(l->newest->name),
		             verdict_word(l->newest->verdict),
		             SHOWN_SPAN((now - l->newest->taken) * 1000),
		             l->has_newest,
		             config_count(&l->session.c, CONFIG_ETCD));
		if (l->backups->unknown > 0)
			(void)printf(", %zu unknown", l->backups->unknown);
		(void)printf("\n");
	}
	print_window(l);
	if (nginx_conf_wanted(&l->session.c)) {
		nginx_conf_address(&l->session.c, at);
		(void)printf("load balancer     %s, %s\n", at,
		             l->no_balancer.kind == ERR_NONE
		             ? "an API server responds"
		             : "no API server responds");
	}
	clock_format_utc(l->first_end * CLOCK_NS, day);
	(void)printf("certificates      valid until %.10s, when %s expires\n",
	             day,
	             l->first_cert);
}

static bool lacks_member(const struct status_collect *l)
{
	for (size_t i = 0; i < l->session.fleet.count; i++)
		if ((l->session.c.nodes[i].roles & CONFIG_ETCD) != 0 &&
		    !l->etcd[i].answers)
			return true;
	return false;
}

static void print_text(const struct status_collect *l,
                       const struct strvec *warnings,
                       const struct strvec *problems)
{
	const struct fleet *f = &l->session.fleet;

	(void)printf("%-15s  %-15s  %-26s  %-9s  %s\n", "HOST", "NODE", "ROLES",
	             "STATE", "CONTAINERS");
	for (size_t i = 0; i < f->count; i++)
		print_host(l, i);
	(void)printf("\n%-15s  %-9s  %-9s  %14s  %10s  %s\n", "ETCD", "",
	             "VERSION", "REVISION", "SIZE", "DATA");
	for (size_t i = 0; i < f->count; i++)
		if ((f->hosts[i].node->roles & CONFIG_ETCD) != 0)
			print_member(&f->hosts[i], &l->etcd[i]);
	print_backups(l);
	if (warnings->count > 0)
		(void)printf("\nsecurity warnings:\n");
	for (size_t i = 0; i < warnings->count; i++)
		(void)printf("  %s\n", warnings->list[i]);
	if (problems->count == 0) {
		(void)printf("\nno problems found\n");
		return;
	}
	(void)printf("\nproblems:\n");
	for (size_t i = 0; i < problems->count; i++)
		(void)printf("  %s\n", SHOWN_NAME(problems->list[i]));
	if (lacks_member(l))
		(void)printf("\nif etcd is down, see %s\n", SHOWN_RUNBOOK());
}

/* ---- as JSON ---- */

static void append_err(struct jsonout *o, const struct err *e)
{
	if (e->kind != ERR_NONE)
		jsonout_str(o, "error", ERR_TEXT(e));
}

static void append_destinations(const struct json *changes, const char *key,
                                struct jsonout *o)
{
	const struct json *list = json_member(changes, "places");

	jsonout_list(o, key);
	for (size_t k = 0; k < json_count(list); k++) {
		const struct json *p = json_item(list, k);

		jsonout_object(o, NULL);
		jsonout_str(o, "name", json_text(json_member(p, "name")));
		jsonout_i64(o, "atRiskMs", at_risk_ms(p));
		jsonout_end(o);
	}
	jsonout_end(o);
}

static void append_changes(const struct json *changes, struct jsonout *o)
{
	if (changes == NULL)
		return;
	jsonout_object(o, "changes");
	jsonout_i64(o, "atRiskMs", at_risk_ms(changes));
	append_destinations(changes, "destinations", o);
	append_destinations(changes, "places", o);
	jsonout_end(o);
}

static void append_host(const struct status_collect *l, size_t i,
                        struct jsonout *o)
{
	const struct config_node *n = &l->session.c.nodes[i];
	const struct fleet_host *h = &l->session.fleet.hosts[i];
	const struct status_host *own = &l->hosts[i];

	jsonout_object(o, NULL);
	jsonout_str(o, "address", n->address);
	jsonout_str(o, "name", n->name);
	state_nodes_put_roles(o, "roles", n->roles);
	jsonout_bool(o, "reachable", h->up);
	jsonout_bool(o, "answers", h->up);
	append_err(o, &h->err);
	if (l->has_api)
		jsonout_bool(o, "ready", own->node != NULL && own->node->ready);
	else
		jsonout_raw(o, "ready", "null");
	jsonout_object(o, "containers");
	for (size_t k = 0; k < own->count; k++)
		jsonout_str(o, own->containers[k].name,
		            drift_word(own->containers[k].verdict));
	jsonout_end(o);
	append_changes(json_find(own->daemon, "changes"), o);
	jsonout_end(o);
}

static void append_member(const struct fleet_host *h,
                          const struct divergence_one *m, struct jsonout *o)
{
	jsonout_object(o, NULL);
	jsonout_str(o, "host", h->node->address);
	jsonout_bool(o, "reachable", m->answers);
	jsonout_bool(o, "answers", m->answers);
	append_err(o, &m->err);
	if (m->answers) {
		jsonout_hex(o, "member", m->is.member_id);
		jsonout_str(o, "version", m->is.version);
		jsonout_bool(o, "leader", etcd_maintenance_leads(&m->is));
		jsonout_bool(o, "learner", m->is.learner);
		jsonout_i64(o, "revision", m->is.revision);
		jsonout_u64(o, "bytes", m->is.db_size);
		jsonout_u64(o, "bytesInUse", m->is.db_in_use);
	}
	jsonout_str(o, "data", divergence_data_word(m->data));
	jsonout_end(o);
}

static void append_snapshot(const struct status_collect *l, struct jsonout *o)
{
	char taken[CLOCK_TEXT];

	if (l->newest == NULL)
		return;
	clock_format_utc(l->newest->taken * CLOCK_NS, taken);
	jsonout_object(o, "newestSnapshot");
	jsonout_str(o, "file", l->newest->name);
	jsonout_str(o, "taken", taken);
	jsonout_u64(o, "revision", l->newest->revision);
	jsonout_u64(o, "hosts", l->has_newest);
	jsonout_end(o);
}

static void append_all(const struct status_collect *l,
                       const struct strvec *warnings,
                       const struct strvec *problems, struct jsonout *o)
{
	const struct fleet *f = &l->session.fleet;
	char until[CLOCK_TEXT], at[CONFIG_URL_HOST + 16];

	jsonout_object(o, NULL);
	jsonout_list(o, "hosts");
	for (size_t i = 0; i < f->count; i++)
		append_host(l, i, o);
	jsonout_end(o);
	jsonout_list(o, "etcd");
	for (size_t i = 0; i < f->count; i++)
		if ((f->hosts[i].node->roles & CONFIG_ETCD) != 0)
			append_member(&f->hosts[i], &l->etcd[i], o);
	jsonout_end(o);
	append_snapshot(l, o);
	jsonout_u64(o, "hostsWithUnknownSnapshots", l->backups->unknown);
	recovery_points_print_json(&l->windows, "recoveryWindows", o);
	recovery_points_print_json(&l->windows, "moments", o);
	if (nginx_conf_wanted(&l->session.c)) {
		nginx_conf_address(&l->session.c, at);
		jsonout_object(o, "loadBalancer");
		jsonout_str(o, "address", at);
		jsonout_bool(o, "reachable", l->no_balancer.kind == ERR_NONE);
		jsonout_bool(o, "answers", l->no_balancer.kind == ERR_NONE);
		jsonout_end(o);
	}
	clock_format_utc(l->first_end * CLOCK_NS, until);
	jsonout_str(o, "certificatesUntil", until);
	jsonout_strings(o, "securityWarnings", warnings);
	jsonout_strings(o, "leftOpen", warnings);
	jsonout_strings(o, "problems", problems);
	jsonout_strings(o, "troubles", problems);
	jsonout_end(o);
}

/* ---- the command ---- */

/* Diverged etcd data takes precedence over all other problems. */
static int exit_code(const struct status_collect *l,
                     const struct strvec *problems)
{
	for (size_t i = 0; i < l->session.fleet.count; i++)
		if (l->etcd[i].data == DIVERGENCE_DIFFERENT)
			return err_exit_code(ERR_CORRUPT);
	return err_exit_code(problems->count > 0 ? ERR_REMOTE : ERR_NONE);
}

static int cmd_status(struct cli *cli, struct err *e)
{
	const struct cluster_status_flags *s = cli->options;
	const struct fleet_options o = cluster_flags_fleet(&s->cluster, false);
	AUTO(status_collect_clear) struct status_collect l =
		STATUS_COLLECT_INIT;
	AUTO(strvec_clear) struct strvec problems = STRVEC_INIT;
	AUTO(strvec_clear) struct strvec warnings = STRVEC_INIT;
	struct buf text = BUF_INIT((size_t)64 << 20);
	struct jsonout json = JSONOUT_INIT(&text, 1);

	if (session_open(&l.session, s->cluster.file, &o, e) < 0 ||
	    status_collect(&l, e) < 0)
		return -1;
	status_problems(&l, &problems);
	status_problems_access(&l, &warnings);
	if (strvec_check(&problems, e) < 0 || strvec_check(&warnings, e) < 0)
		return -1;
	if (s->json)
		append_all(&l, &warnings, &problems, &json);
	else
		print_text(&l, &warnings, &problems);
	if (s->json && cli_print(&text, e) < 0)
		return -1;
	return exit_code(&l, &problems);
}

const struct cli_cmd provision_cmd_status = {
	.name = "cluster status",
	.help = "show the health of a cluster",
	.example = "lifeboat cluster status",
	.text = "The command queries all hosts, nodes and etcd members, and "
	"changes nothing. It reports unreachable hosts, containers that differ "
	"from cluster.yml, members with different data, nodes and members that "
	"are not in cluster.yml, stale snapshots, and certificates that expire "
	"soon. The exit code is 0 if there is no problem, 3 if data differs, "
	"and 1 otherwise.",
	.opts = opts, .size = sizeof(struct cluster_status_flags),
	.run = cmd_status,
};

/* `lifeboat status` with a cluster.yml. */
const struct cli_cmd provision_cmd_status_variant = {
	.opts = variant_opts, .size = sizeof(struct cluster_status_flags),
	.run = cmd_status,
};
