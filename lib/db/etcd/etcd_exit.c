/* etcd_exit.c - classifies the cause of an etcd exit. */
#include "db/etcd/etcd_exit.h"

#include <signal.h>
#include <string.h>

#include "util/base/macro.h"

enum { SIGNALLED = 128 };

bool etcd_exit_blames_data(int code, const char *log)
{
	static const int external[] = { SIGHUP, SIGINT, SIGKILL, SIGTERM };
	/* These messages come from the Go runtime. */
	static const char *const shortages[] = {
		"no space left on device", "disk quota exceeded",
		"cannot allocate memory", "out of memory",
		"too many open files",
	};

	for (size_t i = 0; i < COUNT(external); i++)
		if (code == SIGNALLED + external[i])
			return false;
	for (size_t i = 0; i < COUNT(shortages); i++)
		if (strstr(log, shortages[i]) != NULL)
			return false;
	return code != 0;
}
