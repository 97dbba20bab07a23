/* install_plan.h - the files that `lifeboat daemon install` changes.
 *
 * Planning only reads.  A plan keeps the former contents of its files in
 * memory, so that it can be rolled back. */
#ifndef SNAPSHOTD_INSTALL_PLAN_H
#define SNAPSHOTD_INSTALL_PLAN_H

#include <sys/types.h>

#include "snapshotd/conf/settings.h"

enum install_action { INSTALL_MKDIR, INSTALL_WRITE, INSTALL_REMOVE };
enum { INSTALL_PLAN_STEPS = 32 };

struct install_step {
	enum install_action action;
	char *path;
	mode_t mode;
	struct buf contents, former;
	_Bool existed;
};

struct install_plan {
	struct install_step steps[INSTALL_PLAN_STEPS];
	size_t count, applied;
};

/* Plan the configuration, snapshot directory, executable and unit.  What is
 * already in place is left out, and files that are kept are reported on
 * standard output. */
int install_plan_install(struct install_plan *p, const struct settings *s,
                         struct err *e) MUST_USE;
/* Plan the removal of the unit and executable that an installation wrote. */
int install_plan_uninstall(struct install_plan *p, struct err *e) MUST_USE;
/* Carry out the steps and print each.  With `dry_run`, only print them. */
int install_plan_apply(struct install_plan *p, _Bool dry_run,
                       struct err *e) MUST_USE;
/* Undo the applied steps.  A directory that is not empty stays.  Continues
 * after an error. */
int install_plan_roll_back(struct install_plan *p, struct err *e) MUST_USE;
void install_plan_clear(struct install_plan *p);

#endif
