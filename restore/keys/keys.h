/* keys.h - `undelete` and `revert` for plain etcd keys. */
#ifndef RESTORE_KEYS_H
#define RESTORE_KEYS_H

#include "restore/conf/settings.h"

enum keys_command { KEYS_UNDELETE, KEYS_REVERT };

/* If the arguments select plain keys, run the whole command, set `*out_code` to
 * its exit code and return true.  Return false if they are left to the command
 * for Kubernetes objects; deciding that may read a backup. */
bool keys_handle(enum keys_command command, const struct settings *s, int argc,
                 char **argv, int *out_code);

#endif
