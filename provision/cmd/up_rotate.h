/* up_rotate.h - change the keys in the cluster state before a rollout.
 *
 * `path` is the state file. It is cleared to force session_settle() to write a
 * change that it would not detect. */
#pragma once

#include "provision/cmd/up.h"

/* Apply `certs`, and create a dedicated etcd CA if one is required. */
int up_rotate_change(struct session *session, const struct up_flags *s,
                     enum up_certs certs, char *path, struct err *e) MUST_USE;
/* Once all hosts have the etcd CA, make etcd trust only that CA. Returns false
 * if there is nothing to do yet. */
bool up_rotate_close_etcd(struct session *session, char *path);
