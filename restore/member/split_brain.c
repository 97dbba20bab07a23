/* split_brain.c - detect and describe endpoints that belong to different
 * clusters. */
#include "restore/member/split_brain.h"

#include "util/base/doc_hint.h"
#include "util/base/shown.h"

void split_brain_add(struct split_brain *s, const char *url,
                     const struct etcd_maintenance_status *is)
{
	struct split_brain_endpoint *p;

	for (size_t i = 0; i < s->count; i++)
		if (strcmp(s->list[i].url, url) == 0)
			return;
	if (is->learner || s->count == SPLIT_BRAIN_MAX)
		return;
	p = &s->list[s->count++];
	*p = (struct split_brain_endpoint){ .is = *is };
	if (is->no_leader)
		p->is.leader_id = 0;
	STR_COPY(p->url, url);
}

void split_brain_clear(struct split_brain *s)
{
	for (size_t i = 0; i < s->count; i++)
		etcd_cluster_clear(&s->list[i].members);
	s->count = s->clusters = 0;
	s->whole = s->original = NULL;
}

/* ---- grouping ---- */

bool split_brain_has_one_leader(const struct split_brain *s)
{
	for (size_t i = 0; i < s->count; i++)
		if (s->list[i].is.leader_id == 0 ||
		    s->list[i].is.leader_id != s->list[0].is.leader_id ||
		    s->list[i].is.cluster_id != s->list[0].is.cluster_id)
			return false;
	return true;
}

static int read_members(struct split_brain_endpoint *p,
                        const struct etcd_discovery *r, struct err *e)
{
	AUTO_ETCD_CLIENT struct etcd_client *c =
		etcd_discovery_connect(r, p->url, e);

	if (c != NULL && etcd_cluster_list(c, 0, false, &p->members, e) == 0)
		return 0;
	/* A missing member list is not an error. The status is enough to
	 * compare cluster IDs, and the callers treat an empty list as
	 * unknown. */
	return e->kind == ERR_STOPPED ? -1 : 0;
}

static bool may_list(const struct split_brain_endpoint *p, uint64_t id)
{
	return p->members.count == 0 ||
	       etcd_cluster_find(&p->members, id) != NULL;
}

static bool are_together(const struct split_brain_endpoint *a,
                         const struct split_brain_endpoint *b)
{
	if (a->is.cluster_id != b->is.cluster_id)
		return false;
	if (a->is.leader_id != 0 && a->is.leader_id == b->is.leader_id)
		return true;
	return may_list(a, b->is.member_id) && may_list(b, a->is.member_id);
}

/* The member of `cluster` that has the peer URL of the endpoint `p`. */
static const struct etcd_cluster_member *
member_at(const struct split_brain_endpoint *cluster,
          const struct split_brain_endpoint *p)
{
	const struct etcd_cluster_member *own =
		etcd_cluster_find(&p->members, p->is.member_id);

	if (own == NULL || own->peer_urls[0] == NULL)
		return NULL;
	for (size_t i = 0; i < cluster->members.count; i++) {
		const struct etcd_cluster_member *m =
			&cluster->members.members[i];

		for (char **url = m->peer_urls; *url != NULL; url++)
			if (strcmp(*url, own->peer_urls[0]) == 0)
				return m;
	}
	return NULL;
}

static bool lists_all(const struct split_brain *s,
                      const struct split_brain_endpoint *cluster)
{
	for (size_t i = 0; i < s->count; i++)
		if (s->list[i].first != cluster->first &&
		    member_at(cluster, &s->list[i]) == NULL)
			return false;
	return true;
}

static const struct split_brain_endpoint *
find_whole(const struct split_brain *s, bool needs_leader)
{
	const struct split_brain_endpoint *whole = NULL;

	for (size_t i = 0; i < s->count; i++) {
		const struct split_brain_endpoint *p = &s->list[i];

		if ((needs_leader && p->is.leader_id == 0) || !lists_all(s, p))
			continue;
		if (whole != NULL && whole->first != p->first)
			return NULL;
		whole = p;
	}
	return whole;
}

int split_brain_find(struct split_brain *s, const struct etcd_discovery *r,
                     struct err *e)
{
	if (!split_brain_has_one_leader(s))
		for (size_t i = 0; i < s->count; i++)
			if (read_members(&s->list[i], r, e) < 0)
				return -1;
	for (size_t i = 0; i < s->count; i++) {
		size_t k = 0;

		while (k < i && !are_together(&s->list[k], &s->list[i]))
			k++;
		s->list[i].first = k < i ? s->list[k].first : i;
		s->clusters += k == i;
	}
	if (s->clusters < 2)
		return 0;
	s->whole = find_whole(s, true);
	s->original = s->whole != NULL ? s->whole : find_whole(s, false);
	return 0;
}

bool split_brain_is_apart(const struct split_brain *s, const char *url,
                          const struct split_brain_endpoint *cluster)
{
	for (size_t i = 0; i < s->count; i++)
		if (strcmp(s->list[i].url, url) == 0)
			return s->list[i].first != cluster->first;
	return false;
}

/* ---- describing ---- */

/* Return the most informative endpoint of cluster `first`: prefer one with a
 * leader, then the highest revision. */
static const struct split_brain_endpoint *
best_of(const struct split_brain *s, size_t first)
{
	const struct split_brain_endpoint *best = &s->list[first];

	for (size_t i = first; i < s->count; i++) {
		const struct split_brain_endpoint *p = &s->list[i];
		int more_led = (p->is.leader_id != 0) -
		               (best->is.leader_id != 0);

		if (p->first == first && (more_led > 0 ||
		    (more_led == 0 && p->is.revision > best->is.revision)))
			best = p;
	}
	return best;
}

static void put_member(struct buf *out, const struct etcd_cluster *members,
                       uint64_t id)
{
	const struct etcd_cluster_member *m = etcd_cluster_find(members, id);

	buf_puts(out, SHOWN_NAME(MEMBER_LABEL(m == NULL ? "" : m->name, id)));
}

static void put_cluster(struct buf *out, const struct split_brain *s,
                        size_t first)
{
	const struct split_brain_endpoint *p = best_of(s, first);

	buf_printf(out, "  cluster %" PRIx64 ": revision %" PRId64 ", ",
	           p->is.cluster_id, p->is.revision);
	buf_puts(out, p->is.leader_id == 0 ? "no leader" : "leader ");
	if (p->is.leader_id != 0)
		put_member(out, &p->members, p->is.leader_id);
	for (size_t i = 0; i < p->members.count; i++) {
		buf_puts(out, i == 0 ? ", members " : " ");
		put_member(out, &p->members, p->members.members[i].id);
	}
	buf_puts(out, "\n    at ");
	for (size_t i = first; i < s->count; i++)
		if (s->list[i].first == first)
			buf_printf(out, "%s%s", i > first ? "," : "",
			           s->list[i].url);
	buf_puts(out, "\n");
}

/* Print the members that have left s->whole, by their names in that cluster. */
static void put_strays(struct buf *out, const struct split_brain *s)
{
	const char *between = "";

	for (size_t i = 0; i < s->count; i++) {
		const struct etcd_cluster_member *m =
			member_at(s->whole, &s->list[i]);

		if (s->list[i].first == s->whole->first || m == NULL)
			continue;
		buf_puts(out, between);
		put_member(out, &s->whole->members, m->id);
		between = ", ";
	}
}

static bool is_newest(const struct split_brain *s, size_t first)
{
	const int64_t revision = best_of(s, first)->is.revision;

	for (size_t i = 0; i < s->count; i++)
		if (s->list[i].first != first &&
		    s->list[i].is.revision > revision)
			return false;
	return true;
}

static void put_remedy(struct buf *out, const struct split_brain *s)
{
	if (s->whole == NULL) {
		buf_puts(out, "check the endpoints; if they are right, decide "
		         "which cluster has the data to keep, and stop etcd on "
		         "the other hosts");
		return;
	}
	buf_printf(out, "to keep cluster %" PRIx64 ", stop etcd on ",
	           s->whole->is.cluster_id);
	put_strays(out, s);
	buf_printf(out,
	           ", then run 'lifeboat member replace NAME --endpoints %s'",
	           s->whole->url);
}

void split_brain_text(const struct split_brain *s, struct buf *out)
{
	buf_printf(out, "SPLIT BRAIN: the endpoints belong to %zu different "
	           "clusters\n", s->clusters);
	for (size_t i = 0; i < s->count; i++)
		if (s->list[i].first == i)
			put_cluster(out, s, i);
	buf_puts(out, "next: ");
	put_remedy(out, s);
	buf_puts(out, "\n");
	if (s->whole != NULL && !is_newest(s, s->whole->first))
		buf_puts(out, "warning: that cluster has the lower revision; "
		         "check that it has the data to keep\n");
	buf_printf(out, "Writes that only a discarded cluster accepted are "
	           "lost, so take a snapshot of it first.\nFor the procedure, "
	           "see %s\n", SHOWN_RUNBOOK());
}

void split_brain_json(const struct split_brain *s, struct jsonout *o)
{
	jsonout_list(o, "clusters");
	for (size_t i = 0; i < s->count; i++) {
		const struct split_brain_endpoint *p = best_of(s, i);

		if (s->list[i].first != i)
			continue;
		jsonout_object(o, NULL);
		jsonout_hex(o, "clusterId", p->is.cluster_id);
		if (p->is.leader_id != 0)
			jsonout_hex(o, "leaderId", p->is.leader_id);
		jsonout_i64(o, "revision", p->is.revision);
		jsonout_list(o, "endpoints");
		for (size_t k = i; k < s->count; k++)
			if (s->list[k].first == i)
				jsonout_str(o, NULL, s->list[k].url);
		jsonout_end(o);
		jsonout_end(o);
	}
	jsonout_end(o);
}

int split_brain_refuse(const struct split_brain *s, struct err *e)
{
	const struct split_brain_endpoint *a = &s->list[0], *b = a;
	AUTO(buf_close) struct buf remedy = BUF_INIT(BUF_MAX_TEXT);

	for (size_t i = 1; i < s->count && b == a; i++)
		if (s->list[i].first != 0)
			b = &s->list[i];
	put_remedy(&remedy, s);
	(void)err_set(e, ERR_REFUSED, "split brain: %s is in cluster %" PRIx64
	              ", and %s is in a separate cluster %" PRIx64, a->url,
	              a->is.cluster_id, b->url, b->is.cluster_id);
	if (remedy.data != NULL)
		(void)err_hint(e, "%s", remedy.data);
	return -1;
}
