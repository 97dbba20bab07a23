/* local_member.h - recognises endpoints that name the etcd of this host. */
#pragma once

#include "db/distro/distro.h"
#include "db/etcd/etcd_quota.h"

/* Like distro_find(), and also report whether one of `endpoints` is a client
 * URL of that etcd.  Host names are not resolved. */
int local_member_find(const char *root, const char *endpoints,
                      struct distro_etcd *out, bool *out_named,
                      struct err *e) MUST_USE;
/* Like etcd_quota_read().  If the member does not report its quota and is the
 * etcd of this host, use the quota in its configuration. */
int local_member_quota(const char *root, struct etcd_client *c, size_t endpoint,
                       const struct etcd_maintenance_status *is,
                       uint64_t *out_bytes, struct err *e) MUST_USE;
