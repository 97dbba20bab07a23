/* verify_record.h - record the result of a verification next to the snapshot,
 * so that listings, retention and `latest` take it into account. */
#pragma once

#include "backup/archive/snapshot_file.h"
#include "backup/catalog/catalog.h"
#include "backup/verify/verify.h"

/* Record the result for a file that was not listed, as verify_record_entry()
 * does.  Nothing is written next to a file that Lifeboat did not create: it may
 * be in etcd's own data directory. */
int verify_record_write(const struct snapshot_file *v,
                        const struct verify_report *r,
                        const struct err *failure,
                        const volatile sig_atomic_t *stop,
                        struct err *e) MUST_USE;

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
