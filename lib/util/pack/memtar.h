/* memtar.h - a small in-memory tar archive that can be read repeatedly. */
#pragma once

#include "util/base/buf.h"
#include "util/pack/tar_entry.h"

enum { MEMTAR_MAX = 512 << 20 };

struct memtar {
	struct buf tar;
};
#define MEMTAR_INIT { BUF_INIT(MEMTAR_MAX) }

/* Add a file called `name`, with the mode, mtime and owner from `part`. */
int memtar_add(struct memtar *p, const char *name, const struct tar_entry *part,
               const void *data, size_t len, struct err *e) MUST_USE;
/* Append the end-of-archive marker. */
int memtar_finish(struct memtar *p, struct err *e) MUST_USE;
/* Wipe and free the archive. */
void memtar_clear(struct memtar *p);

/* A read position, passed as `arg` to memtar_read(). */
struct memtar_reader {
	const struct memtar *p;
	size_t at;
};
/* Read up to `cap` bytes. Sets `*out_len` to 0 at the end. */
int memtar_read(void *arg, void *to, size_t cap, size_t *out_len,
                struct err *e);

/* A stream of one block, passed as `arg` to memtar_pull(), which empties it. */
struct memtar_block {
	const void *data;
	size_t len;
};
int memtar_pull(void *arg, const void **out_data, size_t *out_len,
                struct err *e);

/* Pass each entry of an untrusted archive to `take`, as tarball_in_next_any()
 * describes it.  `data` is a file's contents or a link's target, and is wiped
 * afterwards. */
typedef int (*memtar_entry_fn)(void *arg, const struct tar_entry *entry,
                               const struct buf *data, struct err *e);
int memtar_each(const void *tar, size_t len, memtar_entry_fn take, void *arg,
                struct err *e) MUST_USE;
