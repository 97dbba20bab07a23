/* file_sync.h - write a node's files to its host.
 *
 * Existing files are read through an existing container, so a host that is up
 * to date is not modified at all. */
#pragma once

#include "cluster/session/session.h"
#include "util/pack/tar_entry.h"

struct file_sync {
	const struct session *session;
	bool plugins;                   /* also install the CNI plugins */
	size_t changed;                 /* hosts on which files were written */
};

/* Keep an outdated state from replacing newer keys: fail with ERR_REFUSED if
 * the state provides the encryption configuration, and lacks a key that a
 * reachable API server has. */
int file_sync_check_secrets_keys(struct session *session,
                                 struct err *e) MUST_USE;

/* A fleet_step: write the node's files that differ, and restore missing custom
 * files. `arg` is a struct file_sync. */
int file_sync_host(struct fleet_host *h, void *arg, struct err *e);

/* A fleet_step: remove Lifeboat's files, especially keys, that nothing on the
 * host uses any more. `arg` is the session. */
int file_sync_sweep(struct fleet_host *h, void *arg, struct err *e);

/* Append the paths of RKE's keys and certificates that the host no longer
 * uses. */
int file_sync_find_rkes(struct fleet_host *h, const struct session *session,
                        struct strvec *out, struct err *e) MUST_USE;

/* Check whether the host has an unused copy of the CA key, which
 * file_sync_sweep() would remove. */
int file_sync_has_ca_key(struct fleet_host *h, const struct session *session,
                         bool *out, struct err *e) MUST_USE;

struct file_sync_file {
	char path[320];                 /* on the host */
	const char *inside;             /* in containers, below /etc */
	const struct buf *text;
	struct tar_entry part;          /* its mode and owner */
	bool there;                     /* output: already up to date */
};

/* Read a host file by its path inside containers. Fails with ERR_MISSING if the
 * file does not exist or no container mounts it. */
int file_sync_read(struct fleet_host *h, const char *inside, struct buf *out,
                   struct err *e) MUST_USE;
/* Read the file below `prefix` using Lifeboat's image, for hosts that may have
 * none of those containers. */
int file_sync_read_host(struct fleet_host *h, const char *prefix,
                        const char *inside, struct buf *out,
                        struct err *e) MUST_USE;
/* Set `there` for each of the `n` files that is up to date on the host. */
int file_sync_compare(struct fleet_host *h, struct file_sync_file *list,
                      size_t n, struct err *e) MUST_USE;
/* Write those of the `n` files that differ on the host. */
int file_sync_files(struct fleet_host *h, struct file_sync *in,
                    struct file_sync_file *list, size_t n,
                    struct err *e) MUST_USE;
