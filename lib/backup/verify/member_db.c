/* member_db.c - detect data loss in a member's own database file. */
#include "backup/verify/member_db.h"

#include "backup/archive/packed_dirs.h"
#include "backup/verify/zeroed_values.h"
#include "db/mvcc/request.h"
#include "db/raft/raft_files.h"
#include "db/raft/wal_tail.h"
#include "util/base/array.h"
#include "util/files/fd.h"
#include "util/files/file.h"
#include "util/files/lock.h"

#define SNAP_DIR "/snap"

/* The entries of the WAL that the database has not applied. */
struct unapplied {
	int fd;                         /* of the database; borrowed */
	struct tree tree;
	struct keyspace keys;           /* opened for the first such entry */
	bool has_keys;
	uint64_t *writes;               /* their indexes, in rising order */
	size_t count, room;
};

static void add_warning(struct member_db *db, const char *text)
{
	size_t at = strlen(db->warning);

	(void)snprintf(db->warning + at, sizeof(db->warning) - at, "%s%s",
	               at > 0 ? "; " : "", text);
}

static int check_zeros(struct member_db *db, const struct db_check *im,
                       const char *wal_dir, struct err *e)
{
	struct zeroed_values_doubt doubt = { .count = 0 };

	if (zeroed_values_check(&im->zeroed, wal_dir, &db->losses, &doubt,
	                        e) < 0)
		return -1;
	if (doubt.count > 0)
		add_warning(db, doubt.text);
	db->has_checked_zeros = true;
	return 0;
}

/* ---- the files next to the database ---- */

/* Find the path of the file, or return false if it is not in a data directory.
 * *out_dir_len is the length of the directory "member" in that path. */
static bool find_in_data_dir(int fd, char path[PATH_MAX], int *out_dir_len)
{
	const size_t snap_len = strlen(SNAP_DIR);
	char link[32];
	const char *slash;
	ssize_t n;

	(void)snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
	n = readlink(link, path, PATH_MAX - 1);
	if (n < 0)
		return false;           /* reported as "not compared" */
	path[n] = '\0';
	slash = strrchr(path, '/');
	if (slash == NULL || (size_t)(slash - path) < snap_len ||
	    strncmp(slash - snap_len, SNAP_DIR, snap_len) != 0)
		return false;
	*out_dir_len = (int)(slash - snap_len - path);
	return true;
}

/* ---- the WAL ---- */

static int open_keys(struct unapplied *u, struct err *e)
{
	const struct keyspace_options newest = { .revision = 0 };

	if (u->has_keys)
		return 0;
	u->has_keys = true;
	if (tree_open(&u->tree, u->fd, e) < 0)
		return -1;
	return keyspace_open(&u->keys, &u->tree, &newest, e);
}

/* Record a WAL entry that the database has not applied, if it changes data.
 * Until the first such write, the database shows whether a request would have
 * any effect. After it that state is unknown, so every possible write
 * counts. */
static int note_entry(void *arg, const struct wal_tail_entry *entry,
                      struct err *e)
{
	struct unapplied *u = arg;

	while (u->count > 0 && u->writes[u->count - 1] >= entry->index)
		u->count--;
	if (!request_changes_data(entry->request, entry->len, NULL))
		return 0;
	if (u->count == 0) {
		if (open_keys(u, e) < 0)
			return -1;
		if (!request_changes_data(entry->request, entry->len, &u->keys))
			return 0;
	}
	if (ARRAY_RESERVE(u->writes, u->count, u->room, e) < 0)
		return -1;
	u->writes[u->count++] = entry->index;
	return 0;
}

static void report_writes(struct member_db *db, const struct wal_tail *t,
                          const struct unapplied *u)
{
	char uncommitted[80] = "";
	size_t n = 0;

	for (size_t i = 0; i < u->count; i++)
		n += u->writes[i] > t->commit_index;
	if (n > 0)
		(void)snprintf(uncommitted, sizeof(uncommitted), ", %zu of "
		               "them not recorded as committed", n);
	check_errors_add(&db->losses,
	                 "the database is behind its WAL (Raft index %" PRIu64
	                 " of %" PRIu64 "): it lacks up to %zu write%s%s",
	                 t->after, t->last_index, u->count,
	                 u->count == 1 ? "" : "s", uncommitted);
}

static void report_wal(struct member_db *db, const struct wal_tail *t,
                       const struct unapplied *u, uint64_t snapshot_index)
{
	/* etcd may discard WAL entries that precede a Raft snapshot, so also
	 * compare the database with the newest snapshot's index. */
	if (t->snapshot_index > snapshot_index)
		snapshot_index = t->snapshot_index;
	if (u->count > 0)
		report_writes(db, t, u);
	if (snapshot_index > t->after)
		check_errors_add(&db->losses, "the database is behind the "
		                 "member's Raft snapshot (index %" PRIu64 " of "
		                 "%" PRIu64 ")", t->after, snapshot_index);
	if (t->has_gap || t->damaged_end)
		check_errors_add(&db->losses, "the WAL is damaged or "
		                 "incomplete after the database's Raft index "
		                 "%" PRIu64 ", so the database may lack writes",
		                 t->after);
	if (t->segments == 0)
		return;
	db->wal_note = "it has every write that is in its WAL";
	if (t->last_index < t->after)
		add_warning(db, "the WAL ends before the database does, so it "
		            "cannot show whether later writes are missing");
}

/* `wal_dir` is NULL if the WAL is in the data directory. */
static int compare_with_wal(struct member_db *db, int fd, const char *wal_dir,
                            const struct db_check *im, struct err *e)
{
	struct unapplied u = {
		.fd = fd, .tree = TREE_INIT, .keys = KEYSPACE_INIT};
	struct wal_tail t = {
		.after = im->sum.consistent_index, .entry = note_entry,
		.arg = &u,
	};
	char path[PATH_MAX], dir[PATH_MAX + sizeof(SNAP_DIR)];
	AUTO_FREE struct raft_file *snapshots = NULL;
	size_t n = 0;
	int len, rc;

	if (!find_in_data_dir(fd, path, &len))
		return 0;
	/* A running etcd locks the file, and is always ahead in its WAL. */
	if (lock_is_held(path)) {
		db->wal_note = "it was not compared with its WAL, because etcd "
		               "is running";
		return 0;
	}
	(void)snprintf(dir, sizeof(dir), "%.*s" SNAP_DIR, len, path);
	if (raft_files_list(dir, ".snap", &snapshots, &n, e) < 0)
		return -1;
	(void)snprintf(dir, sizeof(dir), "%.*s/wal", len, path);
	if (wal_dir == NULL)
		wal_dir = dir;
	rc = wal_tail_read(&t, wal_dir, e);
	if (rc == 0) {
		report_wal(db, &t, &u, n > 0 ? snapshots[n - 1].index : 0);
		rc = check_zeros(db, im, wal_dir, e);
	}
	free(u.writes);
	keyspace_close(&u.keys);
	tree_close(&u.tree);
	return rc;
}

static int compare_unpacked(struct member_db *db, const struct packed_dir *d,
                            const struct db_check *im, struct err *e)
{
	char path[PATH_MAX];
	AUTO_FD int fd = -1;

	db->is_packed_dir = true;
	(void)snprintf(path, sizeof(path), "%s" SNAP_DIR "/db", d->path);
	if (file_open(path, &fd, e) < 0)
		return -1;
	return compare_with_wal(db, fd, d->wal_dir, im, e);
}

/* ---- the result ---- */

/* Record the failure `e` as a possible loss. */
static int note_failure(struct member_db *db, const struct err *e)
{
	if (e->kind == ERR_STOPPED)
		return -1;
	db->wal_cause = e->cause;
	check_errors_add(&db->losses, "the database cannot be compared with "
	                 "its WAL, and may lack writes: %s",
	                 ERR_BRIEF(e));
	return 0;
}

/* The archive has only one database, or it would not have been read.  A lack of
 * temporary space says nothing about the data. */
static int check_packed(struct member_db *db, int fd, const struct db_check *im,
                        struct err *e)
{
	AUTO(packed_dirs_close) struct packed_dirs p = PACKED_DIRS_INIT;
	int rc = packed_dirs_open(&p, fd, NULL, e);
	const bool is_local_failure = rc < 0 && e->kind == ERR_SYS;

	for (size_t i = 0; rc == 0 && i < p.count; i++)
		if (p.list[i].has_database)
			rc = compare_unpacked(db, &p.list[i], im, e);
	return rc == 0 || is_local_failure ? rc : note_failure(db, e);
}

static int check_wal(struct member_db *db, int fd, enum file_type form,
                     const struct db_check *im, struct err *e)
{
	if (form != FILE_TYPE_DB_BARE)
		return check_packed(db, fd, im, e);
	if (compare_with_wal(db, fd, NULL, im, e) < 0)
		return note_failure(db, e);
	return 0;
}

/* A lost disk write can leave an older version of a page, which is valid but
 * lacks the rows that were appended to it. */
static void report_gap(struct member_db *db, const struct db_check_summary *sum)
{
	const uint64_t gap = sum->rows.last_gap;

	if (gap > 0 && (int64_t)gap > db_check_effective_compaction(sum))
		check_errors_add(&db->losses, "revision %" PRIu64 " is missing "
		                 "or incomplete although it was not compacted, "
		                 "so a page is stale", gap);
}

int member_db_check(struct member_db *db, int fd, enum file_type form,
                    const struct db_check *im, struct err *e)
{
	db->wal_note = "no WAL was found next to it, so it may lack the last "
	               "writes";
	if (im->scan.torn_meta >= 0)
		add_warning(db, "one of the two meta pages is invalid; like "
		            "etcd, Lifeboat uses the other, which may be one "
		            "transaction older");
	if (check_wal(db, fd, form, im, e) < 0 ||
	    (!db->has_checked_zeros && check_zeros(db, im, NULL, e) < 0))
		return -1;
	report_gap(db, &im->sum);
	if (db->losses.count > 0)
		db->wal_note = "it has lost data";
	return buf_check(&db->losses.text, e);
}

void member_db_list_losses(const struct member_db *db, const char *prefix,
                           struct buf *lines)
{
	const char *at = db->losses.text.data, *end;

	for (; at != NULL && (end = strchr(at, '\n')) != NULL; at = end + 1)
		buf_printf(lines, "%s%.*s\n", prefix, (int)(end - at), at);
	if (db->losses.count > CHECK_ERRORS_KEPT)
		buf_printf(lines, "%sand %" PRIu64 " more\n", prefix,
		           db->losses.count - CHECK_ERRORS_KEPT);
}

void member_db_close(struct member_db *db)
{
	check_errors_close(&db->losses);
	*db = (struct member_db)MEMBER_DB_INIT;
}
