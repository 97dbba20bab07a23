/* lock.h - mutual exclusion between processes that use a directory.
 *
 * The lock is a non-blocking, exclusive flock(2) on "<dir>/.<name>.lock", a
 * file that records the holder and the time. The kernel releases it when the
 * holder exits for any reason. The file is never removed, because two processes
 * could then lock different files of the same name.
 *
 * On a network file system the server manages the lock, so it applies across
 * hosts. If the server has no lock support, the directory
 * "<dir>/.<name>.host.lock" is locked instead. The local kernel manages that
 * lock, so it only excludes processes on this host. */
#pragma once

#include "util/base/err.h"
#include "util/base/wait.h"

struct lock {
	/* `directory` is the locked fallback directory (see above), or -1. */
	int fd, directory;
};
#define LOCK_INIT { .fd = -1, .directory = -1 }

/* Fails with ERR_BUSY, naming the holder and its start time, if the lock is
 * held. */
int lock_take(struct lock *l, const char *dir, const char *name,
              struct err *e) MUST_USE;
/* Like lock_take(), but wait up to `limit` for the holder, or until `*stop` is
 * set. `stop` may be NULL. */
int lock_wait(struct lock *l, const char *dir, const char *name,
              enum wait_limit limit, const volatile sig_atomic_t *stop,
              struct err *e) MUST_USE;
/* Is a process known to hold an exclusive flock(2) on `path`? This neither
 * creates nor changes the file. */
bool lock_is_held(const char *path);
/* Release the lock. Safe on a LOCK_INIT value. */
void lock_drop(struct lock *l);
/* In a forked child: close the inherited descriptors, and leave the lock with
 * the parent. */
void lock_forget(struct lock *l);
