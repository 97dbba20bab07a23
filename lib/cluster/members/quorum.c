/* quorum.c - check the health, leadership and membership of the etcd
 * cluster. */
#include "cluster/members/quorum.h"

#include "cluster/config/version.h"
#include "cluster/members/member.h"
#include "db/etcd/etcd_maintenance.h"
#include "util/base/doc_hint.h"
#include "util/base/str.h"
#include "util/base/wait.h"

struct query {
	const struct tunnel_http_identity *id;
	enum fleet_tunnel way;
	const char *path;
	const struct fleet_host *except;   /* host to skip, or NULL */
	size_t successes;
};

static int request(struct fleet_host *h, void *arg, struct err *e)
{
	struct query *q = arg;
	struct tunnel_http_call c = { .way = q->way, .path = q->path };

	if (h != q->except && tunnel_http_send(h, q->id, &c, e) == 0)
		(void)__atomic_add_fetch(&q->successes, 1, __ATOMIC_RELAXED);
	return 0;                       /* an unhealthy host is not an error */
}

/* Count the etcd members or API servers that respond with success. */
static size_t count(struct session *session, enum fleet_tunnel way,
                    const struct fleet_host *except, const char *path)
{
	struct query q = {
		.id = &session->id, .way = way, .path = path, .except = except,
	};

	(void)fleet_each(&session->fleet, way == FLEET_API ? CONFIG_CONTROL
	                 : CONFIG_ETCD, request, &q);
	return q.successes;
}

bool quorum_has_leader(struct session *session)
{
	return quorum_healthy(session, NULL) > 0;
}

bool quorum_api_is_healthy(struct session *session)
{
	return count(session, FLEET_API, NULL, "/healthz") > 0;
}

/* Request the member list from one member after another, and return the client
 * of the first that provides it. */
static struct etcd_client *request_list(const struct session *session,
                                        const struct fleet_host *except,
                                        bool linearizable,
                                        struct etcd_cluster *out, struct err *e)
{
	const struct fleet_host *h = NULL;

	(void)err_set(e, ERR_REMOTE, "no etcd member is reachable");
	(void)doc_hint_add(e);
	while ((h = fleet_next(&session->fleet, CONFIG_ETCD, h)) != NULL) {
		struct etcd_client *c;

		if (h == except)
			continue;
		c = member_client(h, &session->id, e);
		if (c != NULL && etcd_cluster_list(c, 0, linearizable, out,
		                                   e) == 0)
			return c;
		etcd_client_free(c);
	}
	return NULL;
}

/* Return half the number of voting members, some of which may no longer be in
 * cluster.yml. */
static size_t half_of_voters(const struct session *session,
                             const struct fleet_host *except)
{
	AUTO(etcd_cluster_clear) struct etcd_cluster all = ETCD_CLUSTER_INIT;
	struct err ignored = ERR_INIT;
	size_t voters = 0;

	etcd_client_free(request_list(session, except, false, &all, &ignored));
	for (size_t i = 0; i < all.count; i++)
		voters += !all.members[i].learner;
	return voters / 2;
}

size_t quorum_healthy(struct session *session, const struct fleet_host *except)
{
	size_t half = config_count(&session->c, CONFIG_ETCD) / 2, votes;
	struct wait w = wait_begin(WAIT_LEADER);
	size_t healthy = count(session, FLEET_ETCD, except, MEMBER_HEALTH);

	if (healthy > half)
		return healthy;
	votes = half_of_voters(session, except);
	votes = votes > half ? votes : half;
	/* The skipped member also has a vote. */
	while (count(session, FLEET_ETCD, NULL, "/version") > votes &&
	       count(session, FLEET_ETCD, except, "/version") > healthy &&
	       wait_more(&w)) {
		healthy = count(session, FLEET_ETCD, except, MEMBER_HEALTH);
		if (healthy > half)
			break;
	}
	return healthy;
}

int quorum_can_stop(const struct fleet_host *h, struct session *session,
                    struct err *e)
{
	size_t all = config_count(&session->c, CONFIG_ETCD);
	size_t others = quorum_healthy(session, h);

	/* A cluster of one or two members is always unavailable while a member
	 * restarts, so there is nothing to wait for. */
	if (others > all / 2 || others + 1 >= all)
		return 0;
	return err_set(e, ERR_REFUSED, "%s: etcd must be restarted, but only "
	               "%zu of the %zu other members are healthy; the restart "
	               "would cause quorum loss", h->node->address,
	               others, all - 1);
}

/* ---- leadership ---- */

struct leader {
	const struct tunnel_http_identity *id;
	size_t host;
};

static int find_leader(struct fleet_host *h, void *arg, struct err *)
{
	struct etcd_maintenance_status s;
	struct leader *l = arg;
	struct err ignored = ERR_INIT;

	if (member_status(h, l->id, &s, &ignored) == 0 &&
	    etcd_maintenance_leads(&s))
		l->host = h->number;
	return 0;
}

size_t quorum_leader(struct session *session)
{
	struct leader l = { .id = &session->id, .host = session->fleet.count };

	(void)fleet_each(&session->fleet, CONFIG_ETCD, find_leader, &l);
	return l.host;
}

/* In etcd 3.5.0 to 3.5.5, a killed member could restart with inconsistent
 * data. */
static bool survives_kill(const char *version)
{
	struct version v;

	return version_parse(version, &v) &&
	       (v.major != 3 || v.minor != 5 || v.patch > 5);
}

bool quorum_step_down(const struct fleet_host *h, const struct session *session)
{
	struct etcd_maintenance_status own, other;
	const struct fleet_host *to = NULL;
	struct err ignored = ERR_INIT;

	if (config_count(&session->c, CONFIG_ETCD) < 3 ||
	    member_status(h, &session->id, &own, &ignored) < 0 ||
	    !survives_kill(own.version))
		return false;
	if (!etcd_maintenance_leads(&own))
		return true;
	while ((to = fleet_next(&session->fleet, CONFIG_ETCD, to)) != NULL)
		if (to != h &&
		    member_status(to, &session->id, &other, &ignored) == 0 &&
		    other.leader_id == own.member_id)
			return member_move_leader(h, &session->id,
			                          other.member_id,
			                          &ignored) == 0;
	return false;
}

struct statuses {
	const struct tunnel_http_identity *id;
	struct etcd_maintenance_status *of;     /* indexed by host number */
};

/* A member that has just started can be too busy for one request. */
static int read_status(struct fleet_host *h, void *arg, struct err *e)
{
	const struct statuses *v = arg;
	struct wait w = wait_begin(WAIT_LEADER);

	while (member_status(h, v->id, &v->of[h->number], e) < 0)
		if (!wait_retry(&w, e))
			return -1;
	return 0;
}

static int compare(const struct fleet *f, const struct statuses *v,
                   struct err *e)
{
	const struct fleet_host *first = fleet_next(f, CONFIG_ETCD, NULL), *h;

	for (h = first; h != NULL; h = fleet_next(f, CONFIG_ETCD, h)) {
		const struct etcd_maintenance_status *s = &v->of[h->number];

		if (s->cluster_id != v->of[first->number].cluster_id)
			return err_set(e, ERR_REFUSED, "etcd on %s and etcd on "
			               "%s belong to different clusters",
			               h->node->address, first->node->address);
		if (s->leader_id == 0 ||
		    s->leader_id != v->of[first->number].leader_id)
			return err_set(e, ERR_REMOTE, "etcd on %s and etcd on "
			               "%s do not agree on a leader",
			               h->node->address, first->node->address);
	}
	return 0;
}

int quorum_check(struct session *session, struct err *e)
{
	struct wait w = wait_begin(WAIT_LEADER);
	struct fleet *f = &session->fleet;
	AUTO_FREE struct etcd_maintenance_status *of =
		calloc(f->count + 1, sizeof(*of));
	struct statuses v = { .id = &session->id, .of = of };

	if (of == NULL)
		return err_nomem(e);
	do {
		if (fleet_all(f, CONFIG_ETCD, read_status, &v, e) < 0)
			return -1;
		if (compare(f, &v, e) == 0)
			return 0;
	} while (wait_retry(&w, e));
	return -1;
}

static int refuse_alarm(const struct etcd_maintenance_status *is, struct err *e)
{
	if (is->corrupt) {
		(void)err_set(e, ERR_CORRUPT, "etcd rejects writes because its "
		              "members hold different data (CORRUPT alarm)");
		return err_hint(e, "'lifeboat cluster status' names the member "
		                "to replace");
	}
	if (!is->no_space)
		return 0;
	(void)err_set(e, ERR_REFUSED, "etcd is full and rejects writes "
	              "(NOSPACE alarm)");
	return err_hint(e, "run 'lifeboat defrag', which also clears the alarm "
	                "after the quota was raised; then run this again");
}

/* Each member reports the alarms of the whole cluster. */
int quorum_check_alarms(const struct session *session, struct err *e)
{
	const struct fleet_host *h = NULL;
	struct etcd_maintenance_status is;
	int rc = 0;

	while ((h = fleet_next(&session->fleet, CONFIG_ETCD, h)) != NULL) {
		rc = member_status(h, &session->id, &is, e);
		if (rc == 0)
			return refuse_alarm(&is, e);
	}
	return rc;
}

/* ---- membership ---- */

bool quorum_is_at(const struct etcd_cluster_member *m,
                  const struct config_node *n)
{
	char host[CONFIG_URL_HOST], url[CONFIG_URL_HOST + 16];

	config_url_host(n->internal, host);
	(void)snprintf(url, sizeof(url), "https://%s:2380", host);
	for (char **u = m->peer_urls; *u != NULL; u++)
		if (strcmp(*u, url) == 0 ||
		    (n->host.peer_urls != NULL &&
		     str_list_has(n->host.peer_urls, ",", *u)))
			return true;
	return false;
}

bool quorum_is_known(const struct config *c,
                     const struct etcd_cluster_member *m)
{
	for (size_t i = 0; i < c->count; i++)
		if ((c->nodes[i].roles & CONFIG_ETCD) != 0 &&
		    quorum_is_at(m, &c->nodes[i]))
			return true;
	return false;
}

struct etcd_client *quorum_list(const struct session *session,
                                const struct fleet_host *except,
                                struct etcd_cluster *out, struct err *e)
{
	return request_list(session, except, true, out, e);
}

/* Check whether a voting member runs on that node. A member without a name was
 * added but never started, and a learner has not caught up yet. */
static bool has_member(const struct etcd_cluster *all,
                       const struct config_node *n)
{
	for (size_t i = 0; i < all->count; i++)
		if (quorum_is_at(&all->members[i], n))
			return all->members[i].name[0] != '\0' &&
			       !all->members[i].learner;
	return false;
}

int quorum_newcomer(struct session *session, struct fleet_host **out,
                    struct err *e)
{
	AUTO(etcd_cluster_clear) struct etcd_cluster all = ETCD_CLUSTER_INIT;
	AUTO_ETCD_CLIENT struct etcd_client *c =
		quorum_list(session, NULL, &all, e);

	*out = NULL;
	if (c == NULL)
		return -1;
	do
		*out = fleet_next(&session->fleet, CONFIG_ETCD, *out);
	while (*out != NULL && has_member(&all, (*out)->node));
	return 0;
}
