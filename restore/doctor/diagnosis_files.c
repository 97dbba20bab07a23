/* diagnosis_files.c - predicts what etcd does with a data directory. */
#include <dirent.h>
#include <sys/statvfs.h>

#include "backup/verify/zeroed_values.h"
#include "db/bolt/salvage.h"
#include "db/mvcc/db_check.h"
#include "db/mvcc/record.h"
#include "db/raft/wal.h"
#include "restore/doctor/diagnosis.h"
#include "util/base/interrupt.h"
#include "util/base/shown.h"
#include "util/base/str.h"
#include "util/files/fd.h"
#include "util/files/file.h"
#include "util/files/lock.h"
#include "util/files/tempfile.h"

enum { CHUNK = 1 << 20 };               /* includes both meta pages */

struct database_file {
	int fd;
	const char *wal_dir;
	unsigned char *chunk;
	uint64_t size;
	uint64_t read_bytes;            /* from the start, without an error */
	uint64_t needed;                /* according to the meta page */
	size_t page_size;
	unsigned metas;                 /* the number of valid meta pages */
	const char *absence;            /* "missing", "empty" or NULL */
	bool has_index;
	uint64_t index;                 /* of the last applied Raft entry */
	uint64_t revision;
	struct diagnosis_write newest;
};

/* A path that cannot be examined counts as existing, so that opening it reports
 * the cause. */
static bool exists(const char *dir, const char *name)
{
	char path[2 * PATH_MAX];

	(void)snprintf(path, sizeof(path), "%s/%s", dir, name);
	return access(path, F_OK) == 0 || errno != ENOENT;
}

int diagnosis_files_paths(const struct diagnosis_member *m,
                          struct diagnosis_paths *out, struct err *e)
{
	/* The directory "member" itself is accepted too. */
	const char *member = !exists(m->dir, "member") &&
	                     (exists(m->dir, "snap") || exists(m->dir, "wal"))
	                     ? "" : "/member";

	if (snprintf(out->db, PATH_MAX, "%s%s/snap/db", m->dir, member) >=
	    PATH_MAX)
		return err_set(e, ERR_LIMIT, "the path '%.200s' is too long",
		               m->dir);
	(void)snprintf(out->member, PATH_MAX, "%s%s", m->dir, member);
	(void)snprintf(out->snap, PATH_MAX, "%s%s/snap", m->dir, member);
	if (m->wal_dir != NULL)
		(void)snprintf(out->wal, PATH_MAX, "%s", m->wal_dir);
	else
		(void)snprintf(out->wal, PATH_MAX, "%s%s/wal", m->dir, member);
	return 0;
}

bool diagnosis_files_are_locked(const struct diagnosis_member *m)
{
	struct diagnosis_paths paths = { .db = "" };
	struct err ignored = ERR_INIT;

	return diagnosis_files_paths(m, &paths, &ignored) == 0 &&
	       lock_is_held(paths.db);
}

/* ---- the disk ---- */

/* etcd keeps a spare WAL segment allocated, and exits if it cannot. */
static void check_space(struct diagnosis *d, const struct diagnosis_member *m,
                        const char *dir, const char *what)
{
	struct statvfs fs;
	struct stat st;
	uint64_t bytes;

	/* The other checks report a directory that cannot be read. */
	if (stat(dir, &st) < 0 || statvfs(dir, &fs) < 0 || fs.f_blocks == 0 ||
	    (fs.f_flag & ST_RDONLY) != 0)
		return;
	/* Only root can use the reserved blocks. */
	bytes = (uint64_t)(st.st_uid == 0 ? fs.f_bfree : fs.f_bavail) *
	        fs.f_frsize;
	if (bytes < WAL_SEGMENT)
		diagnosis_add(d, m, CAUSE_DISK_FULL, "the disk of the %s has "
		              "only %s free, and a WAL segment needs 64 MB",
		              what, SHOWN_BYTES(bytes));
	else if (fs.f_files > 0 && fs.f_ffree == 0)
		diagnosis_add(d, m, CAUSE_DISK_FULL, "the disk of the %s has "
		              "no free inodes", what);
}

/* A running defragmentation locks its file. */
static int check_leftovers(struct diagnosis *d, struct diagnosis_member *m,
                           const char *snap, struct err *e)
{
	char path[2 * PATH_MAX];
	AUTO_FREE struct dirent **names = NULL;
	struct stat st;
	const int count = scandir(snap, &names, NULL, alphasort);

	if (count < 0)
		return errno == ENOENT || errno == ENOTDIR ? 0
		       : err_sys(e, "cannot list '%s'", snap);
	for (int i = 0; i < count; i++) {
		const char *name = names[i]->d_name;

		(void)snprintf(path, sizeof(path), "%s/%s", snap, name);
		if (str_has_prefix(name, "db.tmp") && lstat(path, &st) == 0 &&
		    S_ISREG(st.st_mode) && !lock_is_held(path)) {
			diagnosis_add(d, m, CAUSE_LEFTOVER, "a failed "
			              "defragmentation has left the file "
			              "member/snap/%s of %s", name,
			              SHOWN_BYTES((uint64_t)st.st_size));
			STR_COPY(m->leftover, name);
		}
		free(names[i]);
	}
	return 0;
}

/* ---- the database ---- */

/* The part of the chunk beyond the end of the file is filled with zeros. */
static int read_chunk(struct database_file *f, uint64_t at, struct err *e)
{
	const ssize_t n = file_read_at(f->fd, f->chunk, CHUNK, at);

	if (n < 0)
		return err_sys(e, "cannot read the database");
	(void)memset(f->chunk + n, 0, CHUNK - (size_t)n);
	f->read_bytes = at + CHUNK;
	return interrupt_check(e);
}

static int read_metas(struct database_file *f, struct err *e)
{
	AUTO(salvage_close) struct salvage head = SALVAGE_INIT;
	int rc = read_chunk(f, 0, e);

	if (rc == 0)
		rc = salvage_open(&head, f->chunk, CHUNK, e);
	f->metas = head.meta_count;
	f->page_size = head.page_size;
	if (f->metas > 0)
		f->needed = head.metas[0].pages * head.metas[0].page_size;
	return rc;
}

static void note_write(void *arg, const struct record *r)
{
	struct diagnosis_write *newest = arg;

	if (r->mod_revision <= newest->revision ||
	    r->key_len > sizeof(newest->key) || r->key_len == 0)
		return;
	newest->revision = r->mod_revision;
	newest->key_len = r->key_len;
	(void)memcpy(newest->key, r->key, r->key_len);
}

/* A truncated file is padded, which shows whether it has lost pages in use. */
static int scan(struct database_file *f, struct db_check *check, struct err *e)
{
	if (db_check_open(check, f->needed, false, tempfile_dir(), e) < 0)
		return -1;
	check->on_row = note_write;
	check->on_row_arg = &f->newest;
	for (uint64_t at = 0; at < f->needed; at += CHUNK) {
		const size_t len = f->needed - at < CHUNK
		                   ? (size_t)(f->needed - at) : CHUNK;

		if (read_chunk(f, at, e) < 0 ||
		    db_check_feed(check, f->chunk, len, e) < 0)
			return -1;
	}
	return db_check_finish(check, e);
}

/* Return whether the padding of a truncated file has become part of a value. */
static bool cuts_value(const struct database_file *f,
                       const struct db_check_zeros *all)
{
	for (size_t i = 0; i < all->count; i++)
		if (all->list[i].page * f->page_size + all->list[i].offset +
		    all->list[i].item.value_len > f->size)
			return true;
	return false;
}

static int check_values(struct diagnosis *d, const struct diagnosis_member *m,
                        const struct database_file *f,
                        const struct db_check *check, struct err *e)
{
	AUTO(check_errors_close) struct check_errors damage = CHECK_ERRORS_INIT;
	struct zeroed_values_doubt doubt = { .count = 0 };
	struct err first = ERR_INIT;
	const int rc = zeroed_values_check(&check->zeroed, f->wal_dir, &damage,
	                                   &doubt, e);

	if (check_errors_check(&damage, &first) < 0)
		diagnosis_add(d, m, CAUSE_DB_ZEROED, "the database is "
		              "damaged: %s", ERR_TEXT(&first));
	else if (doubt.count > 0)
		diagnosis_add(d, m, CAUSE_DB_SPARSE, "%s", doubt.text);
	return rc;
}

static void report_pages(struct diagnosis *d, const struct diagnosis_member *m,
                         struct database_file *f, const struct db_check *check)
{
	struct err pages = ERR_INIT;
	const bool bad_pages = check_errors_check(&check->findings, &pages) < 0;

	f->has_index = !bad_pages;
	f->index = check->sum.consistent_index;
	f->revision = check->sum.revision;
	if (f->size < f->needed)
		diagnosis_add(d, m, bad_pages ||
		              cuts_value(f, &check->zeroed) ||
		              f->size % f->page_size != 0
		              ? CAUSE_DB_TRUNCATED : CAUSE_DB_SHORT,
		              "the database is truncated to %" PRIu64 " of %"
		              PRIu64 " bytes", f->size, f->needed);
	else if (bad_pages)
		diagnosis_add(d, m, CAUSE_DB_DAMAGED, "the database is "
		              "damaged: %s", ERR_TEXT(&pages));
	if (f->metas == 1)
		diagnosis_add(d, m, CAUSE_DB_META, "one of the database's two "
		              "meta pages is invalid");
}

static int check_pages(struct diagnosis *d, const struct diagnosis_member *m,
                       struct database_file *f, struct err *e)
{
	AUTO(db_check_close) struct db_check check = DB_CHECK_INIT;

	if (read_metas(f, e) < 0 || (f->metas > 0 && scan(f, &check, e) < 0)) {
		if (e->kind != ERR_CORRUPT)
			return -1;
		check_errors_add(&check.findings, "%s", ERR_TEXT(e));
	} else if (f->metas == 0) {
		diagnosis_add(d, m, CAUSE_DB_INVALID, "the database has no "
		              "valid meta page");
		return 0;
	}
	report_pages(d, m, f, &check);
	if (!f->has_index || diagnosis_has(d, m, CAUSE_DB_TRUNCATED))
		return 0;
	return check_values(d, m, f, &check, e);
}

/* The caller releases f->fd and f->chunk, even on failure. */
static int check_database(struct diagnosis *d, const struct diagnosis_member *m,
                          const char *path, struct database_file *f,
                          struct err *e)
{
	struct stat st;

	if (file_open(path, &f->fd, e) < 0) {
		f->absence = "missing";
		return e->kind == ERR_MISSING ? 0 : -1;
	}
	f->chunk = malloc(CHUNK);
	if (f->chunk == NULL)
		return err_nomem(e);
	if (fstat(f->fd, &st) < 0)
		return err_sys(e, "cannot stat '%s'", path);
	f->size = (uint64_t)st.st_size;
	if (f->size == 0)
		f->absence = "empty";
	else if (check_pages(d, m, f, e) < 0)
		return -1;
	/* The later steps map the file, and a read error would then end the
	 * process. */
	while (f->read_bytes < f->size)
		if (read_chunk(f, f->read_bytes, e) < 0)
			return -1;
	return 0;
}

/* ---- the database and the WAL together ---- */

static void compare_with_snapshot(struct diagnosis *d,
                                  const struct diagnosis_member *m,
                                  const char *snap,
                                  const struct database_file *f,
                                  const struct diagnosis_wal *wal)
{
	const uint64_t start = wal->start_index;
	char received[32];
	bool replaceable;

	/* etcd switches to a database that the leader has sent. */
	(void)snprintf(received, sizeof(received), "%016" PRIx64 ".snap.db",
	               start);
	replaceable = start == 0 || exists(snap, received);
	if (f->absence != NULL && start == 0 && wal->restored)
		diagnosis_add(d, m, CAUSE_DB_RESTORED, "the database is %s, "
		              "and the WAL has only the writes since the "
		              "cluster was restored", f->absence);
	else if (f->absence != NULL)
		diagnosis_add(d, m, replaceable ? CAUSE_DB_REBUILT
		                                : CAUSE_DB_BEHIND,
		              "the database is %s", f->absence);
	else if (f->has_index && f->index < start && !replaceable)
		diagnosis_add(d, m, CAUSE_DB_BEHIND, "the database is at Raft "
		              "index %" PRIu64 ", behind the Raft snapshot at %"
		              PRIu64, f->index, start);
}

static int check_files(struct diagnosis *d, struct diagnosis_member *m,
                       const struct diagnosis_paths *paths, struct err *e)
{
	struct database_file f = { .fd = -1, .wal_dir = paths->wal };
	struct diagnosis_wal wal = { .segments = 0 };
	const int rc = check_database(d, m, paths->db, &f, e);

	free(f.chunk);
	fd_close(&f.fd);
	if (rc < 0 || diagnosis_buckets_position(m, paths->db, e) < 0 ||
	    diagnosis_log(d, m, paths->wal, e) < 0 ||
	    diagnosis_wal(d, m, paths, &wal, e) < 0)
		return -1;
	if (wal.segments == 0 && f.absence != NULL) {
		diagnosis_add(d, m, CAUSE_NO_DATA, "the data directory has "
		              "neither a database nor a WAL");
		return 0;
	}
	m->bytes = f.size + (uint64_t)wal.segments * WAL_SEGMENT;
	m->newest = f.newest;
	if (f.has_index && f.index >= wal.start_index)
		m->revision = f.revision;
	compare_with_snapshot(d, m, paths->snap, &f, &wal);
	if (wal.segments == 0)
		diagnosis_add(d, m, CAUSE_WAL_BEHIND, "the WAL is missing%s",
		              d->distribution != NULL || m->wal_dir != NULL
		              ? "" : ", unless etcd uses --wal-dir");
	else if (!wal.damaged && f.has_index && f.index > wal.last_index)
		diagnosis_add(d, m, CAUSE_WAL_BEHIND, "the WAL ends at Raft "
		              "index %" PRIu64 ", before the database's index %"
		              PRIu64, wal.last_index, f.index);
	else if (wal.torn)
		diagnosis_add(d, m, CAUSE_WAL_TORN, "the WAL ends in an "
		              "incomplete record after Raft index %" PRIu64,
		              wal.last_index);
	return 0;
}

/* The rest of the files of a running etcd changes too quickly to be checked. */
static int read_running(struct diagnosis_member *m,
                        const struct diagnosis_paths *paths, struct err *e)
{
	if (diagnosis_wal_identify(m, paths->wal, e) < 0 ||
	    diagnosis_buckets_position(m, paths->db, e) < 0)
		return -1;
	m->index = m->applied;
	return 0;
}

static struct timespec modified(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 ? st.st_mtim : (struct timespec){ 0, 0 };
}

int diagnosis_files(struct diagnosis *d, struct diagnosis_member *m,
                    struct err *e)
{
	struct diagnosis_paths paths = { .db = "" };
	struct timespec before, after;
	size_t earlier;
	int rc;

	if (diagnosis_files_paths(m, &paths, e) < 0)
		return -1;
	check_space(d, m, m->dir, "data directory");
	if (m->wal_dir != NULL)
		check_space(d, m, m->wal_dir, "WAL directory");
	before = modified(paths.db);
	m->in_use = lock_is_held(paths.db);
	rc = check_leftovers(d, m, paths.snap, e);
	earlier = d->finding_count;
	if (rc == 0)
		rc = m->in_use ? read_running(m, &paths, e)
		               : check_files(d, m, &paths, e);
	if (rc < 0 && e->sys == EIO) {
		diagnosis_add(d, m, CAUSE_READ_ERROR, "%s", ERR_TEXT(e));
		return 0;
	}
	if (rc < 0)
		return e->sys == EACCES ? err_hint(e, "run the command as root")
		                        : -1;
	if (m->in_use)
		return 0;
	/* An etcd that starts during the check invalidates its results.  One
	 * that has already crashed again changed no damaged page. */
	after = modified(paths.db);
	m->in_use = (after.tv_sec != before.tv_sec ||
	             after.tv_nsec != before.tv_nsec) && lock_is_held(paths.db);
	if (m->in_use)
		d->finding_count = earlier;
	m->examined = !m->in_use;
	return 0;
}
