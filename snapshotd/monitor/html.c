/* html.c - escape text for HTML. */
#include "snapshotd/monitor/html.h"

#include "util/base/escape.h"

void html_put(struct buf *b, const char *text)
{
	char shown[ESCAPE_MAX];

	for (const char *c = escape_name(text, shown); *c != '\0'; c++) {
		if (*c == '<')
			buf_puts(b, "&lt;");
		else if (*c == '&')
			buf_puts(b, "&amp;");
		else if (*c == '"')
			buf_puts(b, "&quot;");
		else
			buf_append(b, c, 1);
	}
}
