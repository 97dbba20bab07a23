/* notice.c - pass warnings and notes from the library to the command. */
#include "util/base/notice.h"

#include "util/base/escape.h"

void notice_send(notice_fn to, const char *fmt, ...)
{
	char line[4096], shown[ESCAPE_LINES_MAX];
	va_list ap;

	va_start(ap, fmt);
	(void)vsnprintf(line, sizeof(line), fmt, ap);
	va_end(ap);
	to(escape_lines(line, shown));
}
