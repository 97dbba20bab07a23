/* err.h - error values, stored on the caller's stack.
 *
 * A function that can fail returns 0 or -1 and takes a `struct err *e` as its
 * last argument. On failure it fills `e` and leaves its other outputs
 * unchanged. Nothing here allocates, so running out of memory can be reported
 * too. Messages are lower case, have no full stop and never contain secrets. A
 * hint for the user follows on its own line, which starts with "hint: ". */
#ifndef BASE_ERR_H
#define BASE_ERR_H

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

/* This leaves room for a hint about each of five nodes. */
enum { ERR_TEXT = 1024 };

struct err {
	enum err_kind kind;
	int sys;                /* errno of a system error, otherwise 0 */
	char text[ERR_TEXT];
};
#define ERR_INIT { .kind = ERR_NONE }

/* The hint for an I/O error while a database or a WAL is read. */
#define ERR_READ_HINT "copy unreadable files to another disk with ddrescue, " \
	"and use the copies; for a data directory, 'lifeboat doctor DIR' " \
	"prints the command"

/* These functions fill `e` and return -1, to allow `return err_set(...)`. */
__attribute__((format(printf, 3, 4)))
int err_set(struct err *e, enum err_kind kind, const char *fmt, ...);
/* Like err_set(ERR_SYS), but append ": <strerror(errno)>", and a hint if too
 * many files are open. */
__attribute__((format(printf, 2, 3)))
int err_sys(struct err *e, const char *fmt, ...);
/* Prefix the message with "<context>: ". */
__attribute__((format(printf, 2, 3)))
int err_wrap(struct err *e, const char *fmt, ...);
/* Append a "hint: ..." line to the message. */
__attribute__((format(printf, 2, 3)))
int err_hint(struct err *e, const char *fmt, ...);
/* Shorten the message if necessary, so that `bytes` more fit behind it.
 * `bytes` may be up to half of its size. */
void err_make_room(struct err *e, size_t bytes);
/* Put the text on one line, with a semicolon before each hint. */
void err_join_hints(struct err *e);
/* Report that memory ran out. */
int err_nomem(struct err *e);

/* The process's exit code for `kind`. */
int err_exit_code(enum err_kind kind);
/* The name of `kind` in JSON and logs ("damaged", "refused", ...). */
const char *err_word(enum err_kind kind);
/* Return whether a retry within minutes could succeed. Corruption and invalid
 * settings are permanent; a member without a leader may recover. */
bool err_is_transient(enum err_kind kind);

#endif
