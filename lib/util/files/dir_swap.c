/* dir_swap.c - the resumable state machine that swaps a directory's
 * contents. */
#include "util/files/dir_swap.h"

#include "util/files/atomic_dir.h"
#include "util/files/atomic_file.h"
#include "util/files/dir_iter.h"
#include "util/files/fd.h"
#include "util/files/file.h"
#include "util/files/fs_compat.h"

#define UNUSED_MARK "unused"

static const char *const phase_names[DIR_SWAP_PHASES] = {
	"begun", "leaving", "entering", "swapped", "returning", "reentering",
	"aside", "ended",
};

const char *dir_swap_phase_word(enum dir_swap_phase phase)
{
	return phase_names[phase];
}

int dir_swap_set(struct dir_swap *s, const char *directory, const char *id,
                 struct err *e)
{
	*s = (struct dir_swap){ .phase = DIR_SWAP_BEGUN };
	if (id[0] == '\0' || id[0] == '.' || strchr(id, '/') != NULL ||
	    strlen(id) >= sizeof(s->id) ||
	    strlen(directory) >= sizeof(s->directory))
		return err_set(e, ERR_USAGE,
		               "invalid restore ID or directory for '%.100s'",
		               id);
	STR_COPY(s->id, id);
	STR_COPY(s->directory, directory);
	(void)snprintf(s->area, sizeof(s->area), "%s/" DIR_SWAP_AREA,
	               s->directory);
	(void)snprintf(s->own, sizeof(s->own), "%s/%s", s->area, s->id);
	return 0;
}

/* ---- the phase file ---- */

static int set_phase(struct dir_swap *s, enum dir_swap_phase to, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_LINE);
	char path[3500];

	(void)snprintf(path, sizeof(path), "%s/phase", s->own);
	buf_puts(&text, phase_names[to]);
	if (buf_check(&text, e) < 0 ||
	    atomic_file_save(path, &text, 0600, true, e) < 0)
		return -1;
	s->phase = to;
	return 0;
}

/* Fails with ERR_MISSING if the swap has not started. */
static int read_phase(struct dir_swap *s, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_LINE);
	char path[3500];

	(void)snprintf(path, sizeof(path), "%s/phase", s->own);
	s->phase = DIR_SWAP_PHASES;
	if (file_read(path, &text, e) < 0)
		return -1;
	for (enum dir_swap_phase i = 0; i < DIR_SWAP_PHASES; i++)
		if (strcmp(buf_text(&text), phase_names[i]) == 0)
			s->phase = i;
	if (s->phase == DIR_SWAP_PHASES)
		return err_set(e, ERR_CORRUPT,
		               "'%s' does not contain a valid phase", path);
	return 0;
}

/* ---- directories ---- */

static int open_dir(const char *at, const char *name, struct err *e)
{
	char path[3500];
	int fd;

	(void)snprintf(path, sizeof(path), "%s%s%s", at,
	               name[0] != '\0' ? "/" : "", name);
	fd = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	if (fd < 0)
		(void)err_sys(e, "cannot open '%s'", path);
	return fd;
}

/* Create a directory that survives a power loss. */
static int create_dir(const char *at, const char *name, struct err *e)
{
	AUTO_FD int dir = open_dir(at, "", e);

	if (dir < 0)
		return -1;
	if (mkdirat(dir, name, 0700) < 0 && errno != EEXIST)
		return err_sys(e, "cannot create '%s/%s'", at, name);
	return fs_compat_sync_dir(dir, name, e);
}

static bool is_excluded(const char *name)
{
	return strcmp(name, DIR_SWAP_AREA) == 0 ||
	       strcmp(name, "lost+found") == 0;
}

/* readdir() may repeat or skip entries while others are being moved, so rescan
 * until none is left. */
static int move_entries(int from, int to, struct err *e)
{
	bool moved = true;
	int rc = 0;

	while (rc == 0 && moved) {
		struct dir_iter all;
		const char *name;

		if (dir_iter_open(&all, from, e) < 0)
			return -1;
		moved = false;
		while (rc == 0 && (name = dir_iter_next(&all)) != NULL) {
			if (is_excluded(name))
				continue;
			rc = fs_compat_rename_new(from, name, to, name, e);
			moved = true;
		}
		rc = dir_iter_close(&all, rc, e);
	}
	if (rc == 0)
		rc = fs_compat_sync_dir(to, "new names", e);
	return rc == 0 ? fs_compat_sync_dir(from, "old names", e) : -1;
}

static int move_all(const char *from, const char *from_name, const char *to,
                    const char *to_name, struct err *e)
{
	AUTO_FD int a = open_dir(from, from_name, e);
	AUTO_FD int b = a < 0 ? -1 : open_dir(to, to_name, e);

	return b < 0 ? -1 : move_entries(a, b, e);
}

static int has_entry(const struct dir_swap *s, const char *name, bool *out,
                     struct err *e)
{
	char path[3500];
	struct stat st;

	(void)snprintf(path, sizeof(path), "%s/%s", s->own, name);
	*out = lstat(path, &st) == 0;
	if (!*out && errno != ENOENT)
		return err_sys(e, "cannot access '%s'", path);
	return 0;
}

/* ---- swapping ---- */

/* The mark is on unused contents, rather than on used ones, because releases
 * that write no mark leave both kinds in the phase "begun". */
static int remove_unused_mark(const struct dir_swap *s, struct err *e)
{
	AUTO_FD int dir = open_dir(s->own, "", e);

	if (dir < 0)
		return -1;
	if (unlinkat(dir, UNUSED_MARK, AT_REMOVEDIR) < 0 && errno != ENOENT)
		return err_sys(e, "cannot remove '%s/" UNUSED_MARK "'", s->own);
	return fs_compat_sync_dir(dir, UNUSED_MARK, e);
}

static int find_other(struct dir_swap *other, void *arg, struct err *e)
{
	const struct dir_swap *s = arg;

	if (strcmp(other->id, s->id) == 0 || other->phase == DIR_SWAP_ENDED)
		return 0;
	return err_set(e, ERR_BUSY, "restore '%s' is still unfinished in this "
	               "directory", other->id);
}

static int finish_aside(struct dir_swap *s, void *, struct err *e)
{
	if (s->phase != DIR_SWAP_ASIDE)
		return 0;
	return move_all(s->directory, "", s->own, "old", e) < 0 ? -1
	       : set_phase(s, DIR_SWAP_ENDED, e);
}

int dir_swap_begin(struct dir_swap *s, struct err *e)
{
	if (mkdir(s->directory, 0700) < 0 && errno != EEXIST)
		return err_sys(e, "cannot create '%s'", s->directory);
	if (create_dir(s->directory, DIR_SWAP_AREA, e) < 0 ||
	    dir_swap_each(s, finish_aside, NULL, e) < 0 ||
	    dir_swap_each(s, find_other, s, e) < 0 ||
	    create_dir(s->area, s->id, e) < 0 ||
	    create_dir(s->own, "old", e) < 0)
		return -1;
	if (read_phase(s, e) == 0)
		return 0;
	if (e->kind != ERR_MISSING || create_dir(s->own, UNUSED_MARK, e) < 0)
		return -1;
	return set_phase(s, DIR_SWAP_BEGUN, e);
}

/* Without new data, etcd would start an empty cluster. */
static int check_new(const struct dir_swap *s, struct err *e)
{
	AUTO_FD int fd = open_dir(s->own, "new", e);
	struct dir_iter all;
	const char *name;
	bool found = false;

	if (fd < 0 || dir_iter_open(&all, fd, e) < 0)
		return -1;
	while (!found && (name = dir_iter_next(&all)) != NULL)
		found = name[0] != '.';
	if (dir_iter_close(&all, 0, e) < 0)
		return -1;
	return found ? 0
	       : err_set(e, ERR_REFUSED, "'%s/new' is empty", s->own);
}

static int refuse_aside(const struct dir_swap *s, struct err *e)
{
	(void)err_set(e, ERR_REFUSED, "a member replacement was interrupted "
	              "while it moved the data to '%s/old'", s->own);
	return err_hint(e, "run the replacement again to complete it");
}

int dir_swap_apply(struct dir_swap *s, struct err *e)
{
	if (read_phase(s, e) < 0)
		return -1;
	if (s->phase == DIR_SWAP_ASIDE)
		return refuse_aside(s, e);
	if ((s->phase == DIR_SWAP_RETURNING ||
	     s->phase == DIR_SWAP_REENTERING) && dir_swap_rollback(s, e) < 0)
		return -1;
	if (s->phase == DIR_SWAP_BEGUN &&
	    (check_new(s, e) < 0 || set_phase(s, DIR_SWAP_LEAVING, e) < 0))
		return -1;
	if (s->phase == DIR_SWAP_LEAVING &&
	    (move_all(s->directory, "", s->own, "old", e) < 0 ||
	     set_phase(s, DIR_SWAP_ENTERING, e) < 0))
		return -1;
	if (s->phase == DIR_SWAP_ENTERING &&
	    (remove_unused_mark(s, e) < 0 ||
	     move_all(s->own, "new", s->directory, "", e) < 0 ||
	     set_phase(s, DIR_SWAP_DONE, e) < 0))
		return -1;
	return 0;
}

int dir_swap_aside(struct dir_swap *s, struct err *e)
{
	if (dir_swap_begin(s, e) < 0)
		return -1;
	if (s->phase == DIR_SWAP_BEGUN && set_phase(s, DIR_SWAP_ASIDE, e) < 0)
		return -1;
	return finish_aside(s, NULL, e);
}

int dir_swap_commit(struct dir_swap *s, struct err *e)
{
	if (read_phase(s, e) < 0)
		return -1;
	if (s->phase == DIR_SWAP_ENDED)
		return 0;
	if (s->phase == DIR_SWAP_DONE)
		return set_phase(s, DIR_SWAP_ENDED, e);
	return err_set(e, ERR_REFUSED, "this restore is unfinished (phase: %s)",
	               phase_names[s->phase]);
}

/* ---- rollback ---- */

int dir_swap_rollback(struct dir_swap *s, struct err *e)
{
	if (read_phase(s, e) < 0)
		return e->kind == ERR_MISSING ? 0 : -1;
	if (s->phase == DIR_SWAP_ASIDE)
		return refuse_aside(s, e);
	if (s->phase == DIR_SWAP_ENDED)
		return err_set(e, ERR_REFUSED, "this restore is already "
		               "complete; the old data is in '%s/old'", s->own);
	if ((s->phase == DIR_SWAP_ENTERING || s->phase == DIR_SWAP_DONE) &&
	    set_phase(s, DIR_SWAP_RETURNING, e) < 0)
		return -1;
	/* A release that ignores the mark may have applied this swap. */
	if (s->phase == DIR_SWAP_RETURNING &&
	    (remove_unused_mark(s, e) < 0 ||
	     move_all(s->directory, "", s->own, "new", e) < 0 ||
	     set_phase(s, DIR_SWAP_REENTERING, e) < 0))
		return -1;
	if ((s->phase == DIR_SWAP_REENTERING || s->phase == DIR_SWAP_LEAVING) &&
	    (move_all(s->own, "old", s->directory, "", e) < 0 ||
	     set_phase(s, DIR_SWAP_BEGUN, e) < 0))
		return -1;
	return 0;
}

/* ---- cleanup ---- */

/* Remove the swap's working directory and everything in it. */
static int remove_own(struct dir_swap *s, struct err *e)
{
	AUTO_FD int dir = open_dir(s->own, "", e);

	if (dir < 0 || atomic_dir_empty(dir, e) < 0)
		return -1;
	if (rmdir(s->own) < 0)
		return err_sys(e, "cannot remove '%s'", s->own);
	(void)rmdir(s->area);   /* fails if other swaps remain */
	return 0;
}

/* A single rename moves the contents, so a part of them is never left to be
 * applied. */
static int keep_new(const struct dir_swap *s, struct err *e)
{
	char id[sizeof(s->id) + sizeof(DIR_SWAP_KEPT)];
	struct dir_swap kept;
	AUTO_FD int from = -1;
	AUTO_FD int to = -1;

	(void)snprintf(id, sizeof(id), "%s" DIR_SWAP_KEPT, s->id);
	if (dir_swap_set(&kept, s->directory, id, e) < 0 ||
	    create_dir(kept.area, kept.id, e) < 0 ||
	    set_phase(&kept, DIR_SWAP_ENDED, e) < 0)
		return -1;
	from = open_dir(s->own, "", e);
	if (from < 0)
		return -1;
	to = open_dir(kept.own, "", e);
	if (to < 0 || fs_compat_rename_new(from, "new", to, "old", e) < 0 ||
	    fs_compat_sync_dir(to, "old", e) < 0)
		return -1;
	return fs_compat_sync_dir(from, "new", e);
}

int dir_swap_drop(struct dir_swap *s, struct err *e)
{
	bool has_new, unused;

	if (read_phase(s, e) < 0)
		return e->kind == ERR_MISSING ? 0 : -1;
	if (s->phase != DIR_SWAP_BEGUN)
		return err_set(e, ERR_REFUSED,
		               "cannot discard this restore (phase: %s)",
		               phase_names[s->phase]);
	if (has_entry(s, "new", &has_new, e) < 0 ||
	    has_entry(s, UNUSED_MARK, &unused, e) < 0)
		return -1;
	s->kept = has_new && !unused;
	if (s->kept && keep_new(s, e) < 0)
		return -1;
	/* In this phase `old` is empty, and `new` is now unused or gone. */
	return remove_own(s, e);
}

/* The contents in use are outside the working directory of a committed swap. */
int dir_swap_clean(struct dir_swap *s, struct err *e)
{
	if (read_phase(s, e) < 0)
		return -1;
	return s->phase == DIR_SWAP_ENDED ? remove_own(s, e)
	       : err_set(e, ERR_REFUSED,
	                 "this restore is unfinished (phase: %s)",
	                 phase_names[s->phase]);
}

/* ---- listing ---- */

int dir_swap_each(const struct dir_swap *s,
                  int (*visit)(struct dir_swap *one, void *arg, struct err *e),
                  void *arg, struct err *e)
{
	int fd = open_dir(s->area, "", e), rc;
	struct dir_iter all;
	const char *name;

	if (fd < 0)
		return e->sys == ENOENT ? 0 : -1;
	rc = dir_iter_open(&all, fd, e);
	(void)close(fd);
	if (rc < 0)
		return -1;
	while (rc == 0 && (name = dir_iter_next(&all)) != NULL) {
		struct dir_swap one;

		if (name[0] == '.')
			continue;
		rc = dir_swap_set(&one, s->directory, name, e);
		if (rc == 0)
			rc = read_phase(&one, e);
		if (rc == 0)
			rc = visit(&one, arg, e);
		else if (e->kind == ERR_MISSING)
			rc = 0;         /* killed before it started */
	}
	return dir_iter_close(&all, rc, e);
}
