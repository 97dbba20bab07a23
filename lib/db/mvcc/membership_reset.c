/* membership_reset.c - plans the bucket edits for a restored database. */
#include "db/mvcc/membership_reset.h"

#include "db/mvcc/buckets.h"
#include "db/mvcc/revision.h"
#include "util/base/buf.h"
#include "util/base/bytes.h"
#include "util/formats/protobuf.h"

enum { NOSPACE = 1, CORRUPT = 2 };      /* etcdserverpb.AlarmType */
/* The number of membership buckets, which come first in `buckets`. */
enum { MEMBER_BUCKETS = 3 };

static int plan_members(struct membership_reset *r,
                        const struct membership_reset_options *opts,
                        struct err *e)
{
	char id[17];

	for (size_t i = 0; i < opts->n_members; i++) {
		const struct membership_reset_member *m = &opts->members[i];

		(void)snprintf(id, sizeof(id), "%" PRIx64, m->id);
		if (mem_bucket_set(&r->members, id, m->json, strlen(m->json),
		                   e) < 0)
			return -1;
	}
	return 0;
}

static int put_u64(struct mem_bucket *s, const char *key, uint64_t v,
                   struct err *e)
{
	unsigned char b[8];

	bytes_put_be64(b, v);
	return mem_bucket_set(s, key, b, sizeof(b), e);
}

/* Store raftpb.ConfState in etcd's JSON encoding. */
static int put_voters(struct membership_reset *r,
                      const struct membership_reset_options *opts,
                      struct err *e)
{
	AUTO(buf_close) struct buf b = BUF_INIT(BUF_MAX_LINE);

	buf_puts(&b, "{\"voters\":[");
	for (size_t i = 0; i < opts->n_members; i++)
		buf_printf(&b, "%s%" PRIu64, i == 0 ? "" : ",",
		           opts->members[i].id);
	buf_puts(&b, "],\"auto_leave\":false}");
	if (buf_check(&b, e) < 0)
		return -1;
	return mem_bucket_set(&r->meta, "confState", b.data, b.len, e);
}

static int plan_meta(struct membership_reset *r, struct tree *t,
                     const struct membership_reset_options *opts, struct err *e)
{
	if (buckets_copy(t, "meta", &r->meta, e) < 0)
		return -1;
	if (opts->keep_members)
		return 0;
	if (put_u64(&r->meta, BUCKETS_INDEX, opts->index, e) < 0 ||
	    put_u64(&r->meta, "term", opts->term, e) < 0 ||
	    put_voters(r, opts, e) < 0)
		return -1;
	mem_bucket_delete(&r->meta, "storageVersion", 14);
	return 0;
}

/* Returns 0 if the key is not a valid alarm. */
static uint64_t alarm_type(const struct mem_bucket_item *it)
{
	const unsigned char *at = it->key, *end = it->key + it->key_len;
	struct protobuf_field f;
	uint64_t type = 0;

	while (at < end) {
		if (!protobuf_next(&f, &at, end))
			return 0;
		if (f.number == 2 && f.type == PROTOBUF_VARINT)
			type = f.varint;
	}
	return type;
}

static int plan_alarms(struct membership_reset *r, struct tree *t,
                       const struct membership_reset_options *opts,
                       struct err *e)
{
	if (buckets_copy(t, "alarm", &r->alarm, e) < 0)
		return -1;
	for (size_t i = 0; i < r->alarm.n; ) {
		const struct mem_bucket_item *it = &r->alarm.items[i];
		uint64_t type = alarm_type(it);

		r->nospace += type == NOSPACE;
		r->corrupt += type == CORRUPT;
		if (type != 0 && opts->clear_alarms)
			mem_bucket_delete(&r->alarm, it->key, it->key_len);
		else
			i++;
	}
	return 0;
}

/* `auth` is the last of `buckets`, and is otherwise not replaced. */
static int plan_auth(struct membership_reset *r, struct tree *t,
                     const struct membership_reset_options *opts, struct err *e)
{
	static const char key[] = "authEnabled";

	if (!opts->disable_auth) {
		r->patch.n_replace--;
		return 0;
	}
	if (buckets_copy(t, "auth", &r->auth, e) < 0)
		return -1;
	mem_bucket_delete(&r->auth, key, strlen(key));
	return 0;
}

static int plan_bump(struct membership_reset *r,
                     const struct membership_reset_options *opts, struct err *e)
{
	const uint64_t by = opts->bump_revision;
	size_t len;

	if (by == 0)
		return 0;
	if (by > INT64_MAX / 2 || r->revision > INT64_MAX / 2)
		return err_set(e, ERR_USAGE, "a revision bump of %" PRIu64 " "
		               "exceeds the maximum revision", by);
	r->revision += by;
	len = revision_format(&(struct revision){ .main = r->revision },
	                      r->row_key);
	r->patch.append_to = "key";
	r->patch.key = r->row_key;
	r->patch.key_len = len;
	/* The appended entry only records the new revision. Its value is empty,
	 * so it names no etcd key. */
	r->patch.value = r->row_key + len;
	r->patch.filter = opts->live;
	if (opts->live != NULL &&
	    mem_bucket_set(&r->meta, BUCKETS_COMPACTED, r->row_key, len, e) < 0)
		return -1;
	return mem_bucket_set(&r->meta, BUCKETS_COMPACTING, r->row_key, len, e);
}

int membership_reset_plan(struct membership_reset *r, struct tree *t,
                          const struct membership_reset_options *opts,
                          struct err *e)
{
	const struct bucket_edit_bucket buckets[MEMBERSHIP_RESET_BUCKETS] = {
		{ "members", &r->members }, { "members_removed", &r->removed },
		{ "cluster", &r->cluster }, { "meta", &r->meta },
		{ "alarm", &r->alarm }, { "auth", &r->auth },
	};

	*r = (struct membership_reset)MEMBERSHIP_RESET_INIT;
	(void)memcpy(r->buckets, buckets, sizeof(buckets));
	r->patch.replace = r->buckets;
	r->patch.n_replace = MEMBERSHIP_RESET_BUCKETS;
	if (opts->keep_members) {
		r->patch.replace += MEMBER_BUCKETS;
		r->patch.n_replace -= MEMBER_BUCKETS;
	}
	if (plan_members(r, opts, e) < 0 || plan_meta(r, t, opts, e) < 0 ||
	    plan_alarms(r, t, opts, e) < 0 || plan_auth(r, t, opts, e) < 0 ||
	    buckets_revision(t, &r->meta, &r->revision, e) < 0)
		return -1;
	return plan_bump(r, opts, e);
}

void membership_reset_close(struct membership_reset *r)
{
	mem_bucket_close(&r->members);
	mem_bucket_close(&r->removed);
	mem_bucket_close(&r->cluster);
	mem_bucket_close(&r->meta);
	mem_bucket_close(&r->alarm);
	mem_bucket_close(&r->auth);
}
