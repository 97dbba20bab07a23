/* protobuf.h - zero-copy reading and manual writing of protobuf fields.
 *
 * Use this instead of protobuf-c for messages that are decoded millions of
 * times, or that must include zero-valued scalars, which generated code
 * omits. */
#pragma once

#include "util/base/buf.h"

enum {
	PROTOBUF_VARINT = 0,
	PROTOBUF_FIXED64 = 1,
	PROTOBUF_BYTES = 2,
	PROTOBUF_FIXED32 = 5
};

struct protobuf_field {
	uint32_t number, type;
	uint64_t varint;                /* also for the fixed types, else 0 */
	const unsigned char *data;      /* points into the message */
	size_t len;
};

/* Read the field at *at and advance past it. Returns false at the end of the
 * message (*at == end) or on malformed input. The caller must skip unknown
 * fields, as protobuf requires. */
bool protobuf_next(struct protobuf_field *f, const unsigned char **at,
                   const unsigned char *end);
/* Return the last occurrence of field `number`. If there is none before the end
 * or before malformed bytes, return an empty field with the value 0. */
struct protobuf_field protobuf_find(const void *message, size_t len,
                                    uint32_t number);

void protobuf_put_u64(struct buf *b, unsigned field, uint64_t value);
void protobuf_put_bytes(struct buf *b, unsigned field, const void *data,
                        size_t len);
