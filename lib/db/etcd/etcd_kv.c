/* etcd_kv.c - the RPCs of etcd's KV service. */
#include "db/etcd/etcd_kv.h"

#include "db/etcd/rpc.pb-c.h"

enum { PAGE = 1000 };

static ProtobufCBinaryData binary(struct etcd_kv_bytes b)
{
	/* protobuf-c has no const, but packing does not modify the data. */
	return (ProtobufCBinaryData){ b.len, (uint8_t *)(uintptr_t)b.data };
}

static struct etcd_kv_bytes bytes(ProtobufCBinaryData b)
{
	return (struct etcd_kv_bytes){ b.data, b.len };
}

/* The state of a paginated range request. */
struct walk {
	Etcd__RangeRequest m;
	struct buf next;                /* first key of the next page */
	struct etcd_kv_range_info info;
	bool more;
	etcd_kv_pair_fn on_pair;
	void *arg;
};

static int deliver_pairs(struct walk *w, const Etcd__RangeResponse *r,
                         struct err *e)
{
	for (size_t i = 0; w->on_pair != NULL && i < r->n_kvs; i++) {
		const Etcd__KeyValue *kv = r->kvs[i];
		struct etcd_kv_pair pair = {
			bytes(kv->key), bytes(kv->value), kv->create_revision,
			kv->mod_revision, kv->version, kv->lease
		};

		if (w->on_pair(w->arg, &pair, e) < 0)
			return -1;
	}
	return 0;
}

/* Request the next page, which starts after the last key, at the same
 * revision. */
static int next_page(struct walk *w, const Etcd__RangeResponse *r,
                     struct err *e)
{
	const ProtobufCBinaryData *last;

	w->more = r->more;
	if (!r->more)
		return 0;
	if (r->n_kvs == 0 || w->m.revision < 0)
		return etcd_client_undecodable("Range", e);
	last = &r->kvs[r->n_kvs - 1]->key;
	buf_clear(&w->next);
	buf_append(&w->next, last->data, last->len);
	buf_append(&w->next, "", 1);
	w->m.key.data = (uint8_t *)w->next.data;
	w->m.key.len = w->next.len;
	return buf_check(&w->next, e);
}

static int parse_page(struct walk *w, const struct buf *b, struct err *e)
{
	AUTO_MESSAGE Etcd__RangeResponse *r =
		etcd__range_response__unpack(NULL, b->len,
		                             (const uint8_t *)b->data);

	if (r == NULL || r->header == NULL || r->count < 0)
		return etcd_client_undecodable("Range", e);
	if (w->info.revision == 0) {
		if (w->m.revision == 0)
			w->m.revision = r->header->revision;
		w->info.revision = w->m.revision;
		w->info.count = (uint64_t)r->count;
		w->info.cluster_id = r->header->cluster_id;
	}
	if (deliver_pairs(w, r, e) < 0)
		return -1;
	return next_page(w, r, e);
}

static int walk(struct etcd_client *c, struct walk *w, struct err *e)
{
	struct etcd_client_rpc rpc = { .method = "KV/Range",
		.request = &w->m.base, .idempotent = true, .bulk = true };
	AUTO(buf_close) struct buf reply = BUF_INIT(BUF_MAX_RPC);

	do {
		if (etcd_client_call(c, ETCD_CLIENT_ANY, &rpc, &reply, e) < 0) {
			if (!etcd_client_too_long(c) || w->m.limit <= 1)
				return -1;
			w->m.limit = w->m.limit / 8 + 1;
			w->more = true;
		} else if (parse_page(w, &reply, e) < 0) {
			return -1;
		}
	} while (w->more);
	return 0;
}

int etcd_kv_range(struct etcd_client *c, const struct etcd_kv_range *range,
                  etcd_kv_pair_fn on_pair, void *arg,
                  struct etcd_kv_range_info *out, struct err *e)
{
	struct walk w = { .m = ETCD__RANGE_REQUEST__INIT,
		.next = BUF_INIT(BUF_MAX_RPC), .on_pair = on_pair, .arg = arg };
	int rc;

	w.m.key = binary(range->key);
	w.m.range_end = binary(range->end);
	w.m.revision = range->revision;
	w.m.keys_only = range->keys_only;
	w.m.serializable = range->serializable;
	w.m.limit = range->page != 0 ? range->page : PAGE;
	w.m.count_only = on_pair == NULL;
	rc = walk(c, &w, e);
	if (rc == 0 && out != NULL)
		*out = w.info;
	buf_close(&w.next);
	return rc;
}

int etcd_kv_revision(struct etcd_client *c, size_t endpoint, int64_t *out,
                     struct err *e)
{
	Etcd__RangeRequest m = ETCD__RANGE_REQUEST__INIT;
	const struct etcd_client_rpc rpc = { .method = "KV/Range",
		.request = &m.base, .idempotent = true };
	AUTO(buf_close) struct buf reply = BUF_INIT(BUF_MAX_RPC);
	AUTO_MESSAGE Etcd__HeaderOnly *r = NULL;

	m.key = binary((struct etcd_kv_bytes){ "", 1 });
	m.count_only = 1;
	if (etcd_client_call(c, endpoint, &rpc, &reply, e) < 0)
		return -1;
	r = etcd__header_only__unpack(NULL, reply.len, (uint8_t *)reply.data);
	if (r == NULL || r->header == NULL)
		return etcd_client_undecodable(rpc.method, e);
	*out = r->header->revision;
	return 0;
}

enum { COMPARE_MOD_REVISION = 2 };      /* Compare.CompareTarget */

struct txn {
	Etcd__TxnRequest m;
	Etcd__Compare *compares[ETCD_KV_TXN_MAX];
	Etcd__RequestOp *ops[ETCD_KV_TXN_MAX];
	struct txn_key {
		Etcd__Compare compare;
		Etcd__RequestOp op;
		Etcd__PutRequest put;
		Etcd__DeleteRangeRequest delete;
	} keys[ETCD_KV_TXN_MAX];
};

static void add_write(struct txn *t, const struct etcd_kv_write *w)
{
	struct txn_key *k = &t->keys[t->m.n_compare];

	*k = (struct txn_key){
		ETCD__COMPARE__INIT, ETCD__REQUEST_OP__INIT,
		ETCD__PUT_REQUEST__INIT, ETCD__DELETE_RANGE_REQUEST__INIT,
	};
	k->compare.key = k->put.key = k->delete.key = binary(w->key);
	k->compare.target = COMPARE_MOD_REVISION;
	k->compare.target_union_case = ETCD__COMPARE__TARGET_UNION_MOD_REVISION;
	k->compare.mod_revision = w->mod_revision;
	k->put.value = binary(w->value);
	t->compares[t->m.n_compare++] = &k->compare;
	if (w->type == ETCD_KV_COMPARE_ONLY)
		return;
	if (w->type == ETCD_KV_PUT)
		k->op.request_put = &k->put;
	else
		k->op.request_delete_range = &k->delete;
	t->ops[t->m.n_success++] = &k->op;
}

int etcd_kv_txn(struct etcd_client *c, const struct etcd_kv_write *writes,
                size_t count, int64_t *out_revision, struct err *e)
{
	struct txn t = { .m = ETCD__TXN_REQUEST__INIT };
	struct etcd_client_rpc rpc = { .method = "KV/Txn",
		.request = &t.m.base, .slow = true };
	AUTO_MESSAGE Etcd__TxnResponse *r = NULL;

	if (count > ETCD_KV_TXN_MAX)
		return err_set(e, ERR_LIMIT, "too many keys for a transaction");
	t.m.compare = t.compares;
	t.m.success = t.ops;
	for (size_t i = 0; i < count; i++)
		add_write(&t, &writes[i]);
	rpc.idempotent = t.m.n_success == 0;
	r = etcd_client_ask(c, ETCD_CLIENT_ANY, &rpc,
	                    &etcd__txn_response__descriptor, e);
	if (r == NULL)
		return -1;
	if (r->header == NULL || r->header->revision <= 0)
		return etcd_client_undecodable(rpc.method, e);
	*out_revision = r->succeeded ? r->header->revision : 0;
	return 0;
}
