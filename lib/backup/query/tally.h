/* tally.h - count objects and sum their sizes by name. */
#pragma once

#include "util/base/err.h"

struct tally_one {
	char *name;
	uint64_t count, bytes;
};

struct tally {
	struct tally_one *list;         /* sorted by name */
	size_t count, capacity;
};
#define TALLY_INIT { .list = NULL }

int tally_add(struct tally *t, const char *name, uint64_t bytes,
              struct err *e) MUST_USE;
/* Return the entry for `name`, or NULL. */
const struct tally_one *tally_find(const struct tally *t, const char *name);
/* Sort by size, largest first. Do not add or look up entries afterwards. */
void tally_sort(struct tally *t);
void tally_clear(struct tally *t);
