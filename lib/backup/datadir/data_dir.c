/* data_dir.c - create an etcd data directory from a snapshot. */
#include "backup/datadir/data_dir.h"

#include "backup/datadir/data_dir_layout.h"
#include "backup/datadir/database_open.h"
#include "backup/datadir/database_rewrite.h"
#include "backup/datadir/etcd_compat.h"
#include "backup/datadir/revision_bump.h"
#include "db/bolt/tree.h"
#include "db/mvcc/buckets.h"
#include "db/mvcc/db_check.h"
#include "db/mvcc/membership_reset.h"
#include "db/mvcc/revision.h"
#include "db/raft/bootstrap.h"
#include "util/base/bytes.h"
#include "util/base/clock.h"
#include "util/base/crc32c.h"
#include "util/base/digest.h"
#include "util/base/shown.h"

struct builder {
	const struct data_dir_options *o;
	struct data_dir_report *r;
	struct initial_cluster members;
	const struct initial_cluster_one *self;
	struct database_extract in;
	struct data_dir_layout to;
	struct revision_bump bump;
	struct database_rewrite db;
	/* The members as the database stores them. */
	struct membership_reset_member stored[INITIAL_CLUSTER_MAX];
	struct buf json[INITIAL_CLUSTER_MAX];
};

/* ---- the plan ---- */

/* The cluster token of a restore that was given none.
 *
 * Members that are restored separately need the same token, and it must differ
 * from the old cluster's.  It is therefore derived from the snapshot's revision
 * and member IDs, and from the revision bump.  Only the bump distinguishes two
 * restores of one snapshot. */

static void set_token(struct builder *j, const unsigned char bytes[8])
{
	(void)snprintf(j->r->token, sizeof(j->r->token), "lifeboat-%016" PRIx64,
	               bytes_be64(bytes));
}

/* Derive the token from the snapshot's database `t`.
 *
 * Members may be restored by different releases, so the input of the digest
 * must never change.  The member IDs distinguish the snapshot of a restored
 * cluster from the one that it was restored from. */
static int derive_token(struct builder *j, struct tree *t, struct err *e)
{
	AUTO(mem_bucket_close) struct mem_bucket meta = MEM_BUCKET_INIT;
	AUTO(mem_bucket_close) struct mem_bucket members = MEM_BUCKET_INIT;
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	unsigned char sum[DIGEST_LEN];
	uint64_t revision;

	if (buckets_copy(t, "meta", &meta, e) < 0 ||
	    buckets_copy(t, "members", &members, e) < 0 ||
	    buckets_revision(t, &meta, &revision, e) < 0)
		return -1;
	buf_printf(&text, "%" PRIu64 " %" PRIu64 " %" PRIu64, revision,
	           j->bump.fixed, j->bump.time_s);
	for (size_t i = 0; i < members.n; i++) {
		buf_puts(&text, " ");
		buf_append(&text, members.items[i].key,
		           members.items[i].key_len);
	}
	if (buf_check(&text, e) < 0 ||
	    digest_of(text.data, text.len, sum, e) < 0)
		return -1;
	set_token(j, sum);
	return 0;
}

/* A random token suits a single member, which has no peers to agree with. It
 * is replaced later if derives_token() is true. */
static int choose_token(struct builder *j, struct err *e)
{
	unsigned char bytes[8];

	if (j->o->token == NULL) {
		if (digest_random(bytes, sizeof(bytes), e) < 0)
			return -1;
		set_token(j, bytes);
		return 0;
	}
	if (strlen(j->o->token) > DATA_DIR_TOKEN_MAX)
		return err_set(e, ERR_USAGE, "the cluster token is longer than "
		               "%d bytes", DATA_DIR_TOKEN_MAX);
	(void)strcpy(j->r->token, j->o->token);
	return 0;
}

static bool derives_token(const struct builder *j)
{
	return j->o->token == NULL && j->members.n > 1;
}

/* Compute the member IDs for the current token. */
static int read_members(struct builder *j, struct err *e)
{
	const struct data_dir_options *o = j->o;

	initial_cluster_close(&j->members);
	if (initial_cluster_parse(&j->members, o->initial_cluster, j->r->token,
	                          e) < 0 ||
	    initial_cluster_self(&j->members, o->name, o->peer_urls, &j->self,
	                         e) < 0)
		return -1;
	j->r->member_id = j->self->id;
	j->r->members = j->members.n;
	return 0;
}

static int plan(struct builder *j, struct err *e)
{
	const struct data_dir_options *o = j->o;

	if (o->safe_revision == NULL &&
	    (o->bump_revision > 0) != o->mark_compacted)
		return err_set(e, ERR_USAGE, "--bump-revision and "
		               "--mark-compacted must be used together");
	if (choose_token(j, e) < 0 || read_members(j, e) < 0)
		return -1;
	return revision_bump_parse(&j->bump, o->bump_revision, o->safe_revision,
	                           j->members.n, e);
}

/* ---- the database ---- */

static int store_members(void *arg, struct tree *t, struct err *e)
{
	struct builder *j = arg;

	if (derives_token(j) &&
	    (derive_token(j, t, e) < 0 || read_members(j, e) < 0))
		return -1;
	j->db.fork.token_crc = crc32c_update(0, j->r->token,
	                                     strlen(j->r->token));
	for (size_t i = 0; i < j->members.n; i++) {
		j->json[i] = (struct buf)BUF_INIT(INITIAL_CLUSTER_JSON_MAX);
		initial_cluster_json(&j->members.list[i], &j->json[i]);
		if (buf_check(&j->json[i], e) < 0)
			return -1;
		j->stored[i].id = j->members.list[i].id;
		j->stored[i].json = j->json[i].data;
	}
	return 0;
}

static int write_database(struct builder *j, struct err *e)
{
	int rc;

	j->db = (struct database_rewrite){
		.in = &j->in, .fd = j->to.db, .name = "db", .bump = j->bump,
		.compact = j->o->compact, .reset = MEMBERSHIP_RESET_INIT,
		.prepare = store_members, .arg = j, .fork = j->o->fork,
		.changes = {
			.members = j->stored, .n_members = j->members.n,
			.index = bootstrap_index(&j->members),
			.term = BOOTSTRAP_TERM,
			.clear_alarms = j->o->clear_alarms,
			.disable_auth = j->o->disable_auth,
		},
	};
	if (j->db.fork.cause[0] == '\0')
		STR_COPY(j->db.fork.cause, "data-dir");
	rc = database_rewrite_run(&j->db, e);
	j->r->size_bytes = j->db.size_bytes;
	for (size_t i = 0; i < j->db.changes.n_members; i++)
		buf_close(&j->json[i]);
	return rc;
}

/* ---- the Raft files ---- */

/* A digest of the data that a new member starts with.
 *
 * It covers what must be equal on all members: the revision, every live key
 * with its value, revisions and lease, the users and roles, and the alarms that
 * are kept.  It leaves out what differs between snapshots of one state: page
 * layout, Raft index, old revisions, and leases without keys.
 *
 * Members may be restored by different releases, so the input of the digest
 * must never change. */

static void add_number(struct digest *d, uint64_t n)
{
	unsigned char bytes[8];

	bytes_put_be64(bytes, n);
	digest_update(d, bytes, sizeof(bytes));
}

static int add_keys(struct digest *d, struct db_check *im, struct err *e)
{
	const struct db_check_summary *s = &im->sum;
	uint32_t hash = 0;

	/* Compute HashKV as if etcd had compacted at the newest revision, so
	 * that it covers only the live keys. Skip it if there are none, because
	 * it would then cover the whole history. */
	if (s->rows.served_keys > 0 &&
	    db_check_hash_kv(im, s->revision, (int64_t)s->revision, &hash, e) <
	            0)
		return -1;
	add_number(d, s->rows.served_keys);
	add_number(d, hash);
	return 0;
}

static int add_bucket(struct digest *d, struct tree *t, const char *name,
                      struct err *e)
{
	AUTO(mem_bucket_close) struct mem_bucket all = MEM_BUCKET_INIT;
	int rc = buckets_copy(t, name, &all, e);

	add_number(d, all.n);
	for (size_t i = 0; i < all.n; i++) {
		const struct mem_bucket_item *it = &all.items[i];

		add_number(d, it->key_len);
		digest_update(d, it->key, it->key_len);
		add_number(d, it->value_len);
		digest_update(d, it->value, it->value_len);
	}
	return rc;
}

static int bind_to_data(struct builder *j, struct err *e)
{
	AUTO(digest_clear) struct digest d = DIGEST_INIT;
	AUTO(tree_close) struct tree t = TREE_INIT;
	unsigned char sum[DIGEST_LEN];

	if (digest_init(&d, e) < 0 || tree_open(&t, j->to.db, e) < 0)
		return -1;
	add_number(&d, j->db.reset.revision);
	if (add_keys(&d, &j->in.image, e) < 0 ||
	    add_bucket(&d, &t, "auth", e) < 0 ||
	    add_bucket(&d, &t, "authUsers", e) < 0 ||
	    add_bucket(&d, &t, "authRoles", e) < 0 ||
	    add_bucket(&d, &t, "alarm", e) < 0 || digest_final(&d, sum, e) < 0)
		return -1;
	return initial_cluster_bind_to_data(&j->members, sum, sizeof(sum), e);
}

/* With several members, derive the cluster ID from the data too, so that
 * members restored from different data reject each other. A single member gets
 * the ID that etcd would compute. */
static int write_raft(struct builder *j, struct err *e)
{
	if (j->members.n > 1 && bind_to_data(j, e) < 0)
		return -1;
	j->r->cluster_id = j->members.cluster_id;
	return data_dir_layout_write_raft(&j->to, &j->members, j->self, e);
}

/* ---- the report ---- */

/* The hash must include the row that bumps the revision, as etcd's will. */
static int count_bump(struct builder *j, struct row_index *rows, struct err *e)
{
	const struct bucket_edit *p = &j->db.reset.patch;
	const struct row row = {
		.main = j->db.reset.revision, .blank = 1,
		.key = row_index_fingerprint(rows, "", 0),
		.len = (uint32_t)p->key_len,
		.crc = crc32c_update(0, p->key, p->key_len),
	};
	const struct row_index_run run = {
		.first = rows->n_rows, .count = 1,
	};

	if (row_index_add(rows, &row, e) < 0)
		return -1;
	return row_index_append_run(rows, &run, e);
}

static int fill_report(struct builder *j, struct err *e)
{
	struct data_dir_report *r = j->r;
	struct db_check *im = &j->in.image;
	const struct db_check_summary *s = &im->sum;

	r->old_revision = s->revision;
	r->revision = j->db.reset.revision;
	r->compact_revision = db_check_effective_compaction(s);
	r->keys = s->rows.served_keys;
	r->leases = s->leases;
	r->form = file_type_text(j->in.form);
	r->had_digest = j->in.has_digest;
	STR_COPY(r->storage_version, s->storage_version);
	STR_COPY(r->cluster_version, s->cluster_version);
	if (revision_bump_is_set(&j->bump)) {
		r->compact_revision = (int64_t)r->revision;
		if (count_bump(j, &im->rows, e) < 0)
			return -1;
	}
	return db_check_hash_kv(im, r->revision, r->compact_revision,
	                        &r->hash_kv, e);
}

static int check_versions(struct builder *j, struct err *e)
{
	const struct db_check_summary *s = &j->in.image.sum;
	char text[ETCD_COMPAT_TEXT] = "";

	if (etcd_compat_check(s->storage_version, s->cluster_version,
	                      j->o->server_version, text, e) < 0)
		return -1;
	if (text[0] != '\0')
		buf_printf(&j->r->warnings, "%s\n", text);
	database_rewrite_warnings(&j->db, &j->r->warnings);
	return 0;
}

/* etcd refuses writes when its database has reached the quota. */
static void warn_of_quota(struct builder *j)
{
	uint64_t size = j->r->size_bytes, gib = UINT64_C(1) << 30;

	if (size < j->o->quota_bytes)
		return;
	buf_printf(&j->r->warnings, "the database size is %s, and etcd rejects "
	           "writes at its quota of %s: start etcd with "
	           "--quota-backend-bytes=%" PRIu64 " or more%s\n",
	           SHOWN_BYTES(size), SHOWN_BYTES(j->o->quota_bytes),
	           (2 * size / gib + 1) * gib,
	           j->o->compact ? "" : "; --compact may make it smaller");
}

/* Restoring only one of three members causes a split brain, in which both
 * clusters accept writes. */
static void warn_of_members(struct builder *j)
{
	uint64_t old = j->in.image.sum.members, new = j->members.n;

	if (new < old)
		buf_printf(&j->r->warnings, "the snapshot's cluster had %"
		           PRIu64 " members, and the new one has %" PRIu64 ": "
		           "permanently stop all old members before you start "
		           "it, or you will have a split brain; if the old "
		           "cluster still has quorum, use 'lifeboat member "
		           "replace' instead\n", old, new);
}

/* Nothing on this host shows reliably whether the command has run before. */
static void warn_of_token(struct builder *j)
{
	if (derives_token(j) && !revision_bump_is_recent(&j->bump))
		buf_puts(&j->r->warnings, "each restore of this snapshot with "
		         "these options gets the same cluster ID, so a member "
		         "of an earlier one could join and undo this restore; "
		         "to prevent that, restore all members with the same "
		         "new --safe-revision time or "
		         "--initial-cluster-token\n");
}

/* ---- the whole restore ---- */

static int run_check(struct builder *j, struct err *e)
{
	const struct data_dir_options *o = j->o;
	AUTO(tree_close) struct tree t = TREE_INIT;
	AUTO(keyspace_close) struct keyspace v = KEYSPACE_INIT;

	if (o->check == NULL ||
	    (!o->check_always && !j->in.image.sum.has_encrypted))
		return 0;
	if (tree_open(&t, j->to.db, e) < 0 ||
	    keyspace_open(&v, &t, &(struct keyspace_options){}, e) < 0)
		return -1;
	return o->check(o->arg, &v, &j->r->warnings, e);
}

static int build(struct builder *j, struct err *e)
{
	const struct data_dir_options *o = j->o;

	j->in.identity = o->identity;
	j->in.target = o->target;
	j->in.target.out_highest = &j->bump.recorded;
	j->in.target.is_for_etcd = true;
	j->in.target.into = o->compact ? NULL : &j->to.db;
	j->in.notice = o->notice;
	j->in.checks_status_hash = o->status_hash != 0;
	j->in.status_hash = o->status_hash;
	j->to.has_owner = o->has_owner;
	j->to.uid = o->uid;
	j->to.gid = o->gid;
	if (plan(j, e) < 0 ||
	    data_dir_layout_open(&j->to, o->data_dir, o->wal_dir, e) < 0 ||
	    database_open_input(&j->in, &o->backup, o->skip_hash_check,
	                        j->to.data.dir, e) < 0)
		return -1;
	if (write_database(j, e) < 0 || check_versions(j, e) < 0 ||
	    write_raft(j, e) < 0 || fill_report(j, e) < 0 ||
	    run_check(j, e) < 0)
		return -1;
	warn_of_quota(j);
	warn_of_members(j);
	warn_of_token(j);
	if (fsync(j->to.db) < 0)
		return err_sys(e, "cannot sync the database");
	/* A network share may keep the check's temporary files visible while
	 * they are open. They must not end up in the data directory. */
	database_extract_close(&j->in);
	return data_dir_layout_publish(&j->to, e);
}

int data_dir_make(const struct data_dir_options *o, struct data_dir_report *r,
                  struct err *e)
{
	const int64_t start = clock_monotonic_ms();
	int rc = 0;

	for (bool again = true; again; ) {
		struct builder j = {
			.o = o, .r = r, .members = INITIAL_CLUSTER_INIT,
			.in = DATABASE_EXTRACT_INIT, .to = DATA_DIR_LAYOUT_INIT,
		};

		rc = build(&j, e);
		r->time_ms = (uint64_t)(clock_monotonic_ms() - start);
		again = rc < 0 && database_extract_reject(&j.in, &o->backup, e);
		if (again)
			buf_clear(&r->warnings);
		membership_reset_close(&j.db.reset);
		database_extract_close(&j.in);
		data_dir_layout_close(&j.to);
		initial_cluster_close(&j.members);
	}
	return rc;
}

void data_dir_report_close(struct data_dir_report *r)
{
	buf_close(&r->warnings);
}
