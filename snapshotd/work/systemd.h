/* systemd.h - controls the daemon's service with systemctl and journalctl. */
#ifndef SNAPSHOTD_SYSTEMD_H
#define SNAPSHOTD_SYSTEMD_H

#include <stdint.h>
#include <sys/types.h>

#include "util/base/buf.h"

#define SYSTEMD_SERVICE "lifeboat-snapshotd.service"

struct systemd_state {
	_Bool enabled, masked;
	_Bool active;                   /* running, and not about to restart */
	pid_t pid;                      /* 0 if it is not running */
};

/* Fail with ERR_REFUSED unless the host was booted with systemd. */
int systemd_check(struct err *e) MUST_USE;
int systemd_state(struct systemd_state *out, struct err *e) MUST_USE;
/* Run `systemctl VERB` for the service, and wait for it. */
int systemd_control(const char *verb, struct err *e) MUST_USE;
int systemd_reload_units(struct err *e) MUST_USE;
/* Append the last lines that the service has logged since `since_s`. */
int systemd_log(int64_t since_s, struct buf *out, struct err *e) MUST_USE;

#endif
