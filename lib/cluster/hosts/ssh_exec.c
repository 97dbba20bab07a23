/* ssh_exec.c - run a command through the control socket of a host's ssh. */
#include "cluster/hosts/ssh_exec.h"

#include <poll.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "util/base/err.h"
#include "util/base/shell_quote.h"
#include "util/base/str.h"

enum { STOP_POLL_MS = 100, SKIPPED_MAX = 1 << 20, SSH_FAILED = 255 };

bool ssh_exec_is_available(const struct fleet_host *h)
{
	char control[108];

	ssh_control_socket(h->dir, control);
	return access(control, F_OK) == 0;
}

int ssh_exec_start(struct ssh_exec *x, const struct fleet_host *h,
                   const char *const *words, enum wait_limit limit,
                   struct err *e)
{
	AUTO(buf_close) struct buf command = BUF_INIT(BUF_MAX_LINE);
	char control[108];

	*x = (struct ssh_exec){
		.h = h, .proc = PROC_INIT, .fd = -1, .limit = limit,
		.deadline = wait_begin(limit),
	};
	ssh_control_socket(h->dir, control);
	for (; *words != NULL; words++) {
		shell_quote(&command, *words);
		buf_puts(&command, words[1] != NULL ? " " : "");
	}
	if (buf_check(&command, e) < 0)
		return -1;
	/* The user's configuration has already been applied to the connection.
	 * If that is lost, the proxy command keeps ssh from logging in again
	 * with other settings. */
	return proc_start_filter(&x->proc, (const char *const[]){
		"ssh", "-F/dev/null", "-T", "-S", control, "-oBatchMode=yes",
		"-oProxyCommand=false", "--", h->node->address, command.data,
		NULL,
	}, &x->fd, e);
}

bool ssh_exec_reuse(struct ssh_exec *x, const struct fleet_host *h,
                    enum wait_limit limit)
{
	x->h = h;
	x->limit = limit;
	x->deadline = wait_begin(limit);
	return x->fd >= 0 && !x->input_closed && !proc_exited(&x->proc);
}

static int await(struct ssh_exec *x, short events, struct err *e)
{
	struct pollfd p = { .fd = x->fd, .events = events };

	for (;;) {
		int n;

		if (x->h->stop != NULL && *x->h->stop != 0)
			return err_set(e, ERR_STOPPED, "stopped by a signal");
		if (wait_left(&x->deadline) == 0)
			return err_set(e, ERR_REMOTE, "%s: a command on the "
			               "host did not finish within %u seconds",
			               x->h->node->address,
			               wait_ms(x->limit) / 1000);
		wait_report(x->h->node->address, x->deadline.since_ms);
		n = poll(&p, 1, STOP_POLL_MS);
		if (n > 0)
			return 0;
		if (n < 0 && errno != EINTR)
			return err_sys(e, "cannot wait for ssh");
	}
}

int ssh_exec_write(struct ssh_exec *x, const void *data, size_t len,
                   struct err *e)
{
	const char *at = data;

	while (len > 0 && !x->input_closed) {
		ssize_t n;

		if (await(x, POLLOUT, e) < 0)
			return -1;
		n = send(x->fd, at, len, MSG_NOSIGNAL | MSG_DONTWAIT);
		if (n >= 0) {
			at += n;
			len -= (size_t)n;
			wait_renew(&x->deadline, x->limit);
		} else if (errno == EPIPE || errno == ECONNRESET) {
			x->input_closed = true;
		} else if (errno != EAGAIN && errno != EINTR) {
			return err_sys(e, "cannot write to ssh");
		}
	}
	return 0;
}

void ssh_exec_end_input(struct ssh_exec *x)
{
	/* This fails only if ssh has already closed its end. */
	(void)shutdown(x->fd, SHUT_WR);
	x->input_closed = true;
}

/* ---- why a command failed to start ---- */

#define NOPASSWD "log in as root, or on each host run 'sudo visudo -f " \
	"/etc/sudoers.d/lifeboat' and add 'USER ALL=(root) NOPASSWD: ALL' " \
	"for the SSH user; you can remove that file afterwards"

enum { SHOWN_MAX = 380 };

/* The first match wins. */
static const struct {
	const char *output, *what, *hint;
} reasons[] = {
	{ "must have a tty", "sudo requires a terminal",
	  "add 'Defaults !requiretty' for the user to sudoers, or log in as "
	  "root" },
	{ "a password is required", "sudo requires a password", NOPASSWD },
	{ "authentication is required", "sudo requires a password", NOPASSWD },
	{ "not in the sudoers", "sudo is not permitted", NOPASSWD },
	{ "not allowed to execute", "sudo is not permitted", NOPASSWD },
	{ "may not run sudo", "sudo is not permitted", NOPASSWD },
	{ "I can't do that", "sudo is not permitted", NOPASSWD }, /* sudo-rs */
	{ "'sudo': No such file", "sudo is not installed",
	  "install sudo, or log in as root" },
};

/* Fill `e` from the standard error and exit code of an ssh command that `user`
 * ran, possibly through sudo.  Returns -1. */
static int sudo_errors(const char *output, int status, const char *user,
                       struct err *e)
{
	size_t len = strlen(output);
	char who[64] = "the SSH user";

	if (user[0] != '\0')
		(void)snprintf(who, sizeof(who), "user '%.40s'", user);
	for (size_t i = 0; i < COUNT(reasons); i++)
		if (strstr(output, reasons[i].output) != NULL) {
			(void)err_set(e, ERR_REFUSED, "%s cannot become root: "
			              "%s", who, reasons[i].what);
			e->cause = ERR_CAUSE_DENIED;
			return err_hint(e, "%s", reasons[i].hint);
		}
	while (len > 0 && strchr("\r\n", output[len - 1]) != NULL)
		len--;
	if (len > SHOWN_MAX) {
		output += len - SHOWN_MAX;
		len = SHOWN_MAX;
	}
	if (status == SSH_FAILED)
		return err_set(e, ERR_REMOTE,
		               "the SSH session was closed%s%.*s",
		               len > 0 ? ": " : "", (int)len, output);
	if (len == 0)
		return err_set(e, ERR_REMOTE, "a command on the host exited "
		               "early, with code %d", status);
	return err_import(e, status == err_exit_code(ERR_REFUSED) ? ERR_REFUSED
	                  : ERR_REMOTE, output);
}

/* Explain why the output ended early. */
static int explain_exit(struct ssh_exec *x, struct err *e)
{
	AUTO(buf_close) struct buf errors = BUF_INIT(BUF_MAX_LINE);
	int status = SSH_FAILED;

	ssh_exec_end_input(x);
	if (proc_wait(&x->proc, "ssh", WAIT_END, e) < 0)
		return err_wrap(e, "%s", x->h->node->address);
	if (WIFEXITED(x->proc.status))
		status = WEXITSTATUS(x->proc.status);
	proc_output(&x->proc, &errors);
	(void)sudo_errors(buf_text(&errors), status, x->h->node->user, e);
	return err_wrap(e, "%s", x->h->node->address);
}

int ssh_exec_read(struct ssh_exec *x, void *to, size_t len, struct err *e)
{
	char *at = to;

	while (len > 0) {
		ssize_t n;

		if (await(x, POLLIN, e) < 0)
			return -1;
		n = recv(x->fd, at, len, MSG_DONTWAIT);
		if (n > 0) {
			at += n;
			len -= (size_t)n;
		} else if (n == 0 || errno == ECONNRESET) {
			return explain_exit(x, e);
		} else if (errno != EAGAIN && errno != EINTR) {
			return err_sys(e, "cannot read from ssh");
		}
	}
	return 0;
}

int ssh_exec_expect(struct ssh_exec *x, const char *marker, char *out,
                    size_t size, struct err *e)
{
	AUTO(buf_close) struct buf seen = BUF_INIT(SKIPPED_MAX);
	const char *found = NULL;
	size_t line = 0;
	char c = '\0';

	while (found == NULL) {
		if (ssh_exec_read(x, &c, 1, e) < 0)
			return -1;
		buf_append(&seen, c == '\n' ? "" : &c, 1);
		if (buf_check(&seen, e) < 0)
			return err_set(e, ERR_REMOTE, "%s: the login shell "
			               "prints too much", x->h->node->address);
		if (c == '\n') {
			found = strstr(seen.data + line, marker);
			line = seen.len;
		}
	}
	found += strlen(marker);
	str_copy_upto(out, size, found, strlen(found));
	return 0;
}

static bool drain(int fd)
{
	const struct wait w = wait_begin_ms(wait_ms(WAIT_END));
	struct pollfd p = { .fd = fd, .events = POLLIN };
	char ignored[4096];

	while (wait_left(&w) > 0) {
		wait_report("ssh to exit", w.since_ms);
		if (poll(&p, 1, STOP_POLL_MS) > 0 &&
		    read(fd, ignored, sizeof(ignored)) <= 0)
			return true;
	}
	return false;
}

bool ssh_exec_close(struct ssh_exec *x)
{
	bool exited = true;

	if (x->fd >= 0) {
		ssh_exec_end_input(x);
		exited = drain(x->fd);
		(void)close(x->fd);
	}
	proc_stop(&x->proc);
	x->fd = -1;
	return exited;
}
