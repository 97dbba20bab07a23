/* local_keys.h - the key check of `restore data-dir` and `snapshot export`. */
#pragma once

#include "db/secrets/k3s_bootstrap.h"
#include "restore/conf/rewrite_flags.h"

/* Check the sorted view `v` against --encryption-config, or else the keys that
 * `token` unlocks in it, or else those of this host.  `token` may be NULL.
 * Only the first can cause ERR_REFUSED, because the data may be meant for
 * another host.  Other findings are appended to `warnings`. */
int local_keys_check(const struct rewrite_flags *s,
                     const struct k3s_bootstrap_token *token,
                     const struct keyspace *v, struct buf *warnings,
                     struct err *e) MUST_USE;
