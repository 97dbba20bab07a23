/* proc.h - starts and stops child processes.
 *
 * A child is terminated when the thread that started it exits for any reason.
 * It has no terminal, and no standard input unless proc_start_connected()
 * started it.  Its output is kept for proc_output(). */
#pragma once

#include "util/base/buf.h"
#include "util/base/err.h"
#include "util/base/wait.h"

struct proc {
	pid_t pid;                      /* 0 if not running */
	int log;
	int status;                     /* from waitpid(), once it has exited */
};
#define PROC_INIT { .log = -1 }

/* Start argv[0], searching PATH; `argv` ends with NULL.  ERR_MISSING if there
 * is no such program.  Call proc_stop() afterwards. */
int proc_start(struct proc *p, const char *const *argv, struct err *e) MUST_USE;
/* Start the running executable again, even if its file has been replaced.
 * argv[0] selects which program it acts as (see lifeboat/main.c). */
int proc_start_self(struct proc *p, const char *const *argv,
                    struct err *e) MUST_USE;
/* Start a program whose standard input and output are connected to *out_fd,
 * which the caller closes.  Only its standard error is kept. */
int proc_start_connected(struct proc *p, const char *const *argv, int *out_fd,
                         struct err *e) MUST_USE;
/* The same for a program that exits at the end of its input.  Unlike other
 * children, it may outlive the thread that starts it. */
int proc_start_filter(struct proc *p, const char *const *argv, int *out_fd,
                      struct err *e) MUST_USE;
/* Has the process exited?  Does not block. */
bool proc_exited(struct proc *p);
/* Wait until it exits; ERR_REMOTE, naming it as `name`, if it is still running
 * at `limit`.  proc_stop() then kills it. */
int proc_wait(struct proc *p, const char *name, enum wait_limit limit,
              struct err *e) MUST_USE;
/* Append as much of the end of its output as fits in `out`. */
void proc_output(const struct proc *p, struct buf *out);
/* Send SIGTERM without waiting. */
void proc_dismiss(struct proc *p);
/* Send SIGTERM, then SIGKILL if necessary.  Accepts a PROC_INIT process. */
void proc_stop(struct proc *p);
