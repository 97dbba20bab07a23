/* etcd_quota.h - a member's backend quota (--quota-backend-bytes).
 *
 * When a write would grow the database file of any member beyond that member's
 * quota, etcd raises the NOSPACE alarm and the whole cluster rejects writes. */
#pragma once

#include "db/etcd/etcd_maintenance.h"

constexpr double ETCD_QUOTA_WARN_PERCENT = 80;
enum { ETCD_QUOTA_TEXT = 96 };

/* Read the quota of the member at `endpoint`, whose status is `is`.  Before
 * 3.6, only /metrics reports it.  Fails if the member does not serve that at
 * its client URL, or has no quota. */
int etcd_quota_read(struct etcd_client *c, size_t endpoint,
                    const struct etcd_maintenance_status *is,
                    uint64_t *out_bytes, struct err *e) MUST_USE;
/* Find the quota in the text of /metrics.  Returns 0 if it has none. */
uint64_t etcd_quota_parse(const char *metrics);
/* Return the quota that this value of --quota-backend-bytes sets; "" is unset.
 * Returns 0 if the value is invalid or disables the quota. */
uint64_t etcd_quota_of_setting(const char *value);

/* In these functions, a quota of 0 is unknown. */

/* Has the database reached ETCD_QUOTA_WARN_PERCENT of the quota? */
bool etcd_quota_is_near(uint64_t size, uint64_t quota);
/* Is the first database closer to its quota than the other?  If a quota is
 * unknown, the sizes are compared. */
bool etcd_quota_is_fuller(uint64_t size, uint64_t quota, uint64_t other_size,
                          uint64_t other_quota);
/* Format "1.7 GiB, 85% of the 2.0 GiB quota", and return `out`. */
const char *etcd_quota_format(uint64_t size, uint64_t quota,
                              char out[ETCD_QUOTA_TEXT]);
