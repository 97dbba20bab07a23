/* err.c - construction of error messages and hints. */
#include "util/base/err.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

static const struct {
	const char *word;
	int code;
	bool transient;
} kinds[] = {
#define X(kind, word, code, transient, text) [kind] = { word, code, transient },
	ERR_KINDS(X)
#undef X
};

/* A command or a number that was cut must not look complete. */
static void cut_to(struct err *e, size_t size)
{
	static const char mark[] = "...(truncated)";

	(void)memcpy(e->text + size - sizeof(mark), mark, sizeof(mark));
}

/* `added` is the result of formatting text at the offset `at`. */
static void mark_cut(struct err *e, size_t at, int added)
{
	if (added > 0 && at + (size_t)added >= sizeof(e->text))
		cut_to(e, sizeof(e->text));
}

void err_make_room(struct err *e, size_t bytes)
{
	if (strlen(e->text) + bytes >= sizeof(e->text))
		cut_to(e, sizeof(e->text) - bytes);
}

int err_set(struct err *e, enum err_kind kind, const char *fmt, ...)
{
	va_list ap;

	e->kind = kind;
	e->sys = 0;
	va_start(ap, fmt);
	mark_cut(e, 0, vsnprintf(e->text, sizeof(e->text), fmt, ap));
	va_end(ap);
	return -1;
}

static void append(struct err *e, const char *separator, const char *text)
{
	size_t n = strlen(e->text);

	mark_cut(e, n, snprintf(e->text + n, sizeof(e->text) - n, "%s%s",
	                        separator, text));
}

int err_sys(struct err *e, const char *fmt, ...)
{
	int saved = errno;
	va_list ap;

	e->kind = ERR_SYS;
	e->sys = saved;
	va_start(ap, fmt);
	mark_cut(e, 0, vsnprintf(e->text, sizeof(e->text), fmt, ap));
	va_end(ap);
	append(e, ": ", strerror(saved));
	return saved != EMFILE ? -1
	       : err_hint(e, "'ulimit -n' shows the open file limit; root can "
	                  "raise it with 'ulimit -n 65536'");
}

int err_wrap(struct err *e, const char *fmt, ...)
{
	char old[sizeof(e->text)];
	va_list ap;

	(void)memcpy(old, e->text, sizeof(old));
	va_start(ap, fmt);
	mark_cut(e, 0, vsnprintf(e->text, sizeof(e->text), fmt, ap));
	va_end(ap);
	append(e, ": ", old);
	return -1;
}

int err_hint(struct err *e, const char *fmt, ...)
{
	char hint[sizeof(e->text)];
	va_list ap;

	va_start(ap, fmt);
	(void)vsnprintf(hint, sizeof(hint), fmt, ap);
	va_end(ap);
	append(e, "\nhint: ", hint);
	return -1;
}

void err_join_hints(struct err *e)
{
	static const char hint[] = "\nhint:";
	char *at;

	while ((at = strstr(e->text, hint)) != NULL) {
		const char *rest = at + strlen(hint);

		at[0] = ';';
		(void)memmove(at + 1, rest, strlen(rest) + 1);
	}
}

int err_nomem(struct err *e)
{
	return err_set(e, ERR_SYS, "out of memory");
}

int err_exit_code(enum err_kind kind)
{
	return kinds[kind].code;
}

const char *err_word(enum err_kind kind)
{
	return kinds[kind].word;
}

bool err_is_transient(enum err_kind kind)
{
	return kinds[kind].transient;
}
