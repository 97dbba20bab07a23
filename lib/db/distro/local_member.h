/* local_member.h - recognises endpoints that name the etcd of this host. */
#ifndef DISTRO_LOCAL_MEMBER_H
#define DISTRO_LOCAL_MEMBER_H

#include "db/distro/distro.h"

/* Like distro_find(), and also report whether one of `endpoints` is a client
 * URL of that etcd.  Host names are not resolved. */
int local_member_find(const char *root, const char *endpoints,
                      struct distro_etcd *out, _Bool *out_named,
                      struct err *e) MUST_USE;

#endif
