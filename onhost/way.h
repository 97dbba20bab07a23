/* way.h - tell which of the host's files lead to a moment. */
#ifndef ONHOST_WAY_H
#define ONHOST_WAY_H

#include "base/err.h"

/* Arguments: the folder, and the numbers of a struct moments_wish in their
 * order.  Prints moments_print_way(). */
int way_run(int argc, char **argv, struct err *e) MUST_USE;

#endif
