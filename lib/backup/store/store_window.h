/* store_window.h - read files in S3 or SFTP at an offset, without a copy on
 * disk.
 *
 * One block of one file is kept in memory. Reading an earlier block or another
 * file starts a new download, so read mostly in order. */
#pragma once

#include "backup/store/store.h"

enum { STORE_WINDOW_BYTES = 4 << 20 };

struct store_window {
	struct store *store;            /* borrowed; supports store_read() */
	char name[STORE_NAME_MAX + 1];  /* of the current file; "": none */
	struct store_reader file;       /* `file.size` is that file's size */
};

/* On success, call store_window_free(). */
int store_window_new(struct store_window **out, struct store *s, struct err *e)
	MUST_USE;
/* Make `name` the current file, and download the block that has offset `at`, or
 * else the last one. Fails as store_read() does. */
int store_window_seek(struct store_window *w, const char *name, uint64_t at,
                      struct err *e) MUST_USE;
/* Read `len` bytes, or fewer at the end of the file. Returns their number. */
ssize_t store_window_read(struct store_window *w, const char *name, void *to,
                          size_t len, uint64_t at, struct err *e) MUST_USE;
/* Free `w`, which may be NULL. */
void store_window_free(struct store_window *w);
