/* escape.c - escapes untrusted text for display on a terminal. */
#include "util/base/escape.h"

#include "util/base/utf8.h"

static const char *escape(const char *text, const char *kept, char *out,
                          size_t size)
{
	size_t len = strlen(text), n = 0;

	while (len > 0 && n + 5 < size) {
		uint32_t c = 0;
		size_t k = utf8_decode(text, len, &c);
		size_t step = k > 0 ? k : 1;

		if (k > 0 &&
		    (!utf8_is_control(c) || strchr(kept, text[0]) != NULL)) {
			(void)memcpy(out + n, text, k);
			n += k;
		} else {
			/* Escape one byte. The remaining bytes of a multi-byte
			 * control character are then invalid UTF-8, and are
			 * escaped too. */
			(void)snprintf(out + n, 5, "\\x%02x",
			               (unsigned)(unsigned char)text[0]);
			n += 4;
			step = 1;
		}
		text += step;
		len -= step;
	}
	out[n] = '\0';
	return out;
}

const char *escape_name(const char *text, char out[ESCAPE_MAX])
{
	return escape(text, "", out, ESCAPE_MAX);
}

const char *escape_lines(const char *text, char out[ESCAPE_LINES_MAX])
{
	return escape(text, "\n\t", out, ESCAPE_LINES_MAX);
}

size_t escape_width(const char *shown)
{
	size_t n = 0;

	for (; *shown != '\0'; shown++)
		n += ((unsigned char)*shown & 0xc0) != 0x80;
	return n;
}
