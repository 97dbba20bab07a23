/* host_listing.c - write and parse the listing of a host's backups. */
#include "cluster/backups/host_listing.h"

#include "backup/changelog/changelog_index.h"
#include "backup/store/local_store.h"
#include "util/files/fd.h"
#include "util/files/file.h"
#include "util/formats/jsonout.h"

/* Both ends run the same release, so the fields travel under their C names. */
#define ENTRY_TEXTS(X) \
	X(name) X(node) X(note) X(files.name) X(files.address) \
	X(files.missing) X(recipients.label) X(member) X(members) X(fork.cause)
#define ENTRY_NUMBERS(X) \
	X(kind) X(size) X(mtime) X(taken) X(taken_by) X(cluster_id) \
	X(restored) X(is_former) X(timeline.series) X(timeline.number) \
	X(fork.cluster_id) X(fork.parent.series) X(fork.parent.number) \
	X(fork.revision) X(fork.start) X(fork.token_crc) X(origin) \
	X(timeline_differs) X(revision) X(revision_crc) X(kube_uid_crc) \
	X(raft_index) X(keys) X(hash) X(hash_compact_revision) X(image_bytes) \
	X(ours) X(verdict) X(compared) X(sidecar_size) X(early) X(quorum) \
	X(different) X(pinned) X(recipients.encrypted) X(recipients.crc) \
	X(recipients.signer) X(is_extra)
#define EXTENT_NUMBERS(X) \
	X(last) X(last_crc) X(end_ms) X(complete_ms) X(unpacked) X(size) \
	X(rest) X(damaged)

#define PUT_TEXT(field) jsonout_str(o, #field, in->field);
#define PUT_NUMBER(field) jsonout_hex(o, #field, (uint64_t)in->field);

static void put_extent(struct jsonout *o,
                       const struct changelog_reader_extent *in)
{
	jsonout_object(o, "extent");
	EXTENT_NUMBERS(PUT_NUMBER)
	jsonout_end(o);
}

static bool ends_chain(const struct changelog_index *l, const char *name)
{
	for (size_t i = 0; i < l->count; i++) {
		const struct changelog_index_chain *c = &l->chains[i];

		if (strcmp(l->files[c->first + c->count - 1].name, name) == 0)
			return true;
	}
	return false;
}

/* After an error, the reader downloads the file and finds that error itself. */
static void put_content(struct jsonout *o, const struct catalog_entry *en,
                        size_t len, bool with_extent)
{
	unsigned char start[HOST_LISTING_START_MAX];
	char hex[2 * sizeof(start) + 1];
	struct changelog_reader_extent extent;
	struct err ignored = ERR_INIT;
	AUTO_FD int fd = -1;

	if (len > sizeof(start) ||
	    store_open(en->store, en->name, &fd, &ignored) < 0)
		return;
	if (file_read_at(fd, start, len, 0) == (ssize_t)len) {
		digest_hex(start, len, hex);
		jsonout_str(o, "start", hex);
	}
	if (with_extent && changelog_reader_measure(CHANGELOG_READER_FD(fd),
	                                            &extent, &ignored) == 0)
		put_extent(o, &extent);
}

/* Is the size in the catalog certainly that of the whole file? */
static bool is_whole(const struct catalog_entry *en,
                     const struct changelog_index *logs)
{
	struct err unknown = ERR_INIT;
	struct store_item item;

	for (size_t i = 0; i < logs->n_files; i++)
		if (strcmp(logs->files[i].name, en->name) == 0)
			return !logs->files[i].in_pieces;
	/* The index omits a file whose header is damaged. */
	return store_stat(en->store, en->name, &item, &unknown) == 0 &&
	       !item.in_pieces;
}

static void put_entry(struct jsonout *o, const struct catalog_entry *in,
                      const struct changelog_index *logs)
{
	struct name parsed;

	ENTRY_TEXTS(PUT_TEXT)
	ENTRY_NUMBERS(PUT_NUMBER)
	if (name_parse_changelog(in->name, &parsed)) {
		jsonout_bool(o, "segments", !is_whole(in, logs));
		put_content(o, in, CHANGELOG_FORMAT_HEAD,
		            ends_chain(logs, in->name));
	} else if (store_is_sidecar(in->name, NULL)) {
		put_content(o, in, in->size, false);
	}
}

/* The reader finds the faults of the listed files itself. */
static void put_orphans(struct jsonout *o, const struct catalog *all,
                        const struct changelog_index *logs)
{
	jsonout_list(o, "orphans");
	for (size_t i = 0; i < logs->n_skipped; i++) {
		if (catalog_find(all, logs->skipped[i].name) != NULL)
			continue;
		jsonout_object(o, NULL);
		jsonout_str(o, "name", logs->skipped[i].name);
		jsonout_end(o);
	}
	jsonout_end(o);
}

int host_listing_print(const char *dir, struct buf *out, struct err *e)
{
	AUTO_STORE struct store *s = NULL;
	AUTO(catalog_clear) struct catalog all = CATALOG_INIT;
	AUTO(changelog_index_clear) struct changelog_index logs =
		CHANGELOG_INDEX_INIT;
	struct jsonout o = JSONOUT_INIT(out, 1);

	if (dir[0] != '\0' && (local_store_open(&s, dir, e) < 0 ||
	                       catalog_read(&all, s, e) < 0 ||
	                       changelog_index_read(&logs, s, e) < 0))
		return -1;
	jsonout_object(&o, NULL);
	jsonout_str(&o, "directory", dir);
	jsonout_list(&o, "files");
	for (size_t i = 0; i < all.count; i++) {
		jsonout_object(&o, NULL);
		put_entry(&o, &all.entries[i], &logs);
		jsonout_end(&o);
	}
	jsonout_end(&o);
	put_orphans(&o, &all, &logs);
	jsonout_end(&o);
	return buf_check(out, e);
}

#define GET_TEXT(field) \
	STR_COPY(out->field, \
	               json_text_at(json_member(j, #field), ""));
#define GET_NUMBER(field) \
	rc |= json_get_hex(json_member(j, #field), "", &number, e); \
	out->field = (typeof(out->field))number;

int host_listing_entry(const struct json *j, struct catalog_entry *out,
                       struct err *e)
{
	uint64_t number = 0;
	int rc = 0;

	ENTRY_TEXTS(GET_TEXT)
	ENTRY_NUMBERS(GET_NUMBER)
	if (rc < 0 || out->name[0] == '\0' || strchr(out->name, '/') != NULL ||
	    out->kind > CATALOG_FOREIGN || out->origin > TIMELINE_ACCEPTED ||
	    out->verdict >= VERDICT_N || out->compared >= VERDICT_N)
		return err_set(e, ERR_CORRUPT, "invalid description of a file");
	return 0;
}

int host_listing_extent(const struct json *j,
                        struct changelog_reader_extent *out, struct err *e)
{
	uint64_t number = 0;
	int rc = 0;

	EXTENT_NUMBERS(GET_NUMBER)
	return rc;
}
