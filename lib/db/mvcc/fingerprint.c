/* fingerprint.c - seeded XXH3 hashes of keys. */
#include "db/mvcc/fingerprint.h"

#include <sys/random.h>

#include <xxhash.h>

int fingerprint_seed(uint64_t *out, struct err *e)
{
	return getrandom(out, sizeof(*out), 0) == sizeof(*out) ? 0
	       : err_sys(e, "cannot get random bytes");
}

uint64_t fingerprint_of(uint64_t seed, const void *key, size_t len)
{
	uint64_t h = XXH3_64bits_withSeed(key, len, seed);

	return h == 0 ? 1 : h;
}

int fingerprint_set_open(struct fingerprint_set *s, size_t n, struct err *e)
{
	size_t capacity = 16;

	while (capacity < n * 2)
		capacity *= 2;
	s->mask = capacity - 1;
	if (spill_array_open(&s->bulk, capacity * sizeof(*s->slots), e) < 0 ||
	    spill_array_grow(&s->bulk, capacity * sizeof(*s->slots), e) < 0)
		return -1;
	s->slots = s->bulk.at;
	return 0;
}

/* Return the slot that holds `key` or should hold it. The table is at most half
 * full, so the search terminates. */
static uint64_t *find(const struct fingerprint_set *s, uint64_t key)
{
	size_t i = key & s->mask;

	while (s->slots[i] != 0 && s->slots[i] != key)
		i = (i + 1) & s->mask;
	return &s->slots[i];
}

bool fingerprint_set_add(const struct fingerprint_set *s, uint64_t key)
{
	uint64_t *slot = find(s, key);

	if (*slot == key)
		return false;
	*slot = key;
	return true;
}

bool fingerprint_set_has(const struct fingerprint_set *s, uint64_t key)
{
	return *find(s, key) == key;
}

void fingerprint_set_close(struct fingerprint_set *s)
{
	spill_array_close(&s->bulk);
	*s = (struct fingerprint_set)FINGERPRINT_SET_INIT;
}
