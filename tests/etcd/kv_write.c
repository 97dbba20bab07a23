/* kv_write.c - the write RPCs of etcd's KV service. */
#include "tests/etcd/kv_write.h"

#include "tests/etcd/kv_write.pb-c.h"

static ProtobufCBinaryData binary(struct etcd_kv_bytes b)
{
	/* protobuf-c has no const, but packing does not modify the data. */
	return (ProtobufCBinaryData){ b.len, (uint8_t *)(uintptr_t)b.data };
}

/* Run a write call and return the new revision. */
static int write_call(struct etcd_client *c, const struct etcd_client_rpc *rpc,
                      int64_t *out_revision, struct err *e)
{
	Etcd__HeaderOnly *r = etcd_client_ask(
		c, ETCD_CLIENT_ANY, rpc, &etcd__header_only__descriptor, e);
	int rc = 0;

	if (r == NULL)
		return -1;
	if (r->header == NULL)
		rc = etcd_client_undecodable(rpc->method, e);
	else if (out_revision != NULL)
		*out_revision = r->header->revision;
	etcd__header_only__free_unpacked(r, NULL);
	return rc;
}

int kv_write_put(struct etcd_client *c, struct etcd_kv_bytes key,
                 struct etcd_kv_bytes value, int64_t *out_revision,
                 struct err *e)
{
	Kv__Put m = KV__PUT__INIT;
	struct etcd_client_rpc rpc = { .method = "KV/Put", .request = &m.base };

	m.key = binary(key);
	m.value = binary(value);
	return write_call(c, &rpc, out_revision, e);
}

int kv_write_all(struct etcd_client *c, const struct etcd_kv_pair *pairs,
                 size_t n, int64_t *out_revision, struct err *e)
{
	Kv__Txn m = KV__TXN__INIT;
	struct etcd_client_rpc rpc = { .method = "KV/Txn", .request = &m.base };
	Kv__Put puts[KV_WRITE_TXN_MAX];
	Kv__Operation ops[KV_WRITE_TXN_MAX], *list[KV_WRITE_TXN_MAX];

	if (n > KV_WRITE_TXN_MAX)
		return err_set(e, ERR_USAGE,
		               "%zu operations exceed the limit of %d per "
		               "transaction", n, KV_WRITE_TXN_MAX);
	for (size_t i = 0; i < n; i++) {
		kv__put__init(&puts[i]);
		puts[i].key = binary(pairs[i].key);
		puts[i].value = binary(pairs[i].value);
		kv__operation__init(&ops[i]);
		ops[i].put = &puts[i];
		list[i] = &ops[i];
	}
	m.n_success = n;
	m.success = list;
	return write_call(c, &rpc, out_revision, e);
}

int kv_write_delete(struct etcd_client *c, struct etcd_kv_bytes key,
                    uint64_t *out_deleted, struct err *e)
{
	Kv__Delete m = KV__DELETE__INIT;
	struct etcd_client_rpc rpc = { .method = "KV/DeleteRange",
		.request = &m.base };
	Kv__Deleted *r;

	m.key = binary(key);
	r = etcd_client_ask(c, ETCD_CLIENT_ANY, &rpc, &kv__deleted__descriptor,
	                    e);
	if (r == NULL)
		return -1;
	*out_deleted = (uint64_t)r->count;
	kv__deleted__free_unpacked(r, NULL);
	return 0;
}

int kv_write_compact(struct etcd_client *c, int64_t revision, struct err *e)
{
	Kv__Compact m = KV__COMPACT__INIT;
	struct etcd_client_rpc rpc = { .method = "KV/Compact",
		.request = &m.base, .slow = true };

	m.revision = revision;
	m.physical = 1;
	return write_call(c, &rpc, NULL, e);
}
