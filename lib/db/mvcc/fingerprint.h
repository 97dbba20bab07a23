/* fingerprint.h - 64-bit fingerprints that identify the keys of a database. The
 * seed is random, so that collisions cannot be crafted. */
#pragma once

#include "db/mvcc/spill_array.h"
#include "util/base/err.h"

int fingerprint_seed(uint64_t *out, struct err *e) MUST_USE;
/* Never returns 0. */
uint64_t fingerprint_of(uint64_t seed, const void *key, size_t len);

/* An open-addressing hash set of up to millions of fingerprints. It takes 16 to
 * 32 bytes per element, stored in a spill array. */
struct fingerprint_set {                /* 0 marks a free slot */
	uint64_t *slots;
	size_t mask;
	struct spill_array bulk;
};
#define FINGERPRINT_SET_INIT { .slots = NULL, .bulk = SPILL_ARRAY_INIT }

/* Create a set for up to `n` elements. Call fingerprint_set_close() afterwards,
 * even on failure. */
int fingerprint_set_open(struct fingerprint_set *s, size_t n,
                         struct err *e) MUST_USE;
/* Returns false if `key` is already in the set. */
bool fingerprint_set_add(const struct fingerprint_set *s, uint64_t key);
bool fingerprint_set_has(const struct fingerprint_set *s, uint64_t key);
/* Prefetch the slot for `key`. */
static inline void fingerprint_set_prefetch(const struct fingerprint_set *s,
                                            uint64_t key)
{
	__builtin_prefetch(&s->slots[key & s->mask], 1);
}
void fingerprint_set_close(struct fingerprint_set *s);
