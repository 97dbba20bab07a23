/* ssh_exec.h - run a command on a host, over the connection that is already
 * logged in.
 *
 * The command's standard input closes when this process exits for any reason.
 * A call that waits fails with ERR_STOPPED once *h->stop is set, and with
 * ERR_REMOTE at the deadline. */
#pragma once

#include "cluster/hosts/fleet.h"

struct ssh_exec {
	const struct fleet_host *h;
	struct proc proc;
	int fd;                         /* its standard input and output */
	enum wait_limit limit;
	struct wait deadline;           /* renewed by each write */
	bool input_closed;              /* the command reads no more */
};
#define SSH_EXEC_INIT { .proc = PROC_INIT, .fd = -1 }

/* Can the connection to this host run commands? */
bool ssh_exec_is_available(const struct fleet_host *h);
/* Start the command `words`, a NULL-terminated list.  The words are visible to
 * the host's users, and pass through the login shell in quotes.  Call
 * ssh_exec_close() even on failure. */
int ssh_exec_start(struct ssh_exec *x, const struct fleet_host *h,
                   const char *const *words, enum wait_limit limit,
                   struct err *e) MUST_USE;
/* Use a running command for another task, with a new time limit.  Returns false
 * if it has exited. */
bool ssh_exec_reuse(struct ssh_exec *x, const struct fleet_host *h,
                    enum wait_limit limit);
/* If the command has exited, this sets x->input_closed and discards the data,
 * so that the caller can read the reason. */
int ssh_exec_write(struct ssh_exec *x, const void *data, size_t len,
                   struct err *e) MUST_USE;
void ssh_exec_end_input(struct ssh_exec *x);
/* Read exactly `len` bytes.  If the output ends first, fail with ERR_REMOTE or
 * ERR_REFUSED and the command's standard error as the text. */
int ssh_exec_read(struct ssh_exec *x, void *to, size_t len,
                  struct err *e) MUST_USE;
/* Read the rest of the first line that contains `marker`.  Earlier output, such
 * as that of a login script, is skipped. */
int ssh_exec_expect(struct ssh_exec *x, const char *marker, char *out,
                    size_t size, struct err *e) MUST_USE;
/* Close the command's input and wait for it to exit, for at most WAIT_END, even
 * after a stop signal.  Returns false if it may still be running. */
bool ssh_exec_close(struct ssh_exec *x);
