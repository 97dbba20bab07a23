/* snapfile.h - Raft snapshot files (.snap), as in etcd's snap package. A file
 * holds the index, term and voters, and the membership that servers up to 3.5
 * read, protected by a CRC32C. */
#pragma once

#include "util/base/buf.h"
#include "util/base/err.h"

enum { SNAPFILE_NAME_LEN = 38, SNAPFILE_VOTERS = 128 };

struct snapfile {
	uint64_t index, term;
	uint64_t voters[SNAPFILE_VOTERS];
	size_t n_voters;
	const unsigned char *data;      /* JSON; points into the input */
	size_t data_len;
};

/* Format the file name, "%016x-%016x.snap", from the term and index. */
void snapfile_name(uint64_t term, uint64_t index,
                   char out[SNAPFILE_NAME_LEN + 1]);
/* Append a raftpb.ConfState with these voters and no learners. */
void snapfile_conf_state(struct buf *b, const uint64_t *voters, size_t n);
/* Append the contents of the file. Errors are recorded in `b`. */
void snapfile_write(const struct snapfile *s, struct buf *b);
/* Parse a whole file. Fails with ERR_CORRUPT if it is malformed or its checksum
 * is wrong. */
int snapfile_read(struct snapfile *s, const void *data, size_t len,
                  struct err *e) MUST_USE;
