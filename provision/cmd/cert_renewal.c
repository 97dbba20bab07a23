/* cert_renewal.c - the steps of `cert rotate --ssh`. */
#include "provision/cmd/cert_renewal.h"

#include "cluster/config/kubeadm.h"
#include "cluster/engine/component.h"
#include "cluster/hosts/agent.h"
#include "cluster/kube/kubeconfig_in.h"
#include "cluster/kube/nodes.h"
#include "cluster/plan/node_inspect.h"
#include "cluster/rebuild/client_cert.h"
#include "cluster/rebuild/node_host.h"
#include "cluster/rollout/component_health.h"
#include "cluster/unmanaged/unmanaged.h"
#include "util/base/clock.h"
#include "util/base/str.h"

#define NODE_USER "system:node:"

enum { CLOCK_SKEW_MINUTES = 5 };        /* kubeadm backdates by this much */

struct renewal {
	const struct cert_renewal_flags *s;
	struct session session;
	struct unmanaged cluster;
	struct node_certs *certs;       /* by host number, before the renewal */
	struct fleet_host *signer;
	int64_t now;
	char kept[100];                 /* the directory for the old files */
};

static int call(struct fleet_host *h, const char *verb, const char *word,
                struct buf *out, struct err *e)
{
	const char *const args[] = { "certs", verb, word, NULL };
	const struct agent o = { .args = args, .host_pid = true };

	return agent_run(h, &o, out, e);
}

static int ask(struct fleet_host *h, const char *verb, struct node_certs *out,
               struct err *e)
{
	const char *const args[] = { "certs", verb, NULL };
	const struct agent o = { .args = args, .host_pid = true };
	AUTO_JSON struct json *list = NULL;

	if (agent_ask(h, &o, &list, e) < 0)
		return -1;
	node_certs_from_json(out, list);
	return 0;
}

int cert_renewal_list(struct fleet_host *h, void *arg, struct err *e)
{
	return ask(h, "list", (struct node_certs *)arg + h->number, e);
}

static const struct node_cert *find(const struct renewal *r,
                                    const struct fleet_host *h,
                                    enum node_cert_kind kind)
{
	const struct node_certs *all = &r->certs[h->number];

	for (size_t i = 0; i < all->count; i++)
		if (all->list[i].kind == kind)
			return &all->list[i];
	return NULL;
}

/* ---- checking ---- */

/* kubeadm succeeds even if it skips a certificate, so check its results. */
static int check_host(struct fleet_host *h, void *arg, struct err *e)
{
	AUTO(node_certs_clear) struct node_certs new = { .count = 0 };
	const struct renewal *r = arg;
	const struct node_certs *all = &r->certs[h->number];

	if (node_host_check_clock(h, CLOCK_SKEW_MINUTES, e) < 0 ||
	    cert_renewal_list(h, r->certs, e) < 0 ||
	    call(h, "startable", NULL, NULL, e) < 0)
		return -1;
	if (node_certs_check_renewable(all, r->now, e) < 0)
		return err_wrap(e, "%s", h->node->address);
	if (find(r, h, NODE_CERT_KUBEADM) != NULL &&
	    ask(h, "renew", &new, e) < 0)
		return -1;
	for (size_t i = 0; i < all->count; i++) {
		const struct node_cert *c = &all->list[i];

		if (c->kind != NODE_CERT_KUBELET &&
		    node_certs_is_due(c, r->now) &&
		    (c->kind != NODE_CERT_KUBEADM ||
		     cert_is_same(&c->pem, &new.list[i].pem)))
			reporter_warn(&r->session.events, h->node->address,
			              "%s, and kubeadm cannot renew it",
			              NODE_CERTS_TEXT(c, r->now));
	}
	return 0;
}

/* ---- renewing; without `apply`, the results are only announced ---- */

/* A kubelet that works renews its own certificate.  Only a node's identity is
 * signed again, because a worker is less trusted than the control plane. */
static int renew_host(const struct renewal *r, struct fleet_host *h, bool apply,
                      struct err *e)
{
	AUTO(buf_close) struct buf pem = BUF_INIT(BUF_MAX_TEXT);
	const struct node_cert *c = find(r, h, NODE_CERT_KUBELET);
	const char *how = apply ? "renewing" : "can be renewed";
	const char *host = h->node->address;

	if (find(r, h, NODE_CERT_KUBEADM) != NULL) {
		reporter_change(&r->session.events, host,
		                "kubeadm's certificates", how);
		if (apply && call(h, "renew", r->kept, NULL, e) < 0)
			return -1;
	}
	if (c == NULL)
		return 0;
	if (!node_certs_is_due(c, r->now)) {
		if (!apply)
			reporter_change(&r->session.events, host,
			                "kubelet certificate", "is not due");
		return 0;
	}
	if (!str_has_prefix(c->is.name, NODE_USER))
		return err_set(e, ERR_REFUSED, "%s: the certificate of %s does "
		               "not identify a node", host, c->path);
	if (call(r->signer, "sign", c->pem.data, &pem, e) < 0)
		return err_wrap(e, "the kubelet of %s", host);
	reporter_change(&r->session.events, host, "kubelet certificate", how);
	return apply ? call(h, "kubelet", pem.data, NULL, e) : 0;
}

/* Only the file of --kubeconfig changes.  kubectl's default may be absent or
 * unrelated. */
static int renew_kubeconfig(const struct renewal *r, bool apply, struct err *e)
{
	AUTO(kubeconfig_in_close) struct kubeconfig_in k = { .insecure = 0 };
	AUTO(node_certs_clear) struct node_certs own = { .count = 0 };
	AUTO(buf_close) struct buf pem = BUF_INIT(BUF_MAX_TEXT);
	const struct node_cert *ca = r->certs[r->signer->number].list;
	const struct node_cert *c = own.list;
	const char *file = r->s->kubeconfig;
	bool is_ours;

	if (kubeconfig_in_read(&k, file, NULL, e) < 0)
		return file != NULL ? -1 : 0;
	node_certs_add(&own, k.cert.path);
	is_ours = cert_is_signed_by(&c->pem, &ca->pem);
	if (file == NULL && apply && is_ours && node_certs_is_due(c, r->now))
		reporter_warn(&r->session.events, k.user_file, "its "
		              "certificate also needs renewal; copy "
		              KUBEADM_DIR "admin.conf from %s, or repeat this "
		              "command with --kubeconfig",
		              r->signer->node->address);
	if (file == NULL)
		return 0;
	if (!is_ours)
		return err_set(e, ERR_REFUSED, "the current context of '%s' "
		               "has no client certificate of this cluster",
		               file);
	reporter_change(&r->session.events, "this machine", k.user_file,
	                apply ? "renewing" : "can be renewed");
	/* A read-only file must not keep the cluster down. */
	if (apply && (call(r->signer, "sign", c->pem.data, &pem, e) < 0 ||
	              client_cert_replace(file, &pem, e) < 0))
		reporter_warn(&r->session.events, "kubeconfig", "not renewed: "
		              "%s; copy " KUBEADM_DIR "admin.conf from %s",
		              ERR_BRIEF(e), r->signer->node->address);
	return 0;
}

static int renew_all(const struct renewal *r, bool apply, struct err *e)
{
	for (size_t i = 0; i < r->session.fleet.count; i++)
		if (renew_host(r, &r->session.fleet.hosts[i], apply, e) < 0)
			return -1;
	return renew_kubeconfig(r, apply, e);
}

/* kubeadm's configuration decides how long the new certificates last. */
static int report_expiry(struct fleet_host *h, void *arg, struct err *e)
{
	AUTO(node_certs_clear) struct node_certs all = { .count = 0 };
	const struct renewal *r = arg;
	const struct node_cert *first;

	if (ask(h, "list", &all, e) < 0)
		return -1;
	first = node_certs_first(&all, r->now);
	if (first != NULL)
		reporter_change(&r->session.events, h->node->address,
		                "next:", NODE_CERTS_TEXT(first, r->now));
	return 0;
}

/* ---- restarting ---- */

/* Restarting the kubelet first ends the crash loop back-off of its pods. */
static int restart(const struct renewal *r, struct fleet_host *h,
                   const char *name, struct err *e)
{
	bool exists = false;

	if (component_has(h, name, &exists, e) < 0)
		return -1;
	if (!exists)
		return 0;
	reporter_change(&r->session.events, h->node->address, name,
	                "restarting");
	fleet_forget_look(h);
	if (node_host_ask(h, "restart", name, NULL, e) < 0)
		return -1;
	return strcmp(name, "kubelet") == 0 ? 0
	       : component_health_wait_for(h, &r->session.id, name, e);
}

static bool is_worker(const struct fleet_host *h)
{
	return h->node->roles == CONFIG_WORKER;
}

static int await_etcd(struct fleet_host *h, void *arg, struct err *e)
{
	if (call(h, "await-etcd", NULL, NULL, e) < 0)
		return -1;
	return component_health_wait_for(h, arg, "etcd", e);
}

/* After a shutdown, etcd has quorum only once enough kubelets run.  The first
 * failure stops the restarts, so that the other API servers stay up. */
static int restart_all(struct renewal *r, struct err *e)
{
	struct fleet *f = &r->session.fleet;
	struct fleet_host *h, *end = f->hosts + f->count;

	if (unmanaged_refresh(&r->cluster, e) < 0)
		return -1;
	for (h = f->hosts; h < end; h++)
		if (!is_worker(h) && restart(r, h, "kubelet", e) < 0)
			return -1;
	if (fleet_all(f, CONFIG_ETCD, await_etcd, &r->session.id, e) < 0)
		return -1;
	for (h = f->hosts; h < end; h++)
		for (size_t i = 1; node_inspect_pods[i] != NULL; i++)
			if (restart(r, h, node_inspect_pods[i], e) < 0)
				return -1;
	for (h = f->hosts; h < end; h++)
		if ((is_worker(h) ? restart(r, h, "kubelet", e)
		     : call(h, "restart-clients", NULL, NULL, e)) < 0)
			return -1;
	return 0;
}

static bool has_node(const struct renewal *r, const char *name)
{
	for (size_t i = 0; i < r->session.fleet.count; i++) {
		const struct node_cert *c = find(r, &r->session.fleet.hosts[i],
		                                 NODE_CERT_KUBELET);

		if (c != NULL && str_has_prefix(c->is.name, NODE_USER) &&
		    strcmp(c->is.name + strlen(NODE_USER), name) == 0)
			return true;
	}
	return false;
}

static int report_other_nodes(const struct renewal *r, struct err *e)
{
	AUTO(buf_close) struct buf names = BUF_INIT(BUF_MAX_RPC);
	AUTO(nodes_clear) struct nodes all = NODES_INIT;

	if (nodes_read(&all, &r->session, e) < 0)
		return -1;
	for (size_t i = 0; i < all.count; i++)
		if (!has_node(r, all.list[i].name))
			buf_printf(&names, " %s", all.list[i].name);
	if (names.len > 0)
		reporter_warn(&r->session.events, "nodes", "check those that "
		              "--ssh did not name with 'lifeboat cert list "
		              "--ssh HOSTS':%s", names.data);
	return 0;
}

/* ---- the command ---- */

static int check(struct renewal *r, const struct fleet_options *o,
                 struct err *e)
{
	struct fleet *f = &r->session.fleet;

	reporter_step(&r->session.events, "checking the hosts");
	r->cluster.down_hint = "remove that host from --ssh, and repeat the "
	                       "command when it is back";
	if (unmanaged_lock(&r->cluster, &r->session, r->s->hosts, NULL, o,
	                   e) < 0)
		return -1;
	r->cluster.check.allows_missing = true;
	r->certs = calloc(f->count, sizeof(*r->certs));
	if (r->certs == NULL)
		return err_nomem(e);
	if (fleet_all(f, ~0U, check_host, r, e) < 0)
		return -1;
	for (size_t i = 0; i < f->count; i++)
		if (node_certs_has_ca_key(&r->certs[i]))
			r->signer = &f->hosts[i];
	if (r->signer == NULL) {
		(void)err_set(e, ERR_REFUSED, "no host of --ssh has the key of "
		              "the cluster's CA");
		return err_hint(e, "add a control plane node to --ssh");
	}
	if (unmanaged_discover(&r->cluster, NULL, e) < 0)
		return -1;
	return renew_all(r, false, e);
}

static int apply_all(struct renewal *r, struct err *e)
{
	reporter_step(&r->session.events, "renewing the certificates");
	if (renew_all(r, true, e) < 0 ||
	    fleet_all(&r->session.fleet, ~0U, report_expiry, r, e) < 0)
		return err_hint(e, "run the same command again to finish");
	if (unmanaged_was_stopped(&r->cluster)) {
		(void)err_set(e, ERR_REFUSED, "the certificates are renewed, "
		              "but not in use: an interrupted restore or "
		              "member replacement has stopped components");
		return err_hint(e, "finish that command, then repeat this one");
	}
	reporter_step(&r->session.events, "restarting, one host at a time");
	if (restart_all(r, e) == 0)
		return report_other_nodes(r, e);
	(void)err_wrap(e, "the certificates are renewed, but not all are in "
	               "use");
	return err_hint(e, "run 'lifeboat doctor --ssh %s'; then repeat this "
	                "command, without any host that still fails",
	                r->s->hosts);
}

int cert_renewal_run(const struct cert_renewal_flags *s,
                     const struct up_flags *up, struct err *e)
{
	const struct fleet_options o = cluster_flags_fleet(&up->cluster, true);
	struct renewal r = {
		.s = s, .session = SESSION_INIT, .cluster = UNMANAGED_INIT,
		.now = clock_wall_ns() / CLOCK_NS,
	};
	const char *result = s->dry_run ? "ready to renew" : "renewed";
	int rc;

	r.session.events.json = up->json;
	(void)snprintf(r.kept, sizeof(r.kept), KUBEADM_DIR "tmp/lifeboat-"
	               "certificates-%lld/", (long long)r.now);
	rc = check(&r, &o, e);
	if (rc == 0 && !s->dry_run)
		rc = apply_all(&r, e);
	for (size_t i = 0; r.certs != NULL && i < r.session.fleet.count; i++)
		node_certs_clear(&r.certs[i]);
	free(r.certs);
	unmanaged_close(&r.cluster);
	if (rc == 0 && up->json)
		reporter_end(&r.session.events, "certificates", result);
	else if (rc == 0 && s->dry_run)
		(void)printf("%s the certificates; nothing changed\n", result);
	else if (rc == 0)
		(void)printf("other copies of admin.conf are not renewed; the "
		             "old files are in %s on the hosts\n%s the "
		             "certificates\n", r.kept, result);
	session_close(&r.session);
	return rc;
}
