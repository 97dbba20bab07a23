/* member_nodes.h - `member replace --ssh` on empty hosts, which become control
 * plane nodes with a copy of a surviving node's files. */
#pragma once

#include "cluster/unmanaged/unmanaged.h"

/* Call this after unmanaged_lock().  `names` lists the lost members or the new
 * hosts, and `addresses` is as for node_plan_identify().  Returns the number of
 * hosts that were set up, which is 0 if none is empty, or -1 on failure.  The
 * next run finishes an interrupted one. */
int member_nodes_add(struct unmanaged *u, const char *names,
                     const char *addresses, struct err *e) MUST_USE;
