/* changelog_writer.h - record etcd's changes in an append-only file.
 *
 * A section that has been synced survives any crash, and readers ignore an
 * incomplete one. See changelog_format.h for the format. */
#pragma once

#include "backup/archive/timeline.h"
#include "db/mvcc/revision.h"
#include "util/base/err.h"

struct changelog_writer;

struct changelog_writer_options {
	int dir;                        /* snapshot directory; borrowed */
	const char *node;               /* this node, for the file name */
	uint64_t cluster_id;
	struct timeline_id timeline;
	uint32_t resumed;               /* see timelines_item */
	uint64_t chain;                 /* random ID shared by files that have
	                                 * no gap between them */
	/* The CRC32C of the revision after which the file starts, from
	 * changelog_writer_revision() for the previous file; 0: unknown. */
	uint32_t after_crc;
	/* The end time of the chain's previous file, for the header; 0: now. */
	int64_t after_ms;
	const char *recipients;         /* comma-separated age public keys, or
	                                 * NULL */
	const char *signing_key_file;   /* with `recipients`; or NULL */
};

/* Create a file that starts after revision `after`, at Unix time `now_ms`. On
 * return it has its final name and a synced header. On success, call
 * changelog_writer_free(). */
int changelog_writer_new(struct changelog_writer **out,
                         const struct changelog_writer_options *o,
                         uint64_t after, int64_t now_ms, struct err *e)
	MUST_USE;
/* Add the next row of the `key` bucket, in etcd's encoding. `value` is copied.
 * Fails with ERR_REFUSED unless revisions increase by one. */
int changelog_writer_row(struct changelog_writer *c, const struct revision *r,
                         const void *value, size_t len, int64_t at_ms,
                         struct err *e) MUST_USE;
/* Record the granted TTL of a lease that rows refer to. */
int changelog_writer_lease(struct changelog_writer *c, int64_t id,
                           int64_t ttl_s, struct err *e) MUST_USE;
/* Record that the changes in the next section were received late, and happened
 * at some time after `earliest_ms`.  The first call for a section counts. */
int changelog_writer_late(struct changelog_writer *c, int64_t earliest_ms,
                          struct err *e) MUST_USE;
/* Return the uncompressed size of the pending records. */
uint32_t changelog_writer_pending(const struct changelog_writer *c);
/* Write and sync the pending records as a section, or a heartbeat if there are
 * none. Call this only between revisions. After a disk error the records are
 * kept, and the next call retries. After ERR_LIMIT, start a new file. */
int changelog_writer_section(struct changelog_writer *c, int64_t now_ms,
                             struct err *e) MUST_USE;
/* Return the file name, and the file size up to the last section. */
const char *changelog_writer_name(const struct changelog_writer *c);
uint64_t changelog_writer_size(const struct changelog_writer *c);
/* Should a new file begin?  A reader decompresses a file from its start. */
bool changelog_writer_is_full(const struct changelog_writer *c);
/* Return the last written revision and the CRC32C of its rows
 * (changelog_format_crc()). After a restart, they are compared with etcd's data
 * at that revision. */
uint64_t changelog_writer_revision(const struct changelog_writer *c,
                                   uint32_t *out_crc);
/* Free `c`, which may be NULL, and discard any pending records. */
void changelog_writer_free(struct changelog_writer *c);
