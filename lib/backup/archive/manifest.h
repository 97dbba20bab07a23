/* manifest.h - the metadata that is stored with a snapshot.
 *
 * The manifest owns its strings, which are set with manifest_set() and are NULL
 * when unknown. Control characters are replaced with spaces. The setters do not
 * return errors: running out of memory or exceeding a limit sets `failed`,
 * which manifest_print() reports. */
#pragma once

#include "backup/archive/timeline.h"
#include "backup/archive/verdict.h"
#include "util/base/digest.h"
#include "util/base/err.h"

enum {
	MANIFEST_SCHEMA = 1,
	MANIFEST_MEMBERS = 64,
	MANIFEST_ENDPOINTS = 64,
	MANIFEST_RECIPIENTS = 64,
	MANIFEST_BUCKETS = 64,
	MANIFEST_PARTS = 8,
	MANIFEST_CHECKS = 64,
	MANIFEST_WARNINGS = 64,
	MANIFEST_TEXT = 2048,           /* maximum length of a string */
};

/* The result of comparing a member's hash with the snapshot's. */
enum manifest_match {
	MANIFEST_NOT_COMPARED, MANIFEST_EQUAL, MANIFEST_DIFFERENT,
};
enum manifest_result { MANIFEST_SKIPPED, MANIFEST_OK, MANIFEST_FAILED };
enum manifest_trigger { MANIFEST_MANUAL, MANIFEST_SCHEDULED };
/* Their names in JSON. */
extern const char *const manifest_matches[MANIFEST_DIFFERENT + 1];
extern const char *const manifest_results[MANIFEST_FAILED + 1];
extern const char *const manifest_triggers[MANIFEST_SCHEDULED + 1];

struct manifest_member {
	uint64_t id;
	char *name, *endpoint, *reason; /* reason: why not equal */
	enum manifest_match result;
	uint32_t hash;                  /* HashKV; valid if compared */
	int64_t compact_revision;
};

struct manifest_part {
	char *name;
	uint64_t size;
	unsigned char sha256[DIGEST_LEN];
};

struct manifest_bucket {
	char *name;
	uint64_t keys;
};

struct manifest_check {
	char *name, *note;
	enum manifest_result result;
};

struct manifest {
	char *name;                     /* snapshot name */
	char *lifeboat;                 /* Lifeboat version */
	char *host, *node;              /* where it was taken */
	char *started, *finished;       /* RFC 3339 */
	uint64_t duration_ms;
	enum manifest_trigger trigger;
	bool is_extra;                  /* see extra_snapshot.h */
	/* The age public keys of an encrypted archive, if they are known. */
	char *recipients[MANIFEST_RECIPIENTS];
	size_t recipient_count;
	char *signer;                   /* of a signed one; see trust.h */

	uint64_t cluster_id, member_id;
	char *member_name;
	char *server_version, *cluster_version, *storage_version;
	char *endpoints[MANIFEST_ENDPOINTS];
	size_t endpoint_count;

	struct timeline_id timeline;
	enum timeline_origin origin;    /* of the timeline */
	uint32_t timeline_differs;      /* see timeline_differs_bit() */
	struct timeline_fork fork;      /* as found in the database */

	uint64_t revision;
	/* The result of row_index_revision_crc(); 0: unknown. */
	uint32_t revision_crc;
	uint32_t kube_uid_crc;          /* of kube-system's UID; 0: unknown */
	int64_t compact_revision;       /* -1: never compacted */
	uint64_t raft_index, raft_term;
	uint64_t total_keys, live_keys;
	uint64_t image_size;            /* excluding the trailing checksum */
	uint32_t status_hash;
	struct manifest_bucket buckets[MANIFEST_BUCKETS];
	size_t bucket_count;

	/* HashKV of the snapshot itself. */
	uint64_t hash_revision;
	int64_t hash_compact_revision;
	uint32_t hash;
	struct manifest_member members[MANIFEST_MEMBERS];
	size_t member_count;

	struct manifest_part parts[MANIFEST_PARTS];
	size_t part_count;
	/* Of the node files: the Kubernetes node that they belong to, and the
	 * essential files that they lack, as a list for people. */
	char *files_node, *files_address, *files_missing;
	enum verdict verdict;           /* unproven, verified or diverged */
	struct manifest_check checks[MANIFEST_CHECKS];
	size_t check_count;
	char *warnings[MANIFEST_WARNINGS];
	size_t warning_count;
	/* Only if `lifeboat rescue` wrote the snapshot.  `rescue_json` is the
	 * whole report; it is borrowed, and is printed but not parsed. */
	char *rescue_verdict;
	bool rescue_lost_data;
	const char *rescue_json;
	bool failed;                    /* a setter has failed */
};
#define MANIFEST_INIT { .compact_revision = -1, .hash_compact_revision = -1 }

/* The strings outside of lists.  Columns: field, and its path in the JSON. */
#define MANIFEST_TEXTS(X) \
	X(name, "name") \
	X(lifeboat, "lifeboat") \
	X(host, "host") \
	X(node, "node") \
	X(started, "started") \
	X(finished, "finished") \
	X(signer, "signer") \
	X(member_name, "etcd.memberName") \
	X(server_version, "etcd.serverVersion") \
	X(cluster_version, "etcd.clusterVersion") \
	X(storage_version, "etcd.storageVersion") \
	X(files_node, "nodeFiles.node") \
	X(files_address, "nodeFiles.address") \
	X(files_missing, "nodeFiles.missing") \
	X(rescue_verdict, "rescue.verdict")

/* Free the contents and reset `m` to MANIFEST_INIT. */
void manifest_clear(struct manifest *m);

/* Return true if the snapshot is unproven only because its consistency check
 * was deferred, since hashing large members would block clients. Deferred
 * members have no `reason`. */
bool manifest_is_deferred(const struct manifest *m);

/* Return the archive entry with this name, or NULL. */
const struct manifest_part *manifest_find_part(const struct manifest *m,
                                               const char *name);

/* Copy `text` (NULL: unknown) into a field of `m`. */
void manifest_set(struct manifest *m, char **field, const char *text);
void manifest_add_endpoint(struct manifest *m, const char *url);
void manifest_add_recipient(struct manifest *m, const char *key);
void manifest_add_bucket(struct manifest *m, const char *name, uint64_t keys);
void manifest_add_part(struct manifest *m, const char *name, uint64_t size,
                       const unsigned char sha256[DIGEST_LEN]);
/* Add a member, copying its strings. */
void manifest_add_member(struct manifest *m, const struct manifest_member *in);
void manifest_add_check(struct manifest *m, const char *name,
                        enum manifest_result result, const char *note);
__attribute__((format(printf, 2, 3)))
void manifest_warn(struct manifest *m, const char *fmt, ...);
/* Copy the results of a finished check into `m`. */
struct db_check;
void manifest_set_database(struct manifest *m, const struct db_check *check);
