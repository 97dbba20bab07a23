/* divergence.c - read the status of all etcd members and detect diverged
 * data. */
#include "cluster/members/divergence.h"

#include "cluster/members/member.h"
#include "cluster/members/quorum.h"

struct query {
	const struct tunnel_http_identity *id;
	struct divergence_one *of;
	const struct etcd_cluster *all;
};

const char *divergence_data_word(enum divergence_data data)
{
	static const char *const words[] = {
		[DIVERGENCE_UNKNOWN] = "unknown",
		[DIVERGENCE_SAME] = "same",
		[DIVERGENCE_DIFFERENT] = "different",
		[DIVERGENCE_FOREIGN] = "foreign",
	};

	return words[data];
}

/* A fleet_step. If a member does not respond, the error is recorded, but its
 * host still takes part in later steps. */
static int request_status(struct fleet_host *h, void *arg, struct err *)
{
	const struct query *q = arg;
	struct divergence_one *own = &q->of[h->number];

	own->answers = member_status(h, q->id, &own->is, &own->err) == 0;
	return 0;
}

/* Check whether a member list contains any member of `all`. It is searched as
 * text, because IDs may be too large for JSON numbers. */
static bool names_any(const struct buf *response,
                      const struct etcd_cluster *all)
{
	char id[40];

	for (size_t i = 0; i < all->count; i++) {
		(void)snprintf(id, sizeof(id), "\"id\":%" PRIu64 ",",
		               all->members[i].id);
		if (strstr(response->data, id) != NULL)
			return true;
	}
	return false;
}

/* A fleet_step: query an unresponsive member on its peer port. An old member
 * that starts after a restore and finds no leader responds only there. */
static int request_as_peer(struct fleet_host *h, void *arg, struct err *)
{
	const struct query *q = arg;
	struct divergence_one *own = &q->of[h->number];
	AUTO(buf_close) struct buf response = BUF_INIT(BUF_MAX_TEXT);
	struct tunnel_http_call c = {
		.way = FLEET_ETCD_PEER, .path = "/members", .text = &response,
	};
	struct err why = ERR_INIT;

	if (!own->answers && tunnel_http_send(h, q->id, &c, &why) == 0 &&
	    response.len > 0 && !names_any(&response, q->all))
		own->data = DIVERGENCE_FOREIGN;
	return 0;
}

/* The member list is trusted only if there is a leader, because only then does
 * a quorum confirm it. */
static void find_foreign_members(struct session *session, struct query *q,
                                 struct etcd_cluster *out)
{
	const size_t n = session->fleet.count;
	struct err ignored = ERR_INIT;
	bool live = false;
	size_t rival;

	divergence_find_foreign(q->of, n);
	rival = divergence_find_rival(q->of, n, n);
	for (size_t i = 0; i < n; i++)
		live |= q->of[i].is.leader_id != 0;
	if (live)
		etcd_client_free(quorum_list(
			session,
			rival < n ? &session->fleet.hosts[rival] : NULL, out,
			&ignored));
	q->all = out;
	if (out->count > 0)
		(void)fleet_each(&session->fleet, CONFIG_ETCD, request_as_peer,
		                 q);
}

static struct etcd_client *connect_to_host(void *arg, size_t i, struct err *e)
{
	const struct session *session = arg;

	return member_client(&session->fleet.hosts[i], &session->id, e);
}

void divergence_read(struct session *session, struct divergence_one *of,
                     struct etcd_cluster *out)
{
	struct query q = { .id = &session->id, .of = of };

	(void)fleet_each(&session->fleet, CONFIG_ETCD, request_status, &q);
	find_foreign_members(session, &q, out);
	divergence_compare_data(of, session->fleet.count, connect_to_host,
	                        session);
}

/* ---- detecting separate clusters ---- */

static bool follows_same(const struct divergence_one *a,
                         const struct divergence_one *b)
{
	return a->answers && a->is.leader_id == b->is.leader_id &&
	       a->is.cluster_id == b->is.cluster_id;
}

/* Find a member of the live cluster. Among those with a leader, it is the one
 * with the highest revision: a restore raises the revision above that of the
 * old members, and a cluster that started empty has a low one. The number of
 * followers breaks a tie. */
static const struct divergence_one *find_live_member(
	const struct divergence_one *of, size_t n)
{
	const struct divergence_one *best = NULL;
	size_t most = 0;

	for (size_t i = 0; i < n; i++) {
		size_t followers = 0;

		if (!of[i].answers || of[i].is.leader_id == 0)
			continue;
		for (size_t k = 0; k < n; k++)
			followers += follows_same(&of[k], &of[i]);
		if (best == NULL || of[i].is.revision > best->is.revision ||
		    (of[i].is.revision == best->is.revision &&
		     followers > most)) {
			best = &of[i];
			most = followers;
		}
	}
	return best;
}

void divergence_find_foreign(struct divergence_one *of, size_t n)
{
	const struct divergence_one *live = find_live_member(of, n);

	for (size_t i = 0; i < n && live != NULL; i++)
		if (of[i].answers && of[i].is.cluster_id != live->is.cluster_id)
			of[i].data = DIVERGENCE_FOREIGN;
}

size_t divergence_find_rival(const struct divergence_one *of, size_t n,
                             size_t except)
{
	size_t i = 0;

	while (i < n && (i == except || of[i].data != DIVERGENCE_FOREIGN ||
	                 of[i].is.leader_id == 0))
		i++;
	return i;
}

size_t divergence_find_ahead(const struct divergence_one *of, size_t n)
{
	const struct divergence_one *live = find_live_member(of, n);

	for (size_t i = 0; i < n && live != NULL; i++)
		if (of[i].answers &&
		    of[i].is.cluster_id != live->is.cluster_id &&
		    of[i].is.revision > live->is.revision)
			return i;
	return n;
}

static bool has_leader(const struct divergence_one *m)
{
	return m->answers && m->is.leader_id != 0;
}

bool divergence_have_two_leaders(const struct divergence_one *of, size_t n,
                                 size_t except)
{
	const struct divergence_one *first = NULL;

	for (size_t i = 0; i < n; i++) {
		if (i == except || !has_leader(&of[i]))
			continue;
		if (first != NULL && !follows_same(&of[i], first))
			return true;
		first = &of[i];
	}
	return false;
}

static int check_answers(const struct session *session,
                         const struct divergence_one *of,
                         const struct fleet_host *except, struct err *e)
{
	const size_t n = session->fleet.count;
	const size_t ahead = divergence_find_ahead(of, n);
	const size_t rival = divergence_find_rival(of, n, except->number);
	const char *host;

	if (ahead < n) {
		host = session->fleet.hosts[ahead].node->address;
		(void)err_set(e, ERR_REFUSED, "etcd on %s is at revision %"
		              PRId64 ", ahead of the separate cluster that has "
		              "a leader; that cluster may have started empty",
		              host, of[ahead].is.revision);
		return err_hint(e, "restore the cluster to keep the data of %s,"
		                " or stop etcd there to discard it", host);
	}
	if (rival < n) {
		host = session->fleet.hosts[rival].node->address;
		(void)err_set(e, ERR_REFUSED, "split brain: etcd on %s runs a "
		              "separate cluster %" PRIx64 ", which %s could "
		              "join by mistake", host, of[rival].is.cluster_id,
		              except->node->address);
		return err_hint(e, "to discard that cluster, run 'lifeboat "
		                "member replace %s'; if it has several "
		                "members, first stop etcd on them",
		                host);
	}
	if (!divergence_have_two_leaders(of, n, except->number))
		return 0;
	(void)err_set(e, ERR_REFUSED, "split brain: the etcd members follow "
	              "different leaders, so %s could join the wrong one",
	              except->node->address);
	return err_hint(e, "stop etcd on the hosts whose data is to be "
	                "discarded, and run this again");
}

int divergence_check_split(struct session *session,
                           const struct fleet_host *except, struct err *e)
{
	const size_t n = session->fleet.count;
	AUTO_FREE struct divergence_one *of = calloc(n + 1, sizeof(*of));
	struct query q = { .id = &session->id, .of = of };

	if (of == NULL)
		return err_nomem(e);
	(void)fleet_each(&session->fleet, CONFIG_ETCD, request_status, &q);
	divergence_find_foreign(of, n);
	return check_answers(session, of, except, e);
}
