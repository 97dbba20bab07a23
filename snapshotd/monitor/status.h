/* status.h - the daemon's status as lines of text, as JSON and as a page. */
#pragma once

#include "snapshotd/monitor/health.h"

/* A line is failing only if the health check fails. */
enum status_state {
	STATUS_NEUTRAL, STATUS_GOOD, STATUS_WARNING, STATUS_FAILING,
};

/* `text` may contain untrusted input, and must be escaped. */
typedef void (*status_line_fn)(struct buf *b, enum status_state state,
                               const char *title, const char *text);

/* Pass the lines about this node to `print`: all but its health and its
 * destinations. */
void status_node_lines(const struct metrics *m, status_line_fn print,
                       struct buf *b);
/* Return the state of a destination with the health `h`.  STATUS_WARNING means
 * that it does not fail yet, but is not known to restore anything either. */
enum status_state status_of_destination(const struct metrics_destination *d,
                                        const struct health *h);

/* Append the whole status, or one line, as escaped plain text. */
void status_print(const struct metrics *m, struct buf *b);
void status_print_health(struct buf *b, const struct health *h);
void status_print_line(struct buf *b, const char *title, const char *text);
/* Append untrusted text, for use as HTML content or in a quoted attribute. */
void status_put_html(struct buf *b, const char *text);

/* Append one JSON object; return the HTTP status, 200 or 503. */
unsigned status_json_print(const struct metrics *m, struct buf *b);
/* Add the fields that describe a destination to the current object. */
void status_json_destination(const struct metrics_destination *d,
                             const struct health *h, int64_t now,
                             struct jsonout *o);

/* Append the HTML page, which has no scripts and loads nothing. */
void status_page_print(const struct metrics *m, struct buf *b);
/* Append its chart of the recovery windows: one lane for the snapshot directory
 * and for each destination. */
void status_chart_print(const struct metrics *m, struct buf *b);
