/* backup_ref.h - the backup that a command was asked to read.
 *
 * locator_find() parses an argument into a reference, and no other code
 * interprets that text.  A reference borrows its set and its strings. */
#pragma once

#include "backup/source/backup_set.h"

struct backup_ref {
	enum {
		BACKUP_FILE,            /* the local file `path` */
		BACKUP_NAME,            /* the snapshot `name` of `set` */
		BACKUP_NEWEST,          /* the newest state of `set` */
	} kind;
	/* For a file, these two are its directory and its name there, and are
	 * NULL if it has none. */
	struct backup_set *set;
	const char *name;               /* may be abbreviated */
	const char *path;
	const char *text;               /* for messages */
	/* The argument named only a directory or a destination. */
	bool is_location;
	bool accepts_loss, is_own;      /* for a file; see snapshot_file */
};
/* A file on its own, without the change log next to it. */
#define BACKUP_REF_FILE(file, shown) ((struct backup_ref){ \
	.kind = BACKUP_FILE, .path = (file), .text = (shown) })
/* The same, for one that needs no signature. */
#define BACKUP_REF_OWN(file, shown) ((struct backup_ref){ \
	.kind = BACKUP_FILE, .path = (file), .text = (shown), .is_own = true })

/* Refer to the snapshot `name` of a set, or for NULL to its newest state. */
struct backup_ref backup_ref_in(struct backup_set *s, const char *name);
/* Return NULL if `word` is NULL or "latest", and otherwise `word`. */
const char *backup_ref_name(const char *word);
/* Select the snapshot file, for commands that do not apply the change log.  The
 * user is told of the choice, unless the reference leaves none. */
int backup_ref_file(const struct backup_ref *ref, struct snapshot_file *out,
                    struct err *e) MUST_USE;
/* `name`, of the time `at`, is about to be used as the newest state, but is not
 * encrypted.  If earlier snapshots are, warn; or fail if a key was given. */
int backup_ref_check_plain(const struct backup_set *s,
                           const struct store *store, const char *name,
                           int64_t at, struct err *e) MUST_USE;
/* Call this if reading `file` has failed with `why`.  It excludes the file from
 * the set's searches, and returns true if another search may succeed.  The
 * set's entries and index can become invalid. */
bool backup_ref_reject(const struct backup_ref *ref,
                       const struct snapshot_file *file,
                       const struct err *why);
/* The same for a result of backup_ref_file(), which is replaced with another
 * file of the same revision.  Returns false if there is none. */
bool backup_ref_next_copy(const struct backup_ref *ref,
                          struct snapshot_file *file, struct err *why);
