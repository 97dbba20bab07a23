/* take_hashkv.c - collect the HashKV of each voting member. */

#include "backup/take/take_run.h"
#include "db/etcd/etcd_peer.h"
#include "util/base/wait.h"

struct poll {
	struct take_run *t;
	struct take_hashkv *p;
	bool timed_out;                 /* a request was sent and timed out */
	bool is_learner[ETCD_DISCOVERY_MEMBERS];
};

/* Where to send the request: endpoint `k` of a client, or else a peer URL. */
struct target {
	struct etcd_client *client;
	size_t k;
	struct etcd_peer peer;
};

struct answer {
	int rc;
	struct err err;
	enum etcd_errors fault;
	bool unsent;
	struct etcd_maintenance_hash hash;
};

static void hash(struct target *to, uint64_t revision, struct answer *out)
{
	struct etcd_client *c = to->client;

	if (c == NULL) {
		out->rc = etcd_peer_hash(&to->peer, (int64_t)revision,
		                         &out->hash, &out->err);
		out->fault = to->peer.fault;
		out->unsent = !to->peer.timed_out;
		return;
	}
	out->rc = etcd_maintenance_hash(c, to->k, (int64_t)revision, &out->hash,
	                                &out->err);
	out->fault = out->rc == 0 ? ETCD_ERRORS_NONE : etcd_client_fault(c);
	out->unsent = etcd_client_unsent(c);
}

/* Retry until a lagging follower has reached the revision. */
static void hash_with_retry(const struct take_run *t, struct target *to,
                            struct answer *out)
{
	const volatile sig_atomic_t *stop = t->o->etcd.stop;
	struct wait w = wait_begin(WAIT_LAG);

	do
		hash(to, t->image.sum.revision, out);
	while (out->rc != 0 && out->fault == ETCD_FAULT_FUTURE &&
	       (stop == NULL || *stop == 0) && wait_more(&w));
}

/* Return true if the hash must be requested for the latest revision, which may
 * equal the snapshot's. Up to 3.4.26 and 3.5.9, etcd rejects a request at
 * exactly the compact revision. A member may also return the cached hash of its
 * last compaction, although it has since compacted at that revision. */
static bool needs_newest(const struct take_run *t, const struct answer *a)
{
	int64_t compacted = db_check_effective_compaction(&t->image.sum);

	if (a->rc != 0)
		return a->fault == ETCD_FAULT_COMPACTED;
	return a->hash.compact_revision < compacted && compacted > 0;
}

static void set_reason(struct etcd_discovery_member *m, const char *why)
{
	(void)snprintf(m->why, sizeof(m->why), "%.300s", why);
}

static void record_hash(struct poll *l, struct etcd_discovery_member *m,
                        const struct etcd_maintenance_hash *h, bool newest)
{
	if (newest && h->revision != (int64_t)l->t->image.sum.revision) {
		set_reason(m,
		           "the member has compacted the snapshot's revision");
		return;
	}
	m->done = true;
	m->why[0] = '\0';
	l->p->answer[m - l->p->reach.members] = (struct consistency_member){
		.responded = true, .hash = h->hash,
		.compact_revision = h->compact_revision, .inexact = newest,
	};
}

/* HashKV blocks the member's clients, and continues even if the request times
 * out. After a timeout, neither this member nor any other is asked, to avoid
 * blocking them too. */
static int request_hash(struct poll *l, struct etcd_discovery_member *m,
                        struct target *to, struct err *e)
{
	struct answer a = { .rc = -1 };
	bool newest;

	hash_with_retry(l->t, to, &a);
	newest = needs_newest(l->t, &a);
	if (newest)
		hash(to, 0, &a);
	if (a.rc == 0) {
		record_hash(l, m, &a.hash, newest);
		return 0;
	}
	if (a.err.kind == ERR_SYS || a.err.kind == ERR_STOPPED)
		return err_copy(e, &a.err);
	set_reason(m, ERR_TEXT(&a.err));
	if (a.fault == ETCD_ERRORS_NONE && !a.unsent)
		m->done = l->timed_out = true;
	return 0;
}

/* A download in progress. Only checksums of the database are kept. */
struct download {
	const char *dir;
	struct db_check *image;
	struct digest *digest;
};

static int on_size(void *arg, uint64_t image_bytes, struct err *e)
{
	struct download *w = arg;

	return db_check_open(w->image, image_bytes, true, w->dir, e);
}

static int on_data(void *arg, const void *data, size_t len, struct err *e)
{
	struct download *w = arg;

	digest_update(w->digest, data, len);
	return db_check_feed(w->image, data, len, e);
}

/* Download the database from endpoint `k` and hash it locally at the snapshot's
 * revision. This does not block clients. */
static int hash_download(struct take_run *t, struct etcd_client *c,
                         size_t k, struct etcd_maintenance_hash *out,
                         struct err *e)
{
	AUTO(db_check_close) struct db_check image = DB_CHECK_INIT;
	AUTO(digest_clear) struct digest digest = DIGEST_INIT;
	struct download w = { t->o->dir, &image, &digest };
	const struct snapshot_stream_sink sink = {
		.size = on_size, .data = on_data, .arg = &w,
	};
	const uint64_t at = t->image.sum.revision;
	struct etcd_maintenance_snapshot got;
	unsigned char actual[DIGEST_LEN];

	if (digest_init(&digest, e) < 0 ||
	    etcd_maintenance_snapshot(c, k, &sink, &got, e) < 0 ||
	    digest_final(&digest, actual, e) < 0)
		return -1;
	if (memcmp(actual, got.digest, DIGEST_LEN) != 0)
		return err_set(e, ERR_CORRUPT, "the member's database does not "
		               "match the SHA-256 sent with it");
	if (db_check_finish(&image, e) < 0 ||
	    check_errors_check(&image.findings, e) < 0)
		return err_wrap(e, "the member's database");
	out->compact_revision = db_check_effective_compaction(&image.sum);
	if (image.sum.revision < at)
		return err_set(e, ERR_REMOTE, "the member is lagging behind");
	if (out->compact_revision > (int64_t)at)
		return err_set(e, ERR_REMOTE, "the member has compacted the "
		               "snapshot's revision");
	return db_check_hash_kv(&image, at, out->compact_revision, &out->hash,
	                        e);
}

static int download_member(struct poll *l, struct etcd_discovery_member *m,
                           struct etcd_client *c, size_t k, struct err *e)
{
	struct etcd_maintenance_hash h = { .hash = 0 };
	struct err why = ERR_INIT;

	m->done = true;
	if (hash_download(l->t, c, k, &h, &why) == 0) {
		record_hash(l, m, &h, false);
		return 0;
	}
	set_reason(m, ERR_TEXT(&why));
	if (why.kind != ERR_SYS && why.kind != ERR_STOPPED)
		return 0;
	return err_copy(e, &why);
}

static int visit(void *arg, struct etcd_discovery_member *m,
                 struct etcd_client *c, size_t k,
                 const struct etcd_maintenance_status *status, struct err *e)
{
	struct poll *l = arg;

	if (l->t->behind_proxy && status->learner) {
		m->done = l->is_learner[m - l->p->reach.members] = true;
		return 0;
	}
	if (!l->timed_out && etcd_maintenance_hash_is_quick(status))
		return request_hash(l, m, &(struct target){ .client = c,
		                    .k = k }, e);
	if (l->t->o->full_compare)
		return download_member(l, m, c, k, e);
	set_reason(m, l->timed_out
	           ? "skipped because another member timed out" : "");
	m->done = true;
	return 0;
}

/* Request a member's hash through its peer URL. That port does not report the
 * database size, so the source member's size decides whether hashing is quick
 * enough. A full comparison is not possible there. */
static int visit_peer(struct poll *l, struct etcd_discovery_member *m,
                      struct err *e)
{
	struct target to = { .peer = {
		.options = &l->t->o->etcd, .url = etcd_peer_url(m->is),
		.cluster_id = l->t->status.cluster_id,
	} };

	if (m->done || to.peer.url == NULL)
		return 0;
	STR_COPY(m->endpoint, to.peer.url);
	if (!l->timed_out && etcd_maintenance_hash_is_quick(&l->t->status)) {
		l->p->used_peers = true;
		return request_hash(l, m, &to, e);
	}
	set_reason(m, l->timed_out
	           ? "skipped because another member timed out" : "");
	return 0;
}

/* Record the snapshot's own hash for the source member. The checksum shows that
 * the data is identical, so HashKV would only reread the same file. */
static void record_source(struct poll *l)
{
	struct etcd_discovery *r = &l->p->reach;
	struct etcd_discovery_member *m =
		etcd_discovery_find(r, l->t->status.member_id);
	const struct etcd_maintenance_hash h = {
		.hash = l->t->m->hash,
		.compact_revision = l->t->m->hash_compact_revision,
	};

	if (m == NULL || l->t->balanced ||
	    (r->count > 1 && etcd_discovery_is_balanced(r, r->endpoint)))
		return;
	STR_COPY(m->endpoint, etcd_client_url(r->client, r->endpoint));
	record_hash(l, m, &h, false);
}

/* Behind a proxy, a learner is known only from its own response. */
static void drop_learners(const struct poll *l)
{
	struct etcd_discovery *r = &l->p->reach;
	size_t kept = 0;

	for (size_t i = 0; i < r->count; i++) {
		if (l->is_learner[i])
			continue;
		r->members[kept] = r->members[i];
		l->p->answer[kept++] = l->p->answer[i];
	}
	r->count = kept;
}

int take_hashkv(struct take_run *t, struct take_hashkv *p, struct err *e)
{
	struct poll l = { .t = t, .p = p };
	int rc;

	p->reach = (struct etcd_discovery){
		.options = &t->o->etcd, .client = t->client,
		.endpoint = t->endpoint,
	};
	for (size_t k = 0; k < etcd_client_count(t->client); k++)
		p->reach.member_at[k] = t->member_at[k];
	etcd_discovery_enter(&p->reach, &t->members, t->behind_proxy);
	record_source(&l);
	rc = etcd_discovery_all(&p->reach, visit, &l, e);
	drop_learners(&l);
	for (size_t i = 0; rc == 0 && i < p->reach.count; i++)
		rc = visit_peer(&l, &p->reach.members[i], e);
	for (size_t i = 0; i < p->reach.count; i++)
		if (!p->answer[i].responded)
			STR_COPY(p->answer[i].why, p->reach.members[i].why);
	return rc;
}
