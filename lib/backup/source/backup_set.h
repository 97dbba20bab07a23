/* backup_set.h - the backups of one location, with one catalog.
 *
 * A directory or a destination is a set with one store.  A cluster has a store
 * for each host, and may have one for its bucket.  The files of all stores are
 * merged, as if the nodes had uploaded them to one destination, so the same
 * rules select data everywhere.  Stores are listed on first use, and once.
 *
 * The listing of a single, large store may omit its old files (store_recent.h).
 * It suffices for a request if it has a snapshot that backup_set_is_base()
 * accepts.  Until then, the caller repeats backup_set_deepen(). */
#pragma once

#include "backup/archive/snapshot_file.h"
#include "backup/changelog/recovery_points.h"
#include "util/base/notice.h"

struct backup_set_member {
	struct store *store;            /* NULL if it could not be opened */
	struct err err;                 /* why its files are unknown */
	/* A host replaces catalog_read() and changelog_index_add(). */
	int (*read_catalog)(struct catalog *out, struct store *s,
	                    struct err *e);
	int (*add_logs)(struct changelog_index *l, struct store *s,
	                struct err *e);
	/* Set for a cluster's bucket, which other clusters may share.  It comes
	 * last, and is opened on first use, with the `arg` of the hooks. */
	int (*open_shared)(struct store **out, void *arg, struct err *e);
	const char *address;            /* of a host; otherwise NULL */
	char label[PATH_MAX];           /* "DIR", "URL" or "NAME:" */
};

/* The usual advice for backup_set_note_partial(). */
#define BACKUP_SET_LIST_ALL "'lifeboat snapshot list' shows all"

/* The part of a shared bucket that a listing includes. */
enum backup_set_scope {
	BACKUP_SET_OURS,                /* see backup_set_is_foreign() */
	BACKUP_SET_HOSTS,               /* none: it is not contacted */
	BACKUP_SET_ALL,
};

struct backup_set;
/* Callbacks of the owner of a connection that the stores share. */
struct backup_set_hooks {
	/* Runs before the stores are listed, to query them in parallel. */
	int (*prepare)(struct backup_set *s, struct err *e);
	void (*close)(void *arg);       /* runs after they are closed */
	void *arg;
};

struct backup_set {
	char label[PATH_MAX];           /* names the location in messages */
	bool is_directory;              /* neither a destination nor hosts */
	notice_fn notice;
	bool accepts_loss;              /* passed on to its files */
	/* A search holds entries, so only that search may deepen the set. */
	bool is_held;
	bool announces;                 /* name the files that are chosen */
	struct backup_set_hooks hooks;  /* optional */
	struct backup_set_member *members;
	size_t count, room;

	/* Set by backup_set_list(). */
	struct catalog snapshots;
	bool is_listed;
	enum backup_set_scope scope;
	size_t reported;                /* `unknown` at the last warning */
	size_t unknown;                 /* stores that could not be listed */
	bool noted_unsigned, noted_forged;
	int64_t noted_since;            /* by backup_set_note_partial() */
	/* Set by backup_set_index(). */
	struct recovery_points points;
	struct age_keys keys;
};

/* Create an empty set.  Call backup_set_free() on success. */
int backup_set_new(struct backup_set **out, const char *label, notice_fn notice,
                   struct err *e) MUST_USE;
/* Add a member, whose `store` or `err` the caller then sets.  The set closes
 * the store.  The result is valid until the next call, or NULL on failure. */
struct backup_set_member *backup_set_add(struct backup_set *s,
                                         const char *label, struct err *e);
/* Free `s`, which may be NULL. */
void backup_set_free(struct backup_set *s);

/* Fill `s->snapshots`.  A store that fails is unknown, never empty: it causes a
 * warning, or an error if no other store has a file. */
int backup_set_list(struct backup_set *s, struct err *e) MUST_USE;
/* The same, but the caller reports the members that failed.  A change of scope
 * invalidates the entries and the index, but does not query the hosts again. */
int backup_set_read(struct backup_set *s, enum backup_set_scope scope,
                    struct err *e) MUST_USE;
/* Add the bucket to a listing of the hosts alone, and return whether that was
 * done.  It invalidates the entries and the index, but keeps the exclusions. */
bool backup_set_widen(struct backup_set *s);
/* If the listing has omitted old files, discard it so that the next one has
 * more, and return true.  `why` is the error that they might cure, or NULL. */
bool backup_set_deepen(struct backup_set *s, const struct err *why);
/* Is `en` a usable snapshot before `at_ms` and up to `revision`, with all later
 * change logs in the listing?  0 means any time or revision. */
bool backup_set_is_base(const struct catalog_entry *en, int64_t at_ms,
                        uint64_t revision);
/* Are the change logs after `en` listed?  False for NULL. */
bool backup_set_has_logs(const struct catalog_entry *en);
/* Has the listing omitted old files? */
bool backup_set_is_partial(const struct backup_set *s);
/* If so, report where it begins, but only once.  `advice` ends the message. */
void backup_set_note_partial(struct backup_set *s, const char *advice);
/* Do the hosts have usable snapshots, but none of that cluster? */
bool backup_set_is_foreign(const struct backup_set *s, uint64_t cluster_id);
/* Also fill `s->points`.  `identity` decrypts the change logs, or is NULL. */
int backup_set_index(struct backup_set *s, const char *identity,
                     struct err *e) MUST_USE;
/* Build a separate index, for a caller that reorders it.  Call
 * recovery_points_clear() even on failure. */
int backup_set_read_points(struct backup_set *s, struct recovery_points *out,
                           struct err *e) MUST_USE;
/* Discard the listing and the index, so that the next use sees new files. */
void backup_set_forget(struct backup_set *s);

/* Find a snapshot as catalog_choose_to_read() does, and select the scope for
 * it.  A usable snapshot that a host has under `name` needs no bucket. */
int backup_set_find(struct backup_set *s, const char *name,
                    const struct catalog_entry **out, struct err *e) MUST_USE;
/* Add to an ERR_MISSING what was not searched, and turn it into ERR_REMOTE if a
 * store is unknown.  Returns -1. */
int backup_set_miss(const struct backup_set *s, struct err *e);
/* Describe the file `name` in one of the set's stores. */
void backup_set_file(const struct backup_set *s, struct store *store,
                     const char *name, struct snapshot_file *out);
/* Return the file's entry in the listing, or NULL. */
const struct catalog_entry *backup_set_entry(const struct backup_set *s,
                                             const struct snapshot_file *f);
/* Does reading the set need the network? */
bool backup_set_is_remote(const struct backup_set *s);
