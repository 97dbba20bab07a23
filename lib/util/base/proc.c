/* proc.c - starts and stops child processes. */
#include "util/base/proc.h"

#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "util/base/clock.h"
#include "util/base/executable.h"
#include "util/base/loader.h"

enum { POLL_MS = 5 };

/* Runs between fork() and exec(), and returns only on failure.  `channel` is
 * the child's end of the socket, or -1.  `parent` is 0 if the child may outlive
 * the thread. */
static void exec_child(const char *file, const char *const *argv, int log,
                       int channel, pid_t parent)
{
	int null = open("/dev/null", O_RDONLY);
	sigset_t none;

	(void)sigemptyset(&none);
	(void)sigprocmask(SIG_SETMASK, &none, NULL);
	(void)signal(SIGPIPE, SIG_DFL);
	if (parent != 0 &&
	    (prctl(PR_SET_PDEATHSIG, SIGTERM) < 0 || getppid() != parent))
		return;
	if (setsid() < 0 || null < 0 ||
	    dup2(channel < 0 ? null : channel, 0) < 0 ||
	    dup2(channel < 0 ? log : channel, 1) < 0 || dup2(log, 2) < 0)
		return;
	(void)execvp(file, (char *const *)(uintptr_t)argv);
}

/* A successful exec() closes the pipe; on failure the child writes errno. */
static int wait_for_start(int from, const char *name, struct err *e)
{
	int sys = 0;
	ssize_t n;

	do
		n = read(from, &sys, sizeof(sys));
	while (n < 0 && errno == EINTR);
	if (n == 0)
		return 0;
	errno = n == sizeof(sys) ? sys : EIO;
	if (errno == ENOENT)
		return err_set(e, ERR_MISSING, "program '%s' not found", name);
	return err_sys(e, "cannot start '%s'", name);
}

static int start(struct proc *p, const char *file, const char *const *argv,
                 int channel, pid_t parent, struct err *e)
{
	int ends[2], rc;

	*p = (struct proc)PROC_INIT;
	p->log = memfd_create("log", MFD_CLOEXEC);
	if (p->log < 0 || pipe2(ends, O_CLOEXEC) < 0) {
		(void)err_sys(e, "cannot start '%s'", argv[0]);
		proc_stop(p);
		return -1;
	}
	p->pid = fork();
	if (p->pid == 0) {
		exec_child(file, argv, p->log, channel, parent);
		rc = errno;
		(void)!write(ends[1], &rc, sizeof(rc));
		_exit(127);
	}
	(void)close(ends[1]);
	if (p->pid < 0) {
		p->pid = 0;
		rc = err_sys(e, "cannot start '%s'", argv[0]);
	} else {
		rc = wait_for_start(ends[0], file, e);
	}
	(void)close(ends[0]);
	if (rc < 0)
		proc_stop(p);
	return rc;
}

int proc_start(struct proc *p, const char *const *argv, struct err *e)
{
	return start(p, argv[0], argv, -1, getpid(), e);
}

int proc_start_self(struct proc *p, const char *const *argv, struct err *e)
{
	AUTO(strvec_clear) struct strvec all = STRVEC_INIT;
	struct loader l;
	int rc = loader_find(&l, e);

	if (rc == 0)
		return start(p, EXECUTABLE_SELF, argv, -1, getpid(), e);
	*p = (struct proc)PROC_INIT;
	if (rc < 0)
		return -1;
	loader_command(&l, argv, &all);
	if (strvec_check(&all, e) < 0)
		return -1;
	return start(p, EXECUTABLE_SELF, (const char *const *)all.list, -1,
	             getpid(), e);
}

static int start_connected(struct proc *p, const char *const *argv,
                           pid_t parent, int *out_fd, struct err *e)
{
	int ends[2], rc;

	*p = (struct proc)PROC_INIT;
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
		return err_sys(e, "cannot start '%s'", argv[0]);
	rc = start(p, argv[0], argv, ends[1], parent, e);
	(void)close(ends[1]);
	if (rc == 0)
		*out_fd = ends[0];
	else
		(void)close(ends[0]);
	return rc;
}

int proc_start_connected(struct proc *p, const char *const *argv, int *out_fd,
                         struct err *e)
{
	return start_connected(p, argv, getpid(), out_fd, e);
}

int proc_start_filter(struct proc *p, const char *const *argv, int *out_fd,
                      struct err *e)
{
	return start_connected(p, argv, 0, out_fd, e);
}

bool proc_exited(struct proc *p)
{
	if (p->pid != 0 && waitpid(p->pid, &p->status, WNOHANG) == p->pid)
		p->pid = 0;
	return p->pid == 0;
}

int proc_wait(struct proc *p, const char *name, enum wait_limit limit,
              struct err *e)
{
	const struct wait w = wait_begin(limit);

	while (!proc_exited(p)) {
		if (wait_left(&w) == 0)
			return err_set(e, ERR_REMOTE, "%s did not exit within "
			               "%u minutes", name,
			               wait_ms(limit) / 60000);
		wait_report(name, w.since_ms);
		clock_pause(POLL_MS);
	}
	return 0;
}

void proc_output(const struct proc *p, struct buf *out)
{
	off_t space = (off_t)(out->max - out->len), from;
	char piece[1024];
	struct stat st;
	ssize_t n;

	if (p->log < 0 || fstat(p->log, &st) < 0)
		return;
	from = st.st_size > space ? st.st_size - space : 0;
	while (from < st.st_size &&
	       (n = pread(p->log, piece, sizeof(piece), from)) > 0) {
		if (n > st.st_size - from)
			n = (ssize_t)(st.st_size - from);
		buf_append(out, piece, (size_t)n);
		from += n;
	}
}

void proc_dismiss(struct proc *p)
{
	if (!proc_exited(p))
		(void)kill(p->pid, SIGTERM);
}

static bool exits_soon(struct proc *p)
{
	/* Use wait_begin_ms(), so that expiry does not set wait_timed_out() and
	 * make a later error suggest --timeout-factor. */
	struct wait w = wait_begin_ms(wait_ms(WAIT_END));

	w.what = "a process to exit";
	while (!proc_exited(p))
		if (!wait_more(&w))
			return false;
	return true;
}

void proc_stop(struct proc *p)
{
	proc_dismiss(p);
	if (!exits_soon(p)) {
		(void)kill(p->pid, SIGKILL);
		/* A process in uninterruptible sleep is abandoned: it dies when
		 * its system call returns. */
		if (!exits_soon(p))
			p->pid = 0;
	}
	if (p->log >= 0)
		(void)close(p->log);
	p->log = -1;
}
