/* url.c - percent-encoding and decoding. */
#include "util/net/url.h"

#include "util/base/digest.h"

void url_escape(struct buf *out, const char *text, const char *also)
{
	static const char plain[] = "abcdefghijklmnopqrstuvwxyz"
	                            "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._~";

	for (; *text != '\0'; text++)
		if (strchr(plain, *text) != NULL || strchr(also, *text) != NULL)
			buf_append(out, text, 1);
		else
			buf_printf(out, "%%%02X", (unsigned char)*text);
}

size_t url_unescape(char *text)
{
	char *out = text;

	for (const char *p = text; *p != '\0'; p++) {
		const char two[] = { p[1], p[1] == '\0' ? '\0' : p[2], '\0' };
		char c = *p;

		if (c == '%' && digest_unhex(two, &c, 1))
			p += 2;
		*out++ = c;
	}
	*out = '\0';
	return (size_t)(out - text);
}

bool url_is_one_word(const char *text)
{
	for (; *text != '\0'; text++)
		if (*text <= ' ' || *text > '~')
			return false;
	return true;
}
