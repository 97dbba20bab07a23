/* rebuild_plan.c - choose, check and install the files of each new host. */

#include "backup/source/destination.h"
#include "backup/source/location.h"
#include "cluster/rebuild/endpoint.h"
#include "cluster/rebuild/node_adapt.h"
#include "cluster/rebuild/node_backups.h"
#include "db/etcd/etcd_endpoints.h"
#include "restore/cluster/rebuild.h"
#include "restore/cluster/rebuild_guard.h"
#include "util/base/clock.h"
#include "util/base/units.h"

struct planning {
	struct rebuild *b;
	struct session *session;
	struct node_backups backups;
	struct node_plan plans[NODE_PLAN_MAX];
	struct node_adapt adapt;
	struct node_host_record record;
	struct url_list_item endpoint;
	struct buf members;
};

/* ---- the backups ---- */

static int choose_keys(struct planning *p, struct err *e)
{
	const struct recovery *r = p->b->r;
	enum key_check_result result;
	char text[KEY_CHECK_TEXT];

	if (node_backups_choose_keys(&p->backups, r->file, &r->report.sum,
	                             &result, text, e) < 0)
		return -1;
	if (result == KEY_CHECK_FAILED && !r->accept_missing_keys) {
		(void)err_set(e, ERR_REFUSED, "%s", text);
		e->cause = node_backups_why_no_keys(&p->backups);
		return err_fallback(e, "choose an earlier --revision, or pass "
		                    "--accept-missing-keys");
	}
	if (result == KEY_CHECK_FAILED || result == KEY_CHECK_UNKNOWN)
		reporter_warn(&p->session->events, "Secrets", "%s", text);
	p->adapt.keys = p->backups.keys;
	if (p->adapt.keys->is.encryption[0] != '\0')
		reporter_change(&p->session->events, NULL, p->adapt.keys->label,
		                "provides the keys for Secrets");
	return 0;
}

static int read_backups(struct planning *p, struct err *e)
{
	struct recovery *r = p->b->r;
	struct node_history_target target;

	reporter_step(&p->session->events, "snapshot");
	if (recovery_source(r, p->b->s->snapshot, e) < 0 ||
	    recovery_files_open(r, &p->backups, &target, e) < 0 ||
	    node_backups_read(&p->backups, e) < 0)
		return -1;
	if (target.revision != 0 && !p->b->s->newest_files &&
	    node_history_rewind(&p->backups, &target, e) < 0)
		return -1;
	return choose_keys(p, e);
}

/* ---- the endpoint ---- */

static bool is_new_host(const struct planning *p, const char *word)
{
	for (size_t i = 0; i < p->b->count; i++)
		if (node_plan_is_host(&p->plans[i], word))
			return true;
	return false;
}

/* A load balancer or a DNS name can be repointed, unlike a node's address. */
static int check_old_endpoint(const struct planning *p, struct err *e)
{
	const char *host = p->endpoint.host;
	bool was_node = url_list_has(p->backups.members.data, host, NULL);

	if (is_new_host(p, host))
		return 0;
	for (size_t i = 0; i < p->backups.count; i++)
		was_node |= strcmp(p->backups.nodes[i]->is.address, host) == 0;
	if (was_node && config_is_address(host)) {
		(void)err_set(e, ERR_REFUSED, "the control plane endpoint "
		              "%.100s was the address of a lost node, and no "
		              "host of --ssh has it", host);
		return err_hint(e, "give a host that address, or pass "
		                "--control-plane-endpoint %s and name all "
		                "workers with --workers", p->plans[0].address);
	}
	return 0;
}

static int choose_endpoint(struct planning *p, struct err *e)
{
	const struct url_list_item *old = &p->backups.nodes[0]->is.endpoint;

	p->endpoint = *old;
	p->record.old_endpoint = old->url;
	p->record.endpoint = p->endpoint.url;
	if (p->b->s->endpoint == NULL)
		return check_old_endpoint(p, e);
	if (endpoint_parse(&p->endpoint, p->b->s->endpoint,
	                   old->port[0] != '\0' ? old->port : "443", e) < 0)
		return -1;
	p->adapt.endpoint = &p->endpoint;
	return 0;
}

/* This advice would break a running cluster, so it follows all checks. */
static void advise_on_endpoint(const struct planning *p)
{
	bool has_moved = false;

	for (size_t i = 0; i < p->b->count; i++)
		has_moved |= !url_list_has(p->backups.members.data,
		                           p->plans[i].address, NULL);
	if (strcmp(p->record.old_endpoint, p->endpoint.url) != 0)
		reporter_warn(&p->session->events, "endpoint", "it changes to "
		              "%.200s: update your kubeconfigs, and any addon "
		              "that has the old address; Kubernetes evicts the "
		              "Pods of workers that --workers does not name",
		              p->endpoint.url);
	else if (has_moved && !is_new_host(p, p->endpoint.host))
		reporter_warn(&p->session->events, "endpoint", "point %.200s "
		              "to the new hosts now: Kubernetes evicts the "
		              "Pods of workers that cannot reach it",
		              p->endpoint.url);
}

/* ---- the nodes ---- */

static int match_hosts(struct planning *p, struct err *e)
{
	const size_t count = p->b->count;

	for (size_t i = 0; i < count; i++) {
		p->plans[i].host = p->session->c.nodes[i].address;
		p->plans[i].facts = p->b->hosts.facts[i];
	}
	node_plan_match(p->plans, count, p->backups.nodes, p->backups.count);
	if (node_plan_identify(p->plans, count, p->b->s->addresses, e) < 0)
		return -1;
	for (const struct node_plan *n = p->plans; n < p->plans + count; n++) {
		buf_printf(&p->members, "%s%s=%s", n > p->plans ? "," : "",
		           n->name, n->peer_url);
		if (!n->is_copy)
			word_map_add(&p->adapt.moved, "", n->from->is.address,
			             n->address);
		node_plan_report(n, &p->session->events);
	}
	p->adapt.members = p->members.data;
	return buf_check(&p->members, e);
}

static int adapt_files(struct planning *p, struct err *e)
{
	for (struct node_plan *n = p->plans; n < p->plans + p->b->count; n++) {
		if (node_adapt_run(&p->adapt, n, e) < 0)
			return -1;
		if (node_tar_find(&n->files, LOCATION_CONFIG) == NULL &&
		    rebuild_is_from_destination(p->b))
			reporter_warn(&p->session->events, n->host, "the node "
			              "files have no snapshotd.yml; unless a "
			              "DaemonSet takes the backups, its "
			              "daemon gets the default schedule and "
			              "retention, and this command's "
			              "destination and credentials");
	}
	return node_host_check_cas(&p->b->hosts, &p->plans[0].files, e);
}

/* ---- the old cluster ---- */

/* The endpoint may already lead to the new hosts, and a member without quorum
 * may listen only to its peers. */
static int check_old_servers(const struct planning *p, struct err *e)
{
	const struct node_plan_source *old = p->backups.nodes[0];
	const char *ca = node_profile_pair(&old->files, "ca").cert.data;
	AUTO(buf_close) struct buf api = BUF_INIT(BUF_MAX_TEXT);
	AUTO(buf_close) struct buf etcd = BUF_INIT(BUF_MAX_TEXT);
	const char *at = p->backups.members.data;
	char host[CONFIG_URL_HOST];
	struct url_list_item m;

	buf_puts(&api, old->is.endpoint.url);
	while (url_list_next(&at, &m)) {
		if (m.host[0] == '\0' || is_new_host(p, m.host))
			continue;
		config_url_host(m.host, host);
		buf_printf(&api, ",https://%s:%s", host, old->is.api_port);
		buf_printf(&etcd, "%s=%s,%s=https://%s:%s,", m.name, m.url,
		           m.name, host, old->is.peer.port);
	}
	if (buf_check(&api, e) < 0 || buf_check(&etcd, e) < 0 ||
	    rebuild_guard_api(p->b->r, api.data, ca, e) < 0)
		return -1;
	return etcd.len > 0 ? rebuild_guard_members(p->b->r, etcd.data, e) : 0;
}

/* Return the longest changes_every in a node's snapshotd.yml, or 0. */
static int64_t upload_interval_ms(const struct node_tar *files)
{
	struct err why = ERR_INIT;      /* no daemon uses an invalid file */
	const struct yaml_node *d;
	AUTO_YAML struct yaml *config = NULL;
	int64_t longest_ms = 0, ms;

	if (node_profile_yaml(&config, files, LOCATION_CONFIG, &why) < 0)
		return 0;
	d = yaml_first(yaml_root(config), DESTINATION_KEY);
	if (d == NULL)
		d = yaml_first(yaml_root(config), DESTINATION_KEY_ALIAS);
	for (; d != NULL; d = d->next) {
		const char *every = yaml_text(d, "changes_every");

		if (units_parse_ms(every, &ms, &why) == 0 && ms > longest_ms)
			longest_ms = ms;
	}
	return longest_ms;
}

/* ---- the hosts ---- */

static int check_host(struct fleet_host *h, void *arg, struct err *e)
{
	const struct planning *p = arg;

	if (h->number >= p->b->count)
		return 0;
	return node_host_check(p->session, h, &p->plans[h->number],
	                       p->b->r->image_bytes, e);
}

/* One run shows the problems of all hosts. */
static int check_hosts(struct planning *p, struct err *e)
{
	struct fleet *f = &p->session->fleet;
	size_t failed = 0;

	if (fleet_all(f, ~0U, check_host, p, e) == 0)
		return 0;
	for (struct fleet_host *h = f->hosts; h < f->hosts + f->count; h++)
		if (h->err.kind != ERR_NONE && failed++ > 0) {
			err_join_hints(&h->err);
			reporter_warn(&p->session->events, h->node->address,
			              "%s", FLEET_REASON(h));
		}
	return -1;
}

static int install(struct fleet_host *h, void *arg, struct err *e)
{
	const struct planning *p = arg;

	if (h->number >= p->b->count)
		return 0;
	return node_host_install(p->session, h, &p->plans[h->number],
	                         &p->record, e);
}

/* Production would send its clients or its peers to such an address. */
static int check_spare_address(const struct planning *p, struct err *e)
{
	struct url_list_item m = p->backups.nodes[0]->is.endpoint;
	const char *at = p->backups.members.data;

	do {
		if (!etcd_endpoints_is_loopback(m.url) &&
		    is_new_host(p, m.host))
			return err_set(e, ERR_REFUSED, "%s cannot be a spare: "
			               "the cluster uses its address in %.200s",
			               p->plans[0].host, m.url);
	} while (url_list_next(&at, &m));
	return 0;
}

/* Even the probes for the old cluster would contact production. */
static int rehearse(struct planning *p, struct err *e)
{
	struct fleet_host *h = &p->session->fleet.hosts[0];
	struct node_plan *n = &p->plans[0];

	if (match_hosts(p, e) < 0 || check_spare_address(p, e) < 0 ||
	    node_adapt_run(&p->adapt, n, e) < 0 ||
	    node_adapt_rehearsal(&p->adapt, n, e) < 0 ||
	    check_hosts(p, e) < 0 ||
	    node_host_isolate(p->session, h, n, false, e) < 0)
		return -1;
	if (p->session->dry_run)
		return 0;
	p->record.command = NODE_HOST_REHEARSE;
	p->b->is_isolated = true;
	if (node_host_isolate(p->session, h, n, true, e) < 0)
		return -1;
	return install(h, p, e);
}

static int run(struct planning *p, struct err *e)
{
	struct fleet *f = &p->session->fleet;

	if (read_backups(p, e) < 0)
		return -1;
	recovery_source_keep_upload(p->b->r);
	reporter_step(&p->session->events, "hosts");
	if (p->b->r->rehearses)
		return rehearse(p, e);
	if (match_hosts(p, e) < 0 || check_old_servers(p, e) < 0 ||
	    choose_endpoint(p, e) < 0 || adapt_files(p, e) < 0 ||
	    check_hosts(p, e) < 0 ||
	    rebuild_guard_log(p->b->r, upload_interval_ms(&p->plans[0].files),
	                      e) < 0)
		return -1;
	advise_on_endpoint(p);
	p->record.request = p->b->request;
	p->record.members = p->backups.members.data;
	p->record.id = p->b->r->id;
	if (!p->session->dry_run && fleet_all(f, ~0U, install, p, e) < 0)
		return err_hint(e, RECOVERY_REBUILD_HINT);
	return 0;
}

int rebuild_plan(struct rebuild *b, struct err *e)
{
	const int64_t now = clock_wall_ns() / CLOCK_NS;
	struct planning p = {
		.b = b, .session = &b->r->session,
		.adapt = { .events = &b->r->session.events, .now = now },
		.record = { .command = NODE_HOST_REBUILD, .began = now },
		.members = BUF_INIT(BUF_MAX_TEXT),
	};
	const int rc = run(&p, e);

	for (size_t i = 0; i < b->count; i++)
		node_tar_clear(&p.plans[i].files);
	word_map_clear(&p.adapt.moved);
	node_backups_clear(&p.backups);
	buf_close(&p.members);
	return rc;
}
