/* status_table.h - the table of members that `lifeboat status` prints with
 * --ssh and with --destination. */
#pragma once

#include "util/base/buf.h"
#include "util/base/strvec.h"

enum { STATUS_TABLE_COLUMNS = 6 };

/* `cells` holds the table row by row.  Its texts may be untrusted. */
void status_table_add(struct strvec *cells, const char *text);
/* Add the time from `wall` until `now`, or "-" if `wall` is 0. */
void status_table_add_age(struct strvec *cells, int64_t wall, int64_t now);
/* Append the aligned table and an empty line, and clear `cells`. */
void status_table_print(struct strvec *cells, struct buf *b);
/* Print the whole report, close it, and return the exit code or -1. */
int status_table_finish(struct buf *report, bool is_healthy, struct err *e);
