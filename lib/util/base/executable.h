/* executable.h - how the running executable was built. */
#ifndef BASE_EXECUTABLE_H
#define BASE_EXECUTABLE_H

#include "util/base/err.h"

/* Is it linked statically, like the result of `make dist`? */
_Bool executable_is_static(void);

/* Call this first in main().  A static executable then resolves users and
 * groups from /etc only, and host names from /etc/hosts and DNS.  The other NSS
 * modules in nsswitch.conf belong to the host's C library, and loading one
 * aborts the process. */
void executable_restrict_nss(void);

#endif
