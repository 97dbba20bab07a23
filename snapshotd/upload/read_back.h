/* read_back.h - compare a copy with its original, without storing the copy. */
#pragma once

#include "backup/store/store.h"

/* Set `*out_same` if the file `original` begins with the whole copy `name`.  A
 * signal interrupts the comparison with ERR_STOPPED. */
int read_back_compare(struct store *s, const char *name, int original,
                      bool *out_same, struct err *e) MUST_USE;
