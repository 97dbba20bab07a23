/* rescue_ttls.c - gives each lease of the result a TTL. */
#include <string.h>

#include "backup/rescue/rescue_run.h"
#include "util/base/bytes.h"

enum { GUESSED_TTL_S = 3600 };

static int find_ttl(const struct rescue *r, struct rescue_data *d,
                    const unsigned char key[8], struct err *e)
{
	struct mem_bucket *leases = &d->state.buckets[RESCUE_LEASE];
	const struct mem_bucket_item *it = mem_bucket_find(leases, key, 8);

	if (it != NULL && it->value_len > 0)
		return 0;
	for (size_t i = 0; i < r->source_count; i++) {
		it = mem_bucket_find(
			&r->sources[i]->state.buckets[RESCUE_LEASE], key, 8);
		if (it != NULL)
			return mem_bucket_put(leases, key, 8, it->value,
			                      it->value_len, e);
	}
	d->guessed_leases++;
	return state_machine_put_lease(leases, (int64_t)bytes_be64(key),
	                               GUESSED_TTL_S, e);
}

int rescue_ttls(const struct rescue *r, struct rescue_data *d, struct err *e)
{
	const struct mem_bucket *leases = &d->state.buckets[RESCUE_LEASE];
	unsigned char key[8];

	for (size_t i = 0; i < leases->n; i++) {
		(void)memcpy(key, leases->items[i].key, sizeof(key));
		if (find_ttl(r, d, key, e) < 0)
			return -1;
	}
	for (size_t i = 0; i < d->store.list.count; i++) {
		int64_t lease;

		if (!row_store_is_live(&d->store, i))
			continue;
		lease = row_store_record(&d->store.list.rows[i]).lease;
		bytes_put_be64(key, (uint64_t)lease);
		if (lease != 0 && find_ttl(r, d, key, e) < 0)
			return -1;
	}
	return 0;
}
