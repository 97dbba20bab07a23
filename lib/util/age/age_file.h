/* age_file.h - streaming encryption and decryption in the age format
 * (age-encryption.org/v1), compatible with `age -r` and `age -d`.
 *
 * To write, call age_file_write_to(), age_file_put() as often as needed, and
 * age_file_finish(), without which the file is truncated. To read, call
 * age_file_read_from(), then age_file_next() until it returns no data;
 * truncation can be detected as late as that last call. Always call
 * age_file_close(). */
#pragma once

#include "util/age/age_header.h"

enum { AGE_FILE_CHUNK = 64 << 10 };

struct age_file {
	unsigned char key[AGE_HEADER_KEY];      /* the file key */
	/* For writers: the header up to the last recipient. */
	struct buf recipients;
	struct age_crypt crypt;
	uint64_t number;                /* chunk counter */
	unsigned char *in, *out;        /* one chunk each */
	size_t have;                    /* bytes buffered in `in` */
	bool ended;
	int (*write)(void *arg, const void *data, size_t len, struct err *e);
	void *arg;
	struct age_armor *input;        /* for readers */
};
#define AGE_FILE_INIT { .crypt = AGE_CRYPT_INIT, \
                        .recipients = BUF_INIT(AGE_HEADER_MAX) }

/* Start a file encrypted to the recipients `to`. `note` may be NULL. */
int age_file_write_to(struct age_file *f, const struct age_keys *to,
                      const struct age_note *note,
                      int (*write)(void *arg, const void *data, size_t len,
                                   struct err *e), void *arg,
                      struct err *e) MUST_USE;
int age_file_put(struct age_file *f, const void *data, size_t len,
                 struct err *e) MUST_USE;
int age_file_finish(struct age_file *f, struct err *e) MUST_USE;

/* Start decrypting with the identities `own`. `read` returns 0 bytes at the end
 * of the file, which may be armored. Fails like age_header_read(). */
int age_file_read_from(struct age_file *f, const struct age_keys *own,
                       age_header_input read, void *arg, struct err *e)
	MUST_USE;
/* Return the next plaintext, valid until the next call, or 0 bytes at the
 * end. */
int age_file_next(struct age_file *f, const unsigned char **out,
                  size_t *out_len, struct err *e) MUST_USE;

void age_file_close(struct age_file *f);
