/* ssh.h - an OpenSSH connection that forwards local Unix sockets to a host.
 *
 * The system's ssh is used, so ~/.ssh/config, the agent, hardware keys and
 * known_hosts work as usual. It never prompts: anything that needs input fails
 * with an error that says what to do. The thread that starts a connection must
 * outlive it (see proc.h). */
#pragma once

#include "util/base/err.h"
#include "util/base/proc.h"

enum { SSH_FORWARDS_MAX = 12 };

struct ssh_login {
	const char *address, *user;     /* user "": ssh's default */
	const char *port;               /* NULL: ssh's default */
	const char *key_file, *cert_file;       /* NULL: ssh's default */
};

struct ssh_options {
	struct ssh_login to;
	const struct ssh_login *jump;   /* jump host, or NULL */
	bool accept_new;                /* accept an unknown host key */
	/* Socket i in the private directory `dir` forwards to target i, which
	 * is a socket path or "host:port" as seen from the host. */
	const char *dir;
	const char *const *targets;
	size_t n;
};

struct ssh {
	struct proc proc;
	char address[256], user[64];
	char last[108];                 /* the socket that is created last */
	bool ready;
	bool turned_away;               /* sshd was busy; a retry may work */
	bool unreachable;               /* nothing responded to the login */
};
#define SSH_INIT { .proc = PROC_INIT }

/* Start connecting. Call ssh_close() even on failure. */
int ssh_start(struct ssh *s, const struct ssh_options *o,
              struct err *e) MUST_USE;
/* Return 1 if connected, 0 if still connecting, or -1 on failure. */
int ssh_poll(struct ssh *s, struct err *e) MUST_USE;
void ssh_close(struct ssh *s);
/* Give socket number `i` of an established connection another target. */
int ssh_forward(const struct ssh *s, const char *dir, size_t i,
                const char *target, struct err *e) MUST_USE;
/* Check whether sshd refused a forwarded connection, and put its reason in
 * `e`. */
bool ssh_refused(const struct ssh *s, struct err *e);
/* The path of socket number `i` in `dir`. */
void ssh_socket(const char *dir, size_t i, char out[108]);
/* The path of the socket through which commands use the connection. */
void ssh_control_socket(const char *dir, char out[108]);
