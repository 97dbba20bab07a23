/* child.h - run a function in a child process.
 *
 * The parent stays responsive, gets all the memory back, and survives a crash
 * caused by malformed data. The child returns its result through a pipe. */
#pragma once

#include <poll.h>

#include "util/base/err.h"
#include "util/base/wait.h"

struct child {
	pid_t pid;                      /* 0: not running */
	int pipe;                       /* carries the result; -1: none */
};
#define CHILD_INIT { .pipe = -1 }

enum { CHILD_RESULT_MAX = 8192 };       /* fits into a pipe's buffer */

/* The result of a child that reports only success or an error. */
struct child_result {
	bool ok;
	struct err err;
};

struct child_work {
	void (*run)(const void *task, void *result);
	const void *task;
	size_t size;                    /* of the result, initially zeroed */
	bool low_priority;              /* lowest CPU and I/O priority */
};

int child_start(struct child *c, const struct child_work *w,
                struct err *e) MUST_USE;
/* Return the poll() entry that signals the child's exit.  poll() ignores the
 * entry of a child that is not running. */
struct pollfd child_poll(const struct child *c);
/* Wait until the running child has a result, or send it SIGTERM as soon as
 * `*stop` is set.  Then call child_finish(). */
void child_await(const struct child *c, const volatile sig_atomic_t *stop);
/* Wait for the child, and read its result of `size` bytes. On failure, `e` says
 * how the child died. */
int child_finish(struct child *c, void *out, size_t size,
                 struct err *e) MUST_USE;
/* Send SIGTERM, and SIGKILL if the child has not exited by the deadline. */
void child_stop(struct child *c, struct wait *w);
/* Allocate zeroed memory that is shared with future children, or return NULL.
 * Release it with munmap(). */
void *child_share(size_t size, struct err *e);
