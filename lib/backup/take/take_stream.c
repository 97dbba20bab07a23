/* take_stream.c - download, check and write the database in one pass. */

#include "backup/take/take_run.h"
#include "db/mvcc/record.h"
#include "db/objects/object.h"
#include "util/base/crc32c.h"

/* Identify the Kubernetes cluster from rows that arrive in any order.
 *
 * The namespace kube-system cannot be deleted, and its UID is random. Unlike
 * etcd's cluster ID, the UID survives a restore, and changes when the cluster
 * is created again at the same addresses. It stays unknown without Kubernetes,
 * with another key prefix than /registry, or if namespaces are encrypted. */
static void note_kube_uid(void *arg, const struct record *r)
{
	static const char key[] = "/registry/namespaces/kube-system";
	struct take_run *t = arg;
	struct object_meta meta;
	struct object o;

	if (r->key_len != strlen(key) || memcmp(r->key, key, r->key_len) != 0 ||
	    r->mod_revision <= t->uid_revision || r->value_len == 0)
		return;
	object_read(&o, r->value, r->value_len);
	object_meta(&o, &meta);
	t->uid_revision = r->mod_revision;
	t->m->kube_uid_crc = crc32c_update(0, meta.uid, strlen(meta.uid));
}

static int on_size(void *arg, uint64_t image_bytes, struct err *e)
{
	struct take_run *t = arg;
	const struct tar_entry part = {
		.role = TAR_ENTRY_DATABASE, .size = image_bytes + DIGEST_LEN,
		.mode = 0600, .mtime = t->started,
	};

	if (db_check_open(&t->image, image_bytes, true, t->o->dir, e) < 0)
		return -1;
	t->image.on_row = note_kube_uid;
	t->image.on_row_arg = t;
	return snapshot_writer_begin(t->sink, &part, e);
}

static int on_data(void *arg, const void *data, size_t len, struct err *e)
{
	struct take_run *t = arg;

	digest_update(&t->digest, data, len);
	if (db_check_feed(&t->image, data, len, e) < 0 ||
	    snapshot_writer_write(t->sink, data, len, e) < 0 ||
	    take_space_recheck(t, e) < 0)
		return -1;
	t->received += len;
	if (t->o->progress != NULL)
		t->o->progress(t->o->arg, t->received,
		               t->image.scan.image_size);
	return 0;
}

static int check_digest(struct take_run *t,
                        const struct etcd_maintenance_snapshot *got,
                        struct err *e)
{
	unsigned char actual[DIGEST_LEN];
	char a[DIGEST_HEX + 1], b[DIGEST_HEX + 1];

	if (digest_so_far(&t->digest, actual, e) < 0)
		return -1;
	if (memcmp(actual, got->digest, DIGEST_LEN) == 0)
		return 0;
	digest_hex(got->digest, DIGEST_LEN, a);
	digest_hex(actual, DIGEST_LEN, b);
	return err_set(e, ERR_CORRUPT, "%s: the database does not match the "
	               "SHA-256 sent by the server (expected %s, got %s)",
	               etcd_client_url(t->client, t->endpoint), a, b);
}

static int finish_part(struct take_run *t,
                       const struct etcd_maintenance_snapshot *got,
                       struct err *e)
{
	unsigned char sha256[DIGEST_LEN];

	digest_update(&t->digest, got->digest, DIGEST_LEN);
	if (snapshot_writer_write(t->sink, got->digest, DIGEST_LEN, e) < 0 ||
	    snapshot_writer_end(t->sink, e) < 0 ||
	    digest_final(&t->digest, sha256, e) < 0)
		return -1;
	manifest_add_part(t->m, TAR_ENTRY_NAME_DATABASE, got->size + DIGEST_LEN,
	                  sha256);
	return 0;
}

static int check_image(struct take_run *t, struct err *e)
{
	const struct take_options *o = t->o;

	if (db_check_finish(&t->image, e) < 0 ||
	    check_errors_check(&t->image.findings, e) < 0) {
		(void)err_wrap(e, "the database of %s%s",
		               etcd_client_url(t->client, t->endpoint),
		               e->kind == ERR_CORRUPT ? " is damaged" : "");
		if (e->kind == ERR_CORRUPT)
			(void)err_hint(e, "use --endpoints to take a snapshot "
			               "of another member; the earlier "
			               "snapshots are unchanged");
		return -1;
	}
	if (t->image.sum.revision >= o->previous.revision ||
	    o->allow_lower_revision || o->new_cluster || t->new_history)
		return 0;
	return err_set(e, ERR_REFUSED,
	               "the snapshot is at revision %" PRIu64 ", below "
	               "revision %" PRIu64 " of the newest existing snapshot",
	               t->image.sum.revision, o->previous.revision);
}

int take_stream(struct take_run *t, struct err *e)
{
	const struct snapshot_stream_sink sink = {
		.size = on_size, .data = on_data, .arg = t,
	};
	struct etcd_maintenance_snapshot got;

	if (digest_init(&t->digest, e) < 0 ||
	    etcd_maintenance_snapshot(t->client, t->endpoint, &sink, &got,
	                              e) < 0 ||
	    check_digest(t, &got, e) < 0 || finish_part(t, &got, e) < 0)
		return -1;
	return check_image(t, e);
}
