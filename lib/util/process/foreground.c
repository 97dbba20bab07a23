/* foreground.c - run a program that may talk to the user, and read its
 * output. */
#include "util/process/foreground.h"

#include <poll.h>
#include <spawn.h>
#include <sys/wait.h>

#include "util/base/interrupt.h"
#include "util/base/proc.h"
#include "util/base/shown.h"

enum { POLL_MS = 10 };

/* The program must not inherit blocked signals or an ignored SIGPIPE. This
 * function and the next two return an errno value. */
static int reset_signals(posix_spawnattr_t *a)
{
	sigset_t set;

	(void)sigemptyset(&set);
	/* Storing a valid set cannot fail. */
	(void)posix_spawnattr_setsigmask(a, &set);
	(void)sigaddset(&set, SIGPIPE);
	(void)posix_spawnattr_setsigdefault(a, &set);
	return posix_spawnattr_setflags(a, POSIX_SPAWN_SETSIGMASK |
	                                POSIX_SPAWN_SETSIGDEF);
}

static int spawn_with(const struct foreground *f,
                      const posix_spawnattr_t *attributes, int output,
                      pid_t *out_pid)
{
	posix_spawn_file_actions_t files;
	int rc = posix_spawn_file_actions_init(&files);

	if (rc != 0)
		return rc;
	rc = posix_spawn_file_actions_adddup2(&files, output, STDOUT_FILENO);
	if (rc == 0 && !f->shares_input)
		rc = posix_spawn_file_actions_addopen(&files, STDIN_FILENO,
		                                      "/dev/null", O_RDONLY, 0);
	if (rc == 0)
		rc = posix_spawnp(out_pid, f->argv->list[0], &files, attributes,
		                  f->argv->list, f->env->list);
	(void)posix_spawn_file_actions_destroy(&files);
	return rc;
}

static int spawn(const struct foreground *f, int output, pid_t *out_pid)
{
	posix_spawnattr_t attributes;
	int rc = posix_spawnattr_init(&attributes);

	if (rc != 0)
		return rc;
	rc = reset_signals(&attributes);
	if (rc == 0)
		rc = spawn_with(f, &attributes, output, out_pid);
	(void)posix_spawnattr_destroy(&attributes);
	return rc;
}

/* Read what the pipe has now. At its end, make poll() ignore it. */
static int drain(struct pollfd *from, struct buf *out, struct err *e)
{
	char piece[4096];
	ssize_t n = -1;

	while (!out->failed && poll(from, 1, 0) > 0 &&
	       (n = read(from->fd, piece, sizeof(piece))) > 0)
		buf_append(out, piece, (size_t)n);
	explicit_bzero(piece, sizeof(piece));
	if (n == 0)
		from->fd = -1;
	if (!out->failed)
		return 0;
	return err_set(e, ERR_REFUSED, "printed more than %s",
	               SHOWN_BYTES(out->max));
}

/* Wait for the exit and not for the end of the pipe, which a process that the
 * program has started, such as a browser, may keep open. */
static int collect(const struct foreground *f, struct proc *p, int fd,
                   struct buf *out, struct err *e)
{
	const struct wait w = wait_begin_ms(f->timeout_ms);
	struct pollfd from = { .fd = fd, .events = POLLIN };

	for (;;) {
		const bool exited = proc_exited(p);

		if (interrupt_check(e) < 0 || drain(&from, out, e) < 0)
			return -1;
		if (exited)
			return 0;
		if (wait_left(&w) == 0)
			return err_set(e, ERR_REFUSED, "did not exit within %s",
			               SHOWN_SPAN(f->timeout_ms));
		(void)poll(&from, 1, POLL_MS);
	}
}

static int check_status(int status, struct err *e)
{
	if (WIFSIGNALED(status))
		return err_set(e, ERR_REFUSED, "was killed by signal %d",
		               WTERMSIG(status));
	if (WEXITSTATUS(status) != 0)
		return err_set(e, ERR_REFUSED, "exited with code %d",
		               WEXITSTATUS(status));
	return 0;
}

int foreground_run(const struct foreground *f, struct buf *out, struct err *e)
{
	struct proc p = PROC_INIT;
	int ends[2], failure, rc;

	if (pipe2(ends, O_CLOEXEC) < 0)
		return err_sys(e, "cannot be started");
	failure = spawn(f, ends[1], &p.pid);
	(void)close(ends[1]);
	if (failure != 0) {
		(void)close(ends[0]);
		errno = failure;
		return failure == ENOENT ? err_set(e, ERR_MISSING,
		                                   "was not found")
		       : err_sys(e, "cannot be started");
	}
	rc = collect(f, &p, ends[0], out, e);
	(void)close(ends[0]);
	proc_stop(&p);
	if (rc < 0)
		return -1;
	return check_status(p.status, e);
}
