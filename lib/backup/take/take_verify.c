/* take_verify.c - run the consistency check and fill in the manifest. */

#include "backup/take/take_run.h"
#include "db/etcd/etcd_compaction.h"
#include "db/raft/raft_log.h"
#include "util/base/commit.h"
#include "util/formats/json.h"

static const struct etcd_cluster_member *find_source(const struct take_run *t)
{
	for (size_t i = 0; i < t->members.count; i++)
		if (t->members.members[i].id == t->status.member_id)
			return &t->members.members[i];
	return NULL;
}

static int copy_urls(struct etcd_cluster_member *m, const struct json *member,
                     struct err *e)
{
	const struct json *urls = json_find(member, "clientURLs");
	size_t n = json_count(urls);

	m->client_urls = calloc(n + 1, sizeof(*m->client_urls));
	if (m->client_urls == NULL)
		return err_nomem(e);
	for (size_t i = 0; i < n; i++) {
		m->client_urls[i] = strdup(json_text_at(json_item(urls, i),
		                                        ""));
		if (m->client_urls[i] == NULL)
			return err_nomem(e);
	}
	return 0;
}

/* Parse {"<id>": {"name": ..., "clientURLs": [...]}, ...}. "isLearner" is
 * ignored, because some etcd releases do not update it after a promotion. */
static int copy_members(struct etcd_cluster *out, const struct json *list,
                        struct err *e)
{
	const struct json *member;
	const char *id;
	void *it = NULL;

	out->members = calloc(json_count(list) + 1, sizeof(*out->members));
	if (out->members == NULL)
		return err_nomem(e);
	while ((id = json_each(list, &it, &member)) != NULL) {
		struct etcd_cluster_member *m = &out->members[out->count++];

		m->id = strtoull(id, NULL, 16);
		m->name = strdup(json_text_at(member, "name"));
		if (m->name == NULL)
			return err_nomem(e);
		if (copy_urls(m, member, e) < 0)
			return -1;
	}
	return 0;
}

/* If a proxy hides the members, read the member list from the snapshot. In some
 * 3.5 releases, that list has no client URLs. */
static int find_members(struct take_run *t, struct err *e)
{
	AUTO(etcd_cluster_clear) struct etcd_cluster list = ETCD_CLUSTER_INIT;
	struct buf *text = &t->image.members;
	struct err why = ERR_INIT;
	AUTO_JSON struct json *j = NULL;

	if (find_source(t) != NULL)
		return 0;
	t->behind_proxy = true;
	if (text->len == 0)
		return 0;
	buf_puts(text, "}");
	/* Keep the old list unless the new one is complete. */
	if (buf_check(text, &why) == 0 &&
	    json_parse(&j, text->data, text->len, BUF_MAX_TEXT, &why) == 0 &&
	    json_count(j) == t->image.sum.members &&
	    copy_members(&list, j, &why) == 0) {
		list.cluster_id = t->members.cluster_id;
		etcd_cluster_clear(&t->members);
		t->members = list;
		list = (struct etcd_cluster)ETCD_CLUSTER_INIT;
	} else if (why.kind == ERR_SYS) {
		return err_copy(e, &why);
	}
	return 0;
}

/* Copy the database summary and the member's status to the manifest. */
static void describe(struct take_run *t)
{
	static const char *const passed[] = {
		"stream", "sha256", "pages", "buckets", "records",
	};
	const struct etcd_cluster_member *source = find_source(t);
	struct manifest *m = t->m;
	char host[256] = "";

	(void)gethostname(host, sizeof(host) - 1);
	manifest_set(m, &m->host, host);
	manifest_set(m, &m->node, t->o->node);
	manifest_set(m, &m->lifeboat, commit_version());
	m->trigger = t->o->trigger;
	m->is_extra = t->o->is_extra;
	m->cluster_id = t->status.cluster_id;
	m->member_id = t->balanced ? 0 : t->status.member_id;
	manifest_set(m, &m->member_name,
	             source != NULL && !t->balanced ? source->name : NULL);
	manifest_set(m, &m->server_version, t->status.version);
	manifest_set_database(m, &t->image);
	/* A database of etcd 3.4 has no term, or the one that a restore wrote.
	 */
	if (m->raft_term <= RAFT_LOG_INITIAL_TERM)
		m->raft_term = t->status.raft_term;
	/* A snapshot that fails one of these is never published. */
	for (size_t i = 0; i < COUNT(passed); i++)
		manifest_add_check(m, passed[i], MANIFEST_OK, NULL);
}

static void add_hash_check(struct manifest *m, enum verdict verdict,
                           bool used_peers)
{
	const char *note = used_peers ? "members that serve clients only on "
	                   "loopback were compared at their peer URLs" : NULL;

	if (verdict == VERDICT_VERIFIED)
		manifest_add_check(m, "hash_kv", MANIFEST_OK,
		                   consistency_count(m, MANIFEST_DIFFERENT) == 0
		                   ? note : "confirmed by a quorum only");
	else if (verdict == VERDICT_DIVERGED)
		manifest_add_check(m, "hash_kv", MANIFEST_FAILED, NULL);
	else
		manifest_add_check(m, "hash_kv", MANIFEST_SKIPPED,
		                   "not every voting member could be compared");
}

static void add_results(struct take_run *t, const struct take_hashkv *p,
                        enum verdict verdict)
{
	for (size_t i = 0; i < p->reach.count; i++) {
		const struct etcd_discovery_member *who = &p->reach.members[i];
		const struct consistency_member *a = &p->answer[i];
		const struct manifest_member m = {
			.id = who->is->id, .name = who->is->name,
			.endpoint = who->endpoint[0] == '\0' ? NULL
			            : (char *)(uintptr_t)who->endpoint,
			.reason = a->why[0] == '\0' ? NULL
			          : (char *)(uintptr_t)a->why,
			.result = a->result, .hash = a->hash,
			.compact_revision = a->compact_revision,
		};

		manifest_add_member(t->m, &m);
	}
	t->m->verdict = verdict;
	if (manifest_is_deferred(t->m) &&
	    !etcd_compaction_is_cached(t->status.version))
		manifest_warn(t->m, "not compared: the other members are too "
		              "large to hash without blocking clients; use "
		              "'lifeboat snapshot save --full-compare'");
	add_hash_check(t->m, verdict, p->used_peers);
}

bool take_verify_is_outvoted(const struct take_run *t)
{
	const struct manifest *m = t->m;

	if (t->balanced ||
	    !consistency_is_quorum(consistency_count(m, MANIFEST_DIFFERENT),
	                           m->member_count))
		return false;
	for (size_t k = 0; k < etcd_client_count(t->client); k++)
		if (t->member_at[k] != 0 &&
		    t->member_at[k] != t->status.member_id)
			return true;
	return false;
}

int take_verify(struct take_run *t, struct err *e)
{
	const struct db_check_summary *s = &t->image.sum;
	AUTO_FREE struct take_hashkv *p = calloc(1, sizeof(*p));
	enum verdict verdict = VERDICT_UNPROVEN;

	if (p == NULL)
		return err_nomem(e);
	t->m->hash_revision = s->revision;
	t->m->hash_compact_revision = db_check_effective_compaction(s);
	if (db_check_hash_kv(&t->image, s->revision,
	                     t->m->hash_compact_revision, &t->m->hash, e) < 0 ||
	    find_members(t, e) < 0 || take_hashkv(t, p, e) < 0 ||
	    consistency_compare(&t->image, s->revision, p->answer,
	                        p->reach.count, &verdict, e) < 0)
		return -1;
	add_results(t, p, verdict);
	describe(t);
	return 0;
}
