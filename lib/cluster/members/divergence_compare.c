/* divergence_compare.c - compare the data of etcd members by hash, by
 * compaction history and by revision. */
#include "cluster/members/divergence.h"

/* The number of attempts to compare hashes. The members of a busy cluster are
 * only occasionally at the same revision. */
enum { ROUNDS = 6 };

struct comparison {
	struct divergence_one *of;
	size_t n;
	struct etcd_client *(*connect)(void *arg, size_t i, struct err *e);
	void *arg;
	int64_t revision;               /* to hash; 0: each member's newest */
	/* Set when a database is so large that hashing would block clients, or
	 * when a hash request timed out. */
	bool skip_hashes;
};

static bool is_peer(const struct divergence_one *m)
{
	return m->answers && m->data != DIVERGENCE_FOREIGN;
}

/* ---- querying the members ---- */

/* Request a member's hash. A hash of the newest revision is valid only if no
 * write happened in the meantime. */
static void request_hash(struct comparison *q, size_t i)
{
	struct divergence_one *own = &q->of[i];
	struct err why = ERR_INIT;
	AUTO_ETCD_CLIENT struct etcd_client *c = NULL;

	own->hash.revision = 0;
	if (!is_peer(own) || q->skip_hashes)
		return;
	c = q->connect(q->arg, i, &why);
	if (c == NULL || etcd_maintenance_status(c, 0, &own->is, &why) < 0)
		return;
	q->skip_hashes = !etcd_maintenance_hash_is_quick(&own->is);
	if (q->skip_hashes)
		return;
	if (etcd_maintenance_hash(c, 0, q->revision, &own->hash, &why) < 0) {
		own->hash.revision = 0;
		q->skip_hashes = etcd_client_fault(c) == ETCD_ERRORS_NONE;
	} else if (q->revision == 0 && own->hash.revision != own->is.revision) {
		own->hash.revision = 0;
	}
}

/* Query one member at a time, because a member blocks clients while it hashes.
 * The leader comes last, since all writes wait for it. */
static void request_hashes(struct comparison *q)
{
	size_t leader = 0;

	while (leader < q->n && (!is_peer(&q->of[leader]) ||
	                         !etcd_maintenance_leads(&q->of[leader].is)))
		leader++;
	for (size_t i = 0; i < q->n; i++)
		if (i != leader)
			request_hash(q, i);
	if (leader < q->n)
		request_hash(q, leader);
}

/* Read the hashes that a member recorded at past compactions, which is
 * cheap. */
static void request_compactions(const struct comparison *q, size_t i)
{
	struct divergence_one *own = &q->of[i];
	struct err why = ERR_INIT;
	int64_t last, before;
	AUTO_ETCD_CLIENT struct etcd_client *c = NULL;

	own->kept_count = 0;
	if (!is_peer(own))
		return;
	c = q->connect(q->arg, i, &why);
	if (c != NULL && etcd_compaction_last(c, 0, 0, &last, &why) == 0 &&
	    etcd_compaction_before(c, 0, last, &before, &why) == 0 &&
	    etcd_compaction_read(c, 0, before, own->kept, &own->kept_count,
	                         &why) < 0)
		own->kept_count = 0;
}

static int64_t oldest_revision(const struct divergence_one *of, size_t n)
{
	int64_t least = 0;

	for (size_t i = 0; i < n; i++)
		if (is_peer(&of[i]) &&
		    (least == 0 || of[i].is.revision < least))
			least = of[i].is.revision;
	return least;
}

static void refresh_status(const struct comparison *q)
{
	for (size_t i = 0; i < q->n; i++) {
		struct divergence_one *own = &q->of[i];
		AUTO_ETCD_CLIENT struct etcd_client *c = NULL;

		if (!is_peer(own))
			continue;
		c = q->connect(q->arg, i, &own->err);
		own->answers = c != NULL && etcd_maintenance_status(
			c, 0, &own->is, &own->err) == 0;
	}
}

/* The revision and the applied index in one status are not read atomically, so
 * each is taken from a separate status. */
static void measure_revisions(const struct comparison *q)
{
	for (size_t i = 0; i < q->n; i++)
		q->of[i].had.revision = q->of[i].is.revision;
	refresh_status(q);
	for (size_t i = 0; i < q->n; i++)
		q->of[i].had.applied = q->of[i].is.raft_applied;
	refresh_status(q);
}

/* Check whether `m` has applied all the entries that `other` had applied, but
 * still has a lower revision. */
static bool has_lost(const struct divergence_one *m,
                     const struct divergence_one *other)
{
	return is_peer(m) && is_peer(other) &&
	       m->is.raft_applied >= other->had.applied &&
	       m->is.revision < other->had.revision;
}

/* A member that applies entries while it responds can briefly appear to have
 * lost revisions, so a second measurement must confirm the difference. */
static void compare_revisions(const struct comparison *q)
{
	bool suspected = false;

	measure_revisions(q);
	for (size_t i = 0; i < q->n; i++)
		for (size_t k = 0; k < q->n; k++)
			suspected |= has_lost(&q->of[i], &q->of[k]);
	if (!suspected)
		return;
	measure_revisions(q);
	divergence_compare_revisions(q->of, q->n);
}

void divergence_compare_data(struct divergence_one *of, size_t n,
                             struct etcd_client *(*connect)(void *arg, size_t i,
                                                            struct err *e),
                             void *arg)
{
	struct comparison q = {
		.of = of, .n = n, .connect = connect, .arg = arg,
	};
	size_t peers = 0;
	bool conclusive = false;

	for (size_t i = 0; i < n; i++)
		peers += is_peer(&of[i]);
	if (peers < 2)
		return;
	/* Alternate between a common revision and the newest one: some versions
	 * hash only the newest once the earlier ones are compacted. */
	for (int i = 0; i < ROUNDS && !conclusive && !q.skip_hashes; i++) {
		q.revision = i % 2 == 0 ? oldest_revision(of, n) : 0;
		request_hashes(&q);
		conclusive = divergence_compare_hashes(of, n, q.revision);
	}
	if (!conclusive && q.skip_hashes) {
		for (size_t i = 0; i < n; i++)
			request_compactions(&q, i);
		/* The revisions are compared next, whatever the result. */
		(void)divergence_compare_compactions(of, n);
	}
	compare_revisions(&q);
}

/* ---- comparing hashes at a revision ---- */

static bool can_compare(const struct divergence_one *a,
                        const struct divergence_one *b, int64_t revision)
{
	return a->hash.revision != 0 && b->hash.revision != 0 &&
	       a->hash.compact_revision == b->hash.compact_revision &&
	       (revision != 0 || a->hash.revision == b->hash.revision);
}

/* The leader has an extra vote, which breaks a tie between two hashes. */
static unsigned weight(const struct divergence_one *m)
{
	return 2 + etcd_maintenance_leads(&m->is);
}

static void compare_hash(struct divergence_one *of, size_t n,
                         struct divergence_one *one, int64_t revision)
{
	unsigned same = weight(one), others = 0, asked = 0;

	for (size_t k = 0; k < n; k++) {
		if (&of[k] == one || !is_peer(&of[k]) ||
		    !can_compare(one, &of[k], revision))
			continue;
		asked++;
		if (of[k].hash.hash == one->hash.hash)
			same += weight(&of[k]);
		else
			others += weight(&of[k]);
	}
	if (asked > 0)
		one->data =
			others > same ? DIVERGENCE_DIFFERENT : DIVERGENCE_SAME;
}

/* With only one response there is nothing to compare, so the result is
 * final. */
bool divergence_compare_hashes(struct divergence_one *of, size_t n,
                               int64_t revision)
{
	size_t answered = 0, unknown = 0;

	for (size_t i = 0; i < n; i++)
		if (is_peer(&of[i])) {
			compare_hash(of, n, &of[i], revision);
			answered++;
			unknown += of[i].data == DIVERGENCE_UNKNOWN;
		}
	return answered < 2 || unknown == 0;
}

/* ---- comparing hashes at a compaction ---- */

static const struct etcd_compaction *find_compaction(
	const struct divergence_one *m, const struct etcd_compaction *c)
{
	for (size_t i = 0; is_peer(m) && i < m->kept_count; i++)
		if (m->kept[i].revision == c->revision &&
		    m->kept[i].before == c->before)
			return &m->kept[i];
	return NULL;
}

static size_t count_members_with(const struct divergence_one *of, size_t n,
                                 const struct etcd_compaction *c)
{
	size_t found = 0;

	for (size_t i = 0; i < n; i++)
		found += find_compaction(&of[i], c) != NULL;
	return found;
}

bool divergence_compare_compactions(struct divergence_one *of, size_t n)
{
	const struct etcd_compaction none = { .revision = 0 }, *best = &none;

	for (size_t i = 0; i < n; i++)
		for (size_t k = 0; k < of[i].kept_count; k++) {
			const struct etcd_compaction *c = &of[i].kept[k];
			size_t more = count_members_with(of, n, c);
			size_t most = count_members_with(of, n, best);

			if (more > most || (more == most && more > 0 &&
			                    c->revision > best->revision))
				best = c;
		}
	for (size_t i = 0; i < n; i++) {
		const struct etcd_compaction *c = find_compaction(&of[i], best);

		of[i].hash = (struct etcd_maintenance_hash){ .revision = 0 };
		if (c != NULL)
			of[i].hash = (struct etcd_maintenance_hash){
				.revision = c->revision, .hash = c->hash,
				.compact_revision = c->before,
			};
	}
	return divergence_compare_hashes(of, n, best->revision);
}

/* ---- comparing revisions ---- */

static bool revisions_differ(const struct divergence_one *a,
                             const struct divergence_one *b)
{
	return has_lost(a, b) || has_lost(b, a);
}

static bool is_outvoted(const struct divergence_one *of, size_t n,
                        const struct divergence_one *one)
{
	unsigned same = 0, others = 0;

	for (size_t k = 0; k < n; k++) {
		if (revisions_differ(one, &of[k]))
			others += weight(&of[k]);
		else if (is_peer(&of[k]))
			same += weight(&of[k]);
	}
	return others > same;
}

/* Check whether `m` is known to be correct, or is at least the leader. */
static bool is_reference(const struct divergence_one *m)
{
	return m->data == DIVERGENCE_SAME || (m->data == DIVERGENCE_UNKNOWN &&
	                                      etcd_maintenance_leads(&m->is));
}

void divergence_compare_revisions(struct divergence_one *of, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (is_peer(&of[i]) && is_outvoted(of, n, &of[i]))
			of[i].data = DIVERGENCE_DIFFERENT;
	/* A lagging member can hide a difference from the majority vote above,
	 * so also compare each undecided member with the leader and with those
	 * known to be correct. */
	for (size_t i = 0; i < n; i++)
		for (size_t k = 0; k < n; k++)
			if (of[i].data == DIVERGENCE_UNKNOWN &&
			    is_reference(&of[k]) &&
			    revisions_differ(&of[i], &of[k]))
				of[i].data = DIVERGENCE_DIFFERENT;
}
