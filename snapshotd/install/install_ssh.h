/* install_ssh.h - installs the daemon on all hosts of --ssh. */
#ifndef SNAPSHOTD_INSTALL_SSH_H
#define SNAPSHOTD_INSTALL_SSH_H

#include "cluster/session/session.h"
#include "cluster/unmanaged/daemon_request.h"
#include "snapshotd/conf/settings.h"

/* Connect, lock the cluster and check all hosts.  A dry run takes no lock, and
 * reports the planned changes.  Call session_close() even on failure. */
int install_ssh_prepare(struct session *session, const struct settings *s,
                        const struct daemon_request *r, struct err *e) MUST_USE;
/* Change one host at a time, so that the others keep recording the change log,
 * and stop at the first failure. */
int install_ssh_apply(struct session *session, const struct daemon_request *r,
                      struct err *e) MUST_USE;

#endif
