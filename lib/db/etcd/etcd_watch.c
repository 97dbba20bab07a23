/* etcd_watch.c - the watch and lease RPCs that the change log needs. */
#include "db/etcd/etcd_watch.h"

#include "db/etcd/rpc.pb-c.h"

int etcd_watch(struct etcd_client *c, size_t endpoint, uint64_t from,
               const struct watch_stream_sink *sink,
               enum etcd_errors *out_fault, struct err *e)
{
	static uint8_t all[] = { 0 };   /* as key and range end: all keys */
	struct watch_stream s;
	const struct grpc_frame_sink frames = { watch_stream_begin,
		watch_stream_bytes, watch_stream_end, &s };
	Etcd__WatchCreateRequest create = ETCD__WATCH_CREATE_REQUEST__INIT;
	Etcd__WatchRequest m = ETCD__WATCH_REQUEST__INIT;
	const struct etcd_client_rpc rpc = { .method = "Watch/Watch",
		.request = &m.base, .idempotent = true, .sink = &frames,
		.max = WATCH_STREAM_MESSAGE_MAX, .endless = true };
	const char *url = etcd_client_url(c, endpoint);
	int rc;

	create.key = create.range_end = (ProtobufCBinaryData){ 1, all };
	create.start_revision = (int64_t)from;
	/* Do not request fragments: etcd measures a fragment again for every
	 * event that it adds, which takes many seconds for a large delete. */
	m.create_request = &create;
	watch_stream_init(&s, sink, from);
	rc = etcd_client_call(c, endpoint, &rpc, NULL, e);
	if (rc == 0)
		rc = err_set(e, ERR_REMOTE, "%s: the watch has ended", url);
	else if (s.refused)
		(void)err_wrap(e, "%s", url);
	*out_fault = s.fault != ETCD_ERRORS_NONE ? s.fault
	             : etcd_client_fault(c);
	watch_stream_clear(&s);
	return rc;
}

int etcd_watch_lease(struct etcd_client *c, size_t endpoint, int64_t id,
                     int64_t *out_ttl_s, struct err *e)
{
	Etcd__LeaseTimeToLiveRequest m = ETCD__LEASE_TIME_TO_LIVE_REQUEST__INIT;
	const struct etcd_client_rpc rpc = { .method = "Lease/LeaseTimeToLive",
		.request = &m.base, .idempotent = true };
	AUTO_MESSAGE Etcd__LeaseTimeToLiveResponse *r = NULL;

	m.id = id;
	r = etcd_client_ask(c, endpoint, &rpc,
	                    &etcd__lease_time_to_live_response__descriptor, e);
	if (r == NULL)
		return -1;
	*out_ttl_s = r->ttl > 0 ? r->granted_ttl : 0;
	return 0;
}

int etcd_watch_leases(struct etcd_client *c, size_t endpoint,
                      int (*on_lease)(void *arg, int64_t id, struct err *e),
                      void *arg, struct err *e)
{
	Etcd__Empty m = ETCD__EMPTY__INIT;
	const struct etcd_client_rpc rpc = { .method = "Lease/LeaseLeases",
		.request = &m.base, .idempotent = true };
	AUTO_MESSAGE Etcd__LeaseLeasesResponse *r = etcd_client_ask(
		c, endpoint, &rpc, &etcd__lease_leases_response__descriptor, e);
	int rc = 0;

	if (r == NULL)
		return -1;
	for (size_t i = 0; rc == 0 && i < r->n_leases; i++)
		rc = on_lease(arg, r->leases[i]->id, e);
	return rc;
}

int etcd_watch_is_compacted(struct etcd_client *c, size_t endpoint,
                            uint64_t revision, bool *out, struct err *e)
{
	static uint8_t key[] = { 0 };
	Etcd__RangeRequest m = ETCD__RANGE_REQUEST__INIT;
	const struct etcd_client_rpc rpc = { .method = "KV/Range",
		.request = &m.base, .idempotent = true };
	int rc;

	m.key = (ProtobufCBinaryData){ 1, key };
	m.count_only = 1;
	m.revision = (int64_t)revision;
	rc = etcd_client_call(c, endpoint, &rpc, NULL, e);
	if (rc < 0 && etcd_client_fault(c) != ETCD_FAULT_COMPACTED)
		return -1;
	*out = rc < 0;
	return 0;
}
