/* changelog_scan.h - read the rows of selected keys from several change logs.
 *
 * A file can be decompressed only from its start, so each thread takes a whole
 * file.  While the caller reads one, up to three threads collect the selected
 * rows of the next ones, in about 20 MiB each.  A file that is streamed from a
 * remote store is not read ahead. */
#pragma once

#include "backup/changelog/changelog_index.h"
#include "db/mvcc/keyspace.h"

enum { CHANGELOG_SCAN_FILES = 4 };

struct changelog_scan {
	const struct age_keys *own;     /* decryption keys, or NULL */
	/* Optional: skip the rows for which this returns KEYSPACE_DROP.  It
	 * gets only the key, and may run in other threads until the scan is
	 * closed.  The first write and deletion in each directory of keys are
	 * never skipped, so the caller still sees every cluster and kind. */
	struct keyspace_filter filter;
	/* The filter applies only between these revisions; 0: no limit. */
	uint64_t filter_after, filter_before;

	/* The current file, and its last revision that was read or skipped. */
	struct changelog_format_head head;
	uint64_t reached;
	struct changelog_scan_file *files[CHANGELOG_SCAN_FILES];
};

/* Receives a row in the caller's thread.  Returns 0, -1, or 1 to stop. */
typedef int (*changelog_scan_fn)(void *arg,
                                 const struct changelog_reader_item *row,
                                 struct err *e);

/* Make the first of `n` files the current one.  The others are expected next,
 * and all must stay open until changelog_scan_close(). */
int changelog_scan_open(struct changelog_scan *s,
                        const struct changelog_reader_input *files, size_t n,
                        struct err *e) MUST_USE;
/* Like changelog_reader_next(), for the current file. */
int changelog_scan_next(struct changelog_scan *s,
                        struct changelog_reader_item *out, struct err *e)
	MUST_USE;
/* Pass its rows from revision `after` + 1 to `last` to `take`.  Returns 1 if
 * that has stopped the scan. */
int changelog_scan_rows(struct changelog_scan *s, uint64_t after, uint64_t last,
                        changelog_scan_fn take, void *arg, struct err *e)
	MUST_USE;
/* End the threads.  The scan may be opened again. */
void changelog_scan_close(struct changelog_scan *s);

/* Like changelog_scan_rows(), for all files of a chain and all keys. */
int changelog_scan_chain(struct changelog_index *l,
                         const struct changelog_index_chain *c, uint64_t after,
                         uint64_t last, changelog_scan_fn take, void *arg,
                         struct err *e) MUST_USE;
