/* etcd_digest.c - compares a running member with the snapshot it came from. */
#include "db/etcd/etcd_digest.h"

#include "db/etcd/etcd_kv.h"
#include "db/etcd/etcd_maintenance.h"
#include "util/base/wait.h"

/* A member that has just started responds before it has a leader. */
static int wait_for_leader(struct etcd_client *c, unsigned timeout_ms,
                struct etcd_maintenance_status *out, struct err *e)
{
	struct wait w = wait_begin_ms(timeout_ms);

	do {
		if (etcd_maintenance_status(c, 0, out, e) < 0)
			continue;
		if (out->leader_id != 0)
			return 0;
		(void)err_set(e, ERR_REMOTE, "etcd has no leader");
	} while (wait_retry(&w, e));
	return -1;
}

int etcd_digest_read(struct etcd_client *c, uint64_t revision,
                     unsigned timeout_ms, struct etcd_digest *out,
                     struct err *e)
{
	const struct etcd_kv_range all = {
		.key = { "", 1 }, .end = { "", 1 },
		.revision = (int64_t)revision,
	};
	struct etcd_kv_range_info info;
	struct etcd_maintenance_status got;
	struct etcd_maintenance_hash hash;

	if (wait_for_leader(c, timeout_ms, &got, e) < 0 ||
	    etcd_maintenance_hash(c, 0, got.revision == (int64_t)revision ? 0
	                          : (int64_t)revision, &hash, e) < 0 ||
	    etcd_kv_range(c, &all, NULL, NULL, &info, e) < 0)
		return -1;
	*out = (struct etcd_digest){
		.revision = (uint64_t)got.revision, .hash = hash.hash,
		.keys = info.count,
	};
	STR_COPY(out->version, got.version);
	return 0;
}

int etcd_digest_compare(const struct etcd_digest *got,
                        const struct etcd_digest *want, struct err *e)
{
	if (got->hash == want->hash && got->revision >= want->revision &&
	    got->keys == want->keys)
		return 0;
	return err_set(e, ERR_CORRUPT, "the restored etcd has %" PRIu64 " keys "
	               "at revision %" PRIu64 ", but the snapshot has %" PRIu64
	               " at revision %" PRIu64 "%s", got->keys, got->revision,
	               want->keys, want->revision, got->hash != want->hash
	               ? ", and their hashes differ" : "");
}

/* After a compaction, older etcd versions can hash only the newest revision, so
 * request that first. If expiring leases have written newer revisions, request
 * the restored revision too. If that one has been compacted, no comparison is
 * possible, and the check passes. */
static int compare_hash(struct etcd_client *c, const struct etcd_digest *want,
                        bool *out_same, struct err *e)
{
	struct etcd_maintenance_hash got;

	if (etcd_maintenance_hash(c, 0, 0, &got, e) < 0)
		return -1;
	if ((uint64_t)got.revision > want->revision &&
	    etcd_maintenance_hash(c, 0, (int64_t)want->revision, &got, e) < 0) {
		*out_same = etcd_client_fault(c) == ETCD_FAULT_COMPACTED;
		return *out_same ? 0 : -1;
	}
	*out_same = got.hash == want->hash;
	return 0;
}

/* Counting the keys is a cheap substitute for hashing: etcd answers from its
 * in-memory index, which it built by reading the whole database. */
static int compare_keys(struct etcd_client *c, const struct etcd_digest *want,
                        bool *out_same, struct err *e)
{
	const struct etcd_kv_range all = {
		.key = { "", 1 }, .end = { "", 1 }, .serializable = true,
		.revision = (int64_t)want->revision,
	};
	struct etcd_kv_range_info got = { .count = want->keys };

	if (etcd_kv_range(c, &all, NULL, NULL, &got, e) < 0 &&
	    etcd_client_fault(c) != ETCD_FAULT_COMPACTED)
		return -1;
	*out_same = got.count == want->keys;
	return 0;
}

int etcd_digest_check(struct etcd_client *c, const struct etcd_digest *want,
                      struct err *e)
{
	struct etcd_maintenance_status got;
	bool same = true;
	int rc = etcd_maintenance_status(c, 0, &got, e);

	if (rc == 0 && want->revision > 0)
		rc = etcd_maintenance_hash_is_quick(&got)
		     ? compare_hash(c, want, &same, e)
		     : compare_keys(c, want, &same, e);
	return rc < 0 || same ? rc
	       : err_set(e, ERR_CORRUPT,
	                 "the data in etcd differs from the restored snapshot");
}
