/* etcd_maintenance.c - the RPCs of etcd's Maintenance service. */
#include "db/etcd/etcd_maintenance.h"

#include "db/etcd/rpc.pb-c.h"
#include "util/base/wait.h"

/* Maintenance/Alarm's actions. */
enum { ALARM_GET = 0, ALARM_DEACTIVATE = 2 };

/* etcd hashes this much in about 100 ms. */
#define QUICK_BYTES (UINT64_C(64) << 20)

static uint64_t not_negative(int64_t n)
{
	return n > 0 ? (uint64_t)n : 0;
}

/* ---- status ---- */

static const Etcd__Empty empty = ETCD__EMPTY__INIT;
static const struct etcd_client_rpc status_rpc = {
	.method = "Maintenance/Status", .request = &empty.base,
	.idempotent = true,
};

static void copy_version(char *out, const char *from)
{
	const size_t last = ETCD_MAINTENANCE_VERSION_MAX - 1;
	size_t i;

	for (i = 0; from[i] != '\0' && i < last; i++)
		out[i] = from[i] > ' ' && from[i] < 0x7f ? from[i] : '?';
	out[i] = '\0';
}

static int decode_status(const struct buf *b,
                         struct etcd_maintenance_status *out, struct err *e)
{
	AUTO_MESSAGE Etcd__StatusResponse *r =
		etcd__status_response__unpack(NULL, b->len,
		                              (const uint8_t *)b->data);

	if (r == NULL || r->header == NULL)
		return etcd_client_undecodable("Status", e);
	*out = (struct etcd_maintenance_status){
		.cluster_id = r->header->cluster_id,
		.member_id = r->header->member_id,
		.leader_id = r->leader,
		.revision = r->header->revision,
		.raft_term = r->raft_term,
		.raft_index = r->raft_index,
		.raft_applied = r->raft_applied_index,
		.db_size = not_negative(r->db_size),
		.db_in_use = not_negative(r->db_size_in_use),
		.db_quota = not_negative(r->db_size_quota),
		.learner = r->is_learner,
		.no_leader = r->leader == 0,
	};
	copy_version(out->version, r->version);
	copy_version(out->storage_version, r->storage_version);
	for (size_t i = 0; i < r->n_errors; i++) {
		out->no_space |= strstr(r->errors[i], "alarm:NOSPACE") != NULL;
		out->corrupt |= strstr(r->errors[i], "alarm:CORRUPT") != NULL;
	}
	return 0;
}

uint64_t etcd_maintenance_used_bytes(const struct etcd_maintenance_status *s)
{
	return s->db_in_use > 0 ? s->db_in_use : s->db_size;
}

bool etcd_maintenance_leads(const struct etcd_maintenance_status *s)
{
	return s->leader_id != 0 && s->leader_id == s->member_id;
}

int etcd_maintenance_status(struct etcd_client *c, size_t endpoint,
                            struct etcd_maintenance_status *out, struct err *e)
{
	AUTO(buf_close) struct buf reply = BUF_INIT(BUF_MAX_RPC);

	if (etcd_client_call(c, endpoint, &status_rpc, &reply, e) < 0)
		return -1;
	return decode_status(&reply, out, e);
}

void etcd_maintenance_status_all(
	struct etcd_client *c, struct etcd_maintenance_status_result *results)
{
	struct etcd_client_result answers[ETCD_CLIENT_ENDPOINTS_MAX];

	etcd_client_call_all(c, &status_rpc, answers);
	for (size_t i = 0; i < etcd_client_count(c); i++) {
		struct etcd_maintenance_status_result *r = &results[i];

		r->rc = answers[i].rc;
		r->err = answers[i].err;
		r->fault = answers[i].fault;
		if (r->rc == 0)
			r->rc = decode_status(&answers[i].reply, &r->status,
			                      &r->err);
		buf_close(&answers[i].reply);
	}
}

int etcd_maintenance_move_leader(struct etcd_client *c, size_t endpoint,
                                 uint64_t to, struct err *e)
{
	Etcd__MemberId m = ETCD__MEMBER_ID__INIT;
	struct etcd_client_rpc rpc = { .method = "Maintenance/MoveLeader",
		.request = &m.base };

	m.id = to;
	return etcd_client_call(c, endpoint, &rpc, NULL, e);
}

/* ---- reclaiming space ---- */

/* Both calls process the whole database, so they get as long as a learner does
 * to receive it. */
#define WHOLE_DATABASE_MS wait_ms(WAIT_LEARNER)

int etcd_maintenance_compact(struct etcd_client *c, size_t endpoint,
                             int64_t revision, struct err *e)
{
	Etcd__CompactionRequest m = ETCD__COMPACTION_REQUEST__INIT;
	const struct etcd_client_rpc rpc = { .method = "KV/Compact",
		.request = &m.base, .total_ms = WHOLE_DATABASE_MS };

	m.revision = revision;
	m.physical = 1;
	if (etcd_client_call(c, endpoint, &rpc, NULL, e) == 0)
		return 0;
	/* Before it refuses a physical compaction, the member waits for the
	 * earlier ones (compactBarrier() in etcd's mvcc/kvstore.go). */
	return etcd_client_fault(c) == ETCD_FAULT_COMPACTED ? 0 : -1;
}

int etcd_maintenance_defragment(struct etcd_client *c, size_t endpoint,
                                struct err *e)
{
	const struct etcd_client_rpc rpc = {
		.method = "Maintenance/Defragment", .request = &empty.base,
		.total_ms = WHOLE_DATABASE_MS,
	};

	return etcd_client_call(c, endpoint, &rpc, NULL, e);
}

/* ---- hashes ---- */

int etcd_maintenance_hash(struct etcd_client *c, size_t endpoint,
                          int64_t revision, struct etcd_maintenance_hash *out,
                          struct err *e)
{
	Etcd__HashKvRequest m = ETCD__HASH_KV_REQUEST__INIT;
	struct etcd_client_rpc rpc = { .method = "Maintenance/HashKV",
		.request = &m.base, .idempotent = true, .slow = true };
	AUTO_MESSAGE Etcd__HashKvResponse *r = NULL;

	m.revision = revision;
	r = etcd_client_ask(c, endpoint, &rpc,
	                    &etcd__hash_kv_response__descriptor, e);
	if (r == NULL)
		return -1;
	if (r->header == NULL)
		return etcd_client_undecodable("HashKV", e);
	*out = (struct etcd_maintenance_hash){
		.member_id = r->header->member_id,
		.revision = r->header->revision,
		.compact_revision = r->compact_revision,
		.hash_revision = r->hash_revision,
		.hash = r->hash,
	};
	return 0;
}

bool etcd_maintenance_hash_is_quick(const struct etcd_maintenance_status *s)
{
	return etcd_maintenance_used_bytes(s) <= QUICK_BYTES;
}

/* ---- alarms ---- */

int etcd_maintenance_alarms(struct etcd_client *c, size_t endpoint,
                            struct etcd_maintenance_alarms *out, struct err *e)
{
	Etcd__AlarmRequest m = ETCD__ALARM_REQUEST__INIT;
	struct etcd_client_rpc rpc = { .method = "Maintenance/Alarm",
		.request = &m.base, .idempotent = true };
	AUTO_MESSAGE Etcd__AlarmResponse *r = NULL;

	m.action = ALARM_GET;
	r = etcd_client_ask(c, endpoint, &rpc,
	                    &etcd__alarm_response__descriptor, e);
	if (r == NULL)
		return -1;
	if (r->n_alarms > ETCD_MAINTENANCE_ALARMS_MAX)
		return etcd_client_undecodable("Alarm", e);
	out->count = r->n_alarms;
	for (size_t i = 0; i < r->n_alarms; i++)
		out->list[i] = (struct etcd_maintenance_alarm){
			.member_id = r->alarms[i]->member_id,
			.type = r->alarms[i]->alarm,
		};
	return 0;
}

int etcd_maintenance_disarm(struct etcd_client *c,
                            const struct etcd_maintenance_alarm *alarm,
                            struct err *e)
{
	Etcd__AlarmRequest m = ETCD__ALARM_REQUEST__INIT;
	struct etcd_client_rpc rpc = { .method = "Maintenance/Alarm",
		.request = &m.base, .idempotent = true };

	m.action = ALARM_DEACTIVATE;
	m.member_id = alarm->member_id;
	m.alarm = alarm->type;
	return etcd_client_call(c, ETCD_CLIENT_ANY, &rpc, NULL, e);
}

/* ---- snapshot ---- */

int etcd_maintenance_snapshot(struct etcd_client *c, size_t endpoint,
                              const struct snapshot_stream_sink *sink,
                              struct etcd_maintenance_snapshot *out,
                              struct err *e)
{
	struct snapshot_stream s;
	const struct grpc_frame_sink frames = { snapshot_stream_begin,
		snapshot_stream_bytes, snapshot_stream_end, &s };
	const char *url = etcd_client_url(c, endpoint);
	struct etcd_client_rpc rpc = {
		.method = "Maintenance/Snapshot", .request = &empty.base,
		.idempotent = true, .sink = &frames,
		.max = SNAPSHOT_STREAM_MESSAGE_MAX,
	};

	snapshot_stream_init(&s, sink);
	if (etcd_client_call(c, endpoint, &rpc, NULL, e) < 0)
		return s.refused ? err_wrap(e, "%s", url) : -1;
	if (snapshot_stream_finish(&s, e) < 0)
		return err_wrap(e, "%s", url);
	out->size = s.size;
	(void)memcpy(out->digest, s.digest, sizeof(out->digest));
	(void)memcpy(out->storage_version, s.version, sizeof(s.version));
	return 0;
}
