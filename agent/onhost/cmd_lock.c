/* cmd_lock.c - the commands that hold the cluster lock and leases, and that
 * clean up after their holders. */
#include "agent/onhost/commands.h"

#include <poll.h>

#include "agent/onhost/call_record.h"
#include "agent/system/host_ns.h"
#include "cluster/hosts/host_paths.h"
#include "util/files/file.h"
#include "util/files/lock.h"

enum { KEEPALIVE_MS = 3000 };

int cmd_lock_run(int, char **, struct err *)
{
	struct pollfd in = { .fd = 0, .events = POLLIN };
	char ignored[512];

	for (;;) {
		int n = poll(&in, 1, KEEPALIVE_MS);

		if (n == 0)
			(void)!write(1, ".", 1);
		else if (n < 0 ? errno != EINTR
		         : read(0, ignored, sizeof(ignored)) <= 0)
			return 0;
	}
}

/* `serve` kills this process when the client disconnects. */
static int hold_forever(struct err *e)
{
	if (puts("ready") < 0 || fflush(stdout) != 0)
		return err_sys(e, "cannot report the lock");
	for (;;)
		(void)pause();
}

int cmd_lock_cluster(int argc, char **argv, struct err *e)
{
	int fd = -1;

	if (argc != 2)
		return err_set(e, ERR_USAGE, "lock requires a run ID and a "
		               "description");
	if (host_ns_enter(e) < 0 ||
	    call_record_lock(HOST_PATHS_LOCK, false, &fd, e) < 0)
		return -1;
	/* The lock is held, and the file only describes its previous holder. */
	if (ftruncate(fd, 0) < 0 ||
	    dprintf(fd, "%s %s\n", argv[0], argv[1]) < 0)
		return err_sys(e, "cannot write '%s'", HOST_PATHS_LOCK);
	return hold_forever(e);
}

int cmd_lock_holder(int, char **, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_LINE);

	if (host_ns_enter(e) < 0)
		return -1;
	if (!lock_is_held(HOST_PATHS_LOCK))
		return 0;
	if (file_read(HOST_PATHS_LOCK, &text, e) < 0)
		return -1;
	(void)printf("held %s", text.len > 0 ? text.data : "");
	return 0;
}

int cmd_lock_lease(int argc, char **argv, struct err *e)
{
	char path[64];
	int fd = -1;

	if (argc != 1)
		return err_set(e, ERR_USAGE, "lease requires a run ID");
	(void)snprintf(path, sizeof(path), HOST_PATHS_LEASE "%.15s", argv[0]);
	if (host_ns_enter(e) < 0 || call_record_lock(path, true, &fd, e) < 0)
		return -1;
	return hold_forever(e);
}

int cmd_lock_orphans(int argc, char **argv, struct err *e)
{
	if (host_ns_enter(e) < 0 ||
	    (argc > 0 && call_record_kill_others(argv[0], e) < 0))
		return -1;
	if (call_record_sweep(e) < 0)
		(void)printf("%s\n", ERR_TEXT(e));
	return 0;
}
