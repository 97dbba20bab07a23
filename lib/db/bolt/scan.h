/* scan.h - checks a whole bbolt file in a single streaming pass.
 *
 * As the bytes arrive, every plausible page is validated on its own and reduced
 * to a small summary. Leaves are passed to the caller (the "owner"), which
 * summarises their contents. At the end, the trees are walked using the
 * summaries. The walk checks that each page is either reachable exactly once or
 * free, as well as page types, key order across pages, key ranges and both meta
 * pages. This covers `bbolt check` and the conditions that bbolt only asserts.
 *
 * The walk needs the contents of all branches, and of the leaves that the owner
 * asks to keep. Free pages look the same and are unlimited in number, so
 * contents beyond SCAN_KEPT_MAX are spilled to a temporary file.
 *
 * If a page in use exceeds a limit of this program, the walk fails with
 * ERR_LIMIT. It cannot continue, because the pages that it could not check
 * would be reported as damage.
 *
 * Memory use is about 36 bytes per branch or leaf, 4 bytes per page,
 * SCAN_KEPT_MAX, and the buffer of page_stream.h. */
#pragma once

#include "db/bolt/check_errors.h"
#include "db/bolt/meta.h"
#include "db/bolt/page_stream.h"
#include "util/files/tempfile.h"

/* The owner's summary of a leaf page. */
struct scan_leaf {
	uint32_t crc;                   /* CRC32C of keys and values in order */
	uint32_t len;                   /* total size of keys and values */
	uint32_t tag;                   /* opaque, for the owner */
	uint16_t count;                 /* element count; set by the scan */
	uint16_t fault_at;              /* opaque, for the owner */
	uint8_t kind, fault;            /* opaque, for the owner */
	bool keep;                      /* retain a copy of the page */
	bool is_branch : 1;             /* private to the scan */
	bool is_spilled : 1;            /* private: content is in the file */
};

struct scan_owner {
	/* Summarise the valid leaf page `p`, which may turn out to be free. */
	int (*leaf)(void *arg, const struct page *p, struct scan_leaf *sum,
	            struct err *e);
	/* Write the first or last key of a leaf that was not retained to `key`,
	 * which holds SCAN_EDGE bytes, and return its length. */
	size_t (*edge)(void *arg, const struct scan_leaf *sum, bool last,
	               unsigned char *key);
	void *arg;
};
enum {
	SCAN_EDGE = 32,
	SCAN_KEPT_MAX = 8 << 20,        /* retained bytes in memory */
	SCAN_BRANCH_MAX = 1 << 20,      /* branch size limit; bbolt's are below
	                                 * 200 KiB */
};

struct scan_record;                     /* scan_record.h */

struct scan {
	struct scan_owner owner;
	struct check_errors *findings;  /* borrowed */
	uint64_t image_size;            /* announced size of the file */
	bool exact;                     /* no byte may follow the last page */
	unsigned char *head;            /* the bytes before page 2 */
	size_t head_len, head_want;
	bool started;                   /* the meta pages have been read */
	struct meta meta;               /* the active meta */
	/* The number of the invalid meta page, or -1. A power failure can tear
	 * a meta page in a live file, and bbolt then uses the other one. Only
	 * in a snapshot (`exact`) is this reported as damage. */
	int torn_meta;
	struct page_stream window;
	uint64_t seen;                  /* bytes fed */
	uint32_t *refs;                 /* per page: fault or record number */
	struct scan_record **chunks;
	uint32_t n_records, n_chunks;
	size_t kept_bytes;              /* retained bytes in memory */
	const char *spill_dir;          /* borrowed */
	struct tempfile spill;
	uint64_t spilled;               /* retained bytes in `spill` */
	struct page freelist;           /* a copy, if it is persisted */
	unsigned char *reached;         /* bitmap of pages, for the walks */
};
#define SCAN_INIT { .spill = TEMPFILE_INIT, .torn_meta = -1 }

/* Start scanning a file of `image_size` bytes. With `exact`, as for a snapshot,
 * the file must end with its last page. Otherwise, as for a copy of a live
 * file, free space may follow. `spill_dir` is the directory for the temporary
 * file. It and `f` are borrowed. */
int scan_open(struct scan *s, const struct scan_owner *owner,
              uint64_t image_size, bool exact, const char *spill_dir,
              struct check_errors *f, struct err *e) MUST_USE;
/* Process the next bytes. Fails with ERR_CORRUPT if the scan cannot continue,
 * because there is no valid meta page or the size is impossible. Other damage
 * is added to the findings. */
int scan_feed(struct scan *s, const void *data, size_t len,
              struct err *e) MUST_USE;
/* Call after the last byte. Fails with ERR_CORRUPT if the file is truncated. */
int scan_end(struct scan *s, struct err *e) MUST_USE;

/* Called for each leaf of a tree, in key order. `content` is NULL unless the
 * leaf was retained, and is valid only during the call. */
struct scan_visitor {
	int (*leaf)(void *arg, uint64_t page, const struct scan_leaf *sum,
	            const struct page *content, struct err *e);
	void *arg;
};
/* Walk and check the tree at page `root`. `bucket` is its name in findings.
 * Fails with ERR_LIMIT if one of its pages could not be checked. */
int scan_walk(struct scan *s, uint64_t root, const char *bucket,
              const struct scan_visitor *v, struct err *e) MUST_USE;
/* After all walks, report pages that are neither reachable nor free, or both,
 * and count the free pages. */
int scan_walk_account(struct scan *s, uint64_t *free_pages,
                      struct err *e) MUST_USE;
/* After the walks, free everything except the meta and the sizes. */
void scan_release(struct scan *s);
void scan_close(struct scan *s);
