/* key_search.h - decrypts objects with the keys that the backups contain.
 *
 * The snapshots that the command has read are tried first.  A value from the
 * change log may need another key, so a few snapshots around its revision are
 * read as well.  The keys stay in memory. */
#pragma once

#include "backup/datadir/database.h"
#include "util/base/strvec.h"

enum { KEY_SEARCH_DATABASES = 2 };

/* Start with zeros, set `notice`, and finish with key_search_clear(). */
struct key_search {
	notice_fn notice;
	/* Optional: a location without an open database, and its age keys. */
	struct backup_set *set;
	const char *identity;

	const struct database *databases[KEY_SEARCH_DATABASES];
	struct key_search_source *sources;      /* the snapshots tried so far */
	struct strvec misses;           /* the searches that found nothing */
	struct err problem;             /* why a snapshot's keys are unknown */
};

/* Use whichever snapshot is open in `d` when a key is needed, and its location.
 * `d` is borrowed, and may be NULL. */
void key_search_add(struct key_search *s, const struct database *d);
/* Append the decrypted value of `r` and return 1, or return 0 and leave `e`
 * unchanged if no key fits.  May download snapshots. */
int key_search_decrypt(struct key_search *s, const struct record *r,
                       struct buf *out, struct err *e) MUST_USE;
void key_search_clear(struct key_search *s);
