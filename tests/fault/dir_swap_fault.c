/* dir_swap_fault.c - a swap never loses the old or the new content, and the
 * next run can complete or roll back an interrupted one. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "torture.h"
#include "util/files/dir_swap.h"

#define OWN "d/" DIR_SWAP_AREA "/one/"
#define KEPT "d/" DIR_SWAP_AREA "/one" DIR_SWAP_KEPT "/"

static int make(const char *dir, const char *name)
{
	char path[512];

	(void)snprintf(path, sizeof(path), "%s/%s", dir, name);
	return mkdir(path, 0700) < 0 && errno != EEXIST ? -1 : 0;
}

/* Build the new content, which an earlier run may have built in part. */
static int build(const char *dir)
{
	return make(dir, OWN "new") < 0 || make(dir, OWN "new/member") < 0 ? -1
	       : torture_put(dir, OWN "new/member/db", "new");
}

static int old_content(const char *dir)
{
	return make(dir, "d") < 0 || make(dir, "d/member") < 0 ? -1
	       : torture_put(dir, "d/member/db", "old");
}

static int open_one(struct dir_swap *s, const char *dir, struct err *e)
{
	char path[512];

	(void)snprintf(path, sizeof(path), "%s/d", dir);
	return dir_swap_set(s, path, "one", e);
}

static int apply(const char *dir, struct err *e)
{
	struct dir_swap s;

	if (open_one(&s, dir, e) < 0 || dir_swap_begin(&s, e) < 0)
		return -1;
	if (s.phase == DIR_SWAP_BEGUN && build(dir) < 0)
		return err_set(e, ERR_SYS, "cannot build");
	return dir_swap_apply(&s, e) < 0 ? -1 : dir_swap_commit(&s, e);
}

/* If an earlier run has finished the rollback, there is nothing left to do. */
static int roll_back(const char *dir, struct err *e)
{
	struct dir_swap s;

	if (open_one(&s, dir, e) < 0)
		return -1;
	return dir_swap_rollback(&s, e) < 0 ? -1 : dir_swap_drop(&s, e);
}

/* The next run completes this step if it was interrupted. */
static int move_aside(const char *dir, struct err *e)
{
	struct dir_swap s;

	return open_one(&s, dir, e) < 0 ? -1 : dir_swap_aside(&s, e);
}

static int swapped_content(const char *dir)
{
	struct err e = ERR_INIT;
	struct dir_swap s;

	return old_content(dir) < 0 || open_one(&s, dir, &e) < 0 ||
	       dir_swap_begin(&s, &e) < 0 || build(dir) < 0 ||
	       dir_swap_apply(&s, &e) < 0 ? -1 : 0;
}

static bool is_either(const char *dir, const char *name, const char *other)
{
	return torture_holds(dir, name, "old") ||
	       torture_holds(dir, other, "old");
}

static const char *check_applied(const char *dir, const struct torture_case *c)
{
	if (!is_either(dir, "d/member/db", OWN "old/member/db"))
		return "the old content is lost";
	if (c->rc == 0 && !torture_holds(dir, "d/member/db", "new"))
		return "the new content is missing after a success";
	return NULL;
}

static const char *check_rollback(const char *dir, const struct torture_case *c)
{
	if (!is_either(dir, "d/member/db", OWN "old/member/db"))
		return "the old content is lost";
	if (c->rc == 0 && !torture_holds(dir, "d/member/db", "old"))
		return "the old content is missing after a success";
	if (!torture_holds(dir, "d/member/db", "new") &&
	    !torture_holds(dir, OWN "new/member/db", "new") &&
	    !torture_holds(dir, KEPT "old/member/db", "new"))
		return "the content that was in use is lost";
	return NULL;
}

static const char *check_aside(const char *dir, const struct torture_case *c)
{
	if (!is_either(dir, "d/member/db", OWN "old/member/db"))
		return "the old content is lost";
	if (c->rc == 0 && !torture_holds(dir, OWN "old/member/db", "old"))
		return "the old content is still in place after a success";
	return NULL;
}

static const struct torture all[] = {
	{ .name = "swap: move aside", .prepare = old_content, .run = move_aside,
	  .check = check_aside, .all_names = true },
	{ .name = "swap: apply", .prepare = old_content, .run = apply,
	  .check = check_applied, .all_names = true },
	{ .name = "swap: roll back", .prepare = swapped_content,
	  .run = roll_back, .check = check_rollback, .may_ignore = "rmdir" },
};

int main(int argc, char **argv)
{
	return torture_main(argc, argv, all, COUNT(all));
}
