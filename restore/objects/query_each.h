/* query_each.h - run a command once for each namespace and object that the
 * command line names, as in "-n a -n b", "deploy/web secret/db" or "cm a b".
 */
#pragma once

#include "restore/conf/query_flags.h"

/* `run` returns an exit code.  A failure does not stop the other runs, but a
 * signal does.  Returns the first code that is not 0, or -1 before any run. */
typedef int (*query_each_fn)(const struct query_flags *s, int argc, char **argv,
                             void *arg);
int query_each_run(const struct query_flags *s, int argc, char **argv,
                   query_each_fn run, void *arg, struct err *e);
