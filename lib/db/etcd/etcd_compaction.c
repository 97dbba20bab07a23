/* etcd_compaction.c - finds a member's compactions and their cached hashes. */
#include "db/etcd/etcd_compaction.h"

#include "db/etcd/etcd_maintenance.h"
#include "db/etcd/rpc.pb-c.h"

/* Kubernetes writes the revision of each compaction to this key just before it
 * compacts. */
#define COMPACT_KEY "compact_rev_key"

enum { NUMBER_MAX = 20 };

static bool is_since(const char *version, unsigned patch)
{
	unsigned v[3] = {};

	return sscanf(version, "%u.%u.%u", &v[0], &v[1], &v[2]) == 3 &&
	       (v[0] > 3 || (v[0] == 3 && (v[1] > 5 ||
	                                   (v[1] == 5 && v[2] >= patch))));
}

bool etcd_compaction_is_cached(const char *version)
{
	return is_since(version, 5);
}

bool etcd_compaction_is_reliable(const char *version)
{
	return is_since(version, 10);
}

/* Read COMPACT_KEY at `revision`. Whether or not the key exists, `out_past`
 * reports whether that revision has been compacted. */
static int read_compact_key(struct etcd_client *c, size_t endpoint,
                            int64_t revision, bool *out_past, int64_t *out,
                            struct err *e)
{
	Etcd__RangeRequest m = ETCD__RANGE_REQUEST__INIT;
	const struct etcd_client_rpc rpc = { .method = "KV/Range",
		.request = &m.base, .idempotent = true };
	AUTO_MESSAGE Etcd__RangeResponse *r = NULL;
	char number[NUMBER_MAX + 1] = "";

	m.key = (ProtobufCBinaryData){
		strlen(COMPACT_KEY), (uint8_t *)COMPACT_KEY,
	};
	m.revision = revision;
	m.serializable = 1;
	r = etcd_client_ask(c, endpoint, &rpc,
	                    &etcd__range_response__descriptor, e);
	*out = 0;
	*out_past = r == NULL && etcd_client_fault(c) == ETCD_FAULT_COMPACTED;
	if (r == NULL)
		return *out_past ? 0 : -1;
	if (r->n_kvs == 1 && r->kvs[0]->value.len <= NUMBER_MAX) {
		(void)memcpy(number, r->kvs[0]->value.data,
		             r->kvs[0]->value.len);
		*out = strtoll(number, NULL, 10);
	}
	return 0;
}

static int is_past(struct etcd_client *c, size_t endpoint, int64_t revision,
                   bool *out, struct err *e)
{
	int64_t ignored;

	return read_compact_key(c, endpoint, revision, out, &ignored, e);
}

int etcd_compaction_last(struct etcd_client *c, size_t endpoint, int64_t since,
                         int64_t *out, struct err *e)
{
	int64_t past = since > 0 ? since : 1, open;
	struct etcd_maintenance_status status;
	bool compacted;

	if (is_past(c, endpoint, past, &compacted, e) < 0)
		return -1;
	if (!compacted) {
		*out = since;
		return 0;
	}
	/* No RPC returns the compaction revision, so find it by binary
	 * search. */
	if (etcd_maintenance_status(c, endpoint, &status, e) < 0)
		return -1;
	open = status.revision;
	while (open - past > 1) {
		int64_t mid = past + (open - past) / 2;

		if (is_past(c, endpoint, mid, &compacted, e) < 0)
			return -1;
		if (compacted)
			past = mid;
		else
			open = mid;
	}
	*out = open;
	return 0;
}

int etcd_compaction_before(struct etcd_client *c, size_t endpoint, int64_t last,
                           int64_t *out, struct err *e)
{
	int64_t before;
	bool compacted;

	if (read_compact_key(c, endpoint, last, &compacted, &before, e) < 0)
		return -1;
	*out = !compacted && before > 0 && before < last ? before : 0;
	return 0;
}

int etcd_compaction_read(struct etcd_client *c, size_t endpoint, int64_t from,
                         struct etcd_compaction *out, size_t *out_n,
                         struct err *e)
{
	size_t n = 0;

	for (int64_t at = from; at > 0 && n < ETCD_COMPACTION_KEPT; n++) {
		struct etcd_maintenance_hash h;
		bool compacted;

		if (is_past(c, endpoint, at, &compacted, e) < 0)
			return -1;
		if (!compacted)
			break;
		if (etcd_maintenance_hash(c, endpoint, at, &h, e) < 0) {
			if (etcd_client_fault(c) == ETCD_FAULT_COMPACTED)
				break;
			return -1;
		}
		out[n] = (struct etcd_compaction){
			.revision = at, .before = h.compact_revision,
			.hash = h.hash,
		};
		/* Continue with the previous compaction, which must be
		 * older. */
		at = h.compact_revision < at ? h.compact_revision : 0;
	}
	*out_n = n;
	return 0;
}
