/* sudo_errors.h - explains why a command on a host failed to start, and
 * suggests remedies. */
#ifndef HOSTS_SUDO_ERRORS_H
#define HOSTS_SUDO_ERRORS_H

#include "util/base/err.h"

/* Fill `e` from the standard error and exit code of an ssh command that `user`
 * ran, possibly through sudo.  Returns -1. */
int sudo_errors(const char *output, int status, const char *user,
                struct err *e);

#endif
