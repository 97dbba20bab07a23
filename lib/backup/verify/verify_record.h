/* verify_record.h - record the result of a verification next to the snapshot,
 * so that listings, retention and `latest` take it into account. */
#ifndef VERIFY_VERIFY_RECORD_H
#define VERIFY_VERIFY_RECORD_H

#include <signal.h>

#include "backup/catalog/catalog.h"
#include "backup/verify/verify.h"

/* A file that was named by its path or address. */
struct verify_record {
	struct store *store;            /* NULL: it is in none, like a pipe */
	char name[STORE_NAME_MAX + 1];
	const volatile sig_atomic_t *stop;
};

/* Open `path` like locator_read(), and remember which file that is: `latest`
 * may be another one by the time the result is known.  Call
 * verify_record_close() afterwards, even on failure.  `stop` may be NULL. */
int verify_record_open(struct verify_record *v, const char *path,
                       const volatile sig_atomic_t *stop, int *out_fd,
                       struct err *e) MUST_USE;
/* Record the result for that file, as verify_record_entry() does.  Nothing is
 * written next to a file that Lifeboat did not create: it may be in etcd's own
 * data directory. */
int verify_record_write(const struct verify_record *v,
                        const struct verify_report *r,
                        const struct err *failure, struct err *e) MUST_USE;
void verify_record_close(struct verify_record *v);

/* Describe the first damage that a verification found, or return NULL.
 * Retention deletes damaged snapshots, so only wrong bytes in the file count.
 * An I/O error does not: it may come from a share or from a temporary file. */
const char *verify_record_damage(const struct verify_report *r,
                                 const struct err *failure);
/* Record damage, or withdraw recorded damage if the file is intact.  `failure`
 * is the error that ended the verification, or NULL if `r` is complete.  A
 * failure that says nothing about the file's content records nothing. */
int verify_record_entry(struct store *s, const struct catalog_entry *en,
                        const struct verify_report *r,
                        const struct err *failure,
                        const volatile sig_atomic_t *stop,
                        struct err *e) MUST_USE;

#endif
