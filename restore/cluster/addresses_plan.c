/* addresses_plan.c - find each node's new address, and prepare its files. */

#include "cluster/engine/component.h"
#include "cluster/engine/kubeadm_host.h"
#include "cluster/members/divergence.h"
#include "cluster/members/quorum.h"
#include "cluster/rebuild/endpoint.h"
#include "cluster/rebuild/node_adapt.h"
#include "cluster/rebuild/old_cluster.h"
#include "cluster/unmanaged/unmanaged_restart.h"
#include "restore/cluster/addresses.h"
#include "util/base/clock.h"

struct planning {
	struct recovery *r;
	struct session *session;
	/* The control plane nodes. */
	struct fleet_host *hosts[NODE_PLAN_MAX];
	struct node_plan_source sources[NODE_PLAN_MAX];
	struct node_plan plans[NODE_PLAN_MAX];
	size_t count, moved;
	struct node_adapt adapt;
	struct url_list_item endpoint;
	struct buf members;
};

static bool has_moved(const struct node_plan *n)
{
	return strcmp(n->address, n->from->is.address) != 0;
}

/* ---- the addresses ---- */

static int collect(struct planning *p, const struct node_host_set *all,
                   struct err *e)
{
	for (size_t i = 0; i < p->session->c.count; i++) {
		struct fleet_host *h = &p->session->fleet.hosts[i];
		struct node_plan_source *own = p->sources + p->count;

		if (json_find(all->facts[i], "controlPlane") == NULL)
			continue;
		if (p->count == NODE_PLAN_MAX)
			return err_set(e, ERR_LIMIT, "--ssh names more than %d "
			               "control plane nodes", NODE_PLAN_MAX);
		p->hosts[p->count] = h;
		p->plans[p->count++] = (struct node_plan){
			.host = h->node->address, .facts = all->facts[i],
			.from = own, .in_place = true,
		};
		if (node_host_collect(p->session, h, own, e) < 0)
			return -1;
	}
	return 0;
}

/* Only a member that has lost its address can be stopped without harm. */
static int map_addresses(struct planning *p, struct err *e)
{
	char text[BUF_MAX_LINE];

	for (struct node_plan *n = p->plans; n < p->plans + p->count; n++) {
		const char *old = n->from->is.address;

		buf_printf(&p->members, "%s%s=%s", n > p->plans ? "," : "",
		           n->name, n->peer_url);
		if (!has_moved(n))
			continue;
		if (node_plan_is_host(n, old))
			return err_set(e, ERR_REFUSED, "%s still has its old "
			               "address %s; remove that first", n->host,
			               old);
		p->moved++;
		word_map_add(&p->adapt.moved, "", old, n->address);
		strvec_add(&p->r->unmanaged.moved, "%s %s=%s", n->host, old,
		           n->address);
		(void)snprintf(text, sizeof(text), "changes from %s to %s", old,
		               n->address);
		reporter_change(&p->session->events, n->host, "address", text);
	}
	p->adapt.members = p->members.data;
	if (strvec_check(&p->r->unmanaged.moved, e) < 0)
		return -1;
	return buf_check(&p->members, e);
}

/* An endpoint that is a node's address follows that node. */
static int choose_endpoint(struct planning *p, const char *wanted,
                           struct err *e)
{
	const struct url_list_item *old = &p->sources[0].is.endpoint;

	if (wanted != NULL && p->moved < p->count)
		return err_set(e, ERR_USAGE, "--control-plane-endpoint applies "
		               "only if all control plane nodes have moved");
	for (size_t i = 0; wanted == NULL && i < p->count; i++)
		if (has_moved(&p->plans[i]) &&
		    strcmp(p->sources[i].is.address, old->host) == 0)
			wanted = p->plans[i].address;
	p->endpoint = *old;
	if (wanted == NULL)
		return 0;
	if (endpoint_parse(&p->endpoint, wanted,
	                   old->port[0] != '\0' ? old->port : "443", e) < 0)
		return -1;
	p->adapt.endpoint = &p->endpoint;
	return 0;
}

/* ---- checks ---- */

/* A clone of a virtual machine would write to the original's destinations. */
static int check_originals(const struct planning *p, struct err *e)
{
	const char *ca = node_profile_pair(&p->sources->files, "ca").cert.data;
	AUTO(buf_close) struct buf urls = BUF_INIT(BUF_MAX_TEXT);
	char host[CONFIG_URL_HOST];
	struct url_list_item found;
	int rc;

	for (size_t i = 0; i < p->count; i++) {
		const struct node_profile *old = &p->sources[i].is;
		bool is_ours = false;

		for (size_t k = 0; k < p->count; k++)
			is_ours |= node_plan_is_host(p->plans + k,
			                             old->address);
		config_url_host(old->address, host);
		if (!is_ours)
			buf_printf(&urls, "https://%s:%s,", host,
			           old->api_port);
	}
	rc = buf_check(&urls, e);
	if (rc == 0 && urls.len > 0)
		rc = old_cluster_find_api(urls.data, ca, NULL, &found, e);
	if (rc <= 0)
		return rc;
	(void)err_set(e, ERR_REFUSED, "this cluster's API still responds at "
	              "the old address %.100s", found.host);
	return err_hint(e, "if the hosts of --ssh are copies, shut down either "
	                "them or the originals");
}

/* The nodes that have moved get their expired certificates renewed. */
static int check_cluster(struct planning *p, struct err *e)
{
	const int64_t now = p->moved < p->count ? p->adapt.now : 0;
	struct unmanaged *u = &p->r->unmanaged;

	if (unmanaged_discover(u, NULL, e) < 0 ||
	    unmanaged_restart_check(&u->check, now, e) < 0 ||
	    unmanaged_probe_lost(u, e) < 0 || recovery_inspect(p->r, e) < 0)
		return -1;
	if (recovery_decide(p->r, false) == RECOVERY_NEW)
		return check_originals(p, e);
	(void)err_set(e, ERR_BUSY, "the restore '%s' is unfinished, and its "
	              "data has the old addresses", p->r->id);
	return err_hint(e, "add those to the hosts again, and finish it with "
	                "'lifeboat restore cluster'");
}

static int check_host(struct fleet_host *h, void *arg, struct err *e)
{
	const struct planning *p = arg;
	size_t i = 0;

	while (i < p->count && p->hosts[i] != h)
		i++;
	if (i < p->count && unmanaged_can_reach(h, p->members.data, e) < 0)
		return -1;
	if (i < p->count && has_moved(&p->plans[i]))
		return node_host_check(p->session, h, &p->plans[i], 0, e);
	return unmanaged_can_start(h, e);
}

/* The moved members are removed before they join. */
static int check_rejoin(const struct planning *p, struct err *e)
{
	for (size_t i = 0; i < p->count; i++)
		if (has_moved(&p->plans[i]) &&
		    (divergence_check_split(p->session, p->hosts[i], e) < 0 ||
		     kubeadm_host_call(p->hosts[i], "joinable", NULL, NULL,
		                       NULL, e) < 0))
			return -1;
	return 0;
}

/* The result is discarded: it has the old peer URLs, and the members may accept
 * more writes until they are stopped. */
static int check_restore(struct recovery *r, const struct recovery_flags *s,
                         struct err *e)
{
	int rc;

	reporter_step(&r->session.events, "trial restore");
	if (!s->dry_run) {
		recovery_stage_drop(r);         /* left by an interrupted run */
		r->id[0] = '\0';
	}
	r->session.dry_run = true;
	rc = recovery_task_dry_run(r, s, e);
	r->session.dry_run = s->dry_run;
	recovery_source_close(r);
	locator_close(&r->locator);
	r->id[0] = '\0';
	r->own_data = r->compared_files = false;
	if (rc == 0 || e->kind == ERR_STOPPED)
		return rc;
	return err_hint(e, "if this needs a snapshot or an option of 'lifeboat "
	                "restore cluster', first add --skip-data-check here");
}

/* A single member keeps its quorum without its address, so its files may change
 * too fast to be copied. */
static int check_data(const struct planning *p, const struct recovery_flags *s,
                      struct err *e)
{
	bool runs = false;

	if (p->moved < p->count && quorum_has_leader(p->session))
		return check_rejoin(p, e);
	if (p->count == 1 && component_runs(p->hosts[0], "etcd", &runs, e) < 0)
		return -1;
	if (!runs)
		return s->skip_data_check ? 0 : check_restore(p->r, s, e);
	reporter_warn(&p->session->events, p->plans[0].host, "etcd still runs, "
	              "so its data is checked only after it is stopped");
	return 0;
}

/* ---- all steps ---- */

static int stage(const struct planning *p, struct err *e)
{
	char id[CLOCK_TEXT];
	const struct node_host_record record = {
		.command = NODE_HOST_ADDRESSES, .id = id,
		.old_endpoint = p->sources[0].is.endpoint.url,
		.endpoint = p->endpoint.url,
	};

	clock_format_compact(clock_wall_ns(), id);
	for (size_t i = 0; i < p->count; i++)
		if (node_host_install(p->session, p->hosts[i], &p->plans[i],
		                      &record, e) < 0)
			return -1;
	return 0;
}

static int run(struct planning *p, const struct recovery_flags *s,
               struct err *e)
{
	if (node_plan_identify(p->plans, p->count, s->addresses, e) < 0 ||
	    map_addresses(p, e) < 0 || choose_endpoint(p, s->endpoint, e) < 0)
		return -1;
	/* The node that has moved may be missing from --ssh. */
	if (p->moved == 0)
		return unmanaged_discover(&p->r->unmanaged, NULL, e);
	for (struct node_plan *n = p->plans; n < p->plans + p->count; n++)
		if ((has_moved(n) ? node_adapt_run(&p->adapt, n, e)
		                  : node_adapt_peers(&p->adapt, n, e)) < 0)
			return -1;
	if (check_cluster(p, e) < 0 ||
	    fleet_all(&p->session->fleet, ~0U, check_host, p, e) < 0 ||
	    check_data(p, s, e) < 0)
		return -1;
	if (p->adapt.endpoint != NULL)
		reporter_warn(&p->session->events, "endpoint", "it changes to "
		              "%.200s: update your kubeconfigs, and any addon "
		              "that has the old address", p->endpoint.url);
	else
		reporter_warn(&p->session->events, "endpoint", "update any "
		              "load balancer or DNS record for %.200s that has "
		              "an old address", p->endpoint.url);
	return s->dry_run ? 0 : stage(p, e);
}

int addresses_plan(struct recovery *r, const struct recovery_flags *s,
                   const struct node_host_set *hosts, struct err *e)
{
	struct planning p = {
		.r = r, .session = &r->session,
		.adapt.events = &r->session.events,
		.adapt.now = clock_wall_ns() / CLOCK_NS,
		.members = BUF_INIT(BUF_MAX_TEXT),
	};
	const bool failed = collect(&p, hosts, e) < 0 || run(&p, s, e) < 0;

	for (size_t i = 0; i < p.count; i++) {
		node_tar_clear(&p.sources[i].files);
		node_tar_clear(&p.plans[i].files);
	}
	word_map_clear(&p.adapt.moved);
	buf_close(&p.members);
	return failed ? -1 : (int)p.moved;
}
