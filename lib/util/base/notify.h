/* notify.h - status notifications to systemd (the sd_notify protocol).
 *
 * Datagrams go to the socket in NOTIFY_SOCKET, which is a path, or "@" and an
 * abstract name. If it is unset, every call succeeds and does nothing. Sending
 * never blocks and never raises a signal. A failure merits a log line at most,
 * so callers may ignore the result of the sending functions. */
#pragma once

#include "util/base/err.h"

enum { NOTIFY_TEXT_MAX = 400 };         /* longer statuses are truncated */

struct notify {
	int fd;                 /* -1 if there is no service manager */
	int64_t watchdog_ms;    /* watchdog timeout; 0 if disabled */
};
#define NOTIFY_INIT { .fd = -1 }

/* Connect to NOTIFY_SOCKET, and remove it, WATCHDOG_USEC and WATCHDOG_PID from
 * the environment so that child processes cannot send notifications. Call
 * notify_close() afterwards, also in a forked child. Fails with ERR_USAGE if
 * the address is invalid and ERR_SYS if the socket is unreachable; later calls
 * then do nothing. */
int notify_open(struct notify *n, struct err *e) MUST_USE;
void notify_close(struct notify *n);

/* Report that the service is ready. `text`, unless NULL, becomes the status,
 * with control characters replaced by spaces. */
int notify_ready(struct notify *n, const char *text, struct err *e);
/* Set the status line that `systemctl status` shows. */
int notify_status(struct notify *n, const char *text, struct err *e);
/* Send a keep-alive. Call this at least every watchdog_ms / 2. */
int notify_watchdog(struct notify *n, struct err *e);
/* Report that a reload has started. notify_ready() reports its end. */
int notify_reloading(struct notify *n, struct err *e);
/* Report that the service is shutting down. */
int notify_stopping(struct notify *n, struct err *e);
