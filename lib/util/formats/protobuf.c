/* protobuf.c - decodes and encodes the protobuf wire format. */
#include "util/formats/protobuf.h"

#include "util/base/bytes.h"

static bool read_varint(uint64_t *out, const unsigned char **at,
                        const unsigned char *end)
{
	uint64_t v = 0;

	for (unsigned shift = 0; shift < 64 && *at < end; shift += 7) {
		unsigned char c = *(*at)++;

		v |= (uint64_t)(c & 0x7f) << shift;
		if (c < 0x80) {
			*out = v;
			return shift < 63 || c <= 1;
		}
	}
	return false;
}

static bool read_bytes(struct protobuf_field *f, const unsigned char **at,
                       const unsigned char *end, uint64_t len)
{
	if (len > (uint64_t)(end - *at))
		return false;
	f->data = *at;
	f->len = (size_t)len;
	*at += len;
	return true;
}

bool protobuf_next(struct protobuf_field *f, const unsigned char **at,
                   const unsigned char *end)
{
	uint64_t tag, len;

	if (*at == end || !read_varint(&tag, at, end) || tag >> 3 == 0 ||
	    tag >> 3 > UINT32_MAX >> 3)
		return false;
	f->number = (uint32_t)(tag >> 3);
	f->type = (uint32_t)(tag & 7);
	f->varint = 0;
	f->data = *at;
	f->len = 0;
	switch (f->type) {
	case PROTOBUF_VARINT:
		return read_varint(&f->varint, at, end);
	case PROTOBUF_BYTES:
		return read_varint(&len, at, end) && read_bytes(f, at, end,
		                                                len);
	case PROTOBUF_FIXED64:
		if (!read_bytes(f, at, end, 8))
			return false;
		f->varint = bytes_le64(f->data);
		return true;
	case PROTOBUF_FIXED32:
		if (!read_bytes(f, at, end, 4))
			return false;
		f->varint = bytes_le32(f->data);
		return true;
	default:
		return false;
	}
}

struct protobuf_field protobuf_find(const void *message, size_t len,
                                    uint32_t number)
{
	const unsigned char *at = message, *end = at + len;
	struct protobuf_field f, found = { .data = at };

	while (protobuf_next(&f, &at, end))
		if (f.number == number)
			found = f;
	return found;
}

static void append_varint(struct buf *b, uint64_t v)
{
	unsigned char out[10];
	size_t n = 0;

	while (v > 127) {
		out[n++] = (unsigned char)(v | 128);
		v >>= 7;
	}
	out[n++] = (unsigned char)v;
	buf_append(b, out, n);
}

void protobuf_put_u64(struct buf *b, unsigned field, uint64_t value)
{
	append_varint(b, (uint64_t)field << 3 | PROTOBUF_VARINT);
	append_varint(b, value);
}

void protobuf_put_bytes(struct buf *b, unsigned field, const void *data,
                        size_t len)
{
	append_varint(b, (uint64_t)field << 3 | PROTOBUF_BYTES);
	append_varint(b, len);
	buf_append(b, data, len);
}
