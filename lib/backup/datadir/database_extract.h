/* database_extract.h - extract the database from a snapshot and check it.
 *
 * database_extract_copy() copies the database to a file. For a plain database,
 * database_extract_inspect() checks it in place in a thread, so that the caller
 * can read it concurrently. Publish nothing until database_extract_judge() has
 * confirmed that the digest matches, the database is intact, and the input was
 * not modified. */
#pragma once

#include "backup/archive/archive_in.h"
#include "backup/archive/archive_source.h"
#include "backup/datadir/pitr.h"
#include "backup/verify/member_db.h"
#include "db/mvcc/keyspace_subset.h"
#include "util/base/digest_thread.h"
#include "util/files/outfile.h"

struct database_extract {
	const char *path;               /* for messages; borrowed */
	struct snapshot_file file;      /* the snapshot that was chosen */
	struct backup_set *set;         /* its location, or NULL */
	/* Set these before opening: the age identity file or NULL, and the
	 * recovery target. */
	const char *identity;
	struct pitr target;
	notice_fn notice;               /* required; see pitr_open() */
	bool reports_losses;            /* the caller reports lost data
	                                 * itself */
	bool is_stored;                 /* `file` is read without a replay */
	bool is_in_place;               /* a replay wrote to `target.into` */
	bool has_failed;                /* reading or checking it */
	bool is_lossy_rescue;           /* according to its manifest */
	uint64_t cluster_id;            /* likewise; 0: unknown */
	struct timeline_id timeline;    /* likewise */
	int fd;                         /* -1 if `source` is set */
	struct archive_source *source;
	struct stat st;                 /* at the time of opening */
	struct archive_in *archive;
	enum file_type form;
	/* The entries that may have the keys for Secrets, by their role. */
	struct buf parts[TAR_ENTRY_OTHER];
	uint64_t image_size;            /* bytes, without the digest */
	bool has_digest;
	unsigned char digest[DIGEST_LEN];       /* stored in the input */
	char spill_dir[32];
	uint64_t done;                  /* bytes read so far */
	struct digest_thread hasher;    /* computes the digest */
	/* If set, `status_hash` is checked instead. */
	bool checks_status_hash;
	uint32_t status_hash;
	struct db_check image;
	struct member_db member;        /* only for a database without a
	                                 * digest */
	pthread_t thread;               /* of database_extract_inspect() */
	bool inspecting;
	int rc;                         /* result of that thread */
	struct err err;
};
#define DATABASE_EXTRACT_INIT \
	{ .fd = -1, .hasher = DIGEST_THREAD_INIT, .image = DB_CHECK_INIT, \
	  .member = MEMBER_DB_INIT }

/* Open the result of a replay in `in->fd`, or else `in->file`; see
 * database_open_input(). A database without a digest is refused unless
 * `skip_hash_check` is set. `scratch` is a directory for the check's anonymous
 * temporary file. Call database_extract_close() afterwards. */
int database_extract_open(struct database_extract *in, bool skip_hash_check,
                          int scratch, struct err *e) MUST_USE;
/* Like database_extract_open(), but for `file`, and accept a database
 * without a digest.  With `streams`, avoid downloading or decrypting the file
 * in advance. */
int database_extract_open_file(struct database_extract *in,
                               const struct snapshot_file *file, bool streams,
                               int scratch, struct err *e) MUST_USE;
/* Is the input a plain database rather than an archive? */
bool database_extract_is_plain(const struct database_extract *in);
/* Copy the database to the empty file `out` while checking it.  With
 * `is_in_place`, the file already has it, and it is only checked. */
int database_extract_copy(struct database_extract *in, struct outfile *out,
                          struct err *e) MUST_USE;
/* Check the database, and offer its rows to `subset` instead of copying it.
 * For a local Lifeboat archive, the status hash replaces the digest, unless the
 * subset summarizes. */
int database_extract_select(struct database_extract *in,
                            struct keyspace_subset *subset, struct err *e)
	MUST_USE;
/* Start checking a plain database in place. database_extract_judge() waits for
 * the result. */
int database_extract_inspect(struct database_extract *in, struct err *e)
	MUST_USE;
/* Wait for the check; ERR_CORRUPT describes the damage. Afterwards, in->image
 * describes the database. A database that has lost data (member_db.h) counts as
 * damaged unless the loss is accepted. */
int database_extract_judge(struct database_extract *in, struct err *e) MUST_USE;
/* Make the file the subject and the context of `e`.  Returns -1. */
int database_extract_blame(const struct database_extract *in, struct err *e);
/* After any failure `why`: if the snapshot caused it, and others may replace
 * that, return true.  The caller then closes `in` and starts again. */
bool database_extract_reject(const struct database_extract *in,
                             const struct backup_ref *ref,
                             const struct err *why);
/* After the check, append the warnings and accepted losses, one per line. */
void database_extract_warnings(const struct database_extract *in,
                               struct buf *lines);
/* After the check, free the buffers and connections, but keep the results. */
void database_extract_release(struct database_extract *in);
void database_extract_close(struct database_extract *in);

/* A progress bar is shown on a terminal. Hide it before printing results while
 * database_extract_inspect() is still running. */
void database_extract_hide_bar(void);
