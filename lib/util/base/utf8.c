/* utf8.c - UTF-8 decoding and conversion from UTF-16. */
#include "util/base/utf8.h"

/* Return the length of the multi-byte sequence that `lead` starts, or 0. */
static size_t sequence_length(uint32_t lead)
{
	if (lead < 0xc0 || lead >= 0xf8)
		return 0;
	if (lead >= 0xf0)
		return 4;
	return lead >= 0xe0 ? 3 : 2;
}

size_t utf8_decode(const void *s, size_t len, uint32_t *out)
{
	static const uint32_t least[] = { 0, 0, 0x80, 0x800, 0x10000 };
	const unsigned char *p = s;
	size_t n = 1;
	uint32_t c;

	if (len == 0)
		return 0;
	c = p[0];
	if (c >= 0x80) {
		n = sequence_length(c);
		if (n == 0 || n > len)
			return 0;
		c &= 0x7fU >> n;
	}
	for (size_t i = 1; i < n; i++) {
		if ((p[i] & 0xc0) != 0x80)
			return 0;
		c = c << 6 | (p[i] & 0x3f);
	}
	if (c < least[n] || c > 0x10ffff || (c >= 0xd800 && c < 0xe000))
		return 0;
	*out = c;
	return n;
}

bool utf8_is_control(uint32_t c)
{
	return c < 0x20 || (c >= 0x7f && c < 0xa0) || c == 0x2028 ||
	       c == 0x2029;
}

bool utf8_is_typographic(uint32_t c)
{
	return c == 0xa0 || c == 0xab || c == 0xbb ||
	       (c >= 0x2000 && c <= 0x206f) || c == 0x3000 || c == 0xfeff;
}

bool utf8_is_utf16(const void *s, size_t len)
{
	return len >= 2 && (memcmp(s, "\xff\xfe", 2) == 0 ||
	                    memcmp(s, "\xfe\xff", 2) == 0);
}

static void append(uint32_t c, struct buf *out)
{
	static const uint32_t first[] = { 0, 0, 0xc0, 0xe0, 0xf0 };
	size_t n = 1U + (c >= 0x80) + (c >= 0x800) + (c >= 0x10000);
	char text[4];

	for (size_t i = n; i > 1; i--, c >>= 6)
		text[i - 1] = (char)(0x80 | (c & 0x3f));
	text[0] = (char)(first[n] | c);
	buf_append(out, text, n);
}

bool utf8_from_utf16(const void *s, size_t len, struct buf *out)
{
	const unsigned char *p = s;
	size_t high = p[0] == 0xff;     /* index of the high byte */
	uint32_t c, lead = 0;

	for (size_t i = 2; i + 1 < len; i += 2) {
		c = (uint32_t)p[i + high] << 8 | p[i + 1 - high];
		if ((lead != 0) != (c >= 0xdc00 && c < 0xe000))
			return false;
		if (c >= 0xd800 && c < 0xdc00) {
			lead = c;
			continue;
		}
		if (lead != 0)
			c = 0x10000 + ((lead & 0x3ff) << 10 | (c & 0x3ff));
		lead = 0;
		append(c, out);
	}
	return len % 2 == 0 && lead == 0 && !out->failed;
}
