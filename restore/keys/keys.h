/* keys.h - `undelete` and `revert` for plain etcd keys. */
#pragma once

#include "restore/conf/query_flags.h"
#include "restore/conf/undo_flags.h"

enum keys_command { KEYS_UNDELETE, KEYS_REVERT };

/* If the arguments select plain keys, run the whole command, set `*out_code` to
 * its exit code and return true.  Return false if they are left to the command
 * for Kubernetes objects; deciding that may read a backup. */
bool keys_handle(enum keys_command command, const struct query_flags *s,
                 const struct undo_flags *undo, int argc, char **argv,
                 int *out_code);
