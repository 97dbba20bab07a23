/* status_collect.c - query the hosts, etcd and the API for `cluster status`. */
#include "provision/cmd/status_collect.h"

#include "backup/source/location.h"
#include "cluster/certs/pki.h"
#include "cluster/config/nginx_conf.h"
#include "cluster/engine/kubeadm_host.h"
#include "cluster/hosts/agent.h"
#include "cluster/kube/system_pods.h"
#include "cluster/members/member.h"
#include "cluster/rollout/deploy.h"
#include "cluster/rollout/load_balancer.h"
#include "cluster/rollout/rke_state.h"
#include "cluster/session/custom_files.h"
#include "db/etcd/etcd_quota.h"
#include "util/base/clock.h"

/* ---- hosts ---- */

/* Compare the certificates of the components `d` with the cluster state. A
 * missing file is ignored, and one that is not a certificate fails with
 * ERR_CORRUPT. Nothing is compared under the RKE engine. */
static int read_host_certs(struct fleet_host *h, const struct session *s,
                           const struct desired *d, struct host_certs *out,
                           struct err *e)
{
	AUTO(node_files_clear) struct node_files files = NODE_FILES_INIT;
	const struct json *look, *found;

	if (kubeadm_host_look(h, &look, e) < 0 ||
	    node_files_list(&s->c, &s->k, h->number, d, &files, e) < 0)
		return -1;
	found = json_member(look, "certificates");
	for (size_t i = 0; i < files.count; i++) {
		const struct node_files_entry *f = &files.list[i];
		const struct buf *wanted = file_contents_of(&s->contents, f);
		const char *pem = json_text(json_member(found, f->path));
		struct cert_info is;

		if (f->kind != NODE_FILES_CERT || wanted == NULL ||
		    wanted->len == 0 || pem == NULL ||
		    strcmp(wanted->data, pem) == 0)
			continue;
		if (cert_read(pem, strlen(pem), &is, e) < 0)
			return err_wrap(e, "%s", f->path);
		if (out->replaced++ == 0 || is.until < out->first_end) {
			out->first_end = is.until;
			STR_COPY(out->first_path, f->path);
		}
	}
	return 0;
}

static int collect_host(struct fleet_host *h, void *arg, struct err *e)
{
	struct status_collect *l = arg;
	struct status_host *own = &l->hosts[h->number];
	AUTO(desired_clear) struct desired d = { .count = 0 };
	const struct session *s = &l->session;
	char digest[65];

	if (desired_node(&s->c, &s->k, h->number, &d, e) < 0)
		return -1;
	for (size_t i = 0; i < d.count; i++) {
		const struct desired_container *want = &d.list[i];
		struct status_container *out = &own->containers[own->count];

		if (want->kind == DESIRED_DAEMON_SET)
			continue;
		out->name = want->name;
		if (file_contents_digest(&s->contents, &s->c, &s->k, h->number,
		                         want, digest, e) < 0 ||
		    deploy_compare(s, h, want, digest, &out->verdict, e) < 0)
			return -1;
		own->count++;
		own->as_planned += out->verdict == DRIFT_SAME;
	}
	own->compared = true;
	if (custom_files_check(h, s, &own->stale_files, NULL, e) < 0 ||
	    read_host_certs(h, s, &d, &own->certs, e) < 0)
		return -1;
	if ((h->node->roles & CONFIG_CONTROL) == 0)
		return 0;
	return file_sync_has_ca_key(h, s, &own->has_ca_key, e);
}

/* A member without a readable quota only gets no early warning. */
static int collect_quota(struct fleet_host *h, void *arg, struct err *e)
{
	struct status_collect *l = arg;
	const struct divergence_one *m = &l->etcd[h->number];
	struct err ignored = ERR_INIT;
	AUTO_ETCD_CLIENT struct etcd_client *c = NULL;

	if (!m->answers)
		return 0;
	c = member_client(h, &l->session.id, e);
	if (c == NULL)
		return -1;
	(void)!etcd_quota_read(c, 0, &m->is, &l->hosts[h->number].quota,
	                       &ignored);
	return 0;
}

/* ---- nodes and backups ---- */

static void collect_nodes(struct status_collect *l)
{
	l->has_api =
		nodes_read(&l->nodes, &l->session, &l->no_api) == 0 &&
		system_pods_missing(&l->session, &l->no_pods, &l->no_api) ==
			0 &&
		rke_state_find(&l->session, &l->has_rke_state, &l->no_api) == 0;
	for (size_t i = 0; i < l->session.c.count; i++)
		l->hosts[i].node = nodes_of(&l->nodes, &l->session.c.nodes[i]);
}

/* `status` also prints a result if the daemon is unhealthy, and reads the
 * snapshot directory if the daemon is not running. */
static int ask_daemon(struct fleet_host *h, void *arg, struct err *e)
{
	static const char *const args[] = {
		"status", "--json", "--dir=" LOCATION_DIR, NULL,
	};
	const struct agent o = {
		.program = "lifeboat-snapshotd", .args = args,
		.directory = LOCATION_DIR,
	};
	struct status_collect *l = arg;
	AUTO(buf_close) struct buf output = BUF_INIT(BUF_MAX_TEXT);
	int rc = agent_run(h, &o, &output, e);

	if (output.len > 0)
		rc = json_parse_buf(&l->hosts[h->number].daemon, &output, e);
	return rc;
}

static int collect_changes(struct status_collect *l, struct err *e)
{
	(void)fleet_each(&l->session.fleet, CONFIG_ETCD, ask_daemon, l);
	for (size_t i = 0; i < l->session.fleet.count; i++)
		if (l->hosts[i].daemon != NULL &&
		    recovery_points_parse(
			    &l->windows,
			    json_member(l->hosts[i].daemon, "moments"), e) < 0)
			return -1;
	return 0;
}

static int collect_snapshots(struct status_collect *l, struct err *e)
{
	if (cluster_backups_list(&l->backups, &l->session, BACKUP_SET_HOSTS,
	                         e) < 0)
		return -1;
	l->newest = catalog_newest(&l->backups->snapshots, CATALOG_ELIGIBLE,
	                           NULL);
	if (l->newest != NULL)
		l->has_newest = cluster_backups_count_current(l->backups,
		                                              l->newest);
	return 0;
}

/* ---- certificates ---- */

/* `kubeadm certs renew` and `kubeadm upgrade` replace the certificates on a
 * host with ones that expire sooner. */
static void add_host_certs(struct status_collect *l)
{
	for (size_t i = 0; i < l->session.fleet.count; i++) {
		const struct host_certs *c = &l->hosts[i].certs;

		if (c->replaced == 0 || c->first_end >= l->first_end)
			continue;
		l->first_end = c->first_end;
		(void)snprintf(l->first_cert, sizeof(l->first_cert),
		               "%s on %.80s", c->first_path,
		               l->session.c.nodes[i].address);
	}
}

static int collect_certs(struct status_collect *l, struct err *e)
{
	AUTO(pki_changes_clear) struct pki_changes stale = PKI_CHANGES_INIT;
	const struct state *s = &l->session.state;
	int rc = pki_update(&l->session.state, &l->session.c, CERT_RSA_2048,
	                    clock_wall_ns() / CLOCK_NS, false, &stale, e);

	l->stale_certs = stale.count;
	for (size_t i = 0; i < s->count && rc == 0; i++) {
		const struct buf *pem = &s->list[i]->pair.cert;
		struct cert_info is;

		if (pem->len == 0)
			continue;
		rc = cert_read(pem->data, pem->len, &is, e);
		if (rc == 0 && (l->first_end == 0 || is.until < l->first_end)) {
			l->first_end = is.until;
			STR_COPY(l->first_cert, s->list[i]->name);
		}
	}
	add_host_certs(l);
	return rc;
}

/* ---- everything ---- */

/* Do members respond, but none of them knows a leader?  An API server then
 * accepts requests and lets them time out. */
static bool is_leaderless(const struct status_collect *l)
{
	bool any = false;

	for (size_t i = 0; i < l->session.fleet.count; i++) {
		if (l->etcd[i].answers && l->etcd[i].is.leader_id != 0)
			return false;
		any |= l->etcd[i].answers;
	}
	return any;
}

int status_collect(struct status_collect *l, struct err *e)
{
	size_t n = l->session.fleet.count + 1;

	l->hosts = calloc(n, sizeof(*l->hosts));
	l->etcd = calloc(n, sizeof(*l->etcd));
	if (l->hosts == NULL || l->etcd == NULL)
		return err_nomem(e);
	divergence_read(&l->session, l->etcd, &l->members);
	(void)fleet_each(&l->session.fleet, CONFIG_ETCD, collect_quota, l);
	l->leaderless = is_leaderless(l);
	if (!l->leaderless)
		collect_nodes(l);
	if (nginx_conf_wanted(&l->session.c))
		(void)!load_balancer_check(&l->session, &l->no_balancer);
	(void)fleet_each(&l->session.fleet, ~0U, collect_host, l);
	return collect_certs(l, e) < 0 || collect_snapshots(l, e) < 0 ? -1
	       : collect_changes(l, e);
}

void status_collect_clear(struct status_collect *l)
{
	for (size_t i = 0; l->hosts != NULL && i < l->session.fleet.count;
	     i++) {
		json_free(l->hosts[i].daemon);
		strvec_clear(&l->hosts[i].stale_files);
	}
	free(l->hosts);
	free(l->etcd);
	etcd_cluster_clear(&l->members);
	nodes_clear(&l->nodes);
	strvec_clear(&l->no_pods);
	backup_set_free(l->backups);
	session_close(&l->session);
}
