/* engine.h - the internals of the fault injection engine; tests use torture.h.
 *
 * The child that runs a scenario records its calls in memory shared with the
 * parent, so that the record survives a crash. */
#pragma once

#include "torture.h"

enum { ENGINE_CALLS_MAX = 1 << 16, ENGINE_PATH = 192 };

/* The effect of a call on the durability check. */
enum engine_kind {
	ENGINE_OTHER,           /* none */
	ENGINE_CREATE,          /* creates a directory entry */
	ENGINE_WRITE,           /* changes a file's contents */
	ENGINE_SYNC,            /* makes a file or directory durable */
	ENGINE_NAME,            /* renames or links `from` to `path` */
	ENGINE_REMOVE,          /* removes an entry; failure is allowed */
	ENGINE_MEMORY,
	ENGINE_HINT,            /* none; failure is allowed */
};

struct engine_call {
	const char *name;
	enum engine_kind kind;
	const int *faults;      /* errnos or TORTURE_SHORT; ends with 0 */
	bool done;              /* the call succeeded */
	char path[ENGINE_PATH], from[ENGINE_PATH];
};

struct engine_shared {
	unsigned n;             /* calls made */
	unsigned fail_at;       /* the call to fail, or UINT_MAX */
	int fault;              /* its errno, or 0 for a crash */
	enum torture_disk disk;
	bool returned;          /* the scenario returned */
	bool lost_fd;
	int rc;
	struct err err;
	struct engine_call call[ENGINE_CALLS_MAX];
};

/* Non-NULL while a scenario runs in this process. */
extern struct engine_shared *engine_armed;

enum { ENGINE_CRASHED = 99 };   /* exit status of an injected crash */

/* Register a call before making it. Returns 0 to proceed, an errno to fail
 * with, or TORTURE_SHORT to transfer half of the bytes. Does not return if a
 * crash is injected. */
int engine_step(const char *name, enum engine_kind kind, const int *faults);
/* Record the file that the current call uses, by descriptor or by name. */
void engine_on_fd(int fd);
void engine_on_path(int dirfd, const char *path);
/* Record the source of an ENGINE_NAME call. Call it before engine_on_path(). */
void engine_from_path(int dirfd, const char *path);
/* Record whether the current call succeeded. */
void engine_done(bool ok);

/* Check that the recorded calls make every rename durable and, with
 * `all_names`, every creation and removal too. Returns NULL, or the reason in a
 * static buffer. */
const char *order_check(const struct engine_shared *s, bool all_names);
