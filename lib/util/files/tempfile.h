/* tempfile.h - temporary files for data that does not fit in memory.
 *
 * The file has no name, so it disappears however the process exits. On file
 * systems without O_TMPFILE, it is unlinked right after creation; a process
 * killed in between leaves a name that atomic_file_is_leftover() recognises. If
 * an open file cannot be unlinked, it is removed on close. */
#pragma once

#include "util/base/err.h"

struct tempfile {
	int fd, dir;                    /* `dir`: -1 unless there is a name */
	char name[40];
};
#define TEMPFILE_INIT { .fd = -1, .dir = -1 }

/* /var/tmp is on a disk, whereas /tmp is often in memory. */
#define TEMPFILE_DEFAULT "/var/tmp"

/* Return the directory for large temporary files: $TMPDIR or
 * TEMPFILE_DEFAULT. */
const char *tempfile_dir(void);
/* Create a file in `dir`, or in memory if `dir` is NULL. Call tempfile_close()
 * afterwards, even on failure. */
int tempfile_open(struct tempfile *t, const char *dir, struct err *e) MUST_USE;
int tempfile_write(const struct tempfile *t, uint64_t at, const void *data,
                   size_t len, struct err *e) MUST_USE;
/* Read exactly `len` bytes at offset `at`. */
int tempfile_read(const struct tempfile *t, uint64_t at, void *data,
                  size_t len, struct err *e) MUST_USE;
/* Close `t`. If `rc` is 0, first store a duplicate descriptor, which keeps the
 * data alive, in `*out_fd`. Returns `rc`, or -1. */
int tempfile_keep(struct tempfile *t, int rc, int *out_fd, struct err *e);
/* Safe on a TEMPFILE_INIT value. */
void tempfile_close(struct tempfile *t);
