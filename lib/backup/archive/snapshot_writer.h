/* snapshot_writer.h - write a snapshot file in any output format.
 *
 * archive_out_new() or rkezip_out_new() creates a writer for an open temporary
 * file. For each archive entry, call snapshot_writer_begin(),
 * snapshot_writer_write() any number of times, and snapshot_writer_end(). Then
 * call snapshot_writer_finish(), atomic_file_sync() and
 * snapshot_writer_readback(). snapshot_writer_free() may be called at any
 * point, and is the only call allowed after a failure. The file is borrowed and
 * must outlive the writer. */
#pragma once

#include "backup/archive/encrypted.h"
#include "util/base/err.h"
#include "util/files/atomic_file.h"
#include "util/pack/tar_entry.h"

struct snapshot_writer;

/* The operations of a format. The wrappers check call order and sizes. */
struct snapshot_writer_ops {
	bool (*takes)(enum tar_entry_role role);
	int (*begin)(struct snapshot_writer *s, const struct tar_entry *p,
	             struct err *e);
	int (*write)(struct snapshot_writer *s, const void *data, size_t len,
	             struct err *e);
	int (*end)(struct snapshot_writer *s, const struct tar_entry *p,
	           struct err *e);
	int (*finish)(struct snapshot_writer *s, const char *manifest,
	              size_t len, struct err *e);
	void (*free)(struct snapshot_writer *s);
};

/* The first field of each format's struct. Callers may read the counters. */
struct snapshot_writer {
	const struct snapshot_writer_ops *ops;
	struct atomic_file *stage;
	/* CRC32C of the output, for the readback. It need not resist an
	 * attacker, and costs a tenth of a SHA-256. */
	uint32_t crc;
	uint64_t raw;                   /* uncompressed bytes received */
	uint64_t packed;                /* bytes written to the file */
	struct tar_entry part;          /* the current archive entry */
	uint64_t left;                  /* its remaining bytes */
	bool open, finished;
	struct encrypted *encrypted;    /* NULL without encryption */
};

/* Return true if the format stores entries with this role. An RKE zip stores
 * only the database and the state. */
bool snapshot_writer_takes(const struct snapshot_writer *s,
                           enum tar_entry_role role);
/* Start an archive entry with the role, size, mode and mtime of `p`. The format
 * chooses its name. */
int snapshot_writer_begin(struct snapshot_writer *s, const struct tar_entry *p,
                          struct err *e) MUST_USE;
/* Append data to the entry. Exceeding its declared size is an error. */
int snapshot_writer_write(struct snapshot_writer *s, const void *data,
                          size_t len, struct err *e) MUST_USE;
/* End the entry, which must have reached its declared size. */
int snapshot_writer_end(struct snapshot_writer *s, struct err *e) MUST_USE;
/* Write a complete archive entry in one call. */
int snapshot_writer_whole(struct snapshot_writer *s, enum tar_entry_role role,
                          int64_t mtime, const void *data, size_t len,
                          struct err *e) MUST_USE;
/* Complete the file, adding `manifest` if the format has one. */
int snapshot_writer_finish(struct snapshot_writer *s, const char *manifest,
                           size_t len, struct err *e) MUST_USE;
/* Read the file back. Fails with ERR_CORRUPT if it differs from what was
 * written. */
int snapshot_writer_readback(struct snapshot_writer *s, struct err *e) MUST_USE;
void snapshot_writer_free(struct snapshot_writer *s);
/* Encrypt the file to the recipients `to`. Call this before writing anything.
 * `packed` still counts plaintext bytes. */
int snapshot_writer_encrypt(struct snapshot_writer *s,
                            const struct age_keys *to, struct err *e) MUST_USE;

/* For format implementations: write raw output. */
int snapshot_writer_put(void *sink, const void *data, size_t len, struct err *e)
	MUST_USE;
