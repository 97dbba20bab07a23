/* child.c - fork a worker process and collect its result. */
#include "util/process/child.h"

#include <assert.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include "util/base/priority.h"

enum { POLL_MS = 200 };

/* The parent may block signals to read them from a signalfd. The child must
 * receive them, and gets SIGTERM when its parent dies. */
static void receive_signals(pid_t parent)
{
	sigset_t none;

	(void)sigemptyset(&none);
	(void)sigprocmask(SIG_SETMASK, &none, NULL);
	(void)prctl(PR_SET_PDEATHSIG, SIGTERM);
	if (getppid() != parent)
		(void)raise(SIGTERM);
}

static void run_child(const struct child_work *w, int pipe)
{
	alignas(max_align_t) char result[CHILD_RESULT_MAX] = {};

	if (w->low_priority)
		priority_lowest();
	w->run(w->task, result);
	_exit(write(pipe, result, w->size) == (ssize_t)w->size ? 0 : 1);
}

int child_start(struct child *c, const struct child_work *w, struct err *e)
{
	pid_t parent = getpid(), pid;
	int ends[2];

	assert(w->size <= CHILD_RESULT_MAX);
	if (pipe2(ends, O_CLOEXEC) < 0)
		return err_sys(e, "cannot create a pipe");
	pid = fork();
	if (pid < 0) {
		(void)err_sys(e, "cannot start a process");
		(void)close(ends[0]);
		(void)close(ends[1]);
		return -1;
	}
	if (pid == 0) {
		receive_signals(parent);
		run_child(w, ends[1]);
	}
	(void)close(ends[1]);
	c->pid = pid;
	c->pipe = ends[0];
	return 0;
}

struct pollfd child_poll(const struct child *c)
{
	return (struct pollfd){ .fd = c->pipe, .events = POLLIN };
}

/* The flag is polled, because a signal may arrive before the wait begins. */
void child_await(const struct child *c, const volatile sig_atomic_t *stop)
{
	struct pollfd result = child_poll(c);

	while (*stop == 0)
		if (poll(&result, 1, POLL_MS) > 0)
			return;
	(void)kill(c->pid, SIGTERM);
}

int child_finish(struct child *c, void *out, size_t size, struct err *e)
{
	int status = 0;
	size_t got = 0;

	while (got < size) {
		const ssize_t n = read(c->pipe, (char *)out + got, size - got);

		if (n > 0)
			got += (size_t)n;
		else if (n == 0 || errno != EINTR)
			break;
	}
	while (waitpid(c->pid, &status, 0) < 0 && errno == EINTR)
		continue;
	(void)close(c->pipe);
	*c = (struct child)CHILD_INIT;
	if (got == size)
		return 0;
	if (WIFSIGNALED(status))
		return err_set(e, ERR_SYS,
		               "the worker process was killed by signal %d",
		               WTERMSIG(status));
	return err_set(e, ERR_SYS, "the worker process exited with code %d "
	               "without a result", WEXITSTATUS(status));
}

void child_stop(struct child *c, struct wait *w)
{
	if (c->pid == 0)
		return;
	(void)kill(c->pid, SIGTERM);
	do
		if (waitpid(c->pid, NULL, WNOHANG) == c->pid)
			goto reaped;
	while (wait_more(w));
	(void)kill(c->pid, SIGKILL);
	while (waitpid(c->pid, NULL, 0) < 0 && errno == EINTR)
		continue;
reaped:
	(void)close(c->pipe);
	*c = (struct child)CHILD_INIT;
}

void *child_share(size_t size, struct err *e)
{
	void *p = mmap(NULL, size, PROT_READ | PROT_WRITE,
	               MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	if (p != MAP_FAILED)
		return p;
	(void)err_sys(e, "cannot share memory");
	return NULL;
}
