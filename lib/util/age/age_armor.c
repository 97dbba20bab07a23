/* age_armor.c - decodes the PEM form of an age file, one line at a time. */
#include "util/age/age_armor.h"

#include "util/base/base64.h"
#include "util/base/str.h"

#define END "-----END AGE ENCRYPTED FILE-----"

/* age tolerates less than this much white space after the last line. */
enum { TRAILING_MAX = 1024 };

static int invalid(struct err *e)
{
	return err_set(e, ERR_CORRUPT, "the ASCII armor of the encrypted file "
	               "is damaged or truncated");
}

/* Buffer at least `want` bytes, unless the input ends first. */
static int fill(struct age_armor *a, size_t want, struct err *e)
{
	size_t n = 1;

	while (a->len < want && n > 0) {
		(void)memmove(a->text, a->text + a->at, a->len);
		a->at = 0;
		if (a->read(a->arg, a->text + a->len, sizeof(a->text) - a->len,
		            &n, e) < 0)
			return -1;
		a->len += n;
	}
	return 0;
}

/* Return the next line without its LF or CRLF, or NULL on failure. */
static const char *next_line(struct age_armor *a, size_t *len, struct err *e)
{
	const char *line, *end;

	if (fill(a, AGE_ARMOR_COLUMNS + 2, e) < 0)
		return NULL;
	line = a->text + a->at;
	end = memchr(line, '\n', a->len);
	*len = end != NULL ? (size_t)(end - line) : a->len;
	a->at += *len + (end != NULL);
	a->len -= *len + (end != NULL);
	if (*len > 0 && line[*len - 1] == '\r')
		--*len;
	return line;
}

static int start(struct age_armor *a, struct err *e)
{
	const char *line;
	size_t len;

	if (fill(a, 1, e) < 0)
		return -1;
	if (a->text[0] != '-') {
		a->state = AGE_ARMOR_BINARY;
		a->pending = a->text;
		a->pending_len = a->len;
		return 0;
	}
	a->state = AGE_ARMOR_BODY;
	line = next_line(a, &len, e);
	if (line == NULL)
		return -1;
	return str_equals(AGE_ARMOR_BEGIN, line, len) ? 0 : invalid(e);
}

static int finish(struct age_armor *a, struct err *e)
{
	a->state = AGE_ARMOR_END;
	if (fill(a, TRAILING_MAX, e) < 0)
		return -1;
	for (size_t i = 0; i < a->len; i++)
		if (!isspace((unsigned char)a->text[a->at + i]))
			return invalid(e);
	return a->len < TRAILING_MAX ? 0 : invalid(e);
}

/* Short lines are accepted, because the decoded bytes are authenticated. */
static int decode_line(struct age_armor *a, struct err *e)
{
	size_t len;
	const char *line = next_line(a, &len, e);

	if (line == NULL)
		return -1;
	if (str_equals(END, line, len))
		return finish(a, e);
	if (len == 0 || len % 4 != 0)
		return invalid(e);
	for (int i = 0; i < 2 && line[len - 1] == '='; i++)
		len--;
	a->pending = a->decoded;
	return base64_decode(line, len, a->decoded, sizeof(a->decoded),
	                     &a->pending_len) ? 0 : invalid(e);
}

int age_armor_read(void *armor, void *to, size_t size, size_t *out_len,
                   struct err *e)
{
	struct age_armor *a = armor;

	if (a->state == AGE_ARMOR_START && start(a, e) < 0)
		return -1;
	if (a->state == AGE_ARMOR_BINARY && a->pending_len == 0)
		return a->read(a->arg, to, size, out_len, e);
	for (*out_len = 0; *out_len < size; ) {
		size_t n = size - *out_len;

		if (a->pending_len == 0 && a->state == AGE_ARMOR_BODY &&
		    decode_line(a, e) < 0)
			return -1;
		if (a->pending_len == 0)
			break;
		n = n < a->pending_len ? n : a->pending_len;
		(void)memcpy((char *)to + *out_len, a->pending, n);
		a->pending = (const char *)a->pending + n;
		a->pending_len -= n;
		*out_len += n;
	}
	return 0;
}
