/* notice.c - pass warnings and notes from the library to the command. */
#include "util/base/notice.h"

#include "util/base/escape.h"

void notice_send(notice_fn to, const char *fmt, ...)
{
	char line[4096], shown[ESCAPE_LINES_MAX];

	STR_FORMAT_ARGS(line, fmt);
	to(escape_lines(line, shown));
}
