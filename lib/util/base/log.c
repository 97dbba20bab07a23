/* log.c - formats log events as text or JSON lines. */
#include "util/base/log.h"

#include "util/base/clock.h"
#include "util/base/env.h"
#include "util/base/utf8.h"

/* TAIL bytes are reserved for terminating a truncated line. */
enum { TAIL = 32, BODY = LOG_LINE_MAX - TAIL };
#define EXACT_MAX (UINT64_C(1) << 53)   /* same limit as in jsonout.c */

static const char *const level_names[] = {
	[LOG_DEBUG_LINE] = "debug", [LOG_INFO_LINE] = "info",
	[LOG_WARN_LINE] = "warn", [LOG_ERROR_LINE] = "error",
};

static const char priorities[] = {      /* syslog priorities */
	[LOG_DEBUG_LINE] = '7', [LOG_INFO_LINE] = '6',
	[LOG_WARN_LINE] = '4', [LOG_ERROR_LINE] = '3',
};

static struct {
	int fd;
	enum log_level level;
	bool json, journal;
} to = { .fd = -1 };

struct line {
	size_t len;
	bool full;
	char text[LOG_LINE_MAX];
};

/* systemd sets JOURNAL_STREAM to the device and inode of the journal stream. */
static bool is_journal(int fd)
{
	const char *stream = env_get("JOURNAL_STREAM");
	char own[64];
	struct stat st;

	if (stream == NULL || fstat(fd, &st) < 0)
		return false;
	(void)snprintf(own, sizeof(own), "%ju:%ju", (uintmax_t)st.st_dev,
	               (uintmax_t)st.st_ino);
	return strcmp(stream, own) == 0;
}

void log_init(int fd, enum log_level level, bool json)
{
	to.journal = is_journal(fd);
	to.fd = fd;
	to.level = level;
	to.json = json;
}

/* Append all `n` bytes or none, so that an escape sequence is never split. */
static void append(struct line *l, const char *s, size_t n)
{
	if (l->full || l->len + n > BODY) {
		l->full = true;
		return;
	}
	(void)memcpy(l->text + l->len, s, n);
	l->len += n;
}

__attribute__((format(printf, 2, 3)))
static void append_fmt(struct line *l, const char *fmt, ...)
{
	char s[64];
	int n;
	va_list ap;

	va_start(ap, fmt);
	n = vsnprintf(s, sizeof(s), fmt, ap);
	va_end(ap);
	if (n >= 0 && (size_t)n < sizeof(s))
		append(l, s, (size_t)n);
}

/* Append one character, escaped if necessary. `n` is 0 for an invalid byte. */
static void append_char(struct line *l, const char *s, size_t n, uint32_t c)
{
	if (n == 0 && to.json)
		append(l, "\\ufffd", 6);
	else if (n == 0)
		append_fmt(l, "\\x%02x", (unsigned char)*s);
	else if (c == '"' || c == '\\')
		append_fmt(l, "\\%c", (char)c);
	else if (c == '\n')
		append(l, "\\n", 2);
	else if (utf8_is_control(c))
		append_fmt(l, "\\u%04x", (unsigned)c);
	else
		append(l, s, n);
}

static void append_quoted(struct line *l, const char *s)
{
	size_t n, left = strnlen(s, LOG_LINE_MAX);
	uint32_t c = 0;

	append(l, "\"", 1);
	for (; left > 0 && !l->full; s += n, left -= n) {
		n = utf8_decode(s, left, &c);
		append_char(l, s, n, c);
		n += n == 0;
	}
}

/* Return whether `s` can be written without quotes. */
static bool is_word(const char *s)
{
	size_t n, left = strnlen(s, LOG_LINE_MAX);
	uint32_t c;

	if (left == 0 || left == LOG_LINE_MAX || strcmp(s, "-") == 0)
		return false;
	for (; left > 0; s += n, left -= n) {
		n = utf8_decode(s, left, &c);
		if (n == 0 || c == ' ' || c == 0xa0 || c == '"' || c == '\\' ||
		    c == '=' || utf8_is_control(c))
			return false;
	}
	return true;
}

/* Truncate a string that does not fit. Its closing quote may use the reserved
 * TAIL bytes. */
static void append_text(struct line *l, const char *s)
{
	size_t begin = l->len;

	if (s == NULL) {
		append(l, to.json ? "null" : "-", to.json ? 4 : 1);
	} else if (!to.json && is_word(s) && l->len + strlen(s) <= BODY) {
		append(l, s, strlen(s));
	} else {
		append_quoted(l, s);
		if (l->len > begin)
			l->text[l->len++] = '"';
	}
}

static void append_number(struct line *l, const struct log_field *f)
{
	uint64_t u = f->value.u64;
	int64_t i = f->value.i64;
	const char *q;

	if (f->type == LOG_TYPE_U64) {
		q = to.json && u > EXACT_MAX ? "\"" : "";
		append_fmt(l, "%s%" PRIu64 "%s", q, u, q);
	} else {
		q = to.json && (i > (int64_t)EXACT_MAX ||
		                i < -(int64_t)EXACT_MAX) ? "\"" : "";
		append_fmt(l, "%s%" PRId64 "%s", q, i, q);
	}
}

static void append_field(struct line *l, const struct log_field *f)
{
	const char *q = to.json ? "\"" : "";
	const char *key = f->key != NULL ? f->key : "";
	const char *unit = "";
	size_t begin = l->len, value;

	if (f->type == LOG_TYPE_MS)
		unit = f->key != NULL ? "_ms" : "ms";
	append(l, to.json ? "," : " ", 1);
	append(l, q, strlen(q));
	append(l, key, strlen(key));
	append(l, unit, strlen(unit));
	append(l, q, strlen(q));
	append(l, to.json ? ":" : "=", 1);
	value = l->len;
	if (f->type == LOG_TYPE_TEXT)
		append_text(l, f->value.text);
	else if (f->type == LOG_TYPE_BOOL)
		append_fmt(l, "%s", f->value.flag ? "true" : "false");
	else
		append_number(l, f);
	/* A key without a value would be invalid JSON. */
	if (l->full && l->len == value)
		l->len = begin;
}

static void append_end(struct line *l)
{
	const char *end = to.json ? "}\n" : "\n";
	size_t n;

	if (l->full)
		end = to.json ? ",\"truncated\":true}\n" : " truncated=true\n";
	n = strlen(end);
	(void)memcpy(l->text + l->len, end, n);
	l->len += n;
}

void log_event(enum log_level level, const char *event,
               const struct log_field *fields, size_t n)
{
	struct line l = { .len = 0 };
	char now[CLOCK_TEXT];
	int saved = errno;

	if (to.fd < 0 || level < to.level)
		return;
	clock_format_utc(clock_wall_ns(), now);
	if (to.journal)
		append_fmt(&l, "<%c>", priorities[level]);
	if (to.json) {
		append_fmt(&l, "{\"time\":\"%s\",\"level\":\"%s\"", now,
		           level_names[level]);
		append_field(&l, &LOG_TEXT("event", event));
	} else {
		append_fmt(&l, "%s%s%-5s ", to.journal ? "" : now,
		           to.journal ? "" : " ", level_names[level]);
		append_text(&l, event);
	}
	for (size_t i = 0; i < n && !l.full; i++)
		append_field(&l, &fields[i]);
	append_end(&l);
	while (write(to.fd, l.text, l.len) < 0 && errno == EINTR)
		;
	errno = saved;
}
