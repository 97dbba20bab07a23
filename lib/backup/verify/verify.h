/* verify.h - fully verify a stored snapshot.
 *
 * A file of any supported type (archive_in.h) is read once. The checks cover
 * the database checksum, every page, bucket and record (db_check.h), and the
 * values in the manifest, if there is one. Damage and unsupported formats are
 * reported as results, not as failures of the call. */
#pragma once

#include "backup/archive/archive_in.h"
#include "backup/archive/manifest.h"
#include "db/mvcc/db_check.h"

/* The checks and their names in JSON and tables. */
#define VERIFY_CHECKS(X) \
	X(VERIFY_FILE, "file")          /* container format and trailer */ \
	X(VERIFY_DIGEST, "sha256")      /* database checksum */ \
	X(VERIFY_PAGES, "database")     /* pages, buckets, records */ \
	X(VERIFY_PARTS, "parts")        /* entry checksums */ \
	X(VERIFY_MANIFEST, "manifest")  /* against the database */ \
	X(VERIFY_HASH_KV, "hash_kv")    /* HashKV in the manifest */

enum verify_check {
#define X(check, name) check,
	VERIFY_CHECKS(X)
#undef X
#define X(check, name) + 1
	VERIFY_N = 0 VERIFY_CHECKS(X)
#undef X
};

struct verify_result {
	enum manifest_result result;
	char note[ERR_MESSAGE_MAX];     /* why it failed, or was skipped */
};

struct verify_report {
	enum file_type form;
	struct verify_result checks[VERIFY_N];
	struct manifest manifest;
	bool has_manifest, has_database;
	bool has_warning;               /* in the note of a check that passed */
	struct db_check_summary sum;    /* of the database */
	uint64_t image_bytes;
	uint32_t hash_kv;               /* at sum.revision */
	/* The result for the change log that follows the snapshot. The caller
	 * sets it, and it does not affect the verdict. */
	struct verify_result changes;
	bool changes_lack_key;          /* they were not replayed */
	/* Likewise for the keys of Secrets (keys/key_verify.h). Its note is
	 * empty if no value is encrypted. */
	struct verify_result keys;
	/* The entries other than the database, by role. They contain keys. */
	struct buf parts[TAR_ENTRY_OTHER];
	struct check_errors findings;   /* descriptions of database damage */
	enum verdict verdict;           /* of all checks together */
	bool ok;                        /* nothing failed, and there was a
	                                 * database */
};
#define VERIFY_REPORT_INIT { \
	.manifest = MANIFEST_INIT, .findings = CHECK_ERRORS_INIT }

struct verify_options {
	const char *spill_dir;          /* as for row_index_open() */
	void (*progress)(void *arg, uint64_t done, uint64_t total);
	void *arg;
	const volatile sig_atomic_t *stop;
	struct row_index *rows;         /* receives the rows of an intact
	                                 * database; may be NULL */
	/* The caller has just built this raw database from verified files.  It
	 * has no digest, but is otherwise checked like a snapshot. */
	bool is_replayed;
};

/* Verify the regular file `fd`. Fails only if the file is unreadable or refused
 * (archive_in.h), or when interrupted. Always call verify_clear(). */
int verify_file(int fd, const struct verify_options *o,
                struct verify_report *out, struct err *e) MUST_USE;
void verify_clear(struct verify_report *r);
const char *verify_name(enum verify_check c);
