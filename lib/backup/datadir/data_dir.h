/* data_dir.h - create an etcd data directory from a snapshot.
 *
 * The directory is built under a temporary name, verified and synced. A final
 * rename publishes it, so it is either complete or absent. */
#pragma once

#include "backup/datadir/pitr.h"
#include "db/mvcc/keyspace.h"
#include "util/base/buf.h"
#include "util/base/err.h"

struct data_dir_options {
	struct backup_ref backup;       /* any format that archive_in.h reads */
	const char *identity;           /* age identity file, or NULL */
	struct pitr target;             /* the recovery target */
	notice_fn notice;               /* required; see pitr_open() */
	const char *data_dir;
	const char *wal_dir;            /* NULL: inside the data directory */
	const char *name;
	const char *initial_cluster;
	const char *token;              /* NULL: derived from the snapshot */
	const char *peer_urls;          /* what this member advertises */
	const char *server_version;     /* NULL: unknown */
	uint64_t bump_revision;         /* 0: none */
	const char *safe_revision;      /* see revision_bump_parse() */
	uint64_t quota_bytes;           /* etcd's backend quota */
	bool mark_compacted;            /* required with bump_revision */
	bool compact;                   /* defragment the database */
	bool clear_alarms;
	bool disable_auth;              /* for the private copy of a drill */
	bool skip_hash_check;           /* accept a database without a digest */
	/* The caller has verified the data, and found this status hash, which
	 * is much faster to check.  0: check the digest. */
	uint32_t status_hash;
	/* The cause and the parent, if the caller has chosen the data. */
	struct timeline_fork fork;
	bool has_owner;
	uid_t uid;
	gid_t gid;
	/* Optional.  It gets a sorted view of the data if a value is encrypted
	 * or `check_always` is set.  Nothing is created if it fails. */
	int (*check)(const void *arg, const struct keyspace *v,
	             struct buf *warnings, struct err *e);
	const void *arg;
	bool check_always;
};

enum { DATA_DIR_TOKEN_MAX = 255, DATA_DIR_WARNINGS_MAX = 32 << 10 };

struct data_dir_report {
	char token[DATA_DIR_TOKEN_MAX + 1];
	uint64_t member_id, cluster_id, members;
	uint64_t old_revision, revision;
	int64_t compact_revision;       /* of the restored database */
	uint32_t hash_kv;               /* at that revision and compaction */
	uint64_t keys, leases;
	uint64_t size_bytes;            /* of the database written */
	const char *form;               /* file type of the input */
	bool had_digest;
	char storage_version[32], cluster_version[32];
	uint64_t time_ms;
	struct buf warnings;            /* one per line */
};
#define DATA_DIR_REPORT_INIT { .warnings = BUF_INIT(DATA_DIR_WARNINGS_MAX) }

/* Create the data directory. Call data_dir_report_close() even on failure. */
int data_dir_make(const struct data_dir_options *o, struct data_dir_report *r,
                  struct err *e) MUST_USE;
void data_dir_report_close(struct data_dir_report *r);
