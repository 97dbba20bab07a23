/* install_plan.h - the files that `lifeboat daemon install` changes.
 *
 * Planning only reads.  A plan keeps the former contents of its files in
 * memory, so that it can be rolled back. */
#pragma once

#include "util/base/buf.h"

enum install_action { INSTALL_MKDIR, INSTALL_WRITE, INSTALL_REMOVE };
enum {
	INSTALL_PLAN_STEPS = 160,
	INSTALL_PLAN_FILE_MAX = 256 << 20,      /* a program with debug data */
};

struct install_step {
	enum install_action action;
	char *path;
	mode_t mode;
	uid_t uid;                      /* the owner, if the file existed */
	gid_t gid;
	struct buf contents, former;
	bool existed;
	bool quiet;                     /* the step is not printed */
};

struct install_plan {
	struct install_step steps[INSTALL_PLAN_STEPS];
	size_t count, applied;
	bool json;                      /* how the steps are reported */
};

/* These examine the host as it is.  All paths are absolute. */
bool install_plan_exists(const char *path);
bool install_plan_has_contents(const char *path, const struct buf *contents);
int install_plan_check_writable(const char *path, struct err *e) MUST_USE;

/* Add a step, and those for missing parent directories, unless the host is
 * already in that state.  An existing file keeps its mode and owner. */
int install_plan_directory(struct install_plan *p, const char *path,
                           mode_t mode, struct err *e) MUST_USE;
int install_plan_file(struct install_plan *p, const char *path, mode_t mode,
                      const struct buf *contents, struct err *e) MUST_USE;
int install_plan_removal(struct install_plan *p, const char *path,
                         struct err *e) MUST_USE;
/* Return the step for `path`, or NULL. */
const struct install_step *install_plan_find(const struct install_plan *p,
                                             const char *path);

/* Carry out the steps and print each.  With `dry_run`, only print them. */
int install_plan_apply(struct install_plan *p, bool dry_run,
                       struct err *e) MUST_USE;
/* Undo the applied steps.  A directory that is not empty stays.  Continues
 * after an error. */
int install_plan_roll_back(struct install_plan *p, struct err *e) MUST_USE;
void install_plan_clear(struct install_plan *p);
