/* lock_fault.c - a lock has one holder, even on a file system without locks. */
#include <string.h>

#include "torture.h"
#include "util/files/lock.h"

static int take_twice(const char *dir, struct err *e)
{
	struct lock l = LOCK_INIT, other = LOCK_INIT;
	int rc = lock_take(&l, dir, "run", e);

	if (rc == 0 && lock_take(&other, dir, "run", e) == 0)
		rc = err_set(e, ERR_CORRUPT, "the lock was acquired twice");
	else if (rc == 0 && e->kind != ERR_BUSY)
		rc = -1;
	lock_drop(&other);
	lock_drop(&l);
	return rc;
}

static const char *check_lock(const char *, const struct torture_case *c)
{
	if (strcmp(ERR_TEXT(&c->err), "the lock was acquired twice") == 0)
		return c->err.text;
	return NULL;
}

/* The holder's name is recorded only for error messages. */
#define MAY_IGNORE "ftruncate pwrite pread"

static const struct torture all[] = {
	{ .name = "lock", .run = take_twice, .check = check_lock,
	  .may_ignore = MAY_IGNORE },
	{ .name = "lock: a server without locks", .run = take_twice,
	  .check = check_lock, .may_ignore = MAY_IGNORE,
	  .disk = TORTURE_POOR_SHARE },
};

int main(int argc, char **argv)
{
	return torture_main(argc, argv, all, COUNT(all));
}
