/* data_dir_layout.c - create and atomically publish the files of an etcd
 * member. */
#include "backup/datadir/data_dir_layout.h"

#include <sys/file.h>

#include "db/raft/bootstrap.h"
#include "db/raft/snapfile.h"
#include "db/raft/wal.h"
#include "util/files/fd.h"
#include "util/files/fs_compat.h"
#include "util/files/outfile.h"

#define DB "db"
#define DB_LATER "db.lifeboat-part"     /* until the WAL is in place */
#define WAL_NOTE "wal.lifeboat-part"    /* identifies our WAL file */

enum { DIR_MODE = 0700, FILE_MODE = 0600 };

/* ---- creating directories and files ---- */

static int set_owner(const struct data_dir_layout *l, int fd, const char *name,
                     struct err *e)
{
	struct stat st;

	if (!l->has_owner)
		return 0;
	/* Some network shares report a fixed owner and reject chown. */
	if (fstat(fd, &st) == 0 && st.st_uid == l->uid && st.st_gid == l->gid)
		return 0;
	if (fchown(fd, l->uid, l->gid) < 0)
		return err_sys(e, "cannot change the owner of '%s'", name);
	return 0;
}

/* When root restores into an existing directory, the new files inherit its
 * owner. */
static void find_owner(struct data_dir_layout *l)
{
	struct stat st;

	if (l->has_owner || !l->data.inside || geteuid() != 0 ||
	    fstat(l->data.parent, &st) < 0)
		return;
	l->has_owner = true;
	l->uid = st.st_uid;
	l->gid = st.st_gid;
}

static int make_dir(const struct data_dir_layout *l, int at, const char *name,
                    int *out, struct err *e)
{
	if (mkdirat(at, name, DIR_MODE) < 0)
		return err_sys(e, "cannot create directory '%s'", name);
	*out = openat(at, name,
	              O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	if (*out < 0)
		return err_sys(e, "cannot open directory '%s'", name);
	if (fs_compat_set_mode(*out, DIR_MODE, name, e) < 0)
		return -1;
	return set_owner(l, *out, name, e);
}

static int make_file(const struct data_dir_layout *l, int at, const char *name,
                     int *out, struct err *e)
{
	*out = openat(at, name, O_RDWR | O_CREAT | O_EXCL | O_NOFOLLOW |
	              O_CLOEXEC, FILE_MODE);
	if (*out < 0)
		return err_sys(e, "cannot create '%s'", name);
	if (fs_compat_set_mode(*out, FILE_MODE, name, e) < 0)
		return -1;
	return set_owner(l, *out, name, e);
}

/* ---- cleaning up after a killed run ---- */

/* Remove the WAL file that a killed restore left. `note` is the content of its
 * WAL_NOTE file, with the WAL's device and inode. An empty file is removed too:
 * it is the placeholder that fs_compat_rename_new() creates on some file
 * systems. Neither can hold writes, because etcd cannot start without `db`. */
static int drop_wal(const char *note, const char *wal_dir, struct err *e)
{
	char name[WAL_NAME_LEN + 1];
	uintmax_t dev, ino;
	struct stat st;
	AUTO_FD int dir = -1;

	if (sscanf(note, "%ju %ju", &dev, &ino) != 2)
		return 0;
	dir = open(wal_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (dir < 0)
		return 0;
	wal_name(0, 0, name);
	if (fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
	    (st.st_size == 0 || (st.st_dev == dev && st.st_ino == ino)) &&
	    unlinkat(dir, name, 0) < 0)
		return err_sys(e, "cannot remove '%s/%s'", wal_dir, name);
	return 0;
}

static int drop_noted_wal(int dir, const char *data_dir, const char *wal_dir,
                          struct err *e)
{
	char text[64] = "";
	int note, rc = 0;

	if (wal_dir == NULL)
		return 0;
	/* Another restore holds this lock while it runs. */
	if (flock(dir, LOCK_EX | LOCK_NB) < 0)
		return err_set(e, ERR_BUSY, "another restore to '%s' is "
		               "running", data_dir);
	note = openat(dir, "member/snap/" WAL_NOTE,
	              O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	if (note >= 0 && pread(note, text, sizeof(text) - 1, 0) > 0)
		rc = drop_wal(text, wal_dir, e);
	fd_close(&note);
	(void)flock(dir, LOCK_UN);
	return rc;
}

/* Reclaim a data directory left by a killed run, which is recognised by the
 * temporary name of its database. If etcd was started on it, etcd has exited
 * and left an empty `db`. Deleting it is safe, because it has never served
 * clients and holds only a copy of a snapshot. */
static int reclaim(const char *data_dir, const char *wal_dir, struct err *e)
{
	AUTO_FD int dir = open(data_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (dir < 0 || faccessat(dir, "member/snap/" DB_LATER, F_OK, 0) < 0)
		return 0;
	if (drop_noted_wal(dir, data_dir, wal_dir, e) < 0)
		return -1;
	return atomic_dir_reclaim(data_dir, e);
}

int data_dir_layout_open(struct data_dir_layout *l, const char *data_dir,
                         const char *wal_dir, struct err *e)
{
	l->apart = wal_dir != NULL;
	if (reclaim(data_dir, wal_dir, e) < 0 ||
	    atomic_dir_open(&l->data, data_dir, e) < 0)
		return -1;
	find_owner(l);
	if (set_owner(l, l->data.dir, data_dir, e) < 0 ||
	    make_dir(l, l->data.dir, "member", &l->member, e) < 0 ||
	    make_dir(l, l->member, "snap", &l->snap, e) < 0)
		return -1;
	if (!l->apart) {
		if (make_dir(l, l->member, "wal", &l->wal_dir, e) < 0)
			return -1;
	} else {
		if (atomic_dir_open(&l->wal, wal_dir, e) < 0 ||
		    set_owner(l, l->wal.dir, wal_dir, e) < 0)
			return -1;
		l->wal_dir = l->wal.dir;
	}
	return make_file(l, l->snap, l->apart ? DB_LATER : DB, &l->db, e);
}

/* ---- the Raft files ---- */

static int write_file(int fd, const char *name, const struct buf *b,
                      struct err *e)
{
	AUTO(outfile_close) struct outfile out = OUTFILE_INIT;

	if (outfile_open(&out, fd, 0, name, e) < 0 ||
	    outfile_append(&out, b->data, b->len, e) < 0)
		return -1;
	return outfile_sync(&out, e);
}

/* Preallocate the WAL segment, as etcd does for faster writes. */
static int preallocate(int fd, struct err *e)
{
	if (fallocate(fd, 0, 0, WAL_SEGMENT) == 0)
		return 0;
	if (!fs_compat_unsupported(errno) || ftruncate(fd, WAL_SEGMENT) < 0)
		return err_sys(e, "cannot allocate space for the WAL");
	return 0;
}

static int write_wal(struct data_dir_layout *l, const struct initial_cluster *m,
                     const struct initial_cluster_one *self, struct err *e)
{
	AUTO(buf_close) struct buf b = BUF_INIT(BOOTSTRAP_MAX);
	char name[WAL_NAME_LEN + 1];

	wal_name(0, 0, name);
	if (bootstrap_wal(m, self, &b, e) < 0 ||
	    make_file(l, l->wal_dir, name, &l->wal_fd, e) < 0 ||
	    preallocate(l->wal_fd, e) < 0)
		return -1;
	return write_file(l->wal_fd, name, &b, e);
}

static int write_snap(struct data_dir_layout *l,
                      const struct initial_cluster *m, struct err *e)
{
	AUTO(buf_close) struct buf b = BUF_INIT(BOOTSTRAP_MAX);
	char name[SNAPFILE_NAME_LEN + 1];

	snapfile_name(BOOTSTRAP_TERM, bootstrap_index(m), name);
	if (bootstrap_snap(m, &b, e) < 0 ||
	    make_file(l, l->snap, name, &l->snap_fd, e) < 0)
		return -1;
	return write_file(l->snap_fd, name, &b, e);
}

static int write_note(struct data_dir_layout *l, struct err *e)
{
	AUTO(buf_close) struct buf b = BUF_INIT(BUF_MAX_LINE);
	struct stat st;
	AUTO_FD int fd = -1;

	if (fstat(l->wal_fd, &st) < 0)
		return err_sys(e, "cannot stat the WAL");
	buf_printf(&b, "%ju %ju\n", (uintmax_t)st.st_dev, (uintmax_t)st.st_ino);
	if (buf_check(&b, e) < 0 || make_file(l, l->snap, WAL_NOTE, &fd, e) < 0)
		return -1;
	return write_file(fd, WAL_NOTE, &b, e);
}

int data_dir_layout_write_raft(struct data_dir_layout *l,
                               const struct initial_cluster *m,
                               const struct initial_cluster_one *self,
                               struct err *e)
{
	if (write_wal(l, m, self, e) < 0 || write_snap(l, m, e) < 0 ||
	    (l->apart && write_note(l, e) < 0))
		return -1;
	return bootstrap_verify(m, self, l->wal_fd, l->snap_fd, e);
}

/* ---- publishing ---- */

static int publish_apart(struct data_dir_layout *l, struct err *e)
{
	/* See data_dir_layout.h for why the order matters. */
	if (atomic_dir_publish(&l->data, e) < 0 ||
	    atomic_dir_publish(&l->wal, e) < 0)
		return -1;
	if (fs_compat_rename_new(l->snap, DB_LATER, l->snap, DB, e) < 0)
		return err_wrap(e, "'%s/member/snap'", l->data.path);
	(void)unlinkat(l->snap, WAL_NOTE, 0);
	return fs_compat_sync_dir(l->snap, DB, e);
}

/* CIFS cannot rename a directory while a file in it is open. */
static void close_files(struct data_dir_layout *l)
{
	fd_close(&l->db);
	fd_close(&l->wal_fd);
	fd_close(&l->snap_fd);
}

/* Directories that already existed also get the requested owner. */
static int set_owner_of_existing(const struct data_dir_layout *l, struct err *e)
{
	if (l->data.inside && set_owner(l, l->data.parent, l->data.path, e) < 0)
		return -1;
	if (l->apart && l->wal.inside)
		return set_owner(l, l->wal.parent, l->wal.path, e);
	return 0;
}

int data_dir_layout_publish(struct data_dir_layout *l, struct err *e)
{
	close_files(l);
	if (fs_compat_sync_dir(l->snap, DB, e) < 0 ||
	    fs_compat_sync_dir(l->wal_dir, "*.wal", e) < 0 ||
	    fs_compat_sync_dir(l->member, "snap", e) < 0 ||
	    set_owner_of_existing(l, e) < 0)
		return -1;
	return l->apart ? publish_apart(l, e) : atomic_dir_publish(&l->data, e);
}

void data_dir_layout_close(struct data_dir_layout *l)
{
	if (l->apart)
		l->wal_dir = -1;        /* l->wal owns this descriptor */
	close_files(l);
	fd_close(&l->snap);
	fd_close(&l->wal_dir);
	fd_close(&l->member);
	atomic_dir_close(&l->data);
	atomic_dir_close(&l->wal);
}
