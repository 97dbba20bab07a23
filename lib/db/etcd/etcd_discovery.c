/* etcd_discovery.c - probes addresses until every voting member is reached. */
#include "db/etcd/etcd_discovery.h"

enum {
	URL_TRIES = 3,                  /* addresses to try per member */
	CONNECTIONS = 4,                /* probes to detect a load balancer */
};

/* Addresses that are probed concurrently, one per member. */
struct round {
	struct etcd_client *client;
	size_t n;
	/* The member expected at each address, or NULL for any. */
	struct etcd_discovery_member *member[ETCD_DISCOVERY_MEMBERS];
	struct etcd_maintenance_status_result result[ETCD_DISCOVERY_MEMBERS];
	char urls[ETCD_DISCOVERY_MEMBERS * (ETCD_CLIENT_URL_MAX + 1)];
};

struct walk {
	struct etcd_discovery *r;
	etcd_discovery_fn visit;
	void *arg;
};

/* ---- addresses ---- */

static bool is_secure(const char *url)
{
	return strncmp(url, "https:", 6) == 0;
}

/* If the user chose https, never send credentials to a member that advertises
 * http. */
struct etcd_client *etcd_discovery_connect(const struct etcd_discovery *r,
                                           const char *url, struct err *e)
{
	struct etcd_client_options o = *r->options;

	o.endpoints = url;
	if (!is_secure(url) &&
	    is_secure(etcd_client_url(r->client, r->endpoint)))
		o.ca_file = o.cert_file = o.key_file = o.user = o.password =
			NULL;
	return etcd_client_new(&o, e);
}

/* An advertised URL comes from the member's configuration and may be
 * invalid. */
static bool is_usable(const struct etcd_discovery *r, const char *url)
{
	struct err e = ERR_INIT;
	AUTO_ETCD_CLIENT struct etcd_client *c = etcd_discovery_connect(r, url,
	                                                                &e);

	return c != NULL && etcd_client_count(c) == 1 &&
	       strlen(url) < ETCD_CLIENT_URL_MAX;
}

static bool is_user_endpoint(const struct etcd_discovery *r, uint64_t id,
                             const char *url)
{
	for (size_t k = 0; k < etcd_client_count(r->client); k++)
		if (r->member_at[k] == id &&
		    strcmp(etcd_client_url(r->client, k), url) == 0)
			return true;
	return false;
}

/* Return address number `n` of a member. The user's endpoints that led to it
 * come first, then its advertised URLs. `other` selects the advertised URLs
 * with the scheme that the user did not choose. */
static const char *address(const struct etcd_discovery *r,
                           const struct etcd_cluster_member *m, size_t n,
                           bool other)
{
	bool secure = is_secure(etcd_client_url(r->client, r->endpoint));

	for (size_t k = 0; !other && k < etcd_client_count(r->client); k++)
		if (r->member_at[k] == m->id && n-- == 0)
			return etcd_client_url(r->client, k);
	for (char **u = m->client_urls; u != NULL && *u != NULL; u++)
		if (is_secure(*u) == (secure != other) &&
		    !is_user_endpoint(r, m->id, *u) && is_usable(r, *u) &&
		    n-- == 0)
			return *u;
	return NULL;
}

/* ---- members ---- */

static const char *why_not_reached(const struct etcd_cluster_member *m,
                                   bool behind_proxy)
{
	if (m->client_urls != NULL && m->client_urls[0] != NULL)
		return "none of its advertised client URLs is usable";
	if (behind_proxy)
		return "it is behind a proxy; specify its own endpoint";
	return "it has no client URL because it has never started";
}

void etcd_discovery_enter(struct etcd_discovery *r,
                          const struct etcd_cluster *all, bool behind_proxy)
{
	r->count = 0;
	for (size_t i = 0; i < all->count; i++) {
		const struct etcd_cluster_member *is = &all->members[i];
		struct etcd_discovery_member *m = &r->members[r->count];

		if (is->learner || r->count == ETCD_DISCOVERY_MEMBERS)
			continue;
		*m = (struct etcd_discovery_member){ .is = is };
		STR_COPY(m->why, why_not_reached(is, behind_proxy));
		r->count++;
	}
}

struct etcd_discovery_member *etcd_discovery_find(struct etcd_discovery *r,
                                                  uint64_t id)
{
	for (size_t i = 0; i < r->count; i++)
		if (r->members[i].is->id == id)
			return &r->members[i];
	return NULL;
}

static size_t missing(const struct etcd_discovery *r)
{
	size_t n = 0;

	for (size_t i = 0; i < r->count; i++)
		n += !r->members[i].done;
	return n;
}

/* ---- probing ---- */

static void set_reason(struct etcd_discovery_member *m, const char *what,
                       const char *more, enum err_detail detail)
{
	if (m == NULL || m->done)
		return;
	(void)snprintf(m->why, sizeof(m->why), "%.250s%s", what, more);
	m->detail = detail;
}

/* A local system error is not the member's fault, and aborts the discovery. */
static int handle_result(const struct walk *w, const struct round *o, size_t k,
                         struct err *e)
{
	const struct etcd_maintenance_status_result *result = &o->result[k];
	const char *url = etcd_client_url(o->client, k);
	struct etcd_discovery_member *m;

	if (result->rc != 0) {
		set_reason(o->member[k], ERR_TEXT(&result->err), "",
		           result->err.detail);
		if (result->err.kind != ERR_SYS &&
		    result->err.kind != ERR_STOPPED)
			return 0;
		return err_copy(e, &result->err);
	}
	m = etcd_discovery_find(w->r, result->status.member_id);
	if (m != o->member[k])
		set_reason(o->member[k], url, " leads to a different member",
		           ERR_DETAIL_NONE);
	if (m == NULL && o->member[k] != NULL) {
		o->member[k]->unknown_server = result->status;
		STR_COPY(o->member[k]->stranger_url, url);
	}
	if (m == NULL || m->done)
		return 0;
	STR_COPY(m->endpoint, url);
	return w->visit(w->arg, m, o->client, k, &result->status, e);
}

static int probe(const struct walk *w, struct round *o, struct err *e)
{
	AUTO_ETCD_CLIENT struct etcd_client *c =
		etcd_discovery_connect(w->r, o->urls, e);

	o->client = c;
	if (o->client == NULL)
		return -1;
	etcd_maintenance_status_all(o->client, o->result);
	for (int leader = 0; leader <= 1; leader++)
		for (size_t k = 0; k < o->n; k++)
			if (etcd_maintenance_leads(&o->result[k].status) ==
			    leader && handle_result(w, o, k, e) < 0)
				return -1;
	return 0;
}

static void add(struct round *o, struct etcd_discovery_member *m,
                const char *url)
{
	size_t len = strlen(o->urls);

	(void)snprintf(o->urls + len, sizeof(o->urls) - len, "%s%s",
	               len > 0 ? "," : "", url);
	if (m != NULL)
		STR_COPY(m->endpoint, url);
	o->member[o->n++] = m;
}

/* Probe each missing member at its address number `n`. */
static int probe_missing(const struct walk *w, size_t n, bool other,
                         struct err *e)
{
	AUTO_FREE struct round *o = calloc(1, sizeof(*o));

	if (o == NULL)
		return err_nomem(e);
	for (size_t i = 0; i < w->r->count; i++) {
		struct etcd_discovery_member *m = &w->r->members[i];
		const char *url = m->done ? NULL
		                  : address(w->r, m->is, n, other);

		if (url != NULL)
			add(o, m, url);
	}
	return o->n > 0 ? probe(w, o, e) : 0;
}

/* ---- load balancers ---- */

/* Return the member that a new connection to the user's endpoint `k`
 * reaches. */
static uint64_t responding_member(const struct etcd_discovery *r, size_t k)
{
	struct etcd_maintenance_status st = { .member_id = 0 };
	struct err e = ERR_INIT;
	AUTO_ETCD_CLIENT struct etcd_client *c =
		etcd_discovery_connect(r, etcd_client_url(r->client, k), &e);

	if (c != NULL && etcd_maintenance_status(c, 0, &st, &e) < 0)
		st.member_id = 0;
	return st.member_id;
}

bool etcd_discovery_is_balanced(const struct etcd_discovery *r, size_t k)
{
	for (int i = 0; i < CONNECTIONS && r->member_at[k] != 0; i++)
		if (responding_member(r, k) != r->member_at[k])
			return true;
	return false;
}

/* Each new connection may reach a different member, so keep connecting as long
 * as that finds new ones. */
static int probe_balancer(const struct walk *w, size_t k, struct err *e)
{
	for (int idle = 0; missing(w->r) > 0 && idle < 2 * CONNECTIONS;
	     idle++) {
		const size_t before = missing(w->r);
		AUTO_FREE struct round *o = calloc(1, sizeof(*o));

		if (o == NULL)
			return err_nomem(e);
		add(o, NULL, etcd_client_url(w->r->client, k));
		if (probe(w, o, e) < 0)
			return -1;
		if (missing(w->r) < before)
			idle = 0;
	}
	return 0;
}

/* ---- the search ---- */

int etcd_discovery_all(struct etcd_discovery *r, etcd_discovery_fn visit,
                       void *arg, struct err *e)
{
	const struct walk w = { .r = r, .visit = visit, .arg = arg };
	const volatile sig_atomic_t *stop = r->options->stop;
	int rc = 0;

	for (size_t n = 0; rc == 0 && missing(r) > 0 && n < URL_TRIES; n++)
		rc = probe_missing(&w, n, false, e);
	if (rc == 0 && missing(r) > 0)
		rc = probe_missing(&w, 0, true, e);
	for (size_t k = 0; rc == 0 && k < etcd_client_count(r->client); k++)
		if (missing(r) > 0 && etcd_discovery_is_balanced(r, k))
			rc = probe_balancer(&w, k, e);
	if (rc == 0 && stop != NULL && *stop != 0)
		rc = err_set(e, ERR_STOPPED, "stopped by a signal");
	return rc;
}
