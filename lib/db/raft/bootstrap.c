/* bootstrap.c - generates and verifies the initial WAL and Raft snapshot. */
#include "db/raft/bootstrap.h"

#include "db/raft/snapfile.h"
#include "db/raft/wal.h"
#include "util/files/file.h"
#include "util/formats/protobuf.h"

enum { CONF_CHANGE = 1, ADD_NODE = 0 };

uint64_t bootstrap_index(const struct initial_cluster *m)
{
	return m->n;
}

/* Return the Raft snapshot of the new cluster, without its data. */
static struct snapfile snapshot_of(const struct initial_cluster *m)
{
	struct snapfile s = { .index = bootstrap_index(m),
	                      .term = BOOTSTRAP_TERM, .n_voters = m->n };

	for (size_t i = 0; i < m->n; i++)
		s.voters[i] = m->list[i].id;
	return s;
}

/* ---- the WAL ---- */

/* Append the contents of `b` as a record, then clear `b`. */
static void append_record(struct wal_out *w, unsigned type, struct buf *b)
{
	if (b->failed)
		w->b->failed = true;
	else
		wal_put(w, type, b->data, b->len);
	buf_clear(b);
}

static void append_entries(struct wal_out *w, const struct initial_cluster *m,
                           struct buf *b)
{
	AUTO(buf_close) struct buf json = BUF_INIT(INITIAL_CLUSTER_JSON_MAX);
	AUTO(buf_close) struct buf change =
		BUF_INIT(2 * INITIAL_CLUSTER_JSON_MAX);

	for (size_t i = 0; i < m->n; i++) {
		buf_clear(&json);
		buf_clear(&change);
		initial_cluster_json(&m->list[i], &json);
		protobuf_put_u64(&change, 1, 0);
		protobuf_put_u64(&change, 2, ADD_NODE);
		protobuf_put_u64(&change, 3, m->list[i].id);
		protobuf_put_bytes(&change, 4, json.data, json.len);
		protobuf_put_u64(b, 1, CONF_CHANGE);
		protobuf_put_u64(b, 2, BOOTSTRAP_TERM);
		protobuf_put_u64(b, 3, i + 1);
		protobuf_put_bytes(b, 4, change.data, change.len);
		if (json.failed || change.failed)
			b->failed = true;
		append_record(w, WAL_ENTRY, b);
	}
}

static void append_all(struct wal_out *w, const struct initial_cluster *m,
                       const struct initial_cluster_one *self, struct buf *b)
{
	AUTO(buf_close) struct buf conf = BUF_INIT(BUF_MAX_LINE);
	const struct snapfile s = snapshot_of(m);

	protobuf_put_u64(b, 1, self->id);
	protobuf_put_u64(b, 2, m->cluster_id);
	append_record(w, WAL_METADATA, b);
	protobuf_put_u64(b, 1, 0);
	protobuf_put_u64(b, 2, 0);
	append_record(w, WAL_SNAPSHOT, b);
	append_entries(w, m, b);
	protobuf_put_u64(b, 1, BOOTSTRAP_TERM);
	protobuf_put_u64(b, 2, m->list[0].id);
	protobuf_put_u64(b, 3, bootstrap_index(m));
	append_record(w, WAL_STATE, b);
	snapfile_conf_state(&conf, s.voters, s.n_voters);
	protobuf_put_u64(b, 1, bootstrap_index(m));
	protobuf_put_u64(b, 2, BOOTSTRAP_TERM);
	protobuf_put_bytes(b, 3, conf.data, conf.len);
	if (conf.failed)
		b->failed = true;
	append_record(w, WAL_SNAPSHOT, b);
}

int bootstrap_wal(const struct initial_cluster *m,
                  const struct initial_cluster_one *self, struct buf *b,
                  struct err *e)
{
	AUTO(buf_close) struct buf record = BUF_INIT(BUF_MAX_TEXT);
	struct wal_out w;

	wal_begin(&w, b, 0);
	append_all(&w, m, self, &record);
	wal_end(&w);
	return buf_check(b, e);
}

/* ---- the snapshot ---- */

/* Write a node of etcd's v2 store, up to where its value starts. */
static void node(struct buf *b, const char *path, size_t index)
{
	buf_printf(b, "{\"Path\":\"%s\",\"CreatedIndex\":%zu,"
	           "\"ModifiedIndex\":%zu,"
	           "\"ExpireTime\":\"0001-01-01T00:00:00Z\",\"Value\":", path,
	           index, index);
}

/* The attributes are JSON within a JSON string. */
static void quoted(struct buf *b, const struct buf *text)
{
	buf_puts(b, "\"");
	for (size_t i = 0; i < text->len; i++) {
		if (text->data[i] == '"' || text->data[i] == '\\')
			buf_puts(b, "\\");
		buf_append(b, text->data + i, 1);
	}
	buf_puts(b, "\"");
}

static void store_member(const struct initial_cluster_one *m, size_t index,
                         struct buf *b)
{
	AUTO(buf_close) struct buf attributes =
		BUF_INIT(INITIAL_CLUSTER_JSON_MAX);
	char path[64];

	(void)snprintf(path, sizeof(path), "/0/members/%" PRIx64, m->id);
	buf_printf(b, "\"%" PRIx64 "\":", m->id);
	node(b, path, index);
	buf_puts(b, "\"\",\"Children\":{\"raftAttributes\":");
	(void)snprintf(path, sizeof(path), "/0/members/%" PRIx64
	               "/raftAttributes", m->id);
	node(b, path, index);
	initial_cluster_attributes_json(m, &attributes);
	quoted(b, &attributes);
	buf_puts(b, ",\"Children\":null}}}");
	if (attributes.failed)
		b->failed = true;
}

/* Write the minimal v2 store that servers up to 3.6 accept. */
static void store_json(const struct initial_cluster *m, struct buf *b)
{
	buf_puts(b, "{\"Root\":");
	node(b, "/", 0);
	buf_puts(b, "\"\",\"Children\":{\"0\":");
	node(b, "/0", 0);
	buf_puts(b, "\"\",\"Children\":{\"members\":");
	node(b, "/0/members", 1);
	buf_puts(b, "\"\",\"Children\":{");
	for (size_t i = 0; i < m->n; i++) {
		buf_puts(b, i > 0 ? "," : "");
		store_member(&m->list[i], i + 1, b);
	}
	buf_puts(b, "}}}},\"1\":");
	node(b, "/1", 0);
	buf_printf(b, "\"\",\"Children\":{}}}},\"CurrentIndex\":%zu,"
	           "\"CurrentVersion\":2}", m->n);
}

int bootstrap_snap(const struct initial_cluster *m, struct buf *b,
                   struct err *e)
{
	AUTO(buf_close) struct buf json = BUF_INIT(BOOTSTRAP_MAX / 2);
	struct snapfile s = snapshot_of(m);

	store_json(m, &json);
	s.data = (const unsigned char *)json.data;
	s.data_len = json.len;
	if (json.failed)
		b->failed = true;
	else
		snapfile_write(&s, b);
	return buf_check(b, e);
}

/* ---- verification ---- */

/* The file must contain exactly the records that bootstrap_wal() generates. */
static int verify_wal(const struct initial_cluster *m,
                      const struct initial_cluster_one *self, int fd,
                      struct err *e)
{
	AUTO(buf_close) struct buf want = BUF_INIT(BOOTSTRAP_MAX);
	AUTO(wal_in_close) struct wal_in w = WAL_IN_INIT;
	struct wal_record r;
	bool found = true;
	char head[4096];

	if (bootstrap_wal(m, self, &want, e) < 0)
		return -1;
	wal_in_open(&w, fd, 0);
	while (found)
		if (wal_in_next(&w, &r, &found, e) < 0)
			return -1;
	if (w.at != want.len)
		return err_set(e, ERR_CORRUPT, "the WAL reads back as %" PRIu64
		               " bytes, but %zu were written", w.at, want.len);
	for (size_t at = 0; at < want.len; at += sizeof(head)) {
		size_t n = want.len - at < sizeof(head) ? want.len - at
		                                        : sizeof(head);
		const ssize_t got = file_read_at(fd, head, n, at);

		if (got < 0)
			return err_sys(e, "cannot read the WAL");
		if ((size_t)got != n || memcmp(head, want.data + at, n) != 0)
			return err_set(e, ERR_CORRUPT,
			               "the WAL differs from what was written");
	}
	return 0;
}

static int verify_snap(const struct initial_cluster *m, int fd, struct err *e)
{
	AUTO_FREE char *data = malloc(BOOTSTRAP_MAX);
	struct snapfile s;
	ssize_t n;

	if (data == NULL)
		return err_nomem(e);
	n = file_read_at(fd, data, BOOTSTRAP_MAX, 0);
	if (n < 0)
		return err_sys(e, "cannot read the raft snapshot");
	if (snapfile_read(&s, data, (size_t)n, e) < 0)
		return -1;
	if (s.index != bootstrap_index(m) || s.term != BOOTSTRAP_TERM ||
	    s.n_voters != m->n)
		return err_set(e, ERR_CORRUPT, "the raft snapshot differs from "
		               "what was written");
	for (size_t i = 0; i < m->n; i++)
		if (s.voters[i] != m->list[i].id)
			return err_set(e, ERR_CORRUPT, "the raft snapshot "
			               "lists the wrong voters");
	return 0;
}

int bootstrap_verify(const struct initial_cluster *m,
                     const struct initial_cluster_one *self, int wal_fd,
                     int snap_fd, struct err *e)
{
	if (verify_wal(m, self, wal_fd, e) < 0)
		return -1;
	return verify_snap(m, snap_fd, e);
}
