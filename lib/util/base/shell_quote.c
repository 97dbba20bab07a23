/* shell_quote.c - quote a word in a command that is printed for the user. */
#include "util/base/shell_quote.h"

bool shell_quote_is_plain(const char *text)
{
	for (const char *at = text; *at != '\0'; at++)
		if (!isalnum((unsigned char)*at) &&
		    strchr("%+,-./:=@_", *at) == NULL)
			return false;
	return text[0] != '\0';
}

void shell_quote(struct buf *out, const char *text)
{
	if (shell_quote_is_plain(text)) {
		buf_puts(out, text);
		return;
	}
	buf_puts(out, "'");
	for (; *text != '\0'; text++)
		if (*text == '\'')
			buf_puts(out, "'\\''");
		else
			buf_append(out, text, 1);
	buf_puts(out, "'");
}
