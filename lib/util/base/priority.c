/* priority.c - lowers the CPU and I/O priority of the process. */
#include "util/base/priority.h"

#include <sys/resource.h>
#include <sys/syscall.h>

#include "util/base/macro.h"

/* Values from linux/ioprio.h, which lacks these names on Debian 12. */
enum { WHO_PROCESS = 1, CLASS_IDLE = 3, CLASS_SHIFT = 13 };

void priority_lowest(void)
{
	/* Neither call needs privileges. If a sandbox denies one, continue. */
	(void)setpriority(PRIO_PROCESS, 0, 19);
	(void)syscall(SYS_ioprio_set, WHO_PROCESS, 0,
	              CLASS_IDLE << CLASS_SHIFT);
}
