/* churn.c - write the encrypted backups of a busy cluster, without etcd.
 *
 * Usage: churn DIRECTORY RECIPIENT CHANGES
 *
 * The cluster has 500 nodes, and CHANGES changes in 12 hours: 55% to leases,
 * 25% to events, 17% to Pods and 3% to nodes.  Events and Pods come and go, so
 * the database keeps its size.  The log then continues to the point with the
 * longest replay: the next extra snapshot is due, and is about to be verified.
 * Only the last extra snapshots are written.  The ConfigMap shop/c1 is deleted
 * just before the end.
 *
 * Prints the last revision, the number of keys, the logged changes to Pods in
 * team7, the number of extra snapshots, and the bytes to replay. */
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "backup/archive/archive_out.h"
#include "backup/archive/manifest_print.h"
#include "backup/archive/name.h"
#include "backup/changelog/changelog_writer.h"
#include "backup/datadir/database_rewrite.h"
#include "backup/schedule/extra_snapshot.h"
#include "db/bolt/bulk_load.h"
#include "db/mvcc/fingerprint.h"
#include "db/mvcc/record.h"
#include "db/mvcc/spill_arena.h"
#include "util/base/clock.h"
#include "util/cli/cli_value.h"

enum {
	FULL = 4000000, NODES = 500, TEAMS = 100,
	SHOP = 23,                      /* revisions below this fill "shop" */
	RING = 1 << 19, IDS = 1 << 16,  /* more than any other object lives */
	HOUR_MS = 3600000, SECTION_MS = 500,
	SAVE_MS = 5000, VERIFY_MS = 600000,     /* two compactions */
};
enum kind { LEASE, EVENT, POD, NODE, NAMESPACE, CONFIGMAP, KINDS };

static struct {
	const char *name, *directory, *prefix;
	unsigned fields;
} const kinds[KINDS] = {
	{ "Lease", "leases", "node-", 4 }, { "Event", "events", "e", 9 },
	{ "Pod", "pods", "p", 90 }, { "Node", "minions", "node-", 160 },
	{ "Namespace", "namespaces", "shop", 1 },
	{ "ConfigMap", "configmaps", "c", 1 },
};

struct change {
	enum kind kind;
	uint64_t id, created, version;  /* version 0: deleted */
	uint64_t replaced;              /* the key's next revision, or 0 */
};

static struct err e = ERR_INIT;
static struct change ring[SHOP + RING];
static uint64_t live[KINDS][IDS];       /* the revision of each object */
static uint64_t revision = 1, keys, size;       /* `size` is up to FULL */
static int64_t start_ms, now_ms;
static struct buf bodies[KINDS], value = BUF_INIT(BUF_MAX_TEXT);
static struct buf row = BUF_INIT(BUF_MAX_TEXT);
static struct changelog_writer_options node = {
	.node = "m1", .cluster_id = 0x1234, .chain = 1, .timeline = { 1, 1 },
};

static void must(int rc)
{
	if (rc >= 0)
		return;
	(void)fprintf(stderr, "churn: %s\n", e.kind != ERR_NONE
	              ? ERR_TEXT(&e) : "a system call failed");
	exit(1);
}

/* Syncing each section would take minutes. */
int fdatasync(int)
{
	return 0;
}

/* ---- the cluster ---- */

static uint64_t noise(uint64_t n)
{
	return fingerprint_of(0, &n, sizeof(n));
}

static struct change *change_at(uint64_t r)
{
	return &ring[r < SHOP ? r : SHOP + r % RING];
}

static void apply(enum kind kind, uint64_t id, bool deletes)
{
	uint64_t *last = &live[kind][id % IDS];
	struct change c = { kind, id, revision + 1, 1, 0 };

	if (deletes && *last == 0)
		return;
	revision++;
	keys += *last == 0;
	keys -= deletes;
	if (*last != 0) {
		change_at(*last)->replaced = revision;
		c.created = change_at(*last)->created;
		c.version = deletes ? 0 : change_at(*last)->version + 1;
	}
	*change_at(revision) = c;
	*last = deletes ? 0 : revision;
}

static void change_something(void)
{
	static uint64_t all, counts[KINDS];
	const uint64_t share = all++ * 37 % 100;
	const enum kind kind = (share >= 55) + (share >= 80) + (share >= 97);
	const uint64_t k = counts[kind]++;

	if (kind == EVENT)
		apply(kind, k / 2 + (1 - k % 2) * (size / 200), k % 2 == 1);
	else if (kind == POD)
		apply(kind, k / 6 + (5 - k % 6) * (size / 2000), k % 6 == 5);
	else
		apply(kind, k % NODES, false);
}

static void create_cluster(void)
{
	for (unsigned k = 0; k < KINDS; k++) {
		bodies[k].max = BUF_MAX_TEXT;
		for (unsigned i = 0; i < kinds[k].fields; i++)
			buf_printf(&bodies[k], "%s\"f:field%u\":\"%012" PRIx64
			           " manager kubelet operation Update\"",
			           i > 0 ? "," : "", i, noise(i) >> 16);
	}
	apply(NAMESPACE, 0, false);
	while (revision + 1 < SHOP)
		apply(CONFIGMAP, revision - 1, false);
	while (revision < RING + SHOP)
		change_something();
}

/* Fill `row` with what etcd stores for a revision. */
static struct revision make_row(uint64_t r)
{
	const struct change *c = change_at(r);
	char name[40], space[20] = "", key[100], text[300];
	struct record out = { .key = (const unsigned char *)key };

	(void)snprintf(name, sizeof(name), "%s%.*" PRIu64,
	               kinds[c->kind].prefix, c->kind != NAMESPACE, c->id);
	if (c->kind == EVENT || c->kind == POD)
		(void)sprintf(space, "team%u", (unsigned)(c->id % TEAMS));
	else if (c->kind == LEASE || c->kind == CONFIGMAP)
		STR_COPY(space, c->kind == LEASE ? "kube-node-lease" : "shop");
	out.key_len = (size_t)snprintf(key, sizeof(key), "/registry/%s/%s%s%s",
	                               kinds[c->kind].directory, space,
	                               space[0] != '\0' ? "/" : "", name);
	buf_clear(&value);
	(void)sprintf(text, "{\"kind\":\"%s\",\"apiVersion\":\"v1\","
	              "\"metadata\":{\"name\":\"%s\",\"namespace\":\"%s\","
	              "\"uid\":\"%016" PRIx64 "%016" PRIx64 "\"},\"spec\":{",
	              kinds[c->kind].name, name, space, noise(~c->created),
	              noise(c->created << 32));
	buf_puts(&value, text);
	buf_append(&value, bodies[c->kind].data, bodies[c->kind].len);
	(void)sprintf(text, "},\"status\":{\"at\":\"%012" PRIx64 "\"}}",
	              noise(r) >> 16);
	buf_puts(&value, text);
	if (c->version != 0) {
		out.value = (const unsigned char *)value.data;
		out.value_len = value.len;
		out.create_revision = (int64_t)c->created;
		out.mod_revision = (int64_t)r;
		out.version = (int64_t)c->version;
	}
	buf_clear(&row);
	record_format(&out, &row);
	return (struct revision){ .main = r, .tombstone = c->version == 0 };
}

/* ---- snapshots ---- */

/* The loader borrows the keys and values. */
static struct spill_arena copies;

static void put(struct bulk_load *d, const void *key, size_t key_len,
                const void *data, size_t len)
{
	const unsigned char *k, *v;

	must(spill_arena_copy(&copies, key, key_len, &k, &e));
	must(spill_arena_copy(&copies, data, len, &v, &e));
	must(bulk_load_put(d, k, key_len, v, len, &e));
}

static void put_buckets(struct bulk_load *d)
{
	const struct revision compacted = { .main = revision - size / 40 };
	unsigned char key[REVISION_TOMBSTONE_BYTES];

	must(bulk_load_bucket(d, "key", 3, 0, &e));
	for (uint64_t r = 2; r <= revision;
	     r = r + 1 == SHOP ? revision - RING + 1 : r + 1) {
		const struct change *c = change_at(r);
		const uint64_t end = c->version == 0 ? r : c->replaced;
		struct revision at;

		if (end != 0 && end <= compacted.main)
			continue;
		at = make_row(r);
		put(d, key, revision_format(&at, key), row.data, row.len);
	}
	must(bulk_load_bucket_end(d, &e));
	must(bulk_load_bucket(d, "lease", 5, 0, &e));
	must(bulk_load_bucket_end(d, &e));
	must(bulk_load_bucket(d, "meta", 4, 0, &e));
	put(d, "consistent_index", 16, key, 8);
	put(d, "finishedCompactRev", 18, key, revision_format(&compacted, key));
	put(d, "scheduledCompactRev", 19, key, REVISION_BYTES);
	must(bulk_load_bucket_end(d, &e));
}

static void make_database(struct buf *image)
{
	struct outfile out = OUTFILE_INIT;
	struct bulk_load d = BULK_LOAD_INIT;
	struct tempfile t;
	struct meta m;

	must(tempfile_open(&t, NULL, &e));
	must(outfile_open(&out, t.fd, 0, "database", &e));
	must(bulk_load_open(&d, &out, 4096, 90, 2, &e));
	put_buckets(&d);
	must(bulk_load_finish(&d, 1, 0, &m, &e));
	spill_arena_close(&copies);
	must(database_rewrite_add_digest(&out, &e));
	must(tempfile_read(&t, 0, buf_reserve(image, out.size), out.size, &e));
	image->len = out.size;
	bulk_load_close(&d);
	outfile_close(&out);
	tempfile_close(&t);
}

/* Returns the size of the database. */
static uint64_t write_snapshot(bool is_extra)
{
	char name[NAME_MAX_LEN + 1], file[STORE_NAME_MAX + 1], when[CLOCK_TEXT];
	AUTO(buf_close) struct buf image = BUF_INIT(1 << 30);
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	AUTO(atomic_file_close) struct atomic_file f = ATOMIC_FILE_INIT;
	AUTO(age_key_clear) struct age_keys to = AGE_KEYS_INIT;
	AUTO(manifest_clear) struct manifest m = MANIFEST_INIT;
	struct snapshot_writer *w = NULL;
	unsigned char sum[DIGEST_LEN];

	make_database(&image);
	name_make(name, now_ms / 1000, node.node, revision);
	(void)snprintf(file, sizeof(file), "%s.tar.zst.age", name);
	clock_format_utc(now_ms * CLOCK_MS, when);
	manifest_set(&m, &m.name, name);
	manifest_set(&m, &m.node, node.node);
	manifest_set(&m, &m.started, when);
	m.cluster_id = node.cluster_id;
	m.timeline = node.timeline;
	m.revision = m.raft_index = revision;
	m.live_keys = keys;
	m.image_size = image.len - DIGEST_LEN;
	m.verdict = VERDICT_VERIFIED;
	m.is_extra = is_extra;
	must(digest_of(image.data, image.len, sum, &e));
	manifest_add_part(&m, "db", image.len, sum);
	must(manifest_print(&m, &text, &e));
	must(age_key_add_all(&to, node.recipients, &e));
	must(atomic_file_open(&f, ".", file, 0600, &e));
	must(archive_out_new(&w, &f, 1, 0, &e));
	must(snapshot_writer_encrypt(w, &to, &e));
	must(snapshot_writer_whole(w, TAR_ENTRY_DATABASE, now_ms / 1000,
	                           image.data, image.len, &e));
	must(snapshot_writer_finish(w, text.data, text.len, &e));
	must(atomic_file_publish(&f, &e));
	snapshot_writer_free(w);
	return image.len;
}

/* ---- the daemon ---- */

static struct changelog_writer *writer;
static struct extra_snapshot_state extra = {
	.limit_bytes = CLI_VALUE_AUTO, .duration_ms = SAVE_MS,
};
static uint64_t first, team_changes;

static void record(void)
{
	const struct revision at = make_row(revision);
	const struct change *c = change_at(revision);

	must(changelog_writer_row(writer, &at, row.data, row.len, now_ms, &e));
	extra.log_bytes += row.len;
	team_changes += c->kind == POD && c->id % TEAMS == 7;
}

static void write_section(uint64_t changes)
{
	static int64_t file_ms;

	if (writer == NULL || changelog_writer_is_full(writer) ||
	    now_ms - file_ms >= HOUR_MS) {
		changelog_writer_free(writer);
		must(changelog_writer_new(&writer, &node, revision, now_ms,
		                          &e));
		file_ms = now_ms;
	}
	now_ms += SECTION_MS;
	extra.age_ms += SECTION_MS;
	while (revision - first <
	       changes * (uint64_t)(now_ms - start_ms) / 12 / HOUR_MS) {
		change_something();
		record();
	}
	must(changelog_writer_section(writer, now_ms, &e));
	(void)changelog_writer_revision(writer, &node.after_crc);
}

int main(int argc, char **argv)
{
	const uint64_t changes = argc == 4 ? strtoull(argv[3], NULL, 10) : 0;
	unsigned extras = 0;

	if (changes < 2000) {
		(void)fprintf(stderr, "usage: churn DIRECTORY RECIPIENT "
		              "CHANGES\n");
		return 2;
	}
	must(chdir(argv[1]));
	node.dir = open(".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	node.recipients = argv[2];
	size = changes < FULL ? changes : FULL;
	now_ms = start_ms = time(NULL) * 1000 - 14 * HOUR_MS;
	create_cluster();
	first = revision;
	extra.db_bytes = write_snapshot(false);
	for (; revision - first < changes; write_section(changes)) {
		if (!extra_snapshot_is_due(&extra))
			continue;
		if (revision - first + FULL / 4 > changes - changes / 50)
			extra.db_bytes = write_snapshot(true);
		extras++;
		extra.was_extra = true;
		extra.log_bytes = 0;
		extra.age_ms = 0;
	}
	while (size == FULL && !extra_snapshot_is_due(&extra))
		write_section(changes);
	for (int ms = 0; ms < VERIFY_MS; ms += SECTION_MS)
		write_section(changes);
	apply(CONFIGMAP, 1, true);
	record();
	must(changelog_writer_section(writer, now_ms, &e));
	write_section(changes);
	changelog_writer_free(writer);
	(void)printf("%" PRIu64 " %" PRIu64 " %" PRIu64 " %u %" PRIu64 "\n",
	             revision, keys, team_changes, extras, extra.log_bytes);
	return 0;
}
