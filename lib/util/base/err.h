/* err.h - error values, stored on the caller's stack.
 *
 * A function that can fail returns 0 or -1 and takes a `struct err *e` as its
 * last argument. On failure it fills `e` and leaves its other outputs
 * unchanged. Nothing here allocates, so running out of memory can be reported
 * too.
 *
 *	(void)err_set(e, ERR_REFUSED, "permission denied for '%s'", path);
 *	(void)err_because(e, ERR_CAUSE_DENIED, path);
 *	return err_hint(e, "run the command as root");
 *
 *  - The kind selects the exit code.  The cause, the detail and the subject are
 *    for decisions, and are set where the failure is first seen.
 *  - The message and the hints are for people, and no decision reads them.
 *    They are lower case, have no full stop and never contain secrets.
 *  - A hint that offers older data or a new cluster is a fallback.  It is shown
 *    only if the data is absent or damaged. */
#pragma once

#include "util/base/macro.h"

/* Columns: kind, name in --json output and logs, exit code, whether the error
 * may be transient, and text for EXIT STATUS ("" if another kind with the same
 * code covers it). */
#define ERR_KINDS(X) \
	X(ERR_NONE, "ok", 0, 0, "success") \
	X(ERR_SYS, "system", 1, 1, \
	  "system error (disk, memory, network)") \
	X(ERR_REMOTE, "remote", 1, 1, "a server failed or did not respond") \
	X(ERR_USAGE, "usage", 2, 0, "invalid usage or configuration") \
	X(ERR_CORRUPT, "damaged", 3, 0, "data is damaged or differs") \
	X(ERR_REFUSED, "refused", 4, 1, "refused: a precondition failed") \
	X(ERR_LIMIT, "limit", 4, 0, "a limit of this program was reached") \
	X(ERR_BUSY, "busy", 5, 1, "locked by another process") \
	X(ERR_MISSING, "missing", 6, 1, "not found") \
	X(ERR_FORM, "not-understood", 3, 0, "") \
	X(ERR_STOPPED, "stopped", 1, 1, "interrupted by a signal")

enum err_kind {
#define X(kind, word, code, transient, text) kind,
	ERR_KINDS(X)
#undef X
};

enum err_cause {
	ERR_CAUSE_OTHER,        /* none of these, or unknown */
	ERR_CAUSE_UNAVAILABLE,  /* unreachable or busy; a retry may succeed */
	ERR_CAUSE_DENIED,       /* by permissions, credentials, a key or TLS */
	ERR_CAUSE_FULL,         /* a disk or a quota */
	ERR_CAUSE_ABSENT,       /* the subject is known not to exist */
	ERR_CAUSE_DAMAGED,      /* the subject was read, and is invalid */
};

/* The special cases that callers in higher layers distinguish. */
enum err_detail {
	ERR_DETAIL_NONE,
	ERR_DETAIL_SILENT_HOST,         /* not even a refused connection */
	ERR_DETAIL_TLS_HANDSHAKE,       /* it failed for an unknown reason */
	ERR_DETAIL_TLS_EXPIRED,         /* the certificate of either side */
	ERR_DETAIL_TLS_NOT_YET_VALID,
	ERR_DETAIL_TLS_SETTINGS,        /* any other TLS failure */
	ERR_DETAIL_WRONG_KEY,           /* none of the age keys matches */
	ERR_DETAIL_RESERVE,             /* the remaining space must stay free */
	ERR_DETAIL_WEBHOOK,             /* an admission webhook is down */
	ERR_DETAIL_NO_DRY_RUN,          /* an admission webhook forbids them */
};

enum {
	ERR_SUBJECT_MAX = 320,
	ERR_MESSAGE_MAX = 1024,
	ERR_HINTS_MAX = 1024,           /* one about each of five nodes */
	ERR_FALLBACK_MAX = 352,
	ERR_TEXT_MAX = ERR_MESSAGE_MAX + ERR_HINTS_MAX + ERR_FALLBACK_MAX,
};

/* An error has no pointers, so it can be copied, even to a parent process. */
struct err {
	enum err_kind kind;
	enum err_cause cause;
	enum err_detail detail;
	int sys;                        /* errno of a system call, or 0 */
	char subject[ERR_SUBJECT_MAX];  /* a file, host or key; "": unknown */
	char text[ERR_MESSAGE_MAX];     /* the message alone; see ERR_TEXT() */
	char hints[ERR_HINTS_MAX];      /* as they follow the message */
	char fallback[ERR_FALLBACK_MAX];
};
#define ERR_INIT { .kind = ERR_NONE }

/* What a report needs of an error, for lists with an entry for each object. */
struct err_record {
	enum err_kind kind;
	char text[ERR_MESSAGE_MAX];     /* with the hints */
};

/* The hint for an I/O error while a database or a WAL is read. */
#define ERR_READ_HINT "copy unreadable files to another disk with ddrescue, " \
	"and use the copies; for a data directory, 'lifeboat doctor DIR' " \
	"prints the command"

/* ---- building; each int result is -1, to allow `return err_set(...)` ---- */

/* Start a new error.  Its cause is UNAVAILABLE for ERR_REMOTE and ERR_BUSY,
 * ABSENT for ERR_MISSING, DAMAGED for ERR_CORRUPT, and otherwise OTHER. */
__attribute__((format(printf, 3, 4)))
int err_set(struct err *e, enum err_kind kind, const char *fmt, ...);
/* Start an ERR_SYS with the cause that errno implies.  Appends
 * ": <strerror(errno)>", and a hint if too many files are open. */
__attribute__((format(printf, 2, 3)))
int err_sys(struct err *e, const char *fmt, ...);
/* Report that memory ran out. */
int err_nomem(struct err *e);
/* Set the cause, and the subject unless that is NULL. */
int err_because(struct err *e, enum err_cause cause, const char *subject);
/* Set the subject.  One that is too long becomes unknown. */
int err_about(struct err *e, const char *subject);
/* Change the kind, and derive the cause again as err_set() does.  To change
 * only the exit code, assign `e->kind`. */
int err_reclassify(struct err *e, enum err_kind kind);
/* Prefix the message with "<context>: ". */
__attribute__((format(printf, 2, 3)))
int err_wrap(struct err *e, const char *fmt, ...);
/* Pass on `why` unchanged. */
static inline int err_copy(struct err *e, const struct err *why)
{
	*e = *why;
	return -1;
}
/* Pass on `why`, which may be `e`, with another kind and a context. */
__attribute__((format(printf, 4, 5)))
int err_from(struct err *e, enum err_kind kind, const struct err *why,
             const char *fmt, ...);
/* Add a hint that can be followed without giving up any data. */
__attribute__((format(printf, 2, 3)))
int err_hint(struct err *e, const char *fmt, ...);
/* Set or replace the hint that offers older data or a new cluster.  It is shown
 * last, and only if err_is_loss() is true by then.  Otherwise the user is
 * advised to repeat the command. */
__attribute__((format(printf, 2, 3)))
int err_fallback(struct err *e, const char *fmt, ...);
/* Show `name` in the message in place of the temporary name `alias`. */
void err_rename(struct err *e, const char *alias, const char *name);
/* Move the hints to the end of the message, each after a semicolon. */
void err_join_hints(struct err *e);

/* ---- deciding ---- */

/* Is the cause ABSENT or DAMAGED, so that no later attempt gets the data? */
bool err_is_loss(const struct err *e);
/* An unknown subject matches nothing. */
bool err_is_about(const struct err *e, const char *subject);
/* Would `b` only repeat the message of `a`? */
bool err_is_same(const struct err *a, const struct err *b);
bool err_is_tls(enum err_detail detail);
bool err_has_hint(const struct err *e);

/* ---- showing ---- */

/* The message and a "hint: " line for each hint, or just the message's first
 * line.  Both are valid until the end of the enclosing block. */
#define ERR_TEXT(e) err_format(e, (char[ERR_TEXT_MAX]){}, ERR_TEXT_MAX)
#define ERR_BRIEF(e) err_brief(e, (char[ERR_MESSAGE_MAX]){}, ERR_MESSAGE_MAX)
/* Write the same texts to `out`, and return it.  If space is short, a long
 * message is shortened before the hints are.  `size` must be at least 64. */
const char *err_format(const struct err *e, char *out, size_t size);
const char *err_brief(const struct err *e, char *out, size_t size);
/* Return such a text without a leading "<context>: ". */
const char *err_skip_context(const char *text, const char *context);
struct err_record err_record_of(const struct err *e);

/* ---- other processes ---- */

/* Write `e` to `fd` for err_import(), and return its exit code. */
int err_export(const struct err *e, int fd);
/* Start an error from what a failed program has printed.  This restores the
 * hints of a Lifeboat program and the cause from err_export(), and recognises a
 * full disk.  Of a long message, the end is kept.  Returns -1. */
int err_import(struct err *e, enum err_kind kind, const char *output);

/* ---- kinds ---- */

/* The process's exit code for `kind`. */
int err_exit_code(enum err_kind kind);
/* The name of `kind` in JSON and logs ("damaged", "refused", ...). */
const char *err_word(enum err_kind kind);
/* Return whether a retry within minutes could succeed. Corruption and invalid
 * settings are permanent; a member without a leader may recover. */
bool err_is_transient(enum err_kind kind);
