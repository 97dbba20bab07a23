/* jsonout.c - a streaming JSON writer. */
#include "util/formats/jsonout.h"

#include <assert.h>

#include "util/base/utf8.h"

#define EXACT_MAX (UINT64_C(1) << 53)

/* Return the number of leading bytes that need no escaping. */
static size_t plain(const unsigned char *s, const unsigned char *end)
{
	const unsigned char *at = s;

	while (at < end && *at >= 0x20 && *at < 0x7f && *at != '"' &&
	       *at != '\\')
		at++;
	return (size_t)(at - s);
}

static void quote(struct buf *b, const char *text, size_t len)
{
	const unsigned char *s = (const unsigned char *)text, *end = s + len;

	buf_append(b, "\"", 1);
	while (s < end) {
		size_t n = plain(s, end);
		uint32_t c;

		if (n > 0) {
			buf_append(b, s, n);
			s += n;
			continue;
		}
		n = utf8_decode(s, (size_t)(end - s), &c);
		if (n == 0)
			buf_puts(b, "\xef\xbf\xbd");
		else if (*s == '"' || *s == '\\')
			buf_printf(b, "\\%c", *s);
		else if (*s == '\n')
			buf_puts(b, "\\n");
		else if (*s < 0x20 || *s == 0x7f)
			buf_printf(b, "\\u%04x", *s);
		else
			buf_append(b, s, n);
		s += n == 0 ? 1 : n;
	}
	buf_append(b, "\"", 1);
}

static void newline(struct jsonout *o)
{
	if (!o->indent)
		return;
	buf_append(o->b, "\n", 1);
	for (int i = 0; i < o->depth; i++)
		buf_append(o->b, "  ", 2);
}

/* Write the comma, line break and key that precede a value. */
static void before(struct jsonout *o, const char *key)
{
	if (o->depth == 0)
		return;
	assert((key == NULL) == o->list[o->depth - 1]);
	if (o->more[o->depth - 1])
		buf_append(o->b, ",", 1);
	o->more[o->depth - 1] = true;
	newline(o);
	if (key != NULL) {
		quote(o->b, key, strlen(key));
		buf_puts(o->b, o->indent ? ": " : ":");
	}
}

static void open_one(struct jsonout *o, const char *key, bool list)
{
	assert(o->depth < JSONOUT_DEPTH);
	before(o, key);
	buf_puts(o->b, list ? "[" : "{");
	o->list[o->depth] = list;
	o->more[o->depth] = false;
	o->depth++;
}

void jsonout_object(struct jsonout *o, const char *key)
{
	open_one(o, key, false);
}

void jsonout_list(struct jsonout *o, const char *key)
{
	open_one(o, key, true);
}

void jsonout_end(struct jsonout *o)
{
	assert(o->depth > 0);
	o->depth--;
	if (o->more[o->depth])
		newline(o);
	buf_puts(o->b, o->list[o->depth] ? "]" : "}");
	if (o->depth == 0 && o->indent)
		buf_append(o->b, "\n", 1);
}

void jsonout_str(struct jsonout *o, const char *key, const char *value)
{
	before(o, key);
	if (value == NULL)
		buf_puts(o->b, "null");
	else
		quote(o->b, value, strlen(value));
}

void jsonout_str_if_set(struct jsonout *o, const char *key, const char *value)
{
	if (value != NULL && value[0] != '\0')
		jsonout_str(o, key, value);
}

void jsonout_text(struct jsonout *o, const char *key, const void *data,
                  size_t len)
{
	before(o, key);
	quote(o->b, data, len);
}

void jsonout_fmt(struct jsonout *o, const char *key, const char *fmt, ...)
{
	char text[BUF_MAX_LINE];

	STR_FORMAT_ARGS(text, fmt);
	jsonout_str(o, key, text);
}

void jsonout_u64(struct jsonout *o, const char *key, uint64_t value)
{
	const char *q = value > EXACT_MAX ? "\"" : "";

	before(o, key);
	buf_printf(o->b, "%s%" PRIu64 "%s", q, value, q);
}

void jsonout_i64(struct jsonout *o, const char *key, int64_t value)
{
	if (value >= 0) {
		jsonout_u64(o, key, (uint64_t)value);
		return;
	}
	before(o, key);
	if (value < -(int64_t)EXACT_MAX)
		buf_printf(o->b, "\"%" PRId64 "\"", value);
	else
		buf_printf(o->b, "%" PRId64, value);
}

void jsonout_hex(struct jsonout *o, const char *key, uint64_t value)
{
	before(o, key);
	buf_printf(o->b, "\"%" PRIx64 "\"", value);
}

void jsonout_raw(struct jsonout *o, const char *key, const char *text)
{
	before(o, key);
	buf_puts(o->b, text);
}

void jsonout_bool(struct jsonout *o, const char *key, bool value)
{
	before(o, key);
	buf_puts(o->b, value ? "true" : "false");
}

void jsonout_strings(struct jsonout *o, const char *key,
                     const struct strvec *strings)
{
	jsonout_list(o, key);
	for (size_t i = 0; i < strings->count; i++)
		jsonout_str(o, NULL, strings->list[i]);
	jsonout_end(o);
}
