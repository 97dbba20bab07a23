/* dir_iter.h - iteration over the entries of a directory. */
#pragma once

#include "util/base/err.h"

struct dir_iter {
	void *names;                    /* a DIR */
	int error;                      /* errno of a failed read */
};

/* Start at the first entry of `dir`. The caller still owns `dir`. */
int dir_iter_open(struct dir_iter *l, int dir, struct err *e) MUST_USE;
/* Return the next name, skipping "." and "..", or NULL at the end or on
 * error. */
const char *dir_iter_next(struct dir_iter *l);
/* Close the iterator. Returns `rc`, the result of the caller's loop, or -1 if a
 * read error cut the listing short. */
int dir_iter_close(struct dir_iter *l, int rc, struct err *e) MUST_USE;
