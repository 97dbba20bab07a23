/* fd.h - closing a file descriptor that may not be open. */
#pragma once

#include "util/base/macro.h"

/* Close `*fd` unless it is -1, and set it to -1.  Errors are ignored, so sync
 * written data first. */
static inline void fd_close(int *fd)
{
	if (*fd >= 0)
		(void)close(*fd);
	*fd = -1;
}
/* Close a descriptor at the end of its scope; see AUTO(). */
#define AUTO_FD AUTO(fd_close)
