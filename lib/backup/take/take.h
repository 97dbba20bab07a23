/* take.h - take one snapshot of a running etcd cluster.
 *
 * The data is hashed, checked, compressed and written in one pass, and only
 * checksums are kept in memory (db_check.h). The file gets its final name after
 * it has been synced and read back.
 *
 * If its hash differs from a member's, the snapshot is kept and the call
 * succeeds, but it is marked diverged unless a quorum confirms it. If a quorum
 * differs from the source member, another endpoint is tried once. A corrupt
 * database is not kept. */
#pragma once

#include "backup/archive/manifest.h"
#include "db/etcd/disk_space.h"
#include "db/etcd/etcd_client.h"
#include "db/mvcc/row_index.h"

enum take_format { TAKE_ARCHIVE, TAKE_RKE_ZIP };

/* The newest snapshot in the directory, or all zeros if there is none. */
struct take_previous {
	uint64_t cluster_id, revision;
	uint64_t file_bytes, image_bytes;       /* for estimating the size */
};

/* What the caller needs to find the timeline of a snapshot. */
struct take_facts {
	const struct row_index *rows;
	/* A revision that the cluster had reached before the snapshot. A value
	 * below take_options.timeline_revision means that a quorum confirmed
	 * that etcd has gone back. It is 0 if the member was behind and no
	 * quorum responded. */
	uint64_t confirmed_revision;
};

struct take_options {
	struct etcd_client_options etcd;
	const char *dir;                /* must exist */
	const char *name;               /* NULL: generate one */
	const char *node;               /* this host, as used in the name */
	enum take_format format;
	/* Comma-separated age public keys to encrypt to, or NULL. */
	const char *recipients;
	const char *signing_key_file;   /* with `recipients`; or NULL */
	int level;                      /* zstd compression level */
	bool one_thread;                /* compress without a worker thread */
	enum manifest_trigger trigger;
	bool is_extra;                  /* see extra_snapshot.h */
	bool allow_lower_revision;      /* accept a revision below `previous` */
	bool new_cluster;               /* accept another cluster ID */
	bool follow_cluster;            /* accept both, with a warning, if a
	                                 * quorum confirms a restore */
	bool accept_reset;              /* etcd was emptied on purpose */
	bool without_leader;            /* for use after quorum loss */
	bool full_compare;              /* download members that are too large
	                                 * for HashKV */
	/* Files to add to the archive, or NULL. */
	const char *config_file, *state_file;
	/* A tar file to add to the archive, unless it is empty. */
	const struct buf *node_files;
	struct disk_space_rule space;   /* its `db_bytes` is ignored */
	struct take_previous previous;
	/* Called before the snapshot is taken if etcd was restored under the
	 * same cluster ID after the existing snapshots. May be NULL. */
	void (*restored)(void *arg, struct manifest *m);
	/* Sets the timeline in the finished manifest. May be NULL. */
	int (*stamp)(void *arg, const struct take_facts *f, struct manifest *m,
	             struct err *e);
	void *history_arg;              /* passed to `restored` and `stamp` */
	uint64_t timeline_revision;     /* the timeline's highest revision */
	/* Called with the bytes received and the total size. May be NULL. */
	void (*progress)(void *arg, uint64_t done, uint64_t total);
	void *arg;
};

struct take_result {
	struct manifest manifest;
	char file[256];                 /* file name within `dir` */
	uint64_t file_bytes;
	/* The consistency check is deferred until etcd's next compaction
	 * (consistency_pending.h). */
	bool pending;
	/* The size of etcd's database, and the space that the snapshot was
	 * estimated to need.  They are also set if space was short. */
	uint64_t db_bytes, needed_bytes;
};
#define TAKE_RESULT_INIT { .manifest = MANIFEST_INIT }

/* Take a snapshot and describe it in `out`. Always call take_clear(). Errors:
 * ERR_REMOTE: no member responds, or the stream broke; worth retrying.
 * ERR_CORRUPT: the received database is damaged.
 * ERR_REFUSED: no healthy member, a lower revision, another cluster, no space,
 * or the name exists.
 * ERR_SYS and ERR_STOPPED are also possible. */
int take_snapshot(const struct take_options *o, struct take_result *out,
                  struct err *e) MUST_USE;
void take_clear(struct take_result *r);
