/* commands.h - what the commands use of each other.  Each function returns the
 * exit code, or -1. */
#pragma once

#include "restore/conf/query_flags.h"

/* Run `ls` on the arguments of the command line. */
int ls_print(const struct query_flags *s, bool names_only, bool no_headers,
             struct err *e);
/* Run `log` on the given arguments. */
int log_show(const struct query_flags *s, bool patch, int argc, char **argv,
             struct err *e);
