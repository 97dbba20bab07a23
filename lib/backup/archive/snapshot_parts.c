/* snapshot_parts.c - reads the zstd frames that follow a snapshot's database.
 *
 * The index does not locate them, but the manifest limits their size.  They are
 * found by their magic number, and confirmed by the manifest's checksums. */
#include "backup/archive/snapshot_parts.h"

#include "backup/archive/archive_in.h"
#include "backup/archive/archive_source.h"
#include "backup/archive/encrypted.h"
#include "backup/archive/manifest_parse.h"
#include "util/files/fd.h"
#include "util/files/file.h"

enum {
	MANIFEST_BYTES = 64 << 10,      /* at either end, with all headers */
	TAIL_MAX = 32 << 20,
	FRAMES_MAX = 16,                /* magic numbers to try */
};

void snapshot_parts_clear(struct snapshot_parts *p)
{
	for (size_t i = 0; i < TAR_ENTRY_OTHER; i++)
		file_wipe(&p->parts[i]);
}

static bool is_wanted(enum tar_entry_role role)
{
	return role != TAR_ENTRY_DATABASE && role != TAR_ENTRY_OTHER;
}

static int read_entries(struct archive_in *a, struct snapshot_parts *out,
                        struct err *e)
{
	const struct tar_entry *p;

	snapshot_parts_clear(out);
	while (archive_in_next(a, &p, e) == 0) {
		if (p == NULL)
			return 0;
		if (is_wanted(p->role) &&
		    archive_in_slurp(a, &out->parts[p->role], e) < 0)
			break;
	}
	return -1;
}

static int check_entries(const struct snapshot_parts *p,
                         const struct manifest *m, struct err *e)
{
	for (enum tar_entry_role r = 0; r < TAR_ENTRY_OTHER; r++) {
		const struct manifest_part *listed =
			manifest_find_part(m, tar_entry_name(r));
		const struct buf *part = &p->parts[r];
		unsigned char sha256[DIGEST_LEN];

		if (!is_wanted(r) || r == TAR_ENTRY_MANIFEST ||
		    (listed == NULL && part->len == 0))
			continue;
		if (digest_of(part->data, part->len, sha256, e) < 0)
			return -1;
		if (listed == NULL ||
		    memcmp(sha256, listed->sha256, DIGEST_LEN) != 0)
			return err_set(e, ERR_CORRUPT, "%s does not match the "
			               "manifest", tar_entry_name(r));
	}
	return 0;
}

/* ---- the end of the file ---- */

static int open_ends(const struct snapshot_file *f, size_t bytes, int *out_fd,
                     struct err *e)
{
	struct store_item item;

	if (f->path != NULL || f->store->path != NULL)
		return snapshot_file_open(f, NULL, out_fd, e);
	if (store_stat(f->store, f->name, &item, e) < 0 ||
	    store_open_ends(f->store, &item, bytes, out_fd, e) < 0)
		return -1;
	if (snapshot_file_authenticate(f, *out_fd, e) == 0)
		return 0;
	fd_close(out_fd);
	return -1;
}

static int read_plain_tail(int fd, uint64_t from, size_t bytes, struct buf *out,
                           struct err *e)
{
	void *to = buf_reserve(out, bytes);
	ssize_t n;

	if (to == NULL)
		return err_nomem(e);
	n = file_read_at(fd, to, bytes, from);
	if (n < 0)
		return err_sys(e, "cannot read the end of the archive");
	out->len = (size_t)n;
	return 0;
}

/* Read the plaintext of the last `bytes`, less an incomplete age chunk. */
static int read_tail(const struct snapshot_file *f, int fd,
                     const char *identity, size_t bytes, struct buf *out,
                     struct err *e)
{
	AUTO(age_key_clear) struct age_keys own = AGE_KEYS_INIT;
	enum file_type form;
	struct stat st;
	uint64_t from;

	if (fstat(fd, &st) < 0)
		return err_sys(e, "cannot stat the file");
	if (file_type_recognise(fd, &form, e) < 0)
		return -1;
	from = (uint64_t)st.st_size > bytes ? (uint64_t)st.st_size - bytes : 0;
	if (form != FILE_TYPE_ENCRYPTED &&
	    snapshot_file_needs_signature(f, e) == 0)
		return read_plain_tail(fd, from, bytes, out, e);
	if (identity == NULL)
		return encrypted_require_identity("snapshot", e);
	if (snapshot_file_keys(f, identity, &own, e) < 0)
		return -1;
	return encrypted_read_from(fd, &own, from, out, e);
}

/* Return true if the entries of `m` were found in `tail`. */
static bool search_tail(const struct buf *tail, const struct manifest *m,
                        struct snapshot_parts *out)
{
	static const char magic[] = "\x28\xb5\x2f\xfd";
	int frames = 0;

	for (size_t len = 4; len <= tail->len && frames < FRAMES_MAX; len++) {
		struct memtar_block rest = {
			tail->data + tail->len - len, len,
		};
		struct err why = ERR_INIT;      /* read_whole() will report */
		AUTO_ARCHIVE struct archive_in *a = NULL;

		if (memcmp(rest.data, magic, 4) != 0)
			continue;
		frames++;
		if (archive_in_open_zstd(&a, memtar_pull, &rest, &why) == 0 &&
		    a != NULL && read_entries(a, out, &why) == 0 &&
		    check_entries(out, m, &why) == 0)
			return true;
	}
	return false;
}

/* Return 1 if the entries were read, or 0 if the whole file is needed. */
static int read_listed(const struct snapshot_file *f, const char *identity,
                       const struct manifest *m, struct snapshot_parts *out,
                       struct err *e)
{
	AUTO(file_wipe) struct buf tail = BUF_INIT(BUF_MAX_STATE);
	size_t bytes = 0;
	AUTO_FD int fd = -1;
	int rc;

	for (size_t i = 0; i < m->part_count; i++) {
		if (tar_entry_role(m->parts[i].name) == TAR_ENTRY_DATABASE)
			continue;
		if (m->parts[i].size > TAIL_MAX - bytes)
			return 0;
		bytes += (size_t)m->parts[i].size;
	}
	if (bytes == 0)
		return 1;
	/* Data that cannot be compressed grows slightly. */
	bytes += bytes / 64 + MANIFEST_BYTES + AGE_FILE_CHUNK;
	if (open_ends(f, bytes, &fd, e) < 0)
		return -1;
	/* A growing buffer would leave copies that are not wiped. */
	rc = buf_reserve(&tail, bytes) == NULL ? err_nomem(e)
	     : read_tail(f, fd, identity, bytes, &tail, e);
	if (rc < 0)
		return err_wrap(e, "'%s'", f->label);
	return search_tail(&tail, m, out);
}

/* ---- any file ---- */

static int read_checked(struct archive_in *a, struct snapshot_parts *out,
                        struct err *e)
{
	const struct buf *text = &out->parts[TAR_ENTRY_MANIFEST];
	AUTO(manifest_clear) struct manifest m = MANIFEST_INIT;

	if (read_entries(a, out, e) < 0)
		return -1;
	if (text->len > 0 && (manifest_parse(&m, text->data, text->len, e) <
	                      0 || check_entries(out, &m, e) < 0))
		return -1;
	return 0;
}

static int read_whole(const struct snapshot_file *f, const char *identity,
                      struct snapshot_parts *out, struct err *e)
{
	struct archive_source *source = NULL;
	struct archive_in *a = NULL;
	int fd = -1, rc = 0;

	if (archive_source_open(&source, f, identity, e) < 0)
		return -1;
	if (source != NULL)
		rc = archive_in_open_zstd(&a, archive_source_read, source, e);
	else if (snapshot_file_open(f, identity, &fd, e) < 0)
		return -1;
	else
		rc = archive_in_open(&a, fd, e);
	if (rc == 0 && a != NULL)
		rc = read_checked(a, out, e);
	archive_in_close(a);
	archive_source_close(source);
	fd_close(&fd);
	return rc < 0 ? err_wrap(e, "'%s'", f->label) : 0;
}

int snapshot_parts_read(const struct snapshot_file *f, const char *identity,
                        struct snapshot_parts *out, struct err *e)
{
	AUTO(manifest_clear) struct manifest m = MANIFEST_INIT;
	struct err why = ERR_INIT;      /* read_whole() reports any damage */
	int fd, rc = 0;

	for (size_t i = 0; i < TAR_ENTRY_OTHER; i++)
		out->parts[i] = (struct buf)BUF_INIT(BUF_MAX_STATE);
	if (open_ends(f, MANIFEST_BYTES, &fd, e) < 0)
		return -1;
	if (manifest_parse_fast(&m, fd, &why) == 0)
		rc = read_listed(f, identity, &m, out, e);
	(void)close(fd);
	if (rc == 0)
		rc = read_whole(f, identity, out, e);
	if (rc >= 0)
		return 0;
	snapshot_parts_clear(out);
	return -1;
}

/* A zip has no index that locates the manifest, so the whole file is needed. */
static int read_zip_manifest(const struct snapshot_file *f,
                             struct manifest *out, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	AUTO_FD int fd = -1;
	AUTO_ARCHIVE struct archive_in *a = NULL;
	const struct tar_entry *p;
	int rc;

	if (snapshot_file_open(f, NULL, &fd, e) < 0)
		return -1;
	rc = archive_in_open(&a, fd, e);
	while (rc == 0 && (rc = archive_in_next(a, &p, e)) == 0 && p != NULL)
		if (p->role == TAR_ENTRY_MANIFEST)
			rc = archive_in_slurp(a, &text, e);
	if (rc < 0)
		return -1;
	return manifest_parse(out, text.data, text.len, e);
}

int snapshot_parts_manifest(const struct snapshot_file *f, struct manifest *out,
                            struct err *e)
{
	enum file_type form;
	AUTO_FD int fd = -1;

	if (open_ends(f, MANIFEST_BYTES, &fd, e) < 0)
		return -1;
	if (file_type_recognise(fd, &form, e) < 0 ||
	    (form == FILE_TYPE_RKE_ZIP ? read_zip_manifest(f, out, e)
	                               : manifest_parse_fast(out, fd, e)) < 0)
		return err_wrap(e, "'%s'", f->label);
	return 0;
}

int snapshot_parts_stored_manifest(struct store *s, const char *name,
                                   struct manifest *out, struct err *e)
{
	struct snapshot_file f = { .store = s };

	STR_COPY(f.name, name);
	STR_COPY(f.label, name);
	return snapshot_parts_manifest(&f, out, e);
}

int snapshot_parts_node_files(const struct snapshot_file *f,
                              const char *identity, struct node_tar *out,
                              struct err *e)
{
	AUTO(snapshot_parts_clear) struct snapshot_parts p = {};
	const struct buf *tar = &p.parts[TAR_ENTRY_NODE_FILES];

	if (snapshot_parts_read(f, identity, &p, e) < 0) {
		/* A missing key file does not mean that there are no files. */
		if (e->kind == ERR_MISSING)
			(void)err_reclassify(e, ERR_REFUSED);
		return -1;
	}
	if (tar->len == 0)
		return err_set(e, ERR_MISSING, "'%s' has no node files",
		               f->label);
	if (node_tar_parse(out, tar->data, tar->len, e) < 0)
		return err_wrap(e, "'%s'", f->label);
	return 0;
}
