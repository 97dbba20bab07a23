/* executable.h - the running executable, and the files installed with it. */
#pragma once

#include "util/base/err.h"

/* This path stays valid if the file is replaced during an upgrade. */
#define EXECUTABLE_SELF "/proc/self/exe"

/* Is the running executable linked statically, as by `make dist`? */
bool executable_is_static(void);

/* Call this first in main().  A static executable then resolves users and
 * groups from /etc only, and host names from /etc/hosts and DNS.  The other NSS
 * modules in nsswitch.conf belong to the host's C library, and loading one
 * aborts the process. */
void executable_restrict_nss(void);

/* Return the executable's CPU architecture: "amd64", "arm64", or "" for any
 * other. */
const char *executable_architecture(void);

/* Find a file or directory next to the executable, or where 'make install' puts
 * the agents. The last component of the result is always `name`. ERR_MISSING if
 * there is none. */
int executable_find(const char *name, char out[PATH_MAX],
                    struct err *e) MUST_USE;

/* Find the static executable of this version for another architecture, under
 * its release name.  Fail if it is truncated or built for another CPU. */
int executable_find_for(const char *architecture, char out[PATH_MAX],
                        struct err *e) MUST_USE;
