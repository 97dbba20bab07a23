/* keys.h - `undelete` and `revert` for plain etcd keys. */
#pragma once

#include "restore/conf/query_flags.h"
#include "restore/conf/undo_flags.h"

enum keys_command { KEYS_UNDELETE, KEYS_REVERT };
enum { KEYS_OBJECTS = 1 };

/* Run the whole command if its arguments select plain keys.  Otherwise return
 * KEYS_OBJECTS, which leaves them to the command for Kubernetes objects.
 * Deciding that may read a backup. */
int keys_handle(enum keys_command command, const struct query_flags *s,
                const struct undo_flags *undo, struct err *e) MUST_USE;
