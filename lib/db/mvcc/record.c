/* record.c - zero-copy decoders for KeyValue and Lease messages. */
#include "db/mvcc/record.h"

#include "util/formats/protobuf.h"

static bool put_varint(const struct protobuf_field *f, int64_t *slot)
{
	if (f->type != PROTOBUF_VARINT)
		return false;
	*slot = (int64_t)f->varint;
	return true;
}

static bool put_bytes(const struct protobuf_field *f,
                      const unsigned char **data, size_t *len)
{
	if (f->type != PROTOBUF_BYTES)
		return false;
	*data = f->data;
	*len = f->len;
	return true;
}

static bool record_put(struct record *r, const struct protobuf_field *f)
{
	switch (f->number) {
	case 1:
		return put_bytes(f, &r->key, &r->key_len);
	case 2:
		return put_varint(f, &r->create_revision);
	case 3:
		return put_varint(f, &r->mod_revision);
	case 4:
		return put_varint(f, &r->version);
	case 5:
		return put_bytes(f, &r->value, &r->value_len);
	case 6:
		return put_varint(f, &r->lease);
	default:
		r->has_unknown_field = true;
		return true;
	}
}

bool record_parse(struct record *r, const void *data, size_t len)
{
	const unsigned char *at = data, *end = at + len;
	struct protobuf_field f;
	struct record got = { .key = at, .value = at };

	while (at < end)
		if (!protobuf_next(&f, &at, end) || !record_put(&got, &f))
			return false;
	*r = got;
	return true;
}

bool record_key(const void *data, size_t len, const unsigned char **key,
                size_t *key_len)
{
	const unsigned char *at = data;
	struct protobuf_field f;
	struct record r;

	/* etcd writes the key first, but other writers may not. */
	if (protobuf_next(&f, &at, at + len) && f.number == 1 &&
	    f.type == PROTOBUF_BYTES) {
		*key = f.data;
		*key_len = f.len;
		return true;
	}
	*key = data;
	*key_len = 0;
	if (!record_parse(&r, data, len))
		return false;
	*key = r.key;
	*key_len = r.key_len;
	return true;
}

bool record_parse_lease(struct record_lease *l, const void *data, size_t len)
{
	const unsigned char *at = data, *end = at + len;
	struct protobuf_field f;
	struct record_lease got = {};

	while (at < end)
		if (!protobuf_next(&f, &at, end) ||
		    (f.number == 1 && !put_varint(&f, &got.id)) ||
		    (f.number == 2 && !put_varint(&f, &got.ttl)) ||
		    (f.number == 3 && !put_varint(&f, &got.remaining_ttl)))
			return false;
	*l = got;
	return true;
}

static void format_number(struct buf *out, unsigned field, int64_t value)
{
	if (value != 0)
		protobuf_put_u64(out, field, (uint64_t)value);
}

void record_format(const struct record *r, struct buf *out)
{
	protobuf_put_bytes(out, 1, r->key, r->key_len);
	format_number(out, 2, r->create_revision);
	format_number(out, 3, r->mod_revision);
	format_number(out, 4, r->version);
	if (r->value_len > 0)
		protobuf_put_bytes(out, 5, r->value, r->value_len);
	format_number(out, 6, r->lease);
}

bool record_has_prefix(const struct record *r, const char *prefix)
{
	const size_t len = strlen(prefix);

	return r->key_len >= len && memcmp(r->key, prefix, len) == 0;
}

bool record_is_encrypted(const struct record *r)
{
	return r->value_len >= 8 && memcmp(r->value, "k8s:enc:", 8) == 0;
}
