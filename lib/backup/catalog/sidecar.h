/* sidecar.h - verification records: findings made after a snapshot was written.
 *
 * A record is a small JSON file next to the snapshot (store_set_sidecar), so it
 * is copied with the directory. It holds the latest finding of each kind:
 *
 * - Damage, found by reading the file. It overrides every other verdict until a
 *   full verification finds the file intact, since a hardware fault may have
 *   been transient.
 * - The result of a deferred consistency check. It applies only if the manifest
 *   says "unproven", so a recorded divergence is never overridden.
 * - A later restore of etcd under the same cluster ID. Revisions after the
 *   restore are unrelated to this snapshot.
 *
 * A record identifies its file by size and by a hash of the last bytes, where
 * archives, zips and etcd snapshots store checksums of their content. A record
 * of an earlier file with the same name is ignored. */
#pragma once

#include "backup/archive/verdict.h"
#include "backup/store/store.h"
#include "util/base/digest.h"
#include "util/base/err.h"
#include "util/files/lock.h"

enum {
	SIDECAR_BY_MAX = 15, SIDECAR_TEXT_MAX = 200,
	SIDECAR_END = 4096,             /* trailing bytes that identify a
	                                 * file */
};

/* The directory lock (lock.h) that writers of records must hold. */
#define SIDECAR_LOCK "prune"

/* The sources of a finding. */
#define SIDECAR_BY_VERIFY "verify"
#define SIDECAR_BY_DRILL "drill"
#define SIDECAR_BY_COMPACTION "compaction"

struct sidecar_finding {
	char by[SIDECAR_BY_MAX + 1];    /* "" if there is no finding */
	enum verdict verdict;
	int64_t at;                     /* seconds since 1970 */
	char text[SIDECAR_TEXT_MAX + 1]; /* one line, truncated to fit */
	/* Of a comparison: the number of members that hold different data, and
	 * whether a majority of the voting members confirms the snapshot. */
	unsigned different;
	bool quorum;
};

struct sidecar {
	uint64_t size;
	unsigned char end[DIGEST_LEN];  /* SHA-256 of the last bytes */
	struct sidecar_finding damage;  /* always VERDICT_DAMAGED */
	struct sidecar_finding compared; /* unproven, verified or diverged */
	int64_t restored;               /* when a restore was detected, or 0 */
};

/* Read the record of a file, treating it as untrusted. Fails with ERR_MISSING
 * if there is none, and with ERR_CORRUPT if it is invalid. After any other
 * error its content is unknown. */
int sidecar_read(struct sidecar *out, struct store *s, const char *name,
                 struct err *e) MUST_USE;
/* Parse the text of a record, as sidecar_read() does. */
int sidecar_parse(struct sidecar *out, const char *text, size_t len,
                  struct err *e) MUST_USE;
/* Return true if the record belongs to the open file `fd` of that size. Reads
 * the last SIDECAR_END bytes. */
bool sidecar_matches(const struct sidecar *r, int fd, uint64_t size);
/* Return the effective verdict of a file whose manifest says `written`.
 * *out_why is the deciding finding, or NULL if the manifest decides. */
enum verdict sidecar_judge(const struct sidecar *r, enum verdict written,
                           const struct sidecar_finding **out_why);

/* Take the lock of the local directory `dir`, waiting for other holders.
 * `stop` may be NULL. */
int sidecar_lock(struct lock *l, const char *dir,
                 const volatile sig_atomic_t *stop, struct err *e) MUST_USE;
/* Record a finding, replacing the previous one of its kind. An `at` of 0 means
 * now. The caller must hold the lock. */
int sidecar_add(struct store *s, const char *name,
                const struct sidecar_finding *f, struct err *e) MUST_USE;
/* Record that etcd was restored under the same cluster ID. Idempotent. */
int sidecar_restored(struct store *s, const char *name, struct err *e) MUST_USE;
/* Clear recorded damage after the whole file has been verified as intact. */
int sidecar_clear_damage(struct store *s, const char *name, struct err *e)
	MUST_USE;
