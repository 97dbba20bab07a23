/* snapshot_file.h - open a local or remote snapshot and decrypt it. */
#ifndef ARCHIVE_SNAPSHOT_FILE_H
#define ARCHIVE_SNAPSHOT_FILE_H

#include <signal.h>

#include "util/base/err.h"

/* Open `path`, which may be a URL (store_url.h), for reading. `identity` is an
 * age identity file; if it is NULL, an encrypted file is returned undecrypted.
 * `stop` may be NULL. */
int snapshot_file_open(const char *path, const char *identity,
                       const volatile sig_atomic_t *stop, int *out_fd,
                       struct err *e) MUST_USE;
/* If `*fd` is encrypted, replace it with a descriptor of the plaintext. */
int snapshot_file_decrypt(int *fd, const char *identity,
                          struct err *e) MUST_USE;

#endif
