/* check_errors.c - collects and formats the findings of a database check. */
#include "db/bolt/check_errors.h"

void check_errors_add(struct check_errors *f, const char *fmt, ...)
{
	char line[512];

	if (f->count++ >= CHECK_ERRORS_KEPT)
		return;
	STR_FORMAT_ARGS(line, fmt);
	buf_puts(&f->text, line);
	buf_puts(&f->text, "\n");
}

int check_errors_check(const struct check_errors *f, struct err *e)
{
	const char *end;
	int n;

	if (f->count == 0)
		return 0;
	if (f->text.data == NULL)
		return err_nomem(e);
	end = strchr(f->text.data, '\n');
	n = end == NULL ? 0 : (int)(end - f->text.data);
	if (f->count == 1)
		return err_set(e, ERR_CORRUPT, "%.*s", n, f->text.data);
	return err_set(e, ERR_CORRUPT, "%.*s (and %" PRIu64 " more)", n,
	               f->text.data, f->count - 1);
}

void check_errors_close(struct check_errors *f)
{
	buf_close(&f->text);
	f->count = 0;
}

const char *check_errors_key(const void *key, size_t len, char *out)
{
	const unsigned char *k = key;
	size_t shown = len < 40 ? len : 40, n = 0;
	bool text = len > 0;

	for (size_t i = 0; i < shown; i++)
		text = text && isprint(k[i]) && k[i] != '\'';
	for (size_t i = 0; i < shown; i++)
		n += (size_t)snprintf(out + n, CHECK_ERRORS_KEY - n,
		                      text ? "%c" : "%02x", k[i]);
	(void)snprintf(out + n, CHECK_ERRORS_KEY - n, "%s",
	               len > shown ? "..." : "");
	return out;
}
