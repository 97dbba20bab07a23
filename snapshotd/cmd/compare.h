/* compare.h - the output of a consistency check, shared with `save`. */
#ifndef SNAPSHOTD_COMPARE_H
#define SNAPSHOTD_COMPARE_H

#include "snapshotd/repository/consistency_wait.h"

/* Print the result for one snapshot; a callback for consistency_wait.h. */
void compare_print(const char *name, const struct sidecar_finding *f);

#endif
