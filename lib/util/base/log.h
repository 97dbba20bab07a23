/* log.h - structured logging, one line per event, as text or JSON.
 *
 *	log_say(LOG_INFO_LINE, "snapshot", LOG_TEXT("name", name),
 *	        LOG_U64("rev", rev), LOG_MS(NULL, took));
 *
 *	2026-11-23T05:06:07Z info  snapshot name=a rev=12 ms=345
 *	{"time":"2026-11-23T05:06:07Z","level":"info","event":"snapshot",...}
 *
 * Each line is a single write(2) of at most LOG_LINE_MAX bytes. A longer line
 * is cut and marked "truncated=true". In the systemd journal, a line carries a
 * priority prefix and no timestamp. Untrusted values are safe to log: newlines,
 * control characters and invalid UTF-8 are escaped (the latter as U+FFFD in
 * JSON). Nothing is written before log_init(). Write errors are ignored, and
 * errno is preserved. */
#pragma once

#include "util/base/err.h"

enum { LOG_LINE_MAX = 4096 };
/* The suffix avoids a clash with LOG_INFO and the others in syslog.h. */
enum log_level {
	LOG_DEBUG_LINE, LOG_INFO_LINE, LOG_WARN_LINE, LOG_ERROR_LINE,
};

enum log_type {
	LOG_TYPE_TEXT, LOG_TYPE_U64, LOG_TYPE_I64, LOG_TYPE_MS, LOG_TYPE_BOOL,
};
struct log_field {
	const char *key;
	enum log_type type;
	union {
		const char *text;       /* NULL: "-", null in JSON */
		uint64_t u64;
		int64_t i64;
		bool flag;
	} value;
};
#define LOG_FIELD(k, t, member, v) \
	((struct log_field){ .key = (k), .type = (t), .value.member = (v) })
#define LOG_TEXT(key, v) LOG_FIELD(key, LOG_TYPE_TEXT, text, v)
#define LOG_U64(key, v) LOG_FIELD(key, LOG_TYPE_U64, u64, v)
#define LOG_I64(key, v) LOG_FIELD(key, LOG_TYPE_I64, i64, v)
#define LOG_BOOL(key, v) LOG_FIELD(key, LOG_TYPE_BOOL, flag, v)
/* A duration in milliseconds. The key gets the suffix "_ms"; NULL means
 * "ms". */
#define LOG_MS(key, v) LOG_FIELD(key, LOG_TYPE_MS, i64, v)

/* Log events of `level` and above to `fd`, which the caller still owns. */
void log_init(int fd, enum log_level level, bool json);
/* `event` and the keys must be trusted strings without whitespace. */
void log_event(enum log_level level, const char *event,
               const struct log_field *fields, size_t n);
/* Call log_event() with one or more fields given inline. */
#define log_say(level, event, ...) \
	log_event(level, event, (const struct log_field[]){ __VA_ARGS__ }, \
	          sizeof((const struct log_field[]){ __VA_ARGS__ }) / \
	          sizeof(struct log_field))
