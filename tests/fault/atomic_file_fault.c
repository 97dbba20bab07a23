/* atomic_file_fault.c - a file is published completely or not at all. */
#include <string.h>

#include "torture.h"
#include "util/files/atomic_file.h"

#define OLD "the old file, a little longer than the new"
#define NEW "the new file, written in two parts"

static int write_both(struct atomic_file *s, struct err *e)
{
	size_t half = strlen(NEW) / 2;

	if (atomic_file_write(s, NEW, half, e) < 0)
		return -1;
	return atomic_file_write(s, &NEW[half], strlen(NEW) - half, e);
}

static int old_file(const char *dir)
{
	return torture_put(dir, "a", OLD);
}

static int replace(const char *dir, struct err *e)
{
	struct atomic_file s = ATOMIC_FILE_INIT;
	int rc = -1;

	if (atomic_file_open(&s, dir, "a", 0600, e) == 0 &&
	    write_both(&s, e) == 0 && atomic_file_publish(&s, e) == 0)
		rc = 0;
	atomic_file_close(&s);
	return rc;
}

/* A temporary file may remain only after a crash, or if removing it failed. */
static const char *check_parts(const char *dir, const struct torture_case *c)
{
	unsigned allowed = c->mode == TORTURE_CRASH ||
	                   (c->mode == TORTURE_FAIL &&
	                    strcmp(c->call, "unlinkat") == 0);

	if (torture_leftovers(dir) > allowed)
		return "a temporary file was left";
	return NULL;
}

static const char *replaced(const char *dir, const struct torture_case *c)
{
	bool now = torture_holds(dir, "a", NEW);

	if (!now && !torture_holds(dir, "a", OLD))
		return "the file has neither the old nor the new content";
	if (c->rc == 0 && !now)
		return "the old file remains after a success";
	return check_parts(dir, c);
}

/* Accept that the name already exists, as the daemon does after a crash. */
static int publish_once(const char *dir, struct err *e)
{
	struct atomic_file s = ATOMIC_FILE_INIT;
	int rc = -1;

	if (atomic_file_open(&s, dir, "b", 0600, e) == 0 &&
	    write_both(&s, e) == 0 && atomic_file_sync(&s, e) == 0) {
		rc = atomic_file_publish_as(&s, "b-1", e);
		if (rc < 0 && e->kind == ERR_REFUSED)
			rc = 0;
	}
	atomic_file_close(&s);
	return rc;
}

static const char *published_once(const char *dir, const struct torture_case *c)
{
	bool now = torture_holds(dir, "b-1", NEW);

	if (!now && !torture_holds(dir, "b-1", NULL))
		return "an incomplete file has the final name";
	if (c->rc == 0 && !now)
		return "no file after a success";
	if (!torture_holds(dir, "b", NULL))
		return "the staged name appeared";
	return check_parts(dir, c);
}

/* Without hard links, an empty file first reserves the name. */
static const char *reserved_once(const char *dir, const struct torture_case *c)
{
	if (c->mode == TORTURE_CRASH && torture_holds(dir, "b-1", ""))
		return check_parts(dir, c);
	return published_once(dir, c);
}

/* atomic_file_close() alone must remove a file that was never published. */
static int abandon(const char *dir, struct err *e)
{
	struct atomic_file s = ATOMIC_FILE_INIT;
	int rc = -1;

	if (atomic_file_open(&s, dir, "a", 0600, e) == 0 &&
	    write_both(&s, e) == 0)
		rc = 0;
	atomic_file_close(&s);
	return rc;
}

static const char *untouched(const char *dir, const struct torture_case *c)
{
	if (!torture_holds(dir, "a", OLD))
		return "the old file was touched";
	return check_parts(dir, c);
}

static const struct torture all[] = {
	{ .name = "atomic_file: replace", .prepare = old_file, .run = replace,
	  .check = replaced },
	{ .name = "atomic_file: publish once", .run = publish_once,
	  .check = published_once },
	{ .name = "atomic_file: replace on a share", .prepare = old_file,
	  .run = replace, .check = replaced, .disk = TORTURE_SHARE },
	{ .name = "atomic_file: publish once on a share", .run = publish_once,
	  .check = published_once, .disk = TORTURE_SHARE },
	{ .name = "atomic_file: publish once without links",
	  .run = publish_once, .check = reserved_once,
	  .disk = TORTURE_POOR_SHARE },
	{ .name = "atomic_file: give up", .prepare = old_file, .run = abandon,
	  .check = untouched },
};

int main(int argc, char **argv)
{
	return torture_main(argc, argv, all, COUNT(all));
}
