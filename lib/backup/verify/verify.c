/* verify.c - verify a snapshot file and compare it with its manifest. */
#include "backup/verify/verify.h"

#include "backup/archive/encrypted.h"
#include "backup/archive/manifest_parse.h"
#include "backup/verify/member_db.h"
#include "util/base/digest.h"
#include "util/base/digest_thread.h"
#include "util/files/file.h"

/* The size and checksum of an archive entry, kept until the manifest has been
 * read. */
struct seen {
	bool exists;
	uint64_t size;
	unsigned char sha256[DIGEST_LEN];
};

struct run {
	const struct verify_options *o;
	struct verify_report *r;
	int fd;
	struct archive_in *in;
	struct db_check image;
	struct digest_thread hasher;    /* hashes the database */
	struct seen seen[TAR_ENTRY_OTHER + 1];  /* the last of each role */
	uint64_t done;                  /* bytes of the database */
	bool hash_differs;              /* HashKV differs from the manifest */
};

const char *verify_name(enum verify_check c)
{
	static const char *const names[] = {
#define X(check, name) name,
		VERIFY_CHECKS(X)
#undef X
	};

	return names[c];
}

void verify_clear(struct verify_report *r)
{
	manifest_clear(&r->manifest);
	check_errors_close(&r->findings);
	for (size_t i = 0; i < TAR_ENTRY_OTHER; i++)
		file_wipe(&r->parts[i]);
}

__attribute__((format(printf, 4, 5)))
static void set(struct run *v, enum verify_check c, enum manifest_result result,
                const char *fmt, ...)
{
	struct verify_result *res = &v->r->checks[c];

	res->result = result;
	STR_FORMAT_ARGS(res->note, fmt);
}

static void pass(struct run *v, enum verify_check c)
{
	set(v, c, MANIFEST_OK, "%s", "");
}

/* Record corruption as a failed check. Any other error aborts the run. */
static int damage(struct run *v, enum verify_check c, struct err *e)
{
	if (e->kind != ERR_CORRUPT)
		return -1;
	set(v, c, MANIFEST_FAILED, "%s", ERR_TEXT(e));
	return 0;
}

static int stopped(const struct run *v, struct err *e)
{
	if (v->o->stop == NULL || *v->o->stop == 0)
		return 0;
	return err_set(e, ERR_STOPPED, "stopped by a signal");
}

/* ---- the database ---- */

/* Pass the database bytes of a block to the hash and the checker, and save the
 * trailing checksum. After the checker has failed, only hashing continues. */
static int check_block(struct run *v, const unsigned char *data, size_t len,
                       uint64_t image_bytes, unsigned char *trailer,
                       bool *broken, struct err *e)
{
	size_t body = file_type_split(v->done, image_bytes, data, len, trailer);

	if (!v->o->is_replayed)
		archive_in_hash(v->in, &v->hasher, data, body);
	if (!*broken && db_check_feed(&v->image, data, body, e) < 0) {
		if (damage(v, VERIFY_PAGES, e) < 0)
			return -1;
		*broken = true;
	}
	v->done += len;
	if (v->o->progress != NULL)
		v->o->progress(v->o->arg, v->done, v->image.scan.image_size);
	return stopped(v, e);
}

static int check_trailer(struct run *v, const unsigned char *trailer,
                         struct seen *s, struct err *e)
{
	struct digest *d = digest_thread_take(&v->hasher);
	unsigned char sha256[DIGEST_LEN];
	char actual[DIGEST_HEX + 1], expected[DIGEST_HEX + 1];

	if (digest_so_far(d, sha256, e) < 0)
		return -1;
	digest_hex(sha256, DIGEST_LEN, actual);
	digest_hex(trailer, DIGEST_LEN, expected);
	if (memcmp(sha256, trailer, DIGEST_LEN) == 0)
		pass(v, VERIFY_DIGEST);
	else
		set(v, VERIFY_DIGEST, MANIFEST_FAILED,
		    "the database has SHA-256 %s, expected %s", actual,
		    expected);
	digest_update(d, trailer, DIGEST_LEN);
	return digest_final(d, s->sha256, e);
}

/* A database without a digest may lack data although its pages are intact. */
static int check_member_db(struct run *v, struct err *e)
{
	AUTO(member_db_close) struct member_db db = MEMBER_DB_INIT;
	int rc = member_db_check(&db, v->fd, archive_in_form(v->in), &v->image,
	                         e);

	if (rc == 0 && check_errors_check(&db.losses, e) < 0) {
		rc = damage(v, VERIFY_PAGES, e);
		check_errors_close(&v->image.findings);
		v->image.findings = db.losses;
		db.losses = (struct check_errors)CHECK_ERRORS_INIT;
	} else if (rc == 0) {
		v->r->has_warning = db.warning[0] != '\0';
		set(v, VERIFY_PAGES, MANIFEST_OK, "%s%s%s%s",
		    v->r->has_warning ? "warning: " : "", db.warning,
		    v->r->has_warning ? "; " : "", db.wal_note);
	}
	return rc;
}

static int check_image(struct run *v, struct err *e)
{
	struct verify_report *r = v->r;
	struct db_check_summary *s = &v->image.sum;

	if (db_check_finish(&v->image, e) < 0)
		return damage(v, VERIFY_PAGES, e);
	if (db_check_hash_kv(&v->image, s->revision,
	                     db_check_effective_compaction(s), &r->hash_kv,
	                     e) < 0)
		return -1;
	r->sum = *s;
	if (check_errors_check(&v->image.findings, e) < 0)
		return damage(v, VERIFY_PAGES, e);
	if (!v->image.scan.exact)
		return check_member_db(v, e);
	pass(v, VERIFY_PAGES);
	return 0;
}

static int check_database(struct run *v, const struct tar_entry *p,
                          struct seen *s, struct err *e)
{
	bool has = file_type_has_digest(p->size), broken = false;
	uint64_t image_bytes = p->size - (has ? DIGEST_LEN : 0);
	unsigned char trailer[DIGEST_LEN];
	const void *data;
	size_t len;
	int rc;

	if (db_check_open(&v->image, image_bytes, has || v->o->is_replayed,
	                  v->o->spill_dir, e) < 0 ||
	    digest_thread_start_spare(&v->hasher, archive_in_threads(v->in),
	                              e) < 0)
		return -1;
	v->r->has_database = true;
	v->r->image_bytes = image_bytes;
	do {
		rc = archive_in_read(v->in, &data, &len, e);
		if (rc == 0)
			rc = check_block(v, data, len, image_bytes, trailer,
			                 &broken, e);
	} while (rc == 0 && len > 0);
	archive_in_hash_wait(v->in);
	if (rc < 0 || (has && check_trailer(v, trailer, s, e) < 0))
		return -1;
	if (!has) {
		set(v, VERIFY_DIGEST, MANIFEST_SKIPPED,
		    "the database has no checksum");
		if (digest_thread_finish(&v->hasher, s->sha256, e) < 0)
			return -1;
	}
	digest_thread_close(&v->hasher);
	return broken ? 0 : check_image(v, e);
}

/* ---- the other parts ---- */

static int check_small(struct run *v, const struct tar_entry *p, struct seen *s,
                       struct err *e)
{
	struct buf *text = &v->r->parts[p->role];

	file_wipe(text);
	text->max = BUF_MAX_STATE;
	if (archive_in_slurp(v->in, text, e) < 0 ||
	    digest_of(text->data, text->len, s->sha256, e) < 0)
		return -1;
	if (p->role != TAR_ENTRY_MANIFEST)
		return 0;
	if (manifest_parse(&v->r->manifest, text->data, text->len, e) < 0)
		return damage(v, VERIFY_MANIFEST, e);
	v->r->has_manifest = true;
	return 0;
}

/* An unknown file can have any size.  A newer manifest may list it. */
static int check_other(struct run *v, struct seen *s, struct err *e)
{
	AUTO(digest_clear) struct digest d = DIGEST_INIT;
	const void *data;
	size_t len;

	if (digest_init(&d, e) < 0)
		return -1;
	do {
		if (archive_in_read(v->in, &data, &len, e) < 0)
			return -1;
		if (len == 0)
			return digest_final(&d, s->sha256, e);
		digest_update(&d, data, len);
	} while (stopped(v, e) == 0);
	return -1;
}

static int check_part(struct run *v, const struct tar_entry *p, struct err *e)
{
	struct seen *s = &v->seen[p->role];
	int rc;

	if (p->role == TAR_ENTRY_DATABASE)
		rc = check_database(v, p, s, e);
	else if (p->role == TAR_ENTRY_OTHER)
		rc = check_other(v, s, e);
	else
		rc = check_small(v, p, s, e);
	s->size = p->size;
	s->exists = rc == 0;
	return rc;
}

static int read_all(struct run *v, struct err *e)
{
	const struct tar_entry *p;

	for (;;) {
		if (archive_in_next(v->in, &p, e) < 0)
			return -1;
		if (p == NULL)
			return 0;
		if (check_part(v, p, e) < 0)
			return -1;
	}
}

/* ---- against the manifest ---- */

static void compare_parts(struct run *v)
{
	const struct manifest *m = &v->r->manifest;

	pass(v, VERIFY_PARTS);
	for (size_t i = 0; i < m->part_count; i++) {
		const struct manifest_part *p = &m->parts[i];
		const struct seen *s = &v->seen[tar_entry_role(p->name)];

		if (!s->exists)
			set(v, VERIFY_PARTS, MANIFEST_FAILED,
			    "archive member '%s' is missing", p->name);
		else if (s->size != p->size ||
		         memcmp(s->sha256, p->sha256, DIGEST_LEN) != 0)
			set(v, VERIFY_PARTS, MANIFEST_FAILED,
			    "archive member '%s' does not match the manifest",
			    p->name);
	}
}

static void compare_numbers(struct run *v)
{
	const struct manifest *m = &v->r->manifest;
	const struct db_check_summary *s = &v->r->sum;
	const struct {
		const char *what;
		uint64_t manifest, database;
	} pairs[] = {
		{ "revision", m->revision, s->revision },
		{ "status hash", m->status_hash, s->status_hash },
		{ "total keys", m->total_keys, s->entries },
		{ "live keys", m->live_keys, s->rows.live_keys },
		{ "raft index", m->raft_index, s->consistent_index },
		{ "size", m->image_size, v->r->image_bytes },
	};

	pass(v, VERIFY_MANIFEST);
	for (size_t i = 0; i < COUNT(pairs); i++)
		if (pairs[i].manifest != pairs[i].database) {
			set(v, VERIFY_MANIFEST, MANIFEST_FAILED,
			    "%s: the manifest has %" PRIu64 ", the database "
			    "has %" PRIu64,
			    pairs[i].what, pairs[i].manifest,
			    pairs[i].database);
			return;
		}
}

static int compare_hash(struct run *v, struct err *e)
{
	const struct manifest *m = &v->r->manifest;
	uint32_t hash;

	if (db_check_hash_kv(&v->image, m->hash_revision,
	                     m->hash_compact_revision, &hash, e) < 0)
		return -1;
	v->hash_differs = hash != m->hash;
	if (v->hash_differs)
		set(v, VERIFY_HASH_KV, MANIFEST_FAILED, "the database hash is %"
		    PRIu32 ", but the manifest has %" PRIu32, hash,
		    m->hash);
	else if (m->verdict == VERDICT_DIVERGED)
		set(v, VERIFY_HASH_KV, MANIFEST_FAILED,
		    "a member had different data when the snapshot was taken");
	else if (m->verdict == VERDICT_UNPROVEN)
		set(v, VERIFY_HASH_KV, MANIFEST_SKIPPED, "not every voting "
		    "member could be compared when the snapshot was taken");
	else
		pass(v, VERIFY_HASH_KV);
	return 0;
}

static int compare(struct run *v, struct err *e)
{
	if (!v->r->has_manifest)
		return 0;
	compare_parts(v);
	if (v->r->checks[VERIFY_PAGES].result != MANIFEST_OK)
		return 0;
	compare_numbers(v);
	return compare_hash(v, e);
}

/* ---- the whole file ---- */

/* Check the index, which listings rely on but sequential reading skips. A
 * missing index only means that the archive was repacked. */
static int check_index(struct run *v, int fd, struct err *e)
{
	AUTO(manifest_clear) struct manifest m = MANIFEST_INIT;

	if (v->r->form == FILE_TYPE_TAR_ZSTD &&
	    v->r->checks[VERIFY_FILE].result == MANIFEST_OK &&
	    manifest_parse_fast(&m, fd, e) < 0 && e->kind != ERR_MISSING &&
	    e->kind != ERR_REFUSED)
		return damage(v, VERIFY_FILE, e);
	return 0;
}

static void conclude(struct run *v)
{
	struct verify_report *r = v->r;
	unsigned failed = 0;

	for (enum verify_check c = 0; c < VERIFY_N; c++)
		failed += r->checks[c].result == MANIFEST_FAILED;
	r->ok = r->has_database && failed == 0;
	if (!r->has_database &&
	    r->checks[VERIFY_FILE].result != MANIFEST_FAILED) {
		set(v, VERIFY_FILE, MANIFEST_FAILED,
		    "the file contains no database");
		r->verdict = failed > 0 ? VERDICT_DAMAGED
		                        : VERDICT_NOT_UNDERSTOOD;
	} else if (r->ok) {
		r->verdict = r->has_manifest ? r->manifest.verdict
		                             : VERDICT_UNPROVEN;
	} else if (failed == 1 && r->has_manifest && !v->hash_differs &&
	           r->checks[VERIFY_HASH_KV].result == MANIFEST_FAILED) {
		r->verdict = VERDICT_DIVERGED;
	} else {
		r->verdict = VERDICT_DAMAGED;
	}
}

/* Record an unsupported format or an exceeded limit; neither is damage. */
static int not_checked(struct run *v, const struct err *e)
{
	set(v, VERIFY_FILE, MANIFEST_FAILED, "%s", ERR_TEXT(e));
	v->r->verdict = e->kind == ERR_FORM ? VERDICT_NOT_UNDERSTOOD
	                                    : VERDICT_NOT_CHECKED;
	return 0;
}

/* Without a key, only the checksum can be verified. The verdict is then taken
 * from the manifest. */
static int check_encrypted(struct run *v, int fd, struct err *e)
{
	struct verify_report *r = v->r;
	int rc = encrypted_check(fd, e);

	r->form = FILE_TYPE_ENCRYPTED;
	for (enum verify_check c = VERIFY_FILE + 1; c < VERIFY_N; c++)
		set(v, c, MANIFEST_SKIPPED, "the snapshot is encrypted");
	if (rc == 0)
		rc = manifest_parse_fast(&r->manifest, fd, e);
	r->has_manifest = r->ok = rc == 0;
	r->verdict = rc == 0 ? r->manifest.verdict : VERDICT_DAMAGED;
	if (rc < 0 && e->kind == ERR_MISSING)
		return not_checked(v, e);
	return rc < 0 ? damage(v, VERIFY_FILE, e) : 0;
}

int verify_file(int fd, const struct verify_options *o,
                struct verify_report *out, struct err *e)
{
	struct run v = {
		.o = o, .r = out, .fd = fd, .image = DB_CHECK_INIT,
		.hasher = DIGEST_THREAD_INIT,
	};
	enum file_type form;
	int rc;

	for (enum verify_check c = 0; c < VERIFY_N; c++)
		set(&v, c, MANIFEST_SKIPPED, c < VERIFY_PARTS
		    ? "not reached" : "there is no manifest to compare with");
	pass(&v, VERIFY_FILE);
	if (file_type_recognise(fd, &form, e) == 0 &&
	    form == FILE_TYPE_ENCRYPTED)
		return check_encrypted(&v, fd, e);
	rc = archive_in_open(&v.in, fd, e);
	if (rc == 0) {
		rc = read_all(&v, e);
		out->form = archive_in_form(v.in);
	}
	if (rc < 0)
		rc = damage(&v, VERIFY_FILE, e);
	if (rc == 0)
		rc = check_index(&v, fd, e);
	if (rc == 0)
		rc = compare(&v, e);
	if (rc == 0)
		conclude(&v);
	else if (e->kind == ERR_FORM || e->kind == ERR_LIMIT)
		rc = not_checked(&v, e);
	if (rc == 0 && out->ok && o->rows != NULL) {
		*o->rows = v.image.rows;
		v.image.rows = (struct row_index)ROW_INDEX_INIT;
	}
	/* Move the findings to the report before the image is closed. */
	out->findings = v.image.findings;
	v.image.findings = (struct check_errors)CHECK_ERRORS_INIT;
	/* Stop the hasher first, because it reads memory that `v.in` maps. */
	digest_thread_close(&v.hasher);
	archive_in_close(v.in);
	db_check_close(&v.image);
	return rc;
}
