/* ssh_errors.h - explains OpenSSH failures and suggests remedies. */
#pragma once

#include "util/base/err.h"

/* Explain why a connection to `address` failed, based on the `output` of ssh,
 * whose last line is added in parentheses. `user` may be "". Returns -1. */
int ssh_errors(const char *output, const char *user, const char *address,
               struct err *e);
/* Return whether sshd disconnected before sending its banner, as it does when
 * there are too many concurrent logins. */
bool ssh_errors_is_throttled(const char *output);
/* Return whether nothing responded at the host's address.  A host that refuses
 * or closes the connection is running. */
bool ssh_errors_is_unreachable(const char *output);
/* Explain why a forwarded connection failed. Returns false if `output` does not
 * contain a known forwarding error. */
bool ssh_errors_forward(const char *output, const char *user,
                        const char *address, struct err *e);
