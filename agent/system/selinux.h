/* selinux.h - SELinux labels for the files that systemd runs. */
#ifndef AGENT_SELINUX_H
#define AGENT_SELINUX_H

#include "util/base/err.h"

/* Label a unit's RootDirectory so that systemd may run its programs.  Does
 * nothing if SELinux is disabled.  A failure to label is ERR_REFUSED if SELinux
 * is enforcing, and is otherwise ignored.  Requires host_ns_enter(). */
int selinux_label_root(const char *root, struct err *e) MUST_USE;

#endif
