/* store.h - the common interface to directories, S3 and SFTP.
 *
 * A backend function such as local_store_open() creates a store. Names are
 * plain file names: they contain no '/' and are never "." or "..". A pinned
 * file is never removed. A file can have a sidecar, ".<name>.remark", which
 * holds its verification record and is opaque to the store. */
#pragma once

#include "util/base/buf.h"
#include "util/base/digest.h"
#include "util/base/strvec.h"

enum {
	STORE_NAME_MAX = 255,
	STORE_ITEMS_MAX = 10000000,     /* only ends an endless listing */
	STORE_BYTES_MAX = 1 << 20, STORE_READ_MAX = 8 << 20,
	STORE_TAIL_BYTES = 64 << 10,
};
#define STORE_WHOLE UINT64_MAX

enum store_type {
	STORE_FILE,             /* the only one that can be opened */
	STORE_DIR,
	STORE_LINK,             /* never followed */
	STORE_SPECIAL,          /* pipe, socket, device */
};

struct store_item {
	char name[STORE_NAME_MAX + 1];
	enum store_type type;
	uint64_t size;
	int64_t mtime;          /* seconds since 1970 */
	uint32_t mtime_ns;      /* the fraction; 0 in a remote store */
	bool pinned;
	uint64_t sidecar_size;  /* 0 if there is no sidecar */
	/* The file is stored as segments (segments.h). A listing then reports
	 * only the size of the first. */
	bool in_pieces;
};

struct store_list {
	struct store_item *items;       /* sorted by name, bytewise */
	size_t count, room;
	int64_t since;                  /* for store_recent_skip() */
	bool has_prefixes;              /* a bucket lists them as directories */
};
#define STORE_LIST_INIT { .items = NULL }

/* A block of a file and its offset. */
struct store_bytes {
	uint64_t at;
	const void *data;
	size_t len;                     /* 1 to STORE_BYTES_MAX */
};

/* The state of reading a remote file in order. */
struct store_reader {
	struct buf block;               /* the last bytes read */
	uint64_t at, size;              /* next offset, and the file's size */
	/* For S3: the SHA-256 recorded at upload or "", and the actual one. */
	char sha256[DIGEST_HEX + 1];
	struct digest digest;
	bool in_pieces;
};
#define STORE_READER_INIT \
	{ .block = BUF_INIT(STORE_READ_MAX), .digest = DIGEST_INIT }

struct segments;
struct store;
struct store_check;
struct store_ops {
	int (*list)(struct store *s, struct store_list *out, struct err *e);
	int (*stat)(struct store *s, const char *name, struct store_item *out,
	            struct err *e);
	int (*open)(struct store *s, const char *name, int *out_fd,
	            struct err *e);
	/* NULL unless the backend is S3 or SFTP. */
	int (*read)(struct store *s, const char *name, struct store_reader *r,
	            struct err *e);
	int (*glance)(struct store *s, const struct store_item *i, size_t end,
	              int *out_fd, struct err *e);
	int (*put)(struct store *s, const char *name, int fd, struct err *e);
	int (*append)(struct store *s, const char *name,
	              const struct store_bytes *b, struct err *e);
	bool appends_segments;          /* see store_uses_segments() */
	int (*remove)(struct store *s, const char *name, struct err *e);
	int (*pin)(struct store *s, const char *name, bool on, struct err *e);
	/* Replace a small file with `text`, or remove it if `text` is NULL. */
	int (*note)(struct store *s, const char *name, const struct buf *text,
	            struct err *e);
	/* If this is NULL, store_check_run() uses a temporary file. */
	int (*check)(struct store *s, struct store_check *c, struct err *e);
	void (*close)(struct store *s);

	/* The rest is optional. A path is a name, or that of a segment. */
	void (*expect)(struct store *s, const char *path, uint64_t head,
	               uint64_t tail);
	/* Replace the content of `out` with exactly these bytes of a file. */
	int (*range)(struct store *s, const char *path, uint64_t from,
	             uint64_t to, struct buf *out, struct err *e);
	/* For segments.h, together with `range`. `directory` ends in '/'. */
	int (*list_segments)(struct store *s, const char *directory,
	                     struct store_list *out, struct err *e);
	int (*remove_segments)(struct store *s, const struct strvec *paths,
	                       struct err *e);
};
/* The first field of each backend's struct. */
struct store {
	const struct store_ops *ops;
	/* store_open_ends() fetches only the ends of a file. */
	bool remote;
	const char *path;               /* of a local directory; else NULL */
	bool is_authentic;              /* only a host can write to it */
	bool read_only;                 /* it shows earlier object versions */
	struct segments *segments;      /* found since the last listing */
	struct strvec replacements;     /* likewise; see store_sidecar.h */
	int64_t since;                  /* see store_recent.h; 0: list all */
	bool is_listed, is_partial;     /* old files were omitted */
	struct strvec omitted;          /* those without a date in the name */
	struct store_list kept;         /* for store_list_again() */
};

/* The `sys` of the error for reading an object in an archive storage class. */
#define STORE_ARCHIVED ENOMEDIUM

/* List all items, or the recent ones. On success, call store_list_clear(). */
int store_list(struct store *s, struct store_list *out, struct err *e) MUST_USE;
/* The same, but a partial listing, which takes several requests, is reused
 * once. */
int store_list_again(struct store *s, struct store_list *out,
                     struct err *e) MUST_USE;
/* Add the names of the subdirectories to `out`.  In a bucket, these are the
 * prefixes, which store_list() omits. */
int store_list_dirs(struct store *s, struct strvec *out,
                    struct err *e) MUST_USE;
void store_list_clear(struct store_list *l);
/* Return the listed item with this name, or NULL. */
struct store_item *store_list_find(const struct store_list *l,
                                   const char *name);
/* Get one item. Fails with ERR_MISSING if it does not exist. */
int store_stat(struct store *s, const char *name, struct store_item *out,
               struct err *e) MUST_USE;
/* Open a file for pread(); the caller closes it. Anything but a regular file
 * gives ERR_REFUSED, without blocking. */
int store_open(struct store *s, const char *name, int *out_fd,
               struct err *e) MUST_USE;
/* Replace r->block with the next bytes of a file in S3 or SFTP; it is empty
 * at the end. Like store_open(), this detects damage where the store has a
 * checksum, but only with the last block. Fails with ERR_MISSING if a file's
 * segments are replaced meanwhile. Set r->at to 0 to start again, and call
 * store_reader_close() afterwards. */
int store_read(struct store *s, const char *name, struct store_reader *r,
               struct err *e) MUST_USE;
void store_reader_close(struct store_reader *r);
/* Open a file to read its first and last `end` bytes. A remote store may fetch
 * only these, and the rest then reads as zeros. */
int store_open_ends(struct store *s, const struct store_item *i, size_t end,
                    int *out_fd, struct err *e) MUST_USE;
/* Read the end of a listed file into r->block: its last STORE_TAIL_BYTES, or
 * its last few segments. The block stays empty if the whole file should be read
 * instead, because it is local or short, or lacks a segment. */
int store_read_tail(struct store *s, const struct store_item *i,
                    struct store_reader *r, struct err *e) MUST_USE;
/* Announce that the first `head` bytes, or STORE_WHOLE, and the last `tail`
 * bytes of a listed file will be read, and also its sidecar if it has one.
 * Announce files in the order of reading. This does not block.
 *
 * A bucket then downloads several files at once. From the first call on, it
 * also keeps up to 32 MiB of downloads in memory. store_list() and store_stat()
 * always ask the server, and later reads are at least as new as that. */
void store_expect(struct store *s, const struct store_item *i, uint64_t head,
                  uint64_t tail);
/* Copy `fd` into the store. The name appears only after the content has been
 * written and verified. Succeeds if an identical file exists, and fails with
 * ERR_REFUSED if a different one does. */
int store_put(struct store *s, const char *name, int fd,
              struct err *e) MUST_USE;
/* Durably write the next block of a growing file; a block at offset 0 creates
 * it. Existing bytes may be rewritten with the same content. After a crash, the
 * last block may be partial or wrong. Fails with ERR_MISSING if the store
 * detects that earlier bytes are missing. */
int store_append(struct store *s, const char *name, const struct store_bytes *b,
                 struct err *e) MUST_USE;
/* Return true if each store_append() creates a separate object (a "segment"),
 * as in S3. */
bool store_uses_segments(const struct store *s);
/* If store_uses_segments(), upload the finished file `fd` as one object. With
 * `tidy`, then delete its segments. */
int store_join(struct store *s, const char *name, int fd, bool tidy,
               struct err *e) MUST_USE;
/* Durably remove a file or a leftover temporary file, and then its sidecar.
 * Fails with ERR_REFUSED if it is pinned or cannot be a snapshot. */
int store_remove(struct store *s, const char *name, struct err *e) MUST_USE;
/* Protect a file from removal until it is unpinned. Both calls are durable and
 * idempotent. */
int store_pin(struct store *s, const char *name, struct err *e) MUST_USE;
int store_unpin(struct store *s, const char *name, struct err *e) MUST_USE;
/* Append a file's sidecar to `out`. Fails with ERR_MISSING if it has none. */
int store_get_sidecar(struct store *s, const char *name, struct buf *out,
                      struct err *e) MUST_USE;
/* Durably replace the sidecar, or remove it, if any, when `text` is NULL.
 * Anyone who can read the directory can read it. */
int store_set_sidecar(struct store *s, const char *name, const struct buf *text,
                      struct err *e) MUST_USE;
/* Return true if `name` is a sidecar, and copy the name of its file to `of`
 * unless that is NULL. */
bool store_is_sidecar(const char *name, char of[STORE_NAME_MAX + 1]);
/* Free `s`, which may be NULL. */
void store_close(struct store *s);
#define AUTO_STORE AUTO(store_close_at)
static inline void store_close_at(struct store **s)
{
	store_close(*s);
}

/* Writing `path` has failed with `why`.  If a bucket may have refused that
 * because the object exists, as after a lost reply, return its size; or -1. */
int64_t store_locked_size(struct store *s, const char *path,
                          const struct err *why);
/* For backends: append a zeroed item. Returns NULL with `e` set if there are
 * too many or memory runs out. */
struct store_item *store_list_add(struct store_list *l, struct err *e);
