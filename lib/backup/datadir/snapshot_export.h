/* snapshot_export.h - write a point in time as a plain etcd snapshot.
 *
 * The file is a database followed by its SHA-256 digest, as `etcdctl snapshot
 * save` writes it.  The membership is kept, because the program that restores
 * the file resets it.  The file is synced, read back and verified before it
 * gets its name, and it never replaces another file. */
#pragma once

#include "backup/datadir/pitr.h"
#include "db/mvcc/keyspace.h"
#include "util/base/buf.h"

struct snapshot_export_options {
	struct backup_ref backup;       /* any format that archive_in.h reads */
	const char *identity;           /* age identity file, or NULL */
	struct pitr target;             /* the recovery target */
	notice_fn notice;               /* required; see pitr_open() */
	const char *output;
	uint64_t bump_revision;         /* implies compaction; 0: none */
	const char *safe_revision;      /* see revision_bump_parse() */
	bool compact;                   /* defragment the database */
	bool clear_alarms;
	bool skip_hash_check;           /* accept a database without a digest */
	/* Optional.  It is called with a sorted view of the exported keys, and
	 * the file is discarded if it fails. */
	int (*check)(void *arg, const struct keyspace *v, struct err *e);
	void *arg;
};

struct snapshot_export_report {
	uint64_t old_revision, revision;
	int64_t compact_revision;       /* -1: never compacted */
	uint32_t hash_kv;               /* at that revision and compaction */
	uint64_t keys, size_bytes;
	unsigned origin;                /* set of enum cluster_origin */
	struct buf warnings;            /* one per line */
};
#define SNAPSHOT_EXPORT_REPORT_INIT { .warnings = BUF_INIT(BUF_MAX_TEXT) }

/* Write the file with mode 0600.  Fails with ERR_REFUSED if it exists.  Close
 * r->warnings even on failure. */
int snapshot_export_write(const struct snapshot_export_options *o,
                          struct snapshot_export_report *r, struct err *e)
	MUST_USE;
