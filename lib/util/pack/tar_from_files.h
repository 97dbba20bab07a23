/* tar_from_files.h - reads a set of local files as one tar stream. */
#pragma once

#include "util/base/buf.h"
#include "util/base/progress.h"

/* An entry of `names` that ends in '/' becomes an empty directory with mode
 * 1777. The corresponding entry of `paths` must be "/dev/null". */
struct tar_from_files {
	const char *const *paths;       /* regular files; NULL-terminated */
	const char *const *names;       /* their names in the archive */
	unsigned mode;                  /* mode of all files */
	int fd;                         /* the current file */
	uint64_t left;                  /* its unread bytes */
	size_t at, padding;             /* offset in `head`; padding left */
	struct buf head;
	struct progress *bar;           /* counts the files' bytes; or NULL */
};
#define TAR_FROM_FILES_INIT(paths_, names_, mode_) { .paths = (paths_), \
	.names = (names_), .mode = (mode_), .fd = -1, \
	.head = BUF_INIT(BUF_MAX_TEXT) }

/* Read up to `cap` bytes, and set `*out_len` to 0 at the end. `arg` is the
 * struct tar_from_files. Fails if a file shrinks while it is read. Call
 * tar_from_files_close() afterwards. */
int tar_from_files_read(void *arg, void *to, size_t cap, size_t *out_len,
                        struct err *e);
void tar_from_files_close(struct tar_from_files *t);
