/* cmd_lock.c - the "hold" command, which runs in the cluster lock container. */
#include "agent/onhost/commands.h"

#include <errno.h>
#include <poll.h>
#include <unistd.h>

enum { KEEPALIVE_MS = 3000 };

int cmd_lock_run(int argc, char **argv, struct err *e)
{
	struct pollfd in = { .fd = 0, .events = POLLIN };
	char ignored[512];

	(void)argc;
	(void)argv;
	(void)e;
	for (;;) {
		int n = poll(&in, 1, KEEPALIVE_MS);

		if (n == 0)
			(void)!write(1, ".", 1);
		else if (n < 0 ? errno != EINTR
		         : read(0, ignored, sizeof(ignored)) <= 0)
			return 0;
	}
}
