/* etcd_digest_test.c - a failed HashKV call does not confirm restored data. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "db/etcd/etcd_digest.h"
#include "db/etcd/etcd_kv.h"
#include "db/etcd/etcd_maintenance.h"

/* These functions replace the client. The member is at revision 6, and fails
 * to hash any older revision. */
static enum etcd_errors fault;

enum etcd_errors etcd_client_fault(const struct etcd_client *)
{
	return fault;
}

int etcd_maintenance_status(struct etcd_client *, size_t,
                            struct etcd_maintenance_status *out, struct err *)
{
	*out = (struct etcd_maintenance_status){ .revision = 6 };
	return 0;
}

bool etcd_maintenance_hash_is_quick(const struct etcd_maintenance_status *)
{
	return true;
}

int etcd_maintenance_hash(struct etcd_client *, size_t,
                          int64_t revision, struct etcd_maintenance_hash *out,
                          struct err *e)
{
	*out = (struct etcd_maintenance_hash){ .revision = 6 };
	return revision == 0 ? 0 : err_set(e, ERR_REMOTE, "HashKV failed");
}

int etcd_kv_range(struct etcd_client *, const struct etcd_kv_range *,
                  int (*)(void *arg, const struct etcd_kv_pair *pair,
                                 struct err *e),
                  void *arg, struct etcd_kv_range_info *, struct err *e)
{
	(void)arg;
	return err_set(e, ERR_USAGE, "unexpected call");
}

static void only_a_compaction_is_tolerated(void **)
{
	const struct etcd_digest want = { .revision = 5, .hash = 1 };
	struct err e = ERR_INIT;

	assert_int_equal(etcd_digest_check(NULL, &want, &e), -1);
	assert_int_equal(e.kind, ERR_REMOTE);
	fault = ETCD_FAULT_COMPACTED;
	assert_int_equal(etcd_digest_check(NULL, &want, &e), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_a_compaction_is_tolerated),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
