/* etcd_compat.h - check that an etcd version can start from restored data. */
#pragma once

#include "util/base/err.h"

enum { ETCD_COMPAT_TEXT = 256 };

/* `storage` and `cluster` are the versions recorded in the database, or "".
 * `server` is the version that will start from it, or NULL. Fails with
 * ERR_REFUSED if the data is too new for Lifeboat or the server is too old, and
 * with ERR_USAGE if `server` is not a version. A warning, if any, is written to
 * `text` (ETCD_COMPAT_TEXT bytes). */
int etcd_compat_check(const char *storage, const char *cluster,
                      const char *server, char *text, struct err *e) MUST_USE;
