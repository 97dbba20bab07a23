/* foreground.h - run a program that may talk to the user, and read its output.
 *
 * Unlike a child of proc.h, it shares our terminal and standard error. */
#pragma once

#include "util/base/buf.h"
#include "util/base/strvec.h"

struct foreground {
	const struct strvec *argv;      /* the program is searched in PATH */
	const struct strvec *env;       /* the complete environment */
	bool shares_input;              /* otherwise, it reads /dev/null */
	unsigned timeout_ms;
};

/* Run the program until it exits, and append its standard output to `out`.
 * Fails with ERR_MISSING if it does not exist, and with ERR_REFUSED if it is
 * unsuccessful, exceeds the timeout or fills `out`. A caught signal
 * (interrupt.h) stops it with ERR_STOPPED. Messages lack a subject, as in
 * "exited with code 1", and never quote the arguments or the output. */
int foreground_run(const struct foreground *f, struct buf *out,
                   struct err *e) MUST_USE;
