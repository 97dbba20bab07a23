/* cidr.h - CIDR ranges in Kubernetes syntax: "10.43.0.0/16", or a
 * comma-separated pair for dual-stack clusters. */
#pragma once

#include "util/base/macro.h"

bool cidr_is_valid(const char *ranges);
/* Return true if `address` is a valid IP address in one of the ranges. */
bool cidr_contains(const char *ranges, const char *address);
bool cidr_overlap(const char *a, const char *b);
/* Return true if there are both IPv4 and IPv6 ranges. */
bool cidr_has_both(const char *ranges);
/* Compute the `n`-th address of the first range. */
bool cidr_address(const char *ranges, unsigned n, char out[64]);
