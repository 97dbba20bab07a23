/* call_record.c - registers calls, and removes what killed calls left. */
#include "agent/onhost/call_record.h"

#include <glob.h>
#include <sys/file.h>

#include "agent/system/host_ns.h"
#include "cluster/hosts/host_paths.h"
#include "util/base/str.h"
#include "util/base/wait.h"
#include "util/files/fd.h"
#include "util/files/lock.h"

/* A record is named KIND.RUN_ID.PID. */
#define EXCLUSIVE "exclusive"
#define SHARED "shared"

int call_record_lock(const char *path, bool wait, int *out_fd, struct err *e)
{
	for (;;) {
		int fd = open(path, O_RDWR | O_CREAT | O_NOFOLLOW, 0600);
		struct stat st = { .st_nlink = 0 };
		int rc = 0;

		if (fd < 0)
			return err_sys(e, "cannot create '%s'", path);
		if (flock(fd, LOCK_EX | (wait ? 0 : LOCK_NB)) < 0 ||
		    fstat(fd, &st) < 0)
			rc = errno == EWOULDBLOCK
			     ? err_set(e, ERR_BUSY, "'%s' is locked", path)
			     : err_sys(e, "cannot lock '%s'", path);
		/* A sweep may have removed the file before it was locked. */
		if (rc == 0 && st.st_nlink > 0) {
			*out_fd = fd;
			return 0;
		}
		(void)close(fd);
		if (rc < 0)
			return -1;
	}
}

/* Most calls need no scratch space, and must work on a failing host. */
static int make_scratch(struct call_record *r, struct err *e)
{
	(void)snprintf(r->scratch, sizeof(r->scratch), "%s%s",
	               r->scratch_parent, strrchr(r->path, '/'));
	if ((mkdir(r->scratch_parent, 0700) == 0 || errno == EEXIST) &&
	    mkdir(r->scratch, 0700) == 0)
		return 0;
	r->scratch[0] = '\0';
	if (errno == ENOSPC || errno == EDQUOT || errno == EROFS)
		return 0;
	return err_sys(e, "cannot create a directory in '%s'",
	               r->scratch_parent);
}

int call_record_open(struct call_record *r, const char *run_id,
                     bool exclusive, struct err *e)
{
	if (getpgrp() != getpid() && setpgid(0, 0) < 0)
		return err_sys(e, "cannot create a process group");
	(void)snprintf(r->path, sizeof(r->path),
	               HOST_PATHS_CALLS "/%s.%.15s.%d",
	               exclusive ? EXCLUSIVE : SHARED, run_id, (int)getpid());
	if (host_ns_make_dir(HOST_PATHS_CALLS, e) < 0 ||
	    call_record_lock(r->path, true, &r->fd, e) < 0)
		return -1;
	return make_scratch(r, e);
}

/* Whatever cannot be removed here is reported by the next sweep. The scratch
 * directory has only copies that were sent for this call. */
void call_record_close(struct call_record *r)
{
	struct err ignored = ERR_INIT;

	if (r->fd < 0)
		return;
	if (r->scratch[0] != '\0')
		(void)!host_ns_remove_tree(r->scratch, &ignored);
	(void)close(r->fd);
	r->fd = -1;
	/* A process that the program left running keeps the record. */
	if (!lock_is_held(r->path))
		(void)unlink(r->path);
}

static int for_each(const char *pattern,
                    int (*visit)(const char *path, const char *arg,
                                 struct err *e),
                    const char *arg, struct err *e)
{
	AUTO(globfree) glob_t all = { .gl_pathc = 0 };
	int found = glob(pattern, 0, NULL, &all), rc = 0;

	if (found != 0 && found != GLOB_NOMATCH)
		rc = err_set(e, ERR_SYS, "cannot list '%s'", pattern);
	for (size_t i = 0; found == 0 && rc == 0 && i < all.gl_pathc; i++)
		rc = visit(all.gl_pathv[i], arg, e);
	return rc;
}

static int kill_call(const char *path, const char *own_prefix, struct err *e)
{
	long group = strtol(strrchr(path, '.') + 1, NULL, 10);
	struct wait w = wait_begin(WAIT_END);

	if (str_has_prefix(path, own_prefix) || !lock_is_held(path))
		return 0;
	/* If this fails, the wait below reports the processes. */
	if (group > 1)
		(void)kill((pid_t)-group, SIGKILL);
	while (lock_is_held(path))
		if (!wait_more(&w)) {
			(void)err_set(e, ERR_REMOTE, "a program of an earlier "
			              "run is still running and cannot be "
			              "killed");
			return err_hint(e, "find it with 'fuser -v %s'", path);
		}
	return 0;
}

int call_record_kill_others(const char *run_id, struct err *e)
{
	char own[96];

	(void)snprintf(own, sizeof(own), HOST_PATHS_CALLS "/" EXCLUSIVE
	               ".%.15s.", run_id);
	return for_each(HOST_PATHS_CALLS "/" EXCLUSIVE ".*", kill_call, own, e);
}

static int remove_unlocked(const char *path, const char *, struct err *e)
{
	AUTO_FD int fd = -1;

	if (call_record_lock(path, false, &fd, e) < 0)
		return e->kind == ERR_BUSY ? 0 : -1;
	if (unlink(path) < 0 && errno != ENOENT)
		return err_sys(e, "cannot remove '%s'", path);
	return 0;
}

static int remove_scratch(const char *path, const char *, struct err *e)
{
	char record[PATH_MAX];

	(void)snprintf(record, sizeof(record), HOST_PATHS_CALLS "%s",
	               strrchr(path, '/'));
	return lock_is_held(record) ? 0 : host_ns_remove_tree(path, e);
}

/* These files are Lifeboat's own, and a running call holds the lock on its
 * record. */
int call_record_sweep(struct err *e)
{
	if (for_each(HOST_PATHS_CALLS "/*", remove_unlocked, NULL, e) < 0 ||
	    for_each(HOST_PATHS_LEASE "*", remove_unlocked, NULL, e) < 0)
		return -1;
	return for_each(HOST_PATHS_SCRATCH "/*", remove_scratch, NULL, e);
}
