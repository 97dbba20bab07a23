/* unmanaged.c - discover a cluster from its hosts. */
#include "cluster/unmanaged/unmanaged.h"

#include "cluster/certs/pki.h"
#include "cluster/engine/kubeadm_host.h"
#include "cluster/hosts/agent.h"
#include "cluster/hosts/transport_sudo.h"
#include "cluster/members/member.h"
#include "cluster/session/cluster_lock.h"
#include "cluster/unmanaged/profile_hosts.h"
#include "cluster/unmanaged/unmanaged_hosts.h"
#include "cluster/unmanaged/unmanaged_restart.h"
#include "db/etcd/etcd_endpoints.h"
#include "db/etcd/etcd_kv.h"
#include "util/base/clock.h"
#include "util/base/str.h"
#include "util/files/file.h"
#include "util/formats/json_lookup.h"

/* Each running API server has a key here, which is named after its address. */
#define API_LEASES "/registry/masterleases"

/* ---- surveying ---- */

/* A member that is left out would keep the old data. */
static int check_all_up(const struct fleet *f, const char *hint, struct err *e)
{
	if (fleet_failure(f, ~0U, e) == 0)
		return 0;
	/* A name that does not resolve is more likely to be mistyped. */
	if (e->kind != ERR_REMOTE)
		return -1;
	return fleet_hint_lost(f, ~0U, hint != NULL ? hint
	                       : "every host of --ssh must be reachable; "
	                       "move a permanently lost member from --ssh to "
	                       "--lost", e);
}

static int remove_orphans(struct fleet_host *h, void *arg, struct err *e)
{
	return h->transport->remove_orphans(h, arg, e);
}

struct discovery {
	struct unmanaged *u;
	const bool *absent;
};

static int survey(struct fleet_host *h, void *arg, struct err *e)
{
	static const char *const args[] = { "unmanaged", "survey", NULL };
	const struct agent o = { .args = args, .host_pid = true };
	const struct discovery *d = arg;
	const struct unmanaged *u = d->u;
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_RPC);

	if (u->check.surveys[h->number] != NULL ||
	    (d->absent != NULL && d->absent[h->number]))
		return 0;
	if (agent_run(h, &o, &text, e) < 0)
		return -1;
	if (json_parse_buf(&u->check.surveys[h->number], &text, e) < 0)
		return agent_bad_response(h, e);
	return 0;
}

/* `internal` is the name in etcd's certificate.  The node borrows strings from
 * the survey. */
static int describe_node(struct unmanaged *u, size_t i, struct err *e)
{
	struct config_node *n = &u->session->c.nodes[i];
	const struct json *j = u->check.surveys[i];
	const char *urls = json_text_at(j, "etcd.clientUrls");
	struct url_list_item client;

	n->roles = CONFIG_WORKER;
	if (json_find(j, "api") != NULL)
		n->roles |= CONFIG_CONTROL;
	if (url_list_next(&urls, &client)) {
		n->roles |= CONFIG_ETCD;
		strvec_add(&u->addresses, "%s", client.host);
		if (strvec_check(&u->addresses, e) < 0)
			return -1;
		n->internal = u->addresses.list[u->addresses.count - 1];
	}
	STR_COPY(n->name, json_text_at(j, "hostname"));
	n->host.peer_urls = json_text_at(j, "etcd.peerUrls");
	/* kubeadm's certificates are not valid for "localhost". */
	n->host.api_name = "kubernetes";
	return 0;
}

/* ---- reaching etcd and the API servers ---- */

static int forward(const struct unmanaged *u, struct fleet_host *h,
                   enum fleet_tunnel tunnel, const char *address,
                   const char *port, struct err *e)
{
	char host[CONFIG_URL_HOST], target[CONFIG_URL_HOST + 16];
	char key[BUF_MAX_LINE];

	(void)snprintf(key, sizeof(key), "%s %s", h->node->address, address);
	if (strvec_get(&u->moved, key) != NULL)
		address = strvec_get(&u->moved, key);
	config_url_host(address, host);
	(void)snprintf(target, sizeof(target), "%s:%.8s", host, port);
	return ssh_forward(&h->ssh, h->dir, tunnel, target, e);
}

static int open_tunnels(struct fleet_host *h, void *arg, struct err *e)
{
	static const char *const any[] = { "", "0.0.0.0", "::", NULL };
	const struct unmanaged *u = arg;
	const struct json *j = u->check.surveys[h->number];
	const char *clients = json_text_at(j, "etcd.clientUrls");
	const char *bound = json_text_at(j, "api.bindAddress");
	const char *port = json_text_at(j, "api.port");
	struct url_list_item etcd;

	if (j == NULL || u->has_tunnels[h->number])
		return 0;
	u->has_tunnels[h->number] = true;
	if (url_list_next(&clients, &etcd) &&
	    forward(u, h, FLEET_ETCD, etcd.host, etcd.port, e) < 0)
		return -1;
	if ((h->node->roles & CONFIG_CONTROL) == 0)
		return 0;
	return forward(u, h, FLEET_API,
	               str_is_one_of(bound, any) ? "127.0.0.1" : bound,
	               port[0] != '\0' ? port : "6443", e);
}

/* Add the "ca", "cert" and "key" of the first host that has `part` to the
 * state, which is never saved. */
static int add_credentials(const struct unmanaged *u, const char *part,
                           const char *ca_name, const char *name,
                           struct err *e)
{
	struct state *state = &u->session->state;
	const struct json *from = NULL;
	struct cert_pair *ca, *own;

	for (size_t i = 0; json_find(from, "key") == NULL &&
	     i < u->session->c.count; i++)
		from = json_find(u->check.surveys[i], part);
	ca = state_add(state, ca_name, e);
	own = ca == NULL ? NULL : state_add(state, name, e);
	if (own == NULL)
		return -1;
	buf_puts(&ca->cert, json_text_at(from, "ca"));
	buf_puts(&own->cert, json_text_at(from, "cert"));
	buf_puts(&own->key, json_text_at(from, "key"));
	if (buf_check(&ca->cert, e) < 0 || buf_check(&own->cert, e) < 0)
		return -1;
	return buf_check(&own->key, e);
}

static int log_in(struct unmanaged *u, struct err *e)
{
	struct session *s = u->session;

	for (size_t i = 0; i < s->c.count; i++)
		if (describe_node(u, i, e) < 0)
			return err_wrap(e, "%s", s->c.nodes[i].address);
	if (fleet_all(&s->fleet, ~0U, open_tunnels, u, e) < 0)
		return -1;
	if (u->logged_in)
		return 0;
	u->logged_in = true;
	if (add_credentials(u, "admin", PKI_CA, "kube-admin", e) < 0 ||
	    add_credentials(u, "etcd", PKI_ETCD_CA, PKI_ETCD_CLIENT, e) < 0)
		return -1;
	return tunnel_http_identity_open(&s->id, &s->state, e);
}

int unmanaged_connect(struct session *session, const char *hosts,
                      const struct fleet_options *o, struct err *e)
{
	if (unmanaged_hosts_parse(&session->c, hosts, e) < 0 ||
	    (session->store != NULL &&
	     s3_flags_apply(session->store, &session->c, e) < 0))
		return -1;
	if (session_connect_unmanaged(session, o, e) < 0)
		return -1;
	return profile_hosts_check(session, e);
}

int unmanaged_lock(struct unmanaged *u, struct session *session,
                   const char *hosts, const char *lost,
                   const struct fleet_options *o, struct err *e)
{
	u->session = session;
	u->check = (struct unmanaged_check){
		.c = &session->c, .events = &session->events,
		.lost = lost != NULL ? lost : "",
		.omitted = BUF_INIT(BUF_MAX_TEXT),
	};
	if (unmanaged_connect(session, hosts, o, e) < 0)
		return -1;
	u->check.surveys = calloc(session->c.count + 1, sizeof(struct json *));
	u->has_tunnels = calloc(session->c.count + 1, sizeof(bool));
	if (u->check.surveys == NULL || u->has_tunnels == NULL)
		return err_nomem(e);
	if (check_all_up(&session->fleet, u->down_hint, e) < 0 ||
	    cluster_lock_take(session, e) < 0)
		return -1;
	u->locked = true;
	return fleet_all(&session->fleet, ~0U, remove_orphans, &session->events,
	                 e);
}

int unmanaged_discover(struct unmanaged *u, const bool *absent, struct err *e)
{
	struct discovery d = { .u = u, .absent = absent };

	if (fleet_all(&u->session->fleet, ~0U, survey, &d, e) < 0 ||
	    unmanaged_check_hosts(&u->check, e) < 0)
		return -1;
	return log_in(u, e);
}

int unmanaged_refresh(struct unmanaged *u, struct err *e)
{
	for (size_t i = 0; i < u->session->c.count; i++) {
		json_free(u->check.surveys[i]);
		u->check.surveys[i] = NULL;
		u->session->c.nodes[i].host.peer_urls = NULL;
	}
	tunnel_http_identity_close(&u->session->id);
	state_clear(&u->session->state);
	u->logged_in = false;
	return unmanaged_discover(u, NULL, e);
}

int unmanaged_open(struct unmanaged *u, struct session *session,
                   const char *hosts, const char *lost,
                   const struct fleet_options *o, struct err *e)
{
	if (unmanaged_lock(u, session, hosts, lost, o, e) < 0)
		return -1;
	return unmanaged_discover(u, NULL, e);
}

/* ---- lost members ---- */

/* A snapshot may have a loopback address for a member, or none. */
static bool next_remote(const char **at, struct url_list_item *m)
{
	while (url_list_next(at, m))
		if (m->port[0] != '\0' && !etcd_endpoints_is_loopback(m->url))
			return true;
	return false;
}

/* A firewall may still keep a new host away from the members. */
static struct fleet_host *probing_host(const struct unmanaged *u)
{
	struct fleet *f = &u->session->fleet;

	for (size_t i = 0; i < f->count; i++)
		if (json_find(u->check.surveys[i], "etcd") != NULL)
			return &f->hosts[i];
	return &f->hosts[0];
}

/* Find a port that accepts connections or, with `blocked`, one that does not
 * even refuse them.  The agent prints the reason for each failure. */
static int find_port(struct fleet_host *h, const char *urls, bool blocked,
                     struct url_list_item *out, struct err *e)
{
	AUTO(buf_close) struct buf output = BUF_INIT(BUF_MAX_TEXT);
	AUTO(strvec_clear) struct strvec args = STRVEC_INIT;
	struct agent o = { .args = NULL };
	char line[sizeof(out->url)];
	const char *failure;

	strvec_add(&args, "reach");
	for (const char *at = urls; next_remote(&at, out);) {
		strvec_add(&args, "%s", out->host);
		strvec_add(&args, "%s", out->port);
	}
	buf_puts(&output, "\n");
	if (strvec_check(&args, e) < 0 || buf_check(&output, e) < 0)
		return -1;
	o.args = (const char *const *)args.list;
	if (args.count > 1 && agent_run(h, &o, &output, e) < 0)
		return -1;
	while (next_remote(&urls, out)) {
		(void)snprintf(line, sizeof(line), "\n%s %s ", out->host,
		               out->port);
		failure = strstr(output.data, line);
		if (failure == NULL && !blocked)
			return 1;
		if (failure != NULL && blocked &&
		    !str_has_prefix(failure + strlen(line),
		                    strerror(ECONNREFUSED)))
			return 1;
	}
	return 0;
}

int unmanaged_find_listener(const struct unmanaged *u, const char *urls,
                            struct url_list_item *out, struct err *e)
{
	return find_port(probing_host(u), urls, false, out, e);
}

int unmanaged_can_reach(struct fleet_host *h, const char *urls, struct err *e)
{
	struct url_list_item m;
	const int found = find_port(h, urls, true, &m, e);

	if (found <= 0)
		return found;
	(void)err_set(e, ERR_REFUSED, "%s cannot reach %.100s",
	              h->node->address, m.url);
	return err_hint(e, "check the routes, and open etcd's ports to the new "
	                "addresses in each node's firewall");
}

int unmanaged_probe_lost(struct unmanaged *u, struct err *e)
{
	const struct buf *omitted = &u->check.omitted;
	const char *at = omitted->len > 0 ? omitted->data + u->probed : "";
	struct url_list_item m;
	const int found = unmanaged_find_listener(u, at, &m, e);

	u->probed = omitted->len;
	if (found <= 0)
		return found;
	(void)err_set(e, ERR_REFUSED, "--lost names the member '%.64s', but "
	              "%.100s accepts connections", m.name, m.url);
	return err_hint(e, "add its host to --ssh, or stop etcd there for "
	                "good: it would keep serving the data that this "
	                "restore replaces");
}

/* ---- other API servers ---- */

static int add_address(void *arg, const struct etcd_kv_pair *pair,
                       struct err *e)
{
	const size_t skip = strlen(API_LEASES "/");

	if (pair->key.len > skip)
		strvec_add(arg, "%.*s", (int)(pair->key.len - skip),
		           (const char *)pair->key.data + skip);
	return strvec_check(arg, e);
}

static int list_api_servers(const struct unmanaged *u,
                            const struct fleet_host *h, struct strvec *out,
                            struct err *e)
{
	const struct etcd_kv_range leases = {
		.key = { API_LEASES "/", sizeof(API_LEASES) },
		.end = { API_LEASES "0", sizeof(API_LEASES) },
		.keys_only = true, .serializable = true,
	};
	AUTO_ETCD_CLIENT struct etcd_client *c =
		member_client(h, &u->session->id, e);

	if (c == NULL)
		return -1;
	return etcd_kv_range(c, &leases, add_address, out, NULL, e);
}

/* An API server that keeps running would serve old objects from its cache. */
static int check_api_servers(const struct unmanaged *u, struct err *e)
{
	const struct fleet *f = &u->session->fleet;
	AUTO(strvec_clear) struct strvec all = STRVEC_INIT;
	struct err why = ERR_INIT;
	bool listed = false;

	for (size_t i = 0; i < f->count; i++)
		if ((f->hosts[i].node->roles & CONFIG_ETCD) != 0)
			listed |= list_api_servers(u, &f->hosts[i], &all,
			                           &why) == 0;
	if (!listed)
		reporter_warn(&u->session->events, "API servers", "etcd cannot "
		              "list them (%.200s); afterwards, restart any "
		              "that is not on a host of --ssh", ERR_TEXT(&why));
	for (size_t i = 0; i < all.count; i++)
		if (unmanaged_restart_covers_api(&u->check, all.list[i], e) < 0)
			return -1;
	return 0;
}

int unmanaged_preflight(struct unmanaged *u, struct err *e)
{
	if (unmanaged_restart_check(&u->check, clock_wall_ns() / CLOCK_NS,
	                            e) < 0 || unmanaged_probe_lost(u, e) < 0)
		return -1;
	return unmanaged_restart_has_remote_clients(&u->check)
	       ? check_api_servers(u, e) : 0;
}

/* ---- hosts ---- */

int unmanaged_can_start(struct fleet_host *h, struct err *e)
{
	if (kubeadm_host_call(h, "startable", NULL, NULL, NULL, e) == 0)
		return 0;
	if (e->kind == ERR_REFUSED)
		(void)err_hint(e, "'lifeboat doctor --ssh' shows all problems "
		               "and their repair; the data may be intact");
	return -1;
}

int unmanaged_etcd_host(const struct unmanaged *u, const char *name,
                        struct fleet_host **out, struct err *e)
{
	*out = NULL;
	for (size_t i = 0; i < u->session->fleet.count; i++) {
		struct fleet_host *h = &u->session->fleet.hosts[i];

		if ((h->node->roles & CONFIG_ETCD) == 0 ||
		    (strcmp(name, h->node->address) != 0 &&
		     strcmp(name, h->node->internal) != 0 &&
		     strcmp(name, h->node->name) != 0 &&
		     !json_is_text(u->check.surveys[i], "etcd.name", name)))
			continue;
		if (*out != NULL)
			return err_set(e, ERR_USAGE, "'%.100s' matches both %s "
			               "and %s", name, (*out)->node->address,
			               h->node->address);
		*out = h;
	}
	if (*out != NULL)
		return 0;
	return err_set(e, ERR_MISSING, "no host of --ssh runs the etcd member "
	               "'%.100s'", name);
}

bool unmanaged_was_stopped(const struct unmanaged *u)
{
	for (size_t i = 0; i < u->session->c.count; i++)
		if (json_lookup_flag(u->check.surveys[i], "stopped"))
			return true;
	return false;
}

static int uninstall(struct fleet_host *h, void *arg, struct err *e)
{
	if (transport_sudo_uninstall(h, e) < 0 && e->kind != ERR_STOPPED)
		reporter_warn(arg, h->node->address, "cannot remove Lifeboat's "
		              "programs: %s", ERR_TEXT(e));
	return 0;
}

/* Without the lock, another run may be using the programs. */
void unmanaged_close(struct unmanaged *u)
{
	if (u->locked) {
		fleet_clear_errors(&u->session->fleet);
		(void)fleet_each(&u->session->fleet, ~0U, uninstall,
		                 &u->session->events);
	}
	for (size_t i = 0; u->check.surveys != NULL && i < u->session->c.count;
	     i++)
		json_free(u->check.surveys[i]);
	free(u->check.surveys);
	free(u->has_tunnels);
	buf_close(&u->check.omitted);
	strvec_clear(&u->addresses);
	strvec_clear(&u->moved);
	*u = (struct unmanaged)UNMANAGED_INIT;
}
