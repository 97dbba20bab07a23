/* status.h - the daemon's status as lines of text, for `lifeboat status` and
 * the status page. */
#ifndef SNAPSHOTD_STATUS_H
#define SNAPSHOTD_STATUS_H

#include "snapshotd/monitor/metrics.h"

/* A line is failing only if the health check fails. */
enum status_state {
	STATUS_NEUTRAL, STATUS_GOOD, STATUS_WARNING, STATUS_FAILING,
};

/* `text` may contain untrusted input, and must be escaped. */
typedef void (*status_line_fn)(struct buf *b, enum status_state state,
                               const char *title, const char *text);

void status_lines(const struct metrics *m, status_line_fn print, struct buf *b);
/* Append the lines as plain text. */
void status_print(const struct metrics *m, struct buf *b);

#endif
