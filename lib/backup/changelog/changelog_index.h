/* changelog_index.h - the change logs in stores, and lookups by time and
 * revision.
 *
 * Each node that watches etcd writes its own files. A chain is a sequence of
 * one node's files without a gap.
 *
 * Files in S3 or SFTP are not copied to disk. Small ones are kept in memory,
 * and the others are downloaded again unless the store has cached them. */
#pragma once

#include "backup/catalog/timelines.h"
#include "backup/changelog/changelog_reader.h"
#include "backup/store/store.h"

struct changelog_index_file {
	char name[STORE_NAME_MAX + 1];
	struct store *store;            /* borrowed */
	unsigned source;                /* the number of that store */
	char node[NAME_NODE_MAX + 1];
	struct changelog_format_head head;
	uint64_t size;                  /* as listed; see store_item */
	uint64_t key;                   /* of its name, size and time */
	bool in_pieces, needs_signature;
	int fd;                         /* -1 until the file is opened */
	bool streamed;                  /* it is read without `fd` */
	/* Valid once `checked` is set: the intact part of the file, and whether
	 * changes are missing after it. */
	struct changelog_reader_extent intact;
	bool checked, broken;
	bool measured;                  /* its host has reported `intact` */
	/* Set by recovery_points_read(). */
	const struct timelines_one *timeline;
	bool excluded;                  /* from the chains */
};

/* A file that is in no chain. */
struct changelog_index_skipped {
	char name[STORE_NAME_MAX + 1];
	struct store *store;
	struct err why;
	char reason[120];               /* the same, without the name */
	/* NULL and UINT64_MAX, unless it was in a chain before. */
	const struct timelines_one *timeline;
	uint64_t last;
};

struct changelog_index_chain {
	const char *node;
	size_t first, count;            /* range in `files` */
	uint64_t cluster_id;
	struct timeline_id timeline;    /* as recorded in its last file */
	uint32_t resumed;               /* see timelines_item */
	/* The chain has every revision from `after` + 1 to `last`. */
	uint64_t after, last;
	uint32_t last_crc;              /* of the rows of `last`; 0: unknown */
	int64_t from_ms, until_ms;      /* since 1970 */
	bool damaged;                   /* cut short by damage */
};

/* The header of a file that was indexed before. */
struct changelog_index_known {
	uint64_t key;                   /* as in changelog_index_file */
	struct changelog_format_head head;
};

struct changelog_index {
	/* Optional, and sorted by key: these headers are not read again. */
	const struct changelog_index_known *known;
	size_t n_known;
	struct changelog_index_file *files;
	size_t n_files, files_room;
	struct changelog_index_chain *chains;   /* the newest first */
	size_t count, room;
	unsigned sources;               /* stores that were added */
	/* The first file that was left out, and why: it is damaged or from a
	 * later version (`invalid`), or it could not be read (`unreadable`).
	 * The history may then be longer than the chains show.  For unsigned
	 * files, see unsigned_files.h. */
	struct err invalid, unreadable;
	struct changelog_index_skipped *skipped;        /* all of them */
	size_t n_skipped, skipped_room;
	size_t opened;                  /* the file that was opened last */
	/* Decryption keys. Set this after changelog_index_read(). */
	const struct age_keys *own;
	/* Set this likewise to copy remote files to disk after all. */
	bool downloads;
	struct store_window *window;    /* for the streamed files */
	uint64_t memory_bytes;          /* of the files kept in memory */
};
#define CHANGELOG_INDEX_INIT { .files = NULL }

/* A point in a chain, just after a revision. */
struct changelog_index_point {
	uint64_t revision;              /* chain->after if nothing changed
	                                 * yet */
	int64_t time_ms;                /* of the revision or the chain's
	                                 * start */
	/* The next change; next.main is 0 if there is none. */
	struct revision next;
	int64_t next_ms;
	struct buf record;              /* its mvccpb.KeyValue */
};
#define CHANGELOG_INDEX_POINT_INIT { \
	.record = BUF_INIT(CHANGELOG_FORMAT_VALUE_MAX) }

/* Compare two `known` entries, for qsort(). */
int changelog_index_by_key(const void *a, const void *b);
/* Read the header of one change log in the store, without authenticating it. */
int changelog_index_head(struct store *s, const struct store_item *i,
                         struct changelog_format_head *out, struct err *e)
	MUST_USE;
/* Index the change logs in `s`, which must outlive `l`. Unreadable files are
 * skipped and noted in `l`. Call changelog_index_clear() even on failure. */
int changelog_index_read(struct changelog_index *l, struct store *s,
                         struct err *e) MUST_USE;
/* The two steps of changelog_index_read(), for several stores: add each, then
 * find the chains.  A chain never spans stores. */
int changelog_index_add(struct changelog_index *l, struct store *s,
                        struct err *e) MUST_USE;
int changelog_index_link(struct changelog_index *l, struct err *e) MUST_USE;
/* Record that the file `name` is left out as an orphan (segments.h). `host` is
 * named in the message unless it is NULL. */
int changelog_index_skip_orphan(struct changelog_index *l, struct store *s,
                                const char *name, const char *host,
                                struct err *e) MUST_USE;
/* Leave out file `i`, and then rebuild the chains, which invalidates all
 * pointers into `chains`. */
int changelog_index_exclude(struct changelog_index *l, size_t i,
                            const struct err *why, struct err *e) MUST_USE;
int changelog_index_relink(struct changelog_index *l, struct err *e) MUST_USE;
/* Return -1 with the reason if a file was left out. */
int changelog_index_check_skipped(const struct changelog_index *l,
                                  struct err *e) MUST_USE;
/* Is `why` about an archived log that begins by `revision`?  In `unreadable`,
 * that is the last such log, and no other kind of file is unreadable. */
bool changelog_index_is_archived(const struct err *why, uint64_t revision);
/* ERR_CORRUPT if the chain ends at damage. */
int changelog_index_check_end(const struct changelog_index *l,
                              const struct changelog_index_chain *c,
                              struct err *e) MUST_USE;
void changelog_index_clear(struct changelog_index *l);
/* Find the last revision of a chain that was received by `time_ms` and is not
 * above `revision`. The caller frees out->record. */
int changelog_index_find(struct changelog_index *l,
                         const struct changelog_index_chain *c, int64_t time_ms,
                         uint64_t revision, struct changelog_index_point *out,
                         struct err *e) MUST_USE;
/* Narrow the revision at `time_ms` down to the range out[0] to out[1]. Needs no
 * key. */
int changelog_index_around(struct changelog_index *l,
                           const struct changelog_index_chain *c,
                           int64_t time_ms, uint64_t out[2], struct err *e)
	MUST_USE;
/* Find the changes of a chain that were received after `time_ms`, but may have
 * happened before it. Needs no decryption key. */
int changelog_index_late(struct changelog_index *l,
                         const struct changelog_index_chain *c, int64_t time_ms,
                         struct changelog_reader_late *out, struct err *e)
	MUST_USE;
/* Open file `i` of the list. The input is valid as long as the index. */
int changelog_index_input(struct changelog_index *l, size_t i,
                          struct changelog_reader_input *out, struct err *e)
	MUST_USE;
/* Return true if file `i` is needed to replay the chain from revision `from`
 * (exclusive) to `to`. */
bool changelog_index_needs(const struct changelog_index *l,
                           const struct changelog_index_chain *c, size_t i,
                           uint64_t from, uint64_t to);
/* Verify the files that hold the revisions after `from`, up to `to`. Fails with
 * ERR_CORRUPT if one is damaged or missing. The chain is then split there,
 * which invalidates all pointers into `chains`. */
int changelog_index_check(struct changelog_index *l,
                          const struct changelog_index_chain *c, uint64_t from,
                          uint64_t to, struct err *e) MUST_USE;
/* Check from the end of file `i` alone that it reaches the next file of its
 * chain.  If not, the file is marked as broken, and changelog_index_relink()
 * splits the chain there. */
int changelog_index_check_link(struct changelog_index *l, size_t i,
                               struct err *e) MUST_USE;
/* Open the files that hold the revisions after `from`, up to `to`. The caller
 * frees the array. */
int changelog_index_open(struct changelog_index *l,
                         const struct changelog_index_chain *c, uint64_t from,
                         uint64_t to, struct changelog_reader_input **out,
                         size_t *out_n, struct err *e) MUST_USE;
