/* raw_db_in.h - read a raw database file, using mmap where possible. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "util/base/err.h"

struct raw_db_in {
	int fd;                         /* borrowed */
	uint64_t at, size;
	unsigned char *map;             /* or NULL */
	char *data;                     /* read buffer, used without mmap */
};

/* Return the next block, valid until the next call; length 0 at the end. */
int raw_db_in_read(struct raw_db_in *p, const void **out_data, size_t *out_len,
                   struct err *e) MUST_USE;
/* Return true if `data` remains valid until raw_db_in_close(). */
bool raw_db_in_stays(const struct raw_db_in *p, const void *data);
void raw_db_in_close(struct raw_db_in *p);
