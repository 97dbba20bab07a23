/* catalog.h - list the snapshots in a store without reading them in full.
 *
 * Only the end of an archive, the directory and manifest of a zip, and the
 * first bytes of other files are read, so thousands of large files list
 * quickly. Listing fails only if the store does. A file that is unreadable or
 * unrecognised gets an entry that says so. */
#pragma once

#include "backup/archive/manifest.h"
#include "backup/catalog/catalog_node.h"
#include "backup/catalog/recipients.h"
#include "backup/catalog/timelines.h"
#include "backup/store/store.h"
#include "util/base/err.h"

/* Columns: kind, name in output, and whether it can be restored. */
#define CATALOG_KINDS(X) \
	X(CATALOG_ARCHIVE, "archive", 1)        /* Lifeboat archive */ \
	X(CATALOG_RKE_ZIP, "rke", 1)            /* RKE zip format */ \
	X(CATALOG_DATABASE, "database", 1)      /* hashed or compressed */ \
	X(CATALOG_BARE, "bare-database", 1)     /* no checksum */ \
	X(CATALOG_NO_INDEX, "no-index", 1)      /* truncated, repacked */ \
	X(CATALOG_DAMAGED, "damaged", 0) \
	X(CATALOG_UNREADABLE, "unreadable", 0)  /* no permission, I/O error */ \
	X(CATALOG_UNSIGNED, "unsigned", 0)      /* see trust.h */ \
	X(CATALOG_LEFTOVER, "leftover", 0)      /* from a killed run */ \
	X(CATALOG_HELPER, "helper", 0)          /* lock, pin or record */ \
	X(CATALOG_FOREIGN, "foreign", 0)

enum catalog_kind {
#define X(kind, word, usable) kind,
	CATALOG_KINDS(X)
#undef X
};

/* The source of a snapshot's timestamp. */
enum catalog_source { CATALOG_BY_MANIFEST, CATALOG_BY_NAME, CATALOG_BY_MTIME };

enum { CATALOG_NOTE_MAX = 240, CATALOG_MEMBERS_MAX = 320 };
#define CATALOG_LATEST "latest"
/* The suffix of a hidden file which records that a destination is a mount. */
#define CATALOG_MOUNTED ".mounted"
/* The suffix of a hidden file which records the node files that last worked. */
#define CATALOG_WORKING ".working"

struct catalog_entry {
	char name[STORE_NAME_MAX + 1];  /* file name */
	struct store *store;            /* that listed it; borrowed */
	enum catalog_kind kind;
	uint64_t size;
	int64_t mtime;
	int64_t taken;                  /* seconds since 1970 */
	enum catalog_source taken_by;
	char node[64];                  /* "" when unknown */
	struct catalog_node files;
	struct recipients recipients;
	char member[64];                /* that the database was read from */
	char members[CATALOG_MEMBERS_MAX];      /* all voters, with commas */
	uint64_t cluster_id;            /* 0 when unknown */
	/* etcd was restored after this snapshot, and kept its cluster ID. */
	bool restored;
	bool is_former;                 /* see catalog_mark_former() */
	struct timeline_id timeline;    /* as recorded in the file */
	enum timeline_origin origin;
	struct timeline_fork fork;
	uint32_t timeline_differs;
	uint64_t revision;              /* 0 when unknown */
	uint32_t revision_crc, kube_uid_crc;    /* as in the manifest */
	uint64_t raft_index, keys;
	/* The HashKV at `revision`, or 0 when unknown. Snapshots with equal
	 * hashes contain the same data. */
	uint32_t hash;
	int64_t hash_compact_revision;
	uint64_t image_bytes;           /* of the database; 0 when unknown */
	/* The content shows that Lifeboat wrote the file. Retention neither
	 * counts nor removes other files. */
	bool ours;
	/* The manifest's verdict, updated by the verification record
	 * (sidecar.h). Without a manifest it is not-checked. */
	enum verdict verdict;
	/* The verdict without any damage that is recorded for this file. */
	enum verdict compared;
	uint64_t sidecar_size;          /* 0: no verification record */
	bool early;                     /* the consistency check is deferred */
	bool quorum;                    /* a quorum of members confirms it */
	unsigned different;             /* members that held different data */
	bool pinned;
	bool is_extra;                  /* see extra_snapshot.h */
	bool excluded;                  /* this command has failed to read it */
	bool archived;                  /* unreadable in its storage class */
	enum err_cause cause;           /* of CATALOG_UNREADABLE */
	char note[CATALOG_NOTE_MAX];    /* reason for the kind or verdict */
};

struct catalog {
	struct catalog_entry *entries;  /* oldest first */
	size_t count;
};
#define CATALOG_INIT { .entries = NULL }

/* List `s`. On success, call catalog_clear(). */
int catalog_read(struct catalog *out, struct store *s, struct err *e) MUST_USE;
/* Like catalog_read(), for a destination. A file that matches an entry of
 * `known` reuses that entry. It is not read, so it may be unreadable. */
int catalog_read_copies(struct catalog *out, struct store *s,
                        const struct catalog *known, struct err *e) MUST_USE;
/* Inspect a single file. Fails with ERR_MISSING if it does not exist. */
int catalog_read_one(struct catalog_entry *out, struct store *s,
                     const char *name, struct err *e) MUST_USE;
/* Move the entries of `from`, which is cleared even on failure, into `c`. */
int catalog_merge(struct catalog *c, struct catalog *from,
                  struct err *e) MUST_USE;
void catalog_clear(struct catalog *c);
/* Return true if the entry is of a kind that can be restored. */
bool catalog_is_snapshot(const struct catalog_entry *en);
/* Return true unless the entry is a foreign, leftover or auxiliary file. */
bool catalog_has_verdict(const struct catalog_entry *en);
/* Return true if the entry is named like a snapshot but could not be read. Its
 * verdict is then unknown, and it must not be skipped silently. */
bool catalog_is_unknown(const struct catalog_entry *en);
/* Return the name of a kind, as used in JSON and tables. */
const char *catalog_word(enum catalog_kind kind);
/* Find a snapshot by file name, with or without suffix, or return NULL.  If
 * several stores have that name, the newest of the best verdict is chosen. */
const struct catalog_entry *catalog_find(const struct catalog *c,
                                         const char *name);
/* Resolve a name given by the user: NULL (the newest eligible snapshot), a
 * file name with or without suffix, or a unique prefix. Fails with ERR_MISSING,
 * or with ERR_USAGE for an ambiguous prefix; the message names `where`. */
int catalog_choose(const struct catalog *c, const char *name, const char *where,
                   const struct catalog_entry **out, struct err *e) MUST_USE;
/* In a store of k3s or RKE2, which has no Lifeboat snapshots, return the newest
 * of their snapshots by name, even if it is damaged.  Otherwise return NULL. */
const struct catalog_entry *catalog_newest_k3s(const struct catalog *c);
/* Like catalog_choose(), for commands that write nothing to the store: NULL
 * may also give the result of catalog_newest_k3s() or dated_series_newest(),
 * and fails as timeline_select() does. */
int catalog_choose_to_read(const struct catalog *c, const char *name,
                           const char *where, const struct catalog_entry **out,
                           struct err *e) MUST_USE;
/* Return the same entry if it is usable, or else NULL. */
const struct catalog_entry *catalog_choose_usable(const struct catalog *c,
                                                  const char *name);
/* Add one item for each entry to the empty `t`, in the same order.  `c` must
 * outlive `t`. */
int catalog_add_timelines(const struct catalog *c, struct timelines *t,
                          struct err *e) MUST_USE;
/* Add them and build the tree. Call timelines_clear() even on failure. */
int catalog_timelines(const struct catalog *c, struct timelines *out,
                      struct err *e) MUST_USE;
/* Return true if the snapshot is verified, or intact but not yet compared, and
 * is not excluded. */
bool catalog_is_usable(const struct catalog_entry *en);
/* Return true if it is unproven only because its comparison is deferred. */
bool catalog_is_deferred(const struct catalog_entry *en);
/* Fail if an unreadable snapshot may be newer than `found`, which may be
 * NULL. */
int catalog_check_latest(const struct catalog *c,
                         const struct catalog_entry *found, const char *where,
                         struct err *e) MUST_USE;
/* If "latest" has passed over a snapshot that is newer than `chosen`, describe
 * the newest such snapshot and return true. */
enum { CATALOG_SKIPPED_MAX = 600 };
bool catalog_skipped(const struct catalog *c,
                     const struct catalog_entry *chosen,
                     char out[CATALOG_SKIPPED_MAX]);
/* Set `is_former` in the entries that are not on lineage_current().  Reading
 * and merging a catalog do that. */
int catalog_mark_former(struct catalog *c, struct err *e) MUST_USE;
/* Return the cluster ID of the newest snapshot, or 0 if it is unknown. */
uint64_t catalog_cluster_id(const struct catalog *c);
/* Return the newest Lifeboat snapshot (recency.h) with one of these verdicts,
 * or the next one after `after`. Those of former timelines come last. Returns
 * NULL if there is none. */
#define CATALOG_VERIFIED (1U << VERDICT_VERIFIED)
#define CATALOG_USABLE (CATALOG_VERIFIED | 1U << VERDICT_UNPROVEN)
/* Not damaged, although it may differ from other members. */
#define CATALOG_INTACT (CATALOG_USABLE | 1U << VERDICT_DIVERGED)
/* Unproven because a member was unavailable, but confirmed by a quorum. */
#define CATALOG_QUORUM (1U << VERDICT_N)
#define CATALOG_CONFIRMED (CATALOG_VERIFIED | CATALOG_QUORUM)
/* Unproven because its comparison is deferred. */
#define CATALOG_DEFERRED (2U << VERDICT_N)
/* The snapshots that "latest" may select. */
#define CATALOG_ELIGIBLE (CATALOG_CONFIRMED | CATALOG_DEFERRED)
const struct catalog_entry *catalog_newest(const struct catalog *c,
                                           unsigned verdicts,
                                           const struct catalog_entry *after);
/* Return the usable snapshot of a timeline that has the highest revision and
 * one of the verdicts, or NULL.  `t` begins with the items of `c`. */
const struct catalog_entry *catalog_newest_on(const struct catalog *c,
                                              const struct timelines *t,
                                              const struct timelines_one *one,
                                              unsigned verdicts);
