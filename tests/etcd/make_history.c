/* make_history.c - write what three daemons leave in a bucket, without etcd.
 *
 * Usage: make_history DIRECTORY RECIPIENT SNAPSHOTS HOURS [SIGNING-KEY-FILE]
 *
 * Each node has SNAPSHOTS snapshots, 12 hours apart, and a change log for the
 * last HOURS hours, with one change per second. The newest snapshot is 11 hours
 * old, or as old as a shorter log. The last hour is stored as segments of 10
 * seconds. The namespace "shop" was deleted 20 minutes before the end. Prints
 * the last revision.  The path of the signing key must be absolute. */
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "backup/archive/archive_out.h"
#include "backup/archive/manifest_print.h"
#include "backup/archive/name.h"
#include "backup/changelog/changelog_writer.h"
#include "backup/datadir/database_rewrite.h"
#include "backup/store/segments.h"
#include "db/bolt/bulk_load.h"
#include "util/age/age_signer.h"
#include "util/base/clock.h"
#include "util/files/file.h"
#include "util/files/tempfile.h"
#include "util/formats/protobuf.h"

enum {
	NODES = 3, CLUSTER = 0x1234, HOUR = 3600, SEGMENT = 10,
	/* Revision 2 creates the namespace, and the next ones its ConfigMaps
	 * and those of another namespace. All others renew one Lease. */
	SHOP = 50, OBJECTS = 4000, LEASE = OBJECTS + 2,
	LAST = 100000000, DELETION = LAST - 1200,
};

static struct err e = ERR_INIT;
static const char *recipient, *signing_key_file;
static struct age_signer signer;
static time_t end;

static void must(int rc)
{
	if (rc >= 0)
		return;
	(void)fprintf(stderr, "make_history: %s\n", e.kind != ERR_NONE
	              ? ERR_TEXT(&e) : "a system call failed");
	exit(1);
}

/* Syncing each section would take minutes. */
int fdatasync(int)
{
	return 0;
}

static int64_t time_ms_of(uint64_t revision)
{
	return (end - (int64_t)(LAST - revision)) * 1000;
}

/* Fill `out` with the row that etcd stores for a revision. */
static struct revision make_row(uint64_t revision, struct buf *out)
{
	const bool deletes = revision >= DELETION &&
	                     revision < DELETION + SHOP;
	const uint64_t id = deletes ? revision - DELETION + 2 : revision;
	char key[80] = "/registry/leases/kube-system/leader", value[300];
	char noise[DIGEST_HEX + 1];
	const char *kind = "Lease";

	if (id == 2) {
		kind = "Namespace";
		(void)snprintf(key, sizeof(key), "/registry/namespaces/shop");
	} else if (id < LEASE) {
		kind = "ConfigMap";
		(void)snprintf(key, sizeof(key), "/registry/configmaps/%s/c%d",
		               id < SHOP + 2 ? "shop" : "blog", (int)id);
	}
	must(digest_of_hex(&revision, sizeof(revision), noise, &e));
	(void)snprintf(value, sizeof(value), "{\"apiVersion\":\"v1\",\"kind\":"
	               "\"%s\",\"metadata\":{\"name\":\"%s\",\"annotations\":"
	               "{\"a\":\"%s\"}}}", kind, strrchr(key, '/') + 1, noise);
	buf_clear(out);
	protobuf_put_bytes(out, 1, key, strlen(key));
	if (!deletes) {
		protobuf_put_u64(out, 2, id < LEASE ? id : LEASE);
		protobuf_put_u64(out, 3, revision);
		protobuf_put_u64(out, 4, id < LEASE ? 1 : id - LEASE + 1);
		protobuf_put_bytes(out, 5, value, strlen(value));
	}
	return (struct revision){ .main = revision, .tombstone = deletes };
}

/* ---- snapshots ---- */

static void put_buckets(struct bulk_load *d, uint64_t revision)
{
	static const char *const marks[] = {
		"finishedCompactRev", "scheduledCompactRev",
	};
	/* The loader borrows the keys and values. */
	static unsigned char keys[LEASE + 1][REVISION_TOMBSTONE_BYTES];
	static struct buf rows[LEASE + 1];
	size_t len = 0;

	must(bulk_load_bucket(d, "key", 3, 0, &e));
	for (uint64_t i = 2; i <= LEASE; i++) {
		struct buf *row = &rows[i];
		struct revision r;

		row->max = BUF_MAX_LINE;
		r = make_row(i < LEASE ? i : revision, row);
		len = revision_format(&r, keys[i]);
		must(bulk_load_put(d, keys[i], len, row->data, row->len, &e));
	}
	must(bulk_load_bucket_end(d, &e));
	must(bulk_load_bucket(d, "lease", 5, 0, &e));
	must(bulk_load_bucket_end(d, &e));
	must(bulk_load_bucket(d, "meta", 4, 0, &e));
	must(bulk_load_put(d, "consistent_index", 16, keys[LEASE], 8, &e));
	for (size_t i = 0; i < 2; i++)
		must(bulk_load_put(d, marks[i], strlen(marks[i]), keys[LEASE],
		                   len, &e));
	must(bulk_load_bucket_end(d, &e));
}

static void make_database(uint64_t revision, struct buf *image)
{
	struct outfile out = OUTFILE_INIT;
	struct bulk_load d = BULK_LOAD_INIT;
	struct tempfile t;
	struct meta m;

	must(tempfile_open(&t, NULL, &e));
	must(outfile_open(&out, t.fd, 0, "database", &e));
	must(bulk_load_open(&d, &out, 4096, 100, 2, &e));
	put_buckets(&d, revision);
	must(bulk_load_finish(&d, 1, 0, &m, &e));
	must(database_rewrite_add_digest(&out, &e));
	buf_clear(image);
	must(tempfile_read(&t, 0, buf_reserve(image, out.size), out.size, &e));
	image->len = out.size;
	bulk_load_close(&d);
	outfile_close(&out);
	tempfile_close(&t);
}

static void make_manifest(const struct changelog_writer_options *node,
                          const char *name, uint64_t revision,
                          const struct buf *image, struct buf *out)
{
	struct manifest m = MANIFEST_INIT;
	unsigned char sum[DIGEST_LEN];
	char when[CLOCK_TEXT], key[AGE_KEY_TEXT];

	clock_format_utc(time_ms_of(revision) * CLOCK_MS, when);
	manifest_set(&m, &m.name, name);
	manifest_set(&m, &m.node, node->node);
	manifest_set(&m, &m.started, when);
	if (signing_key_file != NULL)
		manifest_set(&m, &m.signer,
		             age_signer_format(signer.public, key));
	m.cluster_id = CLUSTER;
	m.timeline = node->timeline;
	m.revision = revision;
	m.raft_index = revision;
	m.live_keys = OBJECTS + 1;
	m.image_size = image->len - DIGEST_LEN;
	m.verdict = VERDICT_VERIFIED;
	must(digest_of(image->data, image->len, sum, &e));
	manifest_add_part(&m, "db", image->len, sum);
	must(manifest_print(&m, out, &e));
	manifest_clear(&m);
}

static void write_snapshot(const struct changelog_writer_options *node,
                           uint64_t revision, const struct buf *image)
{
	char name[NAME_MAX_LEN + 1], file[STORE_NAME_MAX + 1];
	struct buf manifest = BUF_INIT(BUF_MAX_TEXT);
	struct atomic_file f = ATOMIC_FILE_INIT;
	struct age_keys to = {
		.signer = signing_key_file != NULL ? &signer : NULL,
	};
	struct snapshot_writer *w = NULL;

	name_make(name, time_ms_of(revision) / 1000, node->node, revision);
	(void)snprintf(file, sizeof(file), "%s.tar.zst.age", name);
	make_manifest(node, name, revision, image, &manifest);
	must(age_key_add_all(&to, recipient, &e));
	must(atomic_file_open(&f, ".", file, 0600, &e));
	must(archive_out_new(&w, &f, 1, 0, &e));
	must(snapshot_writer_encrypt(w, &to, &e));
	must(snapshot_writer_whole(w, TAR_ENTRY_DATABASE, end, image->data,
	                           image->len, &e));
	must(snapshot_writer_finish(w, manifest.data, manifest.len, &e));
	must(atomic_file_publish(&f, &e));
	snapshot_writer_free(w);
	atomic_file_close(&f);
	age_key_clear(&to);
	buf_close(&manifest);
}

/* ---- change logs ---- */

/* Replace a file with segments that end at these offsets. */
static void split(const char *name, const uint64_t ends[HOUR / SEGMENT])
{
	struct buf all = BUF_INIT(BUF_MAX_RPC);
	char path[SEGMENTS_PATH];

	must(file_read(name, &all, &e));
	(void)snprintf(path, sizeof(path), SEGMENTS_DIR "/%s", name);
	must(mkdir(path, 0700));
	for (uint64_t i = 0, at = 0; i < HOUR / SEGMENT; at = ends[i++]) {
		int fd;

		segments_path(name, at, path);
		fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
		must(file_write_at(fd, all.data + at, ends[i] - at, 0));
		must(close(fd));
	}
	must(unlink(name));
	buf_close(&all);
}

static void write_hour(struct changelog_writer_options *node, uint64_t after)
{
	struct buf row = BUF_INIT(BUF_MAX_LINE);
	struct changelog_writer *c = NULL;
	uint64_t ends[HOUR / SEGMENT];

	must(changelog_writer_new(&c, node, after, time_ms_of(after), &e));
	for (uint64_t i = 1; i <= HOUR; i++) {
		const struct revision r = make_row(after + i, &row);
		const int64_t ms = time_ms_of(r.main);

		must(changelog_writer_row(c, &r, row.data, row.len, ms, &e));
		if (i % SEGMENT != 0)
			continue;
		must(changelog_writer_section(c, ms, &e));
		ends[i / SEGMENT - 1] = changelog_writer_size(c);
	}
	if (changelog_writer_revision(c, &node->after_crc) == LAST)
		split(changelog_writer_name(c), ends);
	changelog_writer_free(c);
	buf_close(&row);
}

static void write_node(uint32_t number, uint64_t snapshots, uint64_t hours)
{
	const uint64_t newest = LAST - (hours < 11 ? hours : 11) * HOUR;
	const char name[] = { 'm', (char)('0' + number), '\0' };
	struct changelog_writer_options node = {
		.dir = open(".", O_RDONLY | O_DIRECTORY | O_CLOEXEC),
		.node = name, .cluster_id = CLUSTER, .chain = number,
		.timeline = { number, 1 }, .recipients = recipient,
		.signing_key_file = signing_key_file,
	};
	struct buf image = BUF_INIT(BUF_MAX_RPC);

	for (uint64_t i = 0; i < snapshots; i++) {
		make_database(newest - i * 12 * HOUR, &image);
		write_snapshot(&node, newest - i * 12 * HOUR, &image);
	}
	for (uint64_t i = hours; i > 0; i--)
		write_hour(&node, LAST - i * HOUR);
	buf_close(&image);
	must(close(node.dir));
}

int main(int argc, char **argv)
{
	if (argc != 5 && argc != 6) {
		(void)fprintf(stderr, "usage: make_history DIRECTORY RECIPIENT "
		              "SNAPSHOTS HOURS [SIGNING-KEY-FILE]\n");
		return 2;
	}
	recipient = argv[2];
	signing_key_file = argv[5];
	if (signing_key_file != NULL)
		must(age_signer_read(&signer, signing_key_file, &e));
	end = time(NULL);
	must(chdir(argv[1]));
	must(mkdir(SEGMENTS_DIR, 0700));
	for (uint32_t i = 1; i <= NODES; i++)
		write_node(i, strtoull(argv[3], NULL, 10),
		           strtoull(argv[4], NULL, 10));
	(void)printf("%d\n", LAST);
	return 0;
}
