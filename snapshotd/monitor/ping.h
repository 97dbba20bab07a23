/* ping.h - report the health check to a dead man's switch service.
 *
 * The protocol is that of healthchecks.io: a POST to the URL reports success,
 * a POST to URL/fail reports failure, and the body gives the reason.  Anyone
 * who knows the URL can silence the alert, so no message contains any of it. */
#pragma once

#include "snapshotd/monitor/health.h"

/* A daemon that sends pings holds this lock in the snapshot directory. */
#define PING_LOCK "ping"

bool ping_is_enabled(const struct settings *s);
/* Append the URL for success or failure to `out`, which the caller wipes.
 * "{node}" is replaced.  Fails with ERR_USAGE if the URL is invalid. */
int ping_url(const struct settings *s, bool ok, struct buf *out,
             struct err *e) MUST_USE;
/* Send one ping.  Blocks for at most WAIT_WEB on each route, with retries. */
int ping_send(const struct settings *s, const struct health *h,
              struct err *e) MUST_USE;
/* Report the outcome of `snapshot save`: its `failure`, or if that is NULL, the
 * health of the snapshot directory.  Fails with ERR_BUSY, and sends nothing, if
 * a daemon reports on that directory. */
int ping_after_save(const struct settings *s, const struct err *failure,
                    struct err *e) MUST_USE;
