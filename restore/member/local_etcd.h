/* local_etcd.h - connects the member commands to the etcd of this host. */
#pragma once

#include "db/distro/distro.h"
#include "db/etcd/etcd_flags.h"

/* Point `f` at the local etcd, which is stored in `d`, and report it.  Return 1
 * on success, and 0 if there is no local etcd or `f` has a TLS file.  With
 * `changes_members`, a distribution that manages its members is refused. */
int local_etcd_connect(struct etcd_flags *f, struct distro_etcd *d,
                       bool changes_members, struct err *e) MUST_USE;
