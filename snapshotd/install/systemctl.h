/* systemctl.h - controls the daemon's service with systemctl and journalctl. */
#pragma once

#include "util/base/buf.h"

#define SYSTEMCTL_SERVICE "lifeboat-snapshotd.service"

struct systemctl_state {
	bool enabled, masked;
	bool active;                    /* running, and not about to restart */
	pid_t pid;                      /* 0 if it is not running */
};

/* Fail with ERR_REFUSED unless the host was booted with systemd. */
int systemctl_check(struct err *e) MUST_USE;
int systemctl_state(struct systemctl_state *out, struct err *e) MUST_USE;
/* Run `systemctl VERB` for the service, and wait for it. */
int systemctl_run(const char *verb, struct err *e) MUST_USE;
int systemctl_reload_units(struct err *e) MUST_USE;
/* Append the last lines that the service has logged since `since_ns`. */
int systemctl_log(int64_t since_ns, struct buf *out, struct err *e) MUST_USE;
/* Give the service's files their default labels, if the host uses SELinux. */
int systemctl_label(const char *const *paths, size_t count,
                    struct err *e) MUST_USE;
