/* rebuild_plan.c - choose, check and install the files of each new host. */
#include <stdio.h>
#include <string.h>

#include "backup/source/location.h"
#include "cluster/rebuild/endpoint.h"
#include "cluster/rebuild/node_adapt.h"
#include "cluster/rebuild/node_backups.h"
#include "restore/cluster/rebuild.h"
#include "util/base/clock.h"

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
		return err_hint(e, "choose an earlier --revision, or pass "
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

	reporter_step(&p->session->events, "snapshot");
	if (recovery_source(r, p->b->s->snapshot, e) < 0)
		return -1;
	p->backups = (struct node_backups){
		.events = &p->session->events, .set = r->ref.set,
		.base = &r->from, .identity = r->identity,
	};
	if (node_backups_read(&p->backups, e) < 0)
		return -1;
	return choose_keys(p, e);
}

/* ---- the endpoint ---- */

static _Bool is_new_host(const struct planning *p, const char *word)
{
	for (size_t i = 0; i < p->b->count; i++)
		if (node_plan_is_host(&p->plans[i], word))
			return 1;
	return 0;
}

/* A load balancer or a DNS name can be repointed, unlike a node's address. */
static int check_old_endpoint(const struct planning *p, struct err *e)
{
	const char *host = p->endpoint.host;
	_Bool was_node = url_list_has(p->backups.members.data, host, NULL);
	_Bool has_moved = 0;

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
	for (size_t i = 0; i < p->b->count; i++)
		has_moved |= !url_list_has(p->backups.members.data,
		                           p->plans[i].address, NULL);
	if (has_moved)
		reporter_warn(&p->session->events, "endpoint", "point %.200s "
		              "to the new hosts now: Kubernetes evicts the "
		              "Pods of workers that cannot reach it",
		              p->endpoint.url);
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
	if (strcmp(old->url, p->endpoint.url) != 0)
		reporter_warn(&p->session->events, "endpoint", "it changes to "
		              "%.200s: update your kubeconfigs, and any addon "
		              "that has the old address; Kubernetes evicts the "
		              "Pods of workers that --workers does not name",
		              p->endpoint.url);
	return 0;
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
			              "files have no snapshotd.yml, so its "
			              "daemon gets the default schedule and "
			              "retention, and this command's "
			              "destination and credentials");
	}
	return node_host_check_cas(&p->b->hosts, &p->plans[0].files, e);
}

/* Two control planes would both direct the workers.  A member without quorum
 * may listen only to its peers. */
static int check_old_members(const struct planning *p, struct err *e)
{
	const char *peer_port = p->backups.nodes[0]->is.peer.port;
	const char *at = p->backups.members.data;
	struct buf urls = BUF_INIT(BUF_MAX_TEXT);
	char host[CONFIG_URL_HOST];
	struct url_list_item m;
	int rc;

	while (url_list_next(&at, &m)) {
		config_url_host(m.host, host);
		if (m.host[0] != '\0' && !is_new_host(p, m.host))
			buf_printf(&urls, "%s=%s,%s=https://%s:%s,", m.name,
			           m.url, m.name, host, peer_port);
	}
	rc = buf_check(&urls, e);
	if (rc == 0 && urls.len > 0)
		rc = unmanaged_find_listener(&p->b->r->unmanaged, urls.data, &m,
		                             e);
	buf_close(&urls);
	if (rc <= 0)
		return rc;
	(void)err_set(e, ERR_REFUSED, "the old member '%.64s' still accepts "
	              "connections at %.100s", m.name, m.url);
	return err_hint(e, "it may have newer data than the backups: run "
	                "'lifeboat doctor' there; to rebuild anyway, shut "
	                "that host down for good");
}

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
			              "%s", fleet_reason(h));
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

static int run(struct planning *p, struct err *e)
{
	struct fleet *f = &p->session->fleet;

	if (read_backups(p, e) < 0)
		return -1;
	recovery_source_keep_upload(p->b->r);
	reporter_step(&p->session->events, "hosts");
	if (match_hosts(p, e) < 0 || check_old_members(p, e) < 0 ||
	    choose_endpoint(p, e) < 0 || adapt_files(p, e) < 0 ||
	    check_hosts(p, e) < 0)
		return -1;
	p->record.request = p->b->request;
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
