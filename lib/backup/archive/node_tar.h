/* node_tar.h - the contents of node-files.tar, in memory.
 *
 * Paths are absolute and have no empty, "." or ".." component.  Each occurs
 * once, and none is below a link or a file.  A directory needs an entry only if
 * it keeps other users out.  The files include private keys.
 *
 * Adding or removing an entry invalidates pointers to entries.  Call
 * node_tar_clear() even after a failure. */
#pragma once

#include "util/pack/memtar.h"

enum {
	NODE_TAR_ENTRIES = 2048,
	NODE_TAR_PATH = 512,            /* also of a link's target; with NUL */
	NODE_TAR_FILE_BYTES = BUF_MAX_TEXT,
	NODE_TAR_LINKS = 40,            /* in one path, as in the kernel */
};

enum node_tar_type { NODE_TAR_FILE, NODE_TAR_DIRECTORY, NODE_TAR_LINK };

struct node_tar_file {
	char *path;
	enum node_tar_type type;
	unsigned mode, uid, gid;        /* the mode is at most 0777 */
	struct buf data;                /* contents or link target; not NULL */
};

struct node_tar {
	struct node_tar_file *list;
	size_t count, room;
};
#define NODE_TAR_INIT { .list = NULL }

/* Read an untrusted archive into the empty `out`.  Fails if it exceeds a limit,
 * breaks a rule above, or has a hard link or a device. */
int node_tar_parse(struct node_tar *out, const void *data, size_t len,
                   struct err *e) MUST_USE;
/* Write a complete archive, with names relative to "/".  Equal entries in the
 * same order give equal bytes. */
int node_tar_write(const struct node_tar *t, struct memtar *out,
                   struct err *e) MUST_USE;

/* Follow the archive's links in all components of `path`.  The result need not
 * exist.  Returns false for a loop, or a relative or overlong path. */
bool node_tar_resolve(const struct node_tar *t, const char *path,
                      char out[NODE_TAR_PATH]);
/* Return the file or directory entry that `path` leads to, or NULL. */
const struct node_tar_file *node_tar_find(const struct node_tar *t,
                                          const char *path);
/* Like node_tar_find(), but follow no links. */
const struct node_tar_file *node_tar_entry(const struct node_tar *t,
                                           const char *path);

/* Append a copy of `f`, without following links. */
int node_tar_add(struct node_tar *t, const struct node_tar_file *f,
                 struct err *e) MUST_USE;
/* Set the contents of the file that `path` leads to.  An existing file keeps
 * its mode and owner; a new one gets `mode` and belongs to root.  The arguments
 * may point into `t`. */
int node_tar_put(struct node_tar *t, const char *path, unsigned mode,
                 const void *data, size_t len, struct err *e) MUST_USE;
/* Remove `path` and all entries below it, as `rm -rf` does: a link in the last
 * component is removed instead of followed. */
void node_tar_remove(struct node_tar *t, const char *path);
/* Copy all entries to the empty `out`. */
int node_tar_copy(struct node_tar *out, const struct node_tar *from,
                  struct err *e) MUST_USE;
/* Wipe and free the entries.  `t` may be used again. */
void node_tar_clear(struct node_tar *t);
