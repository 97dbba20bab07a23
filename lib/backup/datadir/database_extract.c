/* database_extract.c - extract the database from a snapshot and check it. */
#include "backup/datadir/database_extract.h"

#include <sys/file.h>

#include "backup/archive/manifest_parse.h"
#include "backup/archive/snapshot_file.h"
#include "util/base/interrupt.h"
#include "util/base/progress.h"
#include "util/base/shown.h"
#include "util/files/fd.h"
#include "util/files/file.h"

/* Shared by all databases that the command reads, possibly in parallel. */
static struct progress bar = PROGRESS_INIT;

/* Only a member's own database has a data directory to recover from. */
static int add_damage_hint(const struct database_extract *in, struct err *e)
{
	if (in->form != FILE_TYPE_DB_BARE || e->kind != ERR_CORRUPT)
		return -1;
	return err_hint(e, "'lifeboat doctor DATA-DIR' shows what 'lifeboat "
	                "rescue' can recover");
}

/* ---- opening ---- */

/* etcd holds a lock on its database while it runs. */
static int check_unused(const struct database_extract *in, struct err *e)
{
	if (flock(in->fd, LOCK_SH | LOCK_NB) < 0 && errno == EWOULDBLOCK) {
		(void)err_set(e, ERR_BUSY, "'%s' is in use by another process",
		              in->path);
		return err_hint(e, "stop etcd first, or take a snapshot of it");
	}
	return 0;
}

static int open_archive(struct database_extract *in, struct err *e)
{
	if (fstat(in->fd, &in->st) < 0)
		return err_sys(e, "cannot stat '%s'", in->path);
	if (archive_in_open(&in->archive, in->fd, e) < 0)
		return database_extract_blame(in, e);
	in->form = archive_in_form(in->archive);
	return 0;
}

bool database_extract_is_plain(const struct database_extract *in)
{
	return in->form == FILE_TYPE_DB || in->form == FILE_TYPE_DB_BARE;
}

/* The database can be read without a valid manifest, and `verify` reports an
 * invalid one. */
static int read_manifest(struct database_extract *in, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	AUTO(manifest_clear) struct manifest m = MANIFEST_INIT;
	struct err ignored = ERR_INIT;

	if (archive_in_slurp(in->archive, &text, e) < 0)
		return -1;
	if (text.len > 0 &&
	    manifest_parse(&m, text.data, text.len, &ignored) == 0) {
		in->is_lossy_rescue = m.rescue_lost_data;
		in->cluster_id = m.cluster_id;
		in->timeline = m.timeline;
	}
	return 0;
}

static int next_entry(struct database_extract *in, const struct tar_entry **p,
                      struct err *e)
{
	enum tar_entry_role role;

	if (archive_in_next(in->archive, p, e) < 0)
		return -1;
	role = *p != NULL ? (*p)->role : TAR_ENTRY_OTHER;
	if (role == TAR_ENTRY_MANIFEST)
		return read_manifest(in, e);
	if (role != TAR_ENTRY_CONFIG && role != TAR_ENTRY_STATE &&
	    role != TAR_ENTRY_NODE_FILES)
		return 0;
	in->parts[role] = (struct buf)BUF_INIT(BUF_MAX_STATE);
	return archive_in_slurp(in->archive, &in->parts[role], e);
}

/* Advance to the archive entry that holds the database. */
static int find_database(struct database_extract *in, bool skip_hash_check,
                         struct err *e)
{
	const struct tar_entry *p;

	do
		if (next_entry(in, &p, e) < 0)
			return database_extract_blame(in, e);
	while (p != NULL && p->role != TAR_ENTRY_DATABASE);
	if (p == NULL)
		return err_set(e, ERR_MISSING, "'%s' contains no database",
		               in->path);
	/* Only the member's name shows whether a zip is RKE's. */
	in->form = archive_in_form(in->archive);
	in->has_digest = file_type_has_digest(p->size);
	in->image_size = p->size - (in->has_digest ? FILE_TYPE_DIGEST : 0);
	if (!in->has_digest && !skip_hash_check) {
		(void)err_set(e, ERR_REFUSED,
		              "the database in '%s' has no trailing digest",
		              in->path);
		return err_hint(e, "a copy of member/snap/db never has one; if "
		                "etcd was stopped when it was copied, pass "
		                "--skip-hash-check");
	}
	/* A packed replay is as exact as a snapshot, unlike a member's file. */
	if (in->checks_status_hash && in->form == FILE_TYPE_TAR_ZSTD)
		in->has_digest = true;
	return 0;
}

static void begin(struct database_extract *in, int scratch)
{
	in->path = in->file.label;
	(void)snprintf(in->spill_dir, sizeof(in->spill_dir),
	               "/proc/self/fd/%d", scratch);
}

static int open_file(struct database_extract *in, bool skip_hash_check,
                     struct err *e)
{
	if (open_archive(in, e) < 0 ||
	    find_database(in, skip_hash_check, e) < 0)
		return -1;
	return database_extract_is_plain(in) ? check_unused(in, e) : 0;
}

/* The replay has verified the checksums of its inputs.  Its result needs no
 * digest, because it is never copied, but its structure is still checked. */
static int open_in_place(struct database_extract *in, struct err *e)
{
	if (open_archive(in, e) < 0 || find_database(in, true, e) < 0)
		return -1;
	in->is_in_place = in->has_digest = true;
	in->form = FILE_TYPE_DB;
	return 0;
}

/* The threads of a stream use the store, so stop them before the caller handles
 * a failure. Returns `rc`. */
static int stop_if_failed(struct database_extract *in, int rc)
{
	in->has_failed = rc < 0;
	if (rc < 0 && in->source != NULL)
		database_extract_release(in);
	return rc;
}

/* Leaves `in->source` NULL if the file cannot be streamed. */
static int open_source(struct database_extract *in, struct err *e)
{
	if (archive_source_open(&in->source, &in->file, in->identity, e) < 0)
		return -1;
	if (in->source == NULL)
		return 0;
	if (archive_in_open_zstd(&in->archive, archive_source_read, in->source,
	                         e) < 0)
		return database_extract_blame(in, e);
	if (in->archive == NULL) {
		archive_source_close(in->source);
		in->source = NULL;
	}
	return 0;
}

/* A remote archive is always streamed, which saves two temporary copies. */
static int open_stored(struct database_extract *in, bool streams,
                       bool skip_hash_check, struct err *e)
{
	if ((streams || archive_source_is_remote(&in->file)) &&
	    open_source(in, e) < 0)
		return -1;
	if (in->source != NULL)
		return find_database(in, skip_hash_check, e);
	if (snapshot_file_open(&in->file, in->identity, &in->fd, e) < 0)
		return -1;
	return open_file(in, skip_hash_check, e);
}

int database_extract_open(struct database_extract *in, bool skip_hash_check,
                          int scratch, struct err *e)
{
	begin(in, scratch);
	if (in->fd >= 0 && in->target.into != NULL)
		return open_in_place(in, e);
	if (in->fd >= 0)
		return open_file(in, skip_hash_check, e);
	in->is_stored = true;
	return stop_if_failed(in, open_stored(in, false, skip_hash_check, e));
}

int database_extract_open_file(struct database_extract *in,
                               const struct snapshot_file *file, bool streams,
                               int scratch, struct err *e)
{
	in->file = *file;
	begin(in, scratch);
	return stop_if_failed(in, open_stored(in, streams, true, e));
}

/* ---- copying ---- */

static bool needs_digest(const struct database_extract *in)
{
	return !in->checks_status_hash && !in->is_in_place;
}

static int start_check(struct database_extract *in, bool copies, struct err *e)
{
	if (bar.fd < 0)
		progress_start_brief(&bar, STDERR_FILENO, "read", 0, false);
	progress_expect(&bar, in->image_size);
	progress_hide(&bar, false);
	if (db_check_open(&in->image, in->image_size, in->has_digest,
	                  in->spill_dir, e) < 0)
		return -1;
	if (!needs_digest(in))
		return 0;
	/* A thread that also writes the database has no time left to hash. */
	if (copies)
		return digest_thread_start(&in->hasher, e);
	return digest_thread_start_spare(&in->hasher,
	                                 archive_in_threads(in->archive), e);
}

/* Check, hash and copy the next bytes of the database or its trailing digest.
 * `out` may be NULL. */
static int feed(struct database_extract *in, const unsigned char *data,
                size_t len, struct outfile *out, struct err *e)
{
	size_t n = file_type_split(in->done, in->image_size, data, len,
	                           in->digest);

	if (interrupt_check(e) < 0)
		return -1;
	progress_add(&bar, n);
	if (needs_digest(in))
		archive_in_hash(in->archive, &in->hasher, data, n);
	if (out != NULL && outfile_append(out, data, n, e) < 0)
		return -1;
	if (db_check_feed(&in->image, data, n, e) < 0)
		return database_extract_blame(in, e);
	in->done += len;
	return 0;
}

/* Copy, check and hash the database in a single pass. */
static int read_all(struct database_extract *in, struct outfile *out,
                    struct err *e)
{
	const struct tar_entry *p;
	const void *data;
	size_t len = 0;
	int rc;

	do {
		if (archive_in_read(in->archive, &data, &len, e) < 0)
			rc = database_extract_blame(in, e);
		else
			rc = feed(in, data, len, out, e);
	} while (rc == 0 && len > 0);
	archive_in_hash_wait(in->archive);
	if (rc < 0 || (out != NULL && outfile_flush(out, e) < 0))
		return -1;
	/* The archive entries after the database must be intact too. */
	do
		if (next_entry(in, &p, e) < 0)
			return database_extract_blame(in, e);
	while (p != NULL);
	if (db_check_finish(&in->image, e) < 0)
		return database_extract_blame(in, e);
	return 0;
}

int database_extract_copy(struct database_extract *in, struct outfile *out,
                          struct err *e)
{
	int rc = start_check(in, true, e);

	if (rc == 0)
		rc = read_all(in, in->is_in_place ? NULL : out, e);
	database_extract_hide_bar();
	return stop_if_failed(in, rc) < 0 ? add_damage_hint(in, e) : 0;
}

/* The digest would take a third of a query's CPU time. It was verified when
 * Lifeboat wrote the archive, and the frames' checksums detect later damage. A
 * repacked archive has no index, and is therefore still hashed. */
static void use_status_hash(struct database_extract *in)
{
	AUTO(manifest_clear) struct manifest m = MANIFEST_INIT;
	struct err unused = ERR_INIT;

	in->checks_status_hash = in->form == FILE_TYPE_TAR_ZSTD &&
	                         in->fd >= 0 &&
	                         manifest_parse_fast(&m, in->fd, &unused) == 0;
	in->status_hash = m.status_hash;
}

int database_extract_select(struct database_extract *in,
                            struct keyspace_subset *subset, struct err *e)
{
	int rc;

	use_status_hash(in);
	rc = start_check(in, false, e);
	if (rc == 0)
		rc = keyspace_subset_open(subset, &in->image, e);
	if (rc == 0)
		rc = read_all(in, NULL, e);
	database_extract_hide_bar();
	return stop_if_failed(in, rc);
}

static void *inspect(void *arg)
{
	struct database_extract *in = arg;

	in->rc = read_all(in, NULL, &in->err);
	return NULL;
}

int database_extract_inspect(struct database_extract *in, struct err *e)
{
	if (start_check(in, false, e) < 0)
		return -1;
	errno = pthread_create(&in->thread, NULL, inspect, in);
	if (errno != 0)
		return err_sys(e, "cannot start a thread");
	in->inspecting = true;
	return 0;
}

static void end_inspection(struct database_extract *in)
{
	if (in->inspecting) {
		progress_hide(&bar, false);
		(void)pthread_join(in->thread, NULL);
	}
	in->inspecting = false;
	database_extract_hide_bar();
}

void database_extract_hide_bar(void)
{
	progress_hide(&bar, true);
}

/* ---- the result ---- */

static int check_unchanged(const struct database_extract *in, struct err *e)
{
	struct stat now;

	/* A streamed file is read only once, and is covered by checksums.  On a
	 * network share, write-back may change the time of our own file. */
	if (in->source != NULL || in->is_in_place)
		return 0;
	if (fstat(in->fd, &now) < 0)
		return err_sys(e, "cannot stat '%s'", in->path);
	if (now.st_size != in->st.st_size ||
	    now.st_mtim.tv_sec != in->st.st_mtim.tv_sec ||
	    now.st_mtim.tv_nsec != in->st.st_mtim.tv_nsec)
		return err_set(e, ERR_REFUSED,
		               "'%s' was modified while it was being read",
		               in->path);
	return 0;
}

static int check_status_hash(const struct database_extract *in, struct err *e)
{
	if (in->image.sum.status_hash == in->status_hash)
		return 0;
	return err_set(e, ERR_CORRUPT, "the database's status hash is %" PRIu32
	               ", expected %" PRIu32,
	               in->image.sum.status_hash, in->status_hash);
}

static int check_digest(struct database_extract *in, struct err *e)
{
	unsigned char sum[DIGEST_LEN];
	char want[DIGEST_HEX + 1], got[DIGEST_HEX + 1];

	if (in->checks_status_hash)
		return check_status_hash(in, e);
	if (!needs_digest(in))
		return 0;
	if (digest_thread_finish(&in->hasher, sum, e) < 0)
		return -1;
	if (!in->has_digest || memcmp(in->digest, sum, DIGEST_LEN) == 0)
		return 0;
	digest_hex(in->digest, DIGEST_LEN, want);
	digest_hex(sum, DIGEST_LEN, got);
	return err_set(e, ERR_CORRUPT,
	               "database digest mismatch: stored %s, computed %s",
	               want, got);
}

static int check_losses(struct database_extract *in, struct err *e)
{
	AUTO_FD int reopened = -1;

	if (in->has_digest)
		return 0;
	/* The search for a WAL reads the archive again, so reopen a stream. */
	if (in->fd < 0 &&
	    snapshot_file_open(&in->file, in->identity, &reopened, e) < 0)
		return -1;
	if (member_db_check(&in->member, in->fd < 0 ? reopened : in->fd,
	                    in->form, &in->image, e) < 0)
		return -1;
	if (in->reports_losses || in->file.accepts_loss ||
	    check_errors_check(&in->member.losses, e) == 0)
		return 0;
	if (in->member.wal_cause == ERR_CAUSE_DENIED ||
	    in->member.wal_cause == ERR_CAUSE_UNAVAILABLE)
		e->cause = in->member.wal_cause;
	return err_fallback(e, "'lifeboat rescue %s' may recover that data; to "
	                    "use this file as it is, pass --accept-loss",
	                    in->member.is_packed_dir ? "ARCHIVE" : "DATA-DIR");
}

/* Structural findings are reported first, because they locate the damage and a
 * digest mismatch does not. */
int database_extract_judge(struct database_extract *in, struct err *e)
{
	end_inspection(in);
	in->has_failed = true;
	if (check_unchanged(in, e) < 0)
		return -1;
	if (in->rc < 0) {
		*e = in->err;
		return add_damage_hint(in, e);
	}
	if (check_errors_check(&in->image.findings, e) < 0) {
		(void)add_damage_hint(in, e);
		return database_extract_blame(in, e);
	}
	if (check_digest(in, e) < 0 || check_losses(in, e) < 0)
		return database_extract_blame(in, e);
	in->has_failed = false;
	return 0;
}

int database_extract_blame(const struct database_extract *in, struct err *e)
{
	(void)err_about(e, in->file.label);
	return err_wrap(e, "'%s'", in->path);
}

bool database_extract_reject(const struct database_extract *in,
                             const struct backup_ref *ref,
                             const struct err *why)
{
	return in->is_stored && in->has_failed &&
	       backup_ref_reject(ref, &in->file, why);
}

void database_extract_warnings(const struct database_extract *in,
                               struct buf *lines)
{
	if (in->is_lossy_rescue)
		buf_printf(lines, "'%s' is the result of a rescue that lost "
		           "data, so keys may be missing or stale\n",
		           SHOWN_NAME(in->path));
	if (in->member.warning[0] != '\0')
		buf_printf(lines, "%s\n", in->member.warning);
	if (!in->reports_losses)
		member_db_list_losses(&in->member, "accepted loss: ", lines);
}

void database_extract_release(struct database_extract *in)
{
	end_inspection(in);
	digest_thread_close(&in->hasher);
	row_index_close(&in->image.rows);
	archive_in_close(in->archive);
	archive_source_close(in->source);
	in->archive = NULL;
	in->source = NULL;
}

void database_extract_close(struct database_extract *in)
{
	database_extract_release(in);
	db_check_close(&in->image);
	member_db_close(&in->member);
	for (size_t i = 0; i < TAR_ENTRY_OTHER; i++)
		file_wipe(&in->parts[i]);
	fd_close(&in->fd);
	*in = (struct database_extract)DATABASE_EXTRACT_INIT;
}
