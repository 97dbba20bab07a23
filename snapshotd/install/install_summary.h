/* install_summary.h - what the operator needs after the loss of all hosts. */
#pragma once

#include "snapshotd/install/install_input.h"

/* Print what to keep off the cluster, and the commands for a rebuild and a
 * drill. */
int install_summary_print(const struct install_input *in,
                          const struct install_flags *f,
                          struct err *e) MUST_USE;
