/* notice.h - pass warnings and notes from the library to the command. */
#pragma once

/* Receives one line for the user, without a newline.  Warnings start with
 * "warning: ".  The text is only valid during the call. */
typedef void (*notice_fn)(const char *line);

/* Format a line, escape its control characters, and pass it to `to`, which must
 * not be NULL. */
__attribute__((format(printf, 2, 3)))
void notice_send(notice_fn to, const char *fmt, ...);
