/* err.c - building, showing and transferring errors. */
#include "util/base/err.h"

#include "util/base/str.h"

#define HINT "\nhint: "
#define CAUSE "\ncause: "

static const struct {
	const char *word;
	int code;
	bool transient;
} kinds[] = {
#define X(kind, word, code, transient, text) [kind] = { word, code, transient },
	ERR_KINDS(X)
#undef X
};

static const char *const cause_words[] = {
	[ERR_CAUSE_OTHER] = "other",
	[ERR_CAUSE_UNAVAILABLE] = "unavailable",
	[ERR_CAUSE_DENIED] = "denied",
	[ERR_CAUSE_FULL] = "full",
	[ERR_CAUSE_ABSENT] = "absent",
	[ERR_CAUSE_DAMAGED] = "damaged",
};

/* A command or a number that was cut must not look complete. */
__attribute__((format(printf, 3, 0)))
static void vappend(char *text, size_t size, const char *fmt, va_list ap)
{
	static const char mark[] = "...(truncated)";
	const size_t len = strlen(text);
	const int added = vsnprintf(text + len, size - len, fmt, ap);

	if (added > 0 && len + (size_t)added >= size)
		(void)memcpy(text + size - sizeof(mark), mark, sizeof(mark));
}

__attribute__((format(printf, 3, 4)))
static void append(char *text, size_t size, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vappend(text, size, fmt, ap);
	va_end(ap);
}

/* ---- building ---- */

static enum err_cause cause_of_kind(enum err_kind kind)
{
	switch (kind) {
	case ERR_REMOTE:
	case ERR_BUSY:
		return ERR_CAUSE_UNAVAILABLE;
	case ERR_MISSING:
		return ERR_CAUSE_ABSENT;
	case ERR_CORRUPT:
		return ERR_CAUSE_DAMAGED;
	default:
		return ERR_CAUSE_OTHER;
	}
}

/* No errno proves a loss.  ENOENT may be about a temporary directory, and NFS
 * reports a timeout as EIO. */
static enum err_cause cause_of_errno(int number)
{
	switch (number) {
	case EACCES: case EPERM: case EROFS:
		return ERR_CAUSE_DENIED;
	case ENOSPC: case EDQUOT:
		return ERR_CAUSE_FULL;
	case EAGAIN: case ETIMEDOUT: case ESTALE: case ENOTCONN:
	case ECONNREFUSED: case ECONNRESET: case ECONNABORTED:
	case EHOSTDOWN: case EHOSTUNREACH: case ENETDOWN: case ENETUNREACH:
		return ERR_CAUSE_UNAVAILABLE;
	default:
		return ERR_CAUSE_OTHER;
	}
}

static void start(struct err *e, enum err_kind kind)
{
	(void)err_reclassify(e, kind);
	e->detail = ERR_DETAIL_NONE;
	e->sys = 0;
	e->subject[0] = e->text[0] = e->hints[0] = e->fallback[0] = '\0';
}

int err_set(struct err *e, enum err_kind kind, const char *fmt, ...)
{
	va_list ap;

	start(e, kind);
	va_start(ap, fmt);
	vappend(e->text, sizeof(e->text), fmt, ap);
	va_end(ap);
	return -1;
}

int err_sys(struct err *e, const char *fmt, ...)
{
	const int saved = errno;
	va_list ap;

	start(e, ERR_SYS);
	e->cause = cause_of_errno(saved);
	e->sys = saved;
	va_start(ap, fmt);
	vappend(e->text, sizeof(e->text), fmt, ap);
	va_end(ap);
	append(e->text, sizeof(e->text), ": %s", strerror(saved));
	return saved != EMFILE ? -1
	       : err_hint(e, "'ulimit -n' shows the open file limit; root can "
	                  "raise it with 'ulimit -n 65536'");
}

int err_nomem(struct err *e)
{
	return err_set(e, ERR_SYS, "out of memory");
}

int err_because(struct err *e, enum err_cause cause, const char *subject)
{
	e->cause = cause;
	return subject != NULL ? err_about(e, subject) : -1;
}

int err_about(struct err *e, const char *subject)
{
	const size_t len = strlen(subject);

	str_copy_upto(e->subject, sizeof(e->subject), subject,
	              len < sizeof(e->subject) ? len : 0);
	return -1;
}

int err_reclassify(struct err *e, enum err_kind kind)
{
	e->kind = kind;
	e->cause = cause_of_kind(kind);
	return -1;
}

__attribute__((format(printf, 2, 0)))
static void vwrap(struct err *e, const char *fmt, va_list ap)
{
	char text[sizeof(e->text)] = "";

	vappend(text, sizeof(text), fmt, ap);
	append(text, sizeof(text), ": %s", e->text);
	(void)memcpy(e->text, text, sizeof(text));
}

int err_wrap(struct err *e, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vwrap(e, fmt, ap);
	va_end(ap);
	return -1;
}

int err_from(struct err *e, enum err_kind kind, const struct err *why,
             const char *fmt, ...)
{
	va_list ap;

	if (e != why)
		*e = *why;
	e->kind = kind;
	va_start(ap, fmt);
	vwrap(e, fmt, ap);
	va_end(ap);
	return -1;
}

int err_hint(struct err *e, const char *fmt, ...)
{
	va_list ap;

	append(e->hints, sizeof(e->hints), HINT);
	va_start(ap, fmt);
	vappend(e->hints, sizeof(e->hints), fmt, ap);
	va_end(ap);
	return -1;
}

int err_fallback(struct err *e, const char *fmt, ...)
{
	va_list ap;

	STR_COPY(e->fallback, HINT);
	va_start(ap, fmt);
	vappend(e->fallback, sizeof(e->fallback), fmt, ap);
	va_end(ap);
	return -1;
}

void err_rename(struct err *e, const char *alias, const char *name)
{
	char text[sizeof(e->text)] = "";
	const char *rest = e->text, *at;

	while (alias[0] != '\0' && (at = strstr(rest, alias)) != NULL) {
		append(text, sizeof(text), "%.*s%s", (int)(at - rest), rest,
		       name);
		rest = at + strlen(alias);
	}
	append(text, sizeof(text), "%s", rest);
	(void)memcpy(e->text, text, sizeof(text));
	if (err_is_about(e, alias))
		(void)err_about(e, name);
}

void err_join_hints(struct err *e)
{
	const struct err_record whole = err_record_of(e);

	STR_COPY(e->text, whole.text);
	e->hints[0] = e->fallback[0] = '\0';
	err_rename(e, HINT, "; ");
}

/* ---- deciding ---- */

bool err_is_loss(const struct err *e)
{
	return e->cause == ERR_CAUSE_ABSENT || e->cause == ERR_CAUSE_DAMAGED;
}

bool err_is_about(const struct err *e, const char *subject)
{
	return e->subject[0] != '\0' && strcmp(e->subject, subject) == 0;
}

bool err_is_same(const struct err *a, const struct err *b)
{
	return strcmp(a->text, b->text) == 0;
}

bool err_is_tls(enum err_detail detail)
{
	return detail == ERR_DETAIL_TLS_HANDSHAKE ||
	       detail == ERR_DETAIL_TLS_EXPIRED ||
	       detail == ERR_DETAIL_TLS_NOT_YET_VALID ||
	       detail == ERR_DETAIL_TLS_SETTINGS;
}

bool err_has_hint(const struct err *e)
{
	return e->hints[0] != '\0' || e->fallback[0] != '\0';
}

/* ---- showing ---- */

/* This alone decides whether the user is offered a fallback. */
static const char *last_hint(const struct err *e)
{
	if (e->fallback[0] == '\0' || err_is_loss(e))
		return e->fallback;
	if (e->cause == ERR_CAUSE_UNAVAILABLE)
		return HINT "the failure may be temporary; repeat the command";
	return HINT "the data may be intact; fix the cause, and repeat the "
	       "command";
}

const char *err_format(const struct err *e, char *out, size_t size)
{
	enum { KEPT = ERR_MESSAGE_MAX / 2 };
	const size_t hints = strlen(e->hints) + strlen(last_hint(e));
	const size_t room = hints + KEPT < size ? size - hints : KEPT;

	out[0] = '\0';
	append(out, room < size ? room : size, "%s", e->text);
	append(out, size, "%s%s", e->hints, last_hint(e));
	return out;
}

const char *err_brief(const struct err *e, char *out, size_t size)
{
	str_copy_upto(out, size, e->text, strcspn(e->text, "\n"));
	return out;
}

const char *err_skip_context(const char *text, const char *context)
{
	const char *rest = str_skip_prefix(text, context);

	return rest != NULL && str_has_prefix(rest, ": ") ? rest + 2 : text;
}

struct err_record err_record_of(const struct err *e)
{
	struct err_record r = { .kind = e->kind };

	(void)err_format(e, r.text, sizeof(r.text));
	return r;
}

/* ---- other processes ---- */

/* The exit code implies the usual cause, so only another one is written.  The
 * code of ERR_FORM would imply damage. */
int err_export(const struct err *e, int fd)
{
	if (e->cause == cause_of_kind(e->kind) && e->kind != ERR_FORM)
		(void)dprintf(fd, "%s\n", ERR_TEXT(e));
	else
		(void)dprintf(fd, "%s" CAUSE "%s\n", ERR_TEXT(e),
		              cause_words[e->cause]);
	return err_exit_code(e->kind);
}

/* If the last line before `end` begins with `mark`, including its newline,
 * return the start of the mark.  Otherwise return NULL. */
static const char *last_line(const char *text, const char *end,
                             const char *mark)
{
	const char *at = memrchr(text, '\n', (size_t)(end - text));

	return at != NULL && str_has_prefix(at, mark) ? at : NULL;
}

int err_import(struct err *e, enum err_kind kind, const char *output)
{
	enum { TAIL = 400 };
	const char *end = output + strlen(output), *hints, *at;

	start(e, kind);
	while (end > output && (end[-1] == '\n' || end[-1] == '\r'))
		end--;
	/* The C library and Go use the same words for ENOSPC. */
	if (strcasestr(output, "no space left") != NULL)
		e->cause = ERR_CAUSE_FULL;
	at = last_line(output, end, CAUSE);
	for (size_t i = 0; at != NULL && i < COUNT(cause_words); i++)
		if (str_skip_prefix(at + strlen(CAUSE),
		                    cause_words[i]) == end) {
			e->cause = (enum err_cause)i;
			end = at;
		}
	hints = end;
	while ((at = last_line(output, hints, HINT)) != NULL)
		hints = at;
	append(e->hints, sizeof(e->hints), "%.*s", (int)(end - hints), hints);
	/* This is more than one message, and the last gives the reason. */
	if (hints - output >= ERR_MESSAGE_MAX) {
		STR_COPY(e->text, "...");
		output = hints - TAIL;
	}
	append(e->text, sizeof(e->text), "%.*s", (int)(hints - output), output);
	return -1;
}

/* ---- kinds ---- */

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
