/* base64.c - base64 encoding and strict decoding. */
#include "util/base/base64.h"

/* The URL-safe alphabet differs only in its last two characters. */
#define ALNUM "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"

void base64_encode(struct buf *out, const void *data, size_t len, bool url)
{
	const char *alphabet = url ? ALNUM "-_" : ALNUM "+/";
	const unsigned char *p = data;

	for (size_t i = 0; i < len; i += 3) {
		size_t left = len - i;
		unsigned v = (unsigned)p[i] << 16 |
		             (left > 1 ? (unsigned)p[i + 1] << 8 : 0) |
		             (left > 2 ? (unsigned)p[i + 2] : 0);
		const char four[] = {
			alphabet[v >> 18], alphabet[v >> 12 & 63],
			left > 1 ? alphabet[v >> 6 & 63] : '=',
			left > 2 ? alphabet[v & 63] : '=',
		};

		buf_append(out, four, sizeof(four));
	}
}

/* The value of each ASCII character, or -1. */
static const signed char values[128] = {
	-1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1,
	-1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1,
	-1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, 62, -1, -1, -1, 63,
	52, 53, 54, 55, 56, 57, 58, 59, 60, 61, -1, -1, -1, -1, -1, -1,
	-1,  0,  1,  2,  3,  4,  5,  6,  7,  8,  9, 10, 11, 12, 13, 14,
	15, 16, 17, 18, 19, 20, 21, 22, 23, 24, 25, -1, -1, -1, -1, -1,
	-1, 26, 27, 28, 29, 30, 31, 32, 33, 34, 35, 36, 37, 38, 39, 40,
	41, 42, 43, 44, 45, 46, 47, 48, 49, 50, 51, -1, -1, -1, -1, -1,
};

bool base64_decode(const char *text, size_t len, unsigned char *out,
                   size_t size, size_t *out_len)
{
	unsigned v = 0;
	size_t n = 0;

	if (len % 4 == 1 || len / 4 * 3 + len % 4 * 3 / 4 > size)
		return false;
	for (size_t i = 0; i < len; i++) {
		const unsigned char c = (unsigned char)text[i];

		if (c >= sizeof(values) || values[c] < 0)
			return false;
		v = v << 6 | (unsigned char)values[c];
		if (i % 4 > 0)
			out[n++] = (unsigned char)(v >> (6 - i % 4 * 2));
	}
	*out_len = n;
	/* In canonical base64, the unused trailing bits are zero. */
	return len % 4 == 0 || (v & (len % 4 == 2 ? 15U : 3U)) == 0;
}
