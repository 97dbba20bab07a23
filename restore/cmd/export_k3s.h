/* export_k3s.h - the steps with which k3s and RKE2 restore a snapshot. */
#ifndef RESTORE_EXPORT_K3S_H
#define RESTORE_EXPORT_K3S_H

#include "restore/cmd/export_steps.h"

/* Append the steps for `program`, which is "k3s" or "rke2".  If this host is
 * such a server, they use its data directory and the flags of its service. */
void export_k3s_steps(const char *program, const struct export_steps *s,
                      struct buf *out);

#endif
