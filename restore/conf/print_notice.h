/* print_notice.h - the notice_fn of the commands. */
#pragma once

#include "util/base/macro.h"

static inline void print_notice(const char *line)
{
	(void)fprintf(stderr, "%s\n", line);
}
