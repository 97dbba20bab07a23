/* snapshot_file.h - open a local or remote snapshot and decrypt it. */
#pragma once

#include "backup/store/store.h"

struct snapshot_file {
	struct store *store;            /* borrowed; NULL if it is in none */
	char name[STORE_NAME_MAX + 1];  /* in `store` */
	const char *path;               /* if set, the file is opened by this */
	char label[1024];               /* for messages */
	bool accepts_loss;              /* usable even if it lacks writes */
	bool is_own;                    /* made by this process; see trust.h */
};

/* Open the file for reading.  A remote one is first downloaded to an unnamed
 * temporary file.  `identity` is an age identity file; if it is NULL, an
 * encrypted file is returned undecrypted.  A file that lacks a required
 * signature is refused. */
int snapshot_file_open(const struct snapshot_file *f, const char *identity,
                       int *out_fd, struct err *e) MUST_USE;
/* Return 1 if the file must be signed, or else 0. */
int snapshot_file_needs_signature(const struct snapshot_file *f,
                                  struct err *e) MUST_USE;
/* If so, check the signature of the open file. */
int snapshot_file_authenticate(const struct snapshot_file *f, int fd,
                               struct err *e) MUST_USE;
/* Read the keys of `identity`, which then decrypt `f` only if it has any
 * required signature.  They borrow `f`. */
struct age_keys;
int snapshot_file_keys(const struct snapshot_file *f, const char *identity,
                       struct age_keys *out, struct err *e) MUST_USE;
/* If `*fd` is encrypted, replace it with a descriptor of the plaintext.  This
 * checks no signature. */
int snapshot_file_decrypt(int *fd, const char *identity,
                          struct err *e) MUST_USE;
struct atomic_file;
/* Append the open file `fd` to `to`, and sync that. */
int snapshot_file_copy(int fd, struct atomic_file *to, struct err *e) MUST_USE;
