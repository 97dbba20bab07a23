/* state_machine.c - dispatches requests, and applies those that write no rows
 * themselves. */
#include "db/mvcc/state_machine.h"

#include "db/mvcc/buckets.h"
#include "db/mvcc/request.h"
#include "db/mvcc/request_fields.h"
#include "db/mvcc/state_machine_txn.h"
#include "util/base/bytes.h"

#define LEASE_TTL_MAX INT64_C(9000000000)       /* seconds */
#define ROOT_ROLE "root"

enum { USER_ROLE = 3 };                 /* field of authpb.User */
enum { STORED_ALARM_MEMBER = 1, STORED_ALARM_TYPE = 2 };
enum { LEASE_ID = 1, LEASE_TTL = 2 };

/* Return the active alarm types as a set of bits. */
static unsigned active_alarms(const struct state_machine *m)
{
	unsigned active = 0;

	for (size_t i = 0; i < m->alarms->n; i++) {
		const struct mem_bucket_item *it = &m->alarms->items[i];
		const uint64_t type = protobuf_find(it->key, it->key_len,
		                                    STORED_ALARM_TYPE).varint;

		if (type == ALARM_NOSPACE || type == ALARM_CORRUPT)
			active |= (unsigned)type;
	}
	return active;
}

static int apply_alarm(struct state_machine *m, const struct protobuf_field *r,
                       struct err *e)
{
	const uint64_t action = field_of(r, ALARM_ACTION).varint;
	const uint64_t member = field_of(r, ALARM_MEMBER).varint;
	const uint64_t type = field_of(r, ALARM_TYPE).varint;
	AUTO(buf_close) struct buf key = BUF_INIT(BUF_MAX_LINE);

	if (type == 0)
		return 0;
	if (member != 0)
		protobuf_put_u64(&key, STORED_ALARM_MEMBER, member);
	protobuf_put_u64(&key, STORED_ALARM_TYPE, type);
	if (buf_check(&key, e) < 0)
		return -1;
	if (action == ALARM_ACTIVATE &&
	    mem_bucket_put(m->alarms, key.data, key.len, "", 0, e) < 0)
		return -1;
	if (action == ALARM_DEACTIVATE)
		mem_bucket_delete(m->alarms, key.data, key.len);
	return 0;
}

const struct mem_bucket_item *state_machine_find_lease(
	const struct mem_bucket *leases, uint64_t id)
{
	unsigned char key[8];

	bytes_put_be64(key, id);
	return mem_bucket_find(leases, key, sizeof(key));
}

int state_machine_put_lease(struct mem_bucket *leases, int64_t id,
                            int64_t ttl_s, struct err *e)
{
	AUTO(buf_close) struct buf value = BUF_INIT(BUF_MAX_LINE);
	unsigned char key[8];

	bytes_put_be64(key, (uint64_t)id);
	protobuf_put_u64(&value, LEASE_ID, (uint64_t)id);
	protobuf_put_u64(&value, LEASE_TTL, (uint64_t)(ttl_s < 1 ? 1 : ttl_s));
	if (buf_check(&value, e) < 0)
		return -1;
	return mem_bucket_put(leases, key, sizeof(key), value.data, value.len,
	                      e);
}

static int grant_lease(struct state_machine *m, const struct protobuf_field *r,
                       struct err *e)
{
	const uint64_t id = field_of(r, GRANT_ID).varint;
	const int64_t ttl_s = (int64_t)field_of(r, GRANT_TTL).varint;

	if (id == 0 || ttl_s > LEASE_TTL_MAX ||
	    state_machine_find_lease(m->leases, id) != NULL)
		return 0;
	return state_machine_put_lease(m->leases, (int64_t)id, ttl_s, e);
}

static bool has_root_role(const struct mem_bucket_item *user)
{
	const unsigned char *at = user->value, *end = at + user->value_len;
	struct protobuf_field f;

	while (protobuf_next(&f, &at, end))
		if (f.number == USER_ROLE &&
		    page_key_cmp(f.data, f.len, ROOT_ROLE,
		                 strlen(ROOT_ROLE)) == 0)
			return true;
	return false;
}

/* Return whether etcd certainly permits a request with this header. */
static bool is_permitted(const struct state_machine *m,
                         const struct protobuf_field *header)
{
	const struct protobuf_field name = field_of(header, HEADER_USER);
	const struct mem_bucket_item *at, *user;

	at = mem_bucket_get(m->auth, "authRevision");
	if (!buckets_has_auth(m->auth))
		return true;
	user = mem_bucket_find(m->users, name.data, name.len);
	return user != NULL && has_root_role(user) && at != NULL &&
	       at->value_len == 8 &&
	       field_of(header, HEADER_AUTH_REVISION).varint >=
	       bytes_be64(at->value);
}

static bool has_no_effect(uint32_t number)
{
	switch (number) {
	case 0: case REQUEST_V2: case REQUEST_RANGE:
	case REQUEST_LEASE_CHECKPOINT:
	case REQUEST_VERSION_SET: case REQUEST_MEMBER_SET:
	case REQUEST_DOWNGRADE_SET: case REQUEST_DOWNGRADE_TEST:
	case AUTH_LOG_IN: case AUTH_STATUS:
	case USER_GET: case USER_LIST: case ROLE_LIST: case ROLE_GET:
		return true;
	default:
		return false;
	}
}

static int apply_write(struct state_machine *m, const struct protobuf_field *r,
                       const struct protobuf_field *header,
                       const char **out_undecided, struct err *e)
{
	const unsigned alarms = active_alarms(m);

	/* With both alarms, etcd enforces the one that changed last, or none,
	 * until it is restarted. */
	if (m->alarms_overlapped) {
		*out_undecided = "a write during overlapping NOSPACE and "
		                 "CORRUPT alarms";
		return 0;
	}
	if (alarms == ALARM_CORRUPT)
		return 0;
	if (r->number == REQUEST_LEASE_GRANT)
		return alarms == 0 ? grant_lease(m, r, e) : 0;
	if (r->number == REQUEST_COMPACT) {
		const uint64_t to = field_of(r, COMPACT_REVISION).varint;

		if (to > m->compact_revision && to <= m->revision)
			m->compact_revision = to;
		return 0;
	}
	if (!is_permitted(m, header)) {
		*out_undecided = "a write whose user's permissions cannot be "
		                 "checked offline";
		return 0;
	}
	return state_machine_txn_apply(m, r, alarms == ALARM_NOSPACE,
	                               out_undecided, e);
}

int state_machine_apply(struct state_machine *m, const void *request,
                        size_t len, const char **out_undecided, struct err *e)
{
	const struct protobuf_field r = request_body(request, len);
	const struct protobuf_field header =
		protobuf_find(request, len, REQUEST_HEADER);
	const unsigned alarms = active_alarms(m);

	*out_undecided = NULL;
	if (alarms == 0 || alarms == (ALARM_NOSPACE | ALARM_CORRUPT))
		m->alarms_overlapped = alarms != 0;
	if (has_no_effect(r.number))
		return 0;
	if (r.number == REQUEST_ALARM)
		return apply_alarm(m, &r, e);
	if (r.number >= REQUEST_PUT && r.number <= REQUEST_LEASE_REVOKE)
		return apply_write(m, &r, &header, out_undecided, e);
	*out_undecided = changes_auth(r.number) ? "a change to users or roles"
	                                        : STATE_MACHINE_TXN_UNKNOWN;
	return 0;
}

void state_machine_close(struct state_machine *m)
{
	free(m->steps);
	row_store_list_close(&m->found);
	buf_close(&m->encoded);
}
