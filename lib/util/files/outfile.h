/* outfile.h - buffered appending to a file, with early write-back.
 *
 * Data is collected into writes of OUTFILE_BUFFER bytes, and write-back starts
 * soon afterwards so that the final sync is short. The caller owns the
 * descriptor, and is responsible for syncing it and for removing an incomplete
 * file. A signal aborts writing (see base/interrupt.h). */
#pragma once

#include "util/base/err.h"

enum { OUTFILE_BUFFER = 1 << 20 };

struct outfile {
	int fd;
	const char *name;               /* for messages; borrowed */
	uint64_t size;                  /* offset of the next byte */
	unsigned char *buffer;
	size_t used;                    /* bytes of `buffer` not yet written */
	uint64_t hinted;                /* write-back started up to here */
	bool lazy;                      /* no write-back, for temporary files */
};
#define OUTFILE_INIT { .fd = -1 }

/* Start appending to `fd` at offset `at`. Call outfile_close() afterwards. */
int outfile_open(struct outfile *o, int fd, uint64_t at, const char *name,
                 struct err *e) MUST_USE;
int outfile_append(struct outfile *o, const void *data, size_t len,
                   struct err *e) MUST_USE;
int outfile_zeros(struct outfile *o, uint64_t len, struct err *e) MUST_USE;
/* Write the buffered data to the file. */
int outfile_flush(struct outfile *o, struct err *e) MUST_USE;
/* Overwrite data that has already been appended. */
int outfile_put_at(struct outfile *o, uint64_t at, const void *data,
                   size_t len, struct err *e) MUST_USE;
/* Flush and force everything to disk. */
int outfile_sync(struct outfile *o, struct err *e) MUST_USE;
/* Free the buffer, discarding any unflushed data. */
void outfile_close(struct outfile *o);
