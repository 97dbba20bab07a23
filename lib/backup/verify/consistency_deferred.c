/* consistency_deferred.c - compare a snapshot with the compaction hashes of the
 * members. */
#include "backup/verify/consistency_deferred.h"

#include "backup/catalog/consistency.h"
#include "db/etcd/etcd_peer.h"

/* ---- querying the members ---- */

struct visit {
	const struct etcd_discovery *reach;
	struct consistency_deferred *out;
};

static int visit(void *arg, struct etcd_discovery_member *m,
                 struct etcd_client *c, size_t k,
                 const struct etcd_maintenance_status *is, struct err *e)
{
	const struct visit *v = arg;
	struct consistency_deferred_member *to =
		&v->out->members[m - v->reach->members];
	struct err why = ERR_INIT;

	m->done = true;
	m->why[0] = '\0';
	STR_COPY(to->version, is->version);
	to->revision = is->revision;
	if (etcd_compaction_read(c, k, v->out->from, to->kept, &to->count,
	                         &why) == 0)
		return 0;
	(void)snprintf(m->why, sizeof(m->why), "%.300s", ERR_TEXT(&why));
	if (why.kind != ERR_SYS && why.kind != ERR_STOPPED)
		return 0;
	return err_copy(e, &why);
}

/* Get a member's compaction hashes from its peer URL. That port reports neither
 * version nor revision, so use those of the member `local`. */
static int visit_peer(const struct visit *v, struct etcd_discovery_member *m,
                      const struct consistency_deferred_member *local,
                      struct err *e)
{
	struct consistency_deferred_member *to =
		&v->out->members[m - v->reach->members];
	struct etcd_peer peer = {
		.options = v->reach->options, .url = etcd_peer_url(m->is),
		.cluster_id = v->out->cluster_id,
	};

	/* If `local` has no hash, `from` may be the newest compaction, whose
	 * hash must not be requested (etcd_compaction.h). */
	if (m->done || peer.url == NULL || local->count == 0)
		return 0;
	m->why[0] = '\0';
	if (etcd_peer_compactions(&peer, v->out->from, to->kept, &to->count,
	                          e) < 0) {
		(void)snprintf(m->why, sizeof(m->why), "%.300s", ERR_TEXT(e));
		return e->kind == ERR_SYS || e->kind == ERR_STOPPED ? -1 : 0;
	}
	(void)memcpy(to->version, local->version, sizeof(to->version));
	to->revision = local->revision;
	return 0;
}

/* Map endpoints to member IDs, and get the member list from an endpoint that
 * responds. */
static int survey(struct etcd_discovery *r, struct etcd_cluster *members,
                  struct err *e)
{
	size_t n = etcd_client_count(r->client);
	struct etcd_maintenance_status_result *is = calloc(n, sizeof(*is));
	int rc = -1;

	if (is == NULL)
		return err_nomem(e);
	etcd_maintenance_status_all(r->client, is);
	*e = is[0].err;
	for (size_t k = 0; k < n; k++)
		if (is[k].rc == 0) {
			r->member_at[k] = is[k].status.member_id;
			r->endpoint = k;
			rc = 0;
		}
	free(is);
	return rc < 0 ? -1 : etcd_cluster_list(r->client, r->endpoint, true,
	                                       members, e);
}

static void copy_members(const struct etcd_discovery *r,
                         struct consistency_deferred *out)
{
	out->count = r->count;
	for (size_t i = 0; i < r->count; i++) {
		const struct etcd_discovery_member *m = &r->members[i];
		struct consistency_deferred_member *to = &out->members[i];

		STR_COPY(to->name, MEMBER_LABEL(m->is->name, m->is->id));
		(void)snprintf(to->why, sizeof(to->why), "%.199s", m->why);
		to->why[strcspn(to->why, "\n")] = '\0';
	}
}

int consistency_deferred_ask(const struct etcd_client_options *o, int64_t from,
                             struct consistency_deferred *out, struct err *e)
{
	AUTO(etcd_cluster_clear) struct etcd_cluster all = ETCD_CLUSTER_INIT;
	AUTO_FREE struct etcd_discovery *r = calloc(1, sizeof(*r));
	struct visit v = { .reach = r, .out = out };
	const struct etcd_discovery_member *local;
	int rc = -1;

	if (r == NULL)
		return err_nomem(e);
	(void)memset(out, 0, sizeof(*out));
	out->from = from;
	r->options = o;
	r->client = etcd_client_new(o, e);
	if (r->client == NULL || survey(r, &all, e) < 0)
		goto out;
	out->cluster_id = all.cluster_id;
	etcd_discovery_enter(r, &all, false);
	local = etcd_discovery_find(r, r->member_at[r->endpoint]);
	if (local == NULL) {
		(void)err_set(e, ERR_REFUSED, "%s does not list all members",
		              etcd_client_url(r->client, r->endpoint));
		goto out;
	}
	rc = etcd_discovery_all(r, visit, &v, e);
	for (size_t i = 0; rc == 0 && i < r->count; i++)
		rc = visit_peer(&v, &r->members[i],
		                &out->members[local - r->members], e);
	copy_members(r, out);
out:
	etcd_client_free(r->client);
	return rc;
}

/* ---- evaluating the hashes ---- */

/* Both 0 and -1 mean that etcd has never compacted. */
static int64_t compaction(int64_t revision)
{
	return revision > 0 ? revision : 0;
}

/* Return true if the snapshot contains all rows that the hash covers. */
static bool is_usable(const struct etcd_compaction *c,
                      const struct consistency_pending *p)
{
	return c->revision <= (int64_t)p->revision &&
	       compaction(c->before) >= compaction(p->compaction);
}

/* Return true if a quorum responded and no member has reached the snapshot's
 * revision. The cluster was then restored under the same ID, and its
 * compactions are unrelated to the snapshot. */
static bool is_behind(const struct consistency_deferred *l,
                      const struct consistency_pending *p)
{
	size_t behind = 0;

	for (size_t i = 0; i < l->count; i++) {
		if (l->members[i].revision >= (int64_t)p->revision)
			return false;
		behind += l->members[i].revision > 0;
	}
	return behind > l->count / 2;
}

/* Return the member's hash for the same compaction, or NULL. */
static const struct etcd_compaction *find_hash(
	const struct consistency_deferred_member *m,
	const struct etcd_compaction *c)
{
	for (size_t i = 0; i < m->count; i++)
		if (m->kept[i].revision == c->revision &&
		    compaction(m->kept[i].before) == compaction(c->before))
			return &m->kept[i];
	return NULL;
}

static size_t count_holders(const struct consistency_deferred *l,
                            const struct etcd_compaction *c)
{
	size_t n = 0;

	for (size_t i = 0; i < l->count; i++)
		n += find_hash(&l->members[i], c) != NULL;
	return n;
}

/* Choose the usable compaction that the most members have, preferring the
 * newest. Returns NULL if there is none. */
static const struct etcd_compaction *choose(
	const struct consistency_deferred *l,
	const struct consistency_pending *p)
{
	const struct etcd_compaction *best = NULL;
	size_t most = 0;

	for (size_t i = 0; i < l->count; i++)
		for (size_t k = 0; k < l->members[i].count; k++) {
			const struct etcd_compaction *c =
				&l->members[i].kept[k];
			size_t n = is_usable(c, p) ? count_holders(l, c) : 0;

			if (n > most || (n == most && n > 0 &&
			                 c->revision > best->revision)) {
				most = n;
				best = c;
			}
		}
	return best;
}

static bool differ(const struct consistency_deferred *l,
                   const struct etcd_compaction *c)
{
	for (size_t i = 0; i < l->count; i++) {
		const struct etcd_compaction *s = find_hash(&l->members[i], c);

		if (s != NULL && s->hash != c->hash)
			return true;
	}
	return false;
}

__attribute__((format(printf, 3, 4)))
static void set_finding(struct sidecar_finding *out, enum verdict verdict,
                        const char *fmt, ...)
{
	*out = (struct sidecar_finding){
		.by = SIDECAR_BY_COMPACTION, .verdict = verdict,
	};
	STR_FORMAT_ARGS(out->text, fmt);
}

static void compare(const struct consistency_deferred *l,
                    const struct etcd_compaction *c, uint32_t expected,
                    struct sidecar_finding *out)
{
	char who[120] = "";
	unsigned different = 0;
	bool reliable = true, quorum;

	for (size_t i = 0; i < l->count; i++) {
		const struct consistency_deferred_member *m = &l->members[i];
		const struct etcd_compaction *s = find_hash(m, c);
		size_t len = strlen(who);

		if (s == NULL || s->hash == expected)
			continue;
		(void)snprintf(who + len, sizeof(who) - len, "%s%s",
		               len > 0 ? ", " : "", m->name);
		different++;
		reliable = reliable && etcd_compaction_is_reliable(m->version);
	}
	quorum = consistency_is_quorum(count_holders(l, c) - different,
	                               l->count);
	if (different == 0)
		set_finding(out, VERDICT_VERIFIED, "equal on all members up to "
		            "revision %" PRId64, c->revision);
	else if (reliable)
		set_finding(out, quorum ? VERDICT_VERIFIED : VERDICT_DIVERGED,
		            "different data up to revision %" PRId64 " on %s",
		            c->revision, who);
	else
		set_finding(out, VERDICT_UNPROVEN, "hash mismatch on %s, which "
		            "a restart can cause in etcd before 3.5.10; run "
		            "'lifeboat snapshot save --full-compare'", who);
	out->different = reliable ? different : 0;
	out->quorum = quorum;
}

static void report_missing(const struct consistency_deferred *l,
                           const struct etcd_compaction *c,
                           struct sidecar_finding *out)
{
	set_finding(out, VERDICT_UNPROVEN, "%s", "");
	for (size_t i = 0; c != NULL && i < l->count; i++) {
		const struct consistency_deferred_member *m = &l->members[i];

		if (find_hash(m, c) != NULL)
			continue;
		set_finding(out, VERDICT_UNPROVEN, "not compared with %s: %s",
		            m->name, m->why[0] != '\0' ? m->why
		            : "it was restarted and has no compaction hash");
		return;
	}
}

int consistency_deferred_judge(const struct consistency_deferred *l,
                               const struct consistency_pending *p,
                               int (*rows)(void *arg, struct row_index *out,
                                           struct err *e),
                               void *arg,
                               enum consistency_deferred_state *out_state,
                               struct sidecar_finding *out, struct err *e)
{
	const struct etcd_compaction *c = choose(l, p);
	AUTO(row_index_close) struct row_index r = ROW_INDEX_INIT;
	uint32_t expected;

	*out_state = CONSISTENCY_DEFERRED_FOUND;
	if (l->cluster_id != p->cluster_id) {
		set_finding(out, VERDICT_UNPROVEN,
		            "not compared: the members now belong to another "
		            "cluster");
		return 0;
	}
	if (is_behind(l, p)) {
		set_finding(out, VERDICT_UNPROVEN,
		            "not compared: etcd has since been restored or "
		            "lost data");
		return 0;
	}
	if (c == NULL && l->from >= (int64_t)p->revision) {
		set_finding(out, VERDICT_UNPROVEN,
		            "not compared: no member still has a compaction "
		            "hash that covers the snapshot");
		return 0;
	}
	if (c == NULL || (!consistency_is_quorum(count_holders(l, c),
	                                         l->count) &&
	                  !differ(l, c))) {
		*out_state = CONSISTENCY_DEFERRED_WAITS;
		report_missing(l, c, out);
		return 0;
	}
	if (rows(arg, &r, e) < 0 ||
	    row_index_hash(&r, (uint64_t)c->revision, c->before, &expected,
	                   e) < 0)
		return -1;
	if (r.n_newest == 0 &&
	    compaction(c->before) > compaction(p->compaction))
		set_finding(out, VERDICT_UNPROVEN, "not compared: hashes of an "
		            "empty keyspace depend on the compaction history");
	else
		compare(l, c, expected, out);
	if (out->verdict == VERDICT_VERIFIED && out->different == 0 &&
	    count_holders(l, c) < l->count) {
		*out_state = CONSISTENCY_DEFERRED_WAITS;
		report_missing(l, c, out);
		out->quorum = true;
	}
	return 0;
}
