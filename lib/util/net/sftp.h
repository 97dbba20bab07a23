/* sftp.h - an SFTP client that runs over the user's ssh command.
 *
 * ~/.ssh/config, the agent, hardware keys and known_hosts work as configured,
 * and ssh never prompts. The client speaks protocol version 3, and uses
 * OpenSSH's fsync and posix-rename extensions if the server has them.
 *
 * The thread that opens a session must outlive it (see proc.h). Paths are
 * absolute or relative to the user's home directory. */
#pragma once

#include "util/base/err.h"
#include "util/net/sftp_wire.h"

struct sftp_options {
	const char *host;
	const char *user, *port;        /* NULL: use ssh's configuration */
	const volatile sig_atomic_t *stop;      /* or NULL */
};

struct sftp;

int sftp_open(struct sftp **out, const struct sftp_options *o,
              struct err *e) MUST_USE;
/* Like retry_again(), but also reconnect.  All operations do this themselves,
 * except for sftp_list() and sftp_sync(). */
bool sftp_again(struct sftp *s, int rc, struct err *e);
void sftp_close(struct sftp *s);

/* Does not follow symbolic links. Fails with ERR_MISSING if `path` is
 * absent. */
int sftp_stat(struct sftp *s, const char *path, struct sftp_item *out,
              struct err *e) MUST_USE;
/* Call `visit` for each entry of `directory`. It returns -1 to abort. */
int sftp_list(struct sftp *s, const char *directory,
              int (*visit)(void *arg, const struct sftp_item *i, struct err *e),
              void *arg, struct err *e) MUST_USE;

/* Fails with ERR_REFUSED if `to` exists, as far as the server can detect
 * that. */
int sftp_rename(struct sftp *s, const char *from, const char *to,
                struct err *e) MUST_USE;
/* Rename `from` over `to`.  This is atomic only if the server has OpenSSH's
 * posix-rename extension; otherwise `to` is removed first. */
int sftp_replace(struct sftp *s, const char *from, const char *to,
                 struct err *e) MUST_USE;
/* Succeeds if the file does not exist. */
int sftp_remove(struct sftp *s, const char *path, struct err *e) MUST_USE;
/* Sync a remote directory, if the server supports it. */
void sftp_sync(struct sftp *s, const char *directory);
