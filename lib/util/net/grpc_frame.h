/* grpc_frame.h - splits a gRPC body into messages without copying them.
 *
 * Each frame has a flag byte, a four-byte big-endian length and the message.
 * The body may be fed in chunks of any size. For each message the sink receives
 * begin(), bytes() for every chunk, and end(). Compressed messages and those
 * longer than `max` are rejected. */
#pragma once

#include "util/base/err.h"

struct grpc_frame_sink {
	int (*begin)(void *arg, size_t len, struct err *e);
	int (*bytes)(void *arg, const void *data, size_t len, struct err *e);
	int (*end)(void *arg, struct err *e);
	void *arg;
};

enum { GRPC_FRAME_HEAD = 5 };

struct grpc_frame {
	const struct grpc_frame_sink *sink;
	size_t max;             /* maximum message size */
	size_t have;            /* header bytes received */
	size_t left;            /* message bytes outstanding */
	uint64_t messages;      /* number of complete messages */
	bool too_long;          /* a message exceeded `max` */
	bool sink_failed;       /* the error came from the sink */
	unsigned char head[GRPC_FRAME_HEAD];
};

void grpc_frame_init(struct grpc_frame *f, const struct grpc_frame_sink *sink,
                     size_t max);
/* Parse the next bytes of the body. Do not call it again after a failure. */
int grpc_frame_feed(struct grpc_frame *f, const void *data, size_t len,
                    struct err *e) MUST_USE;
/* Call at the end of the body. Fails if a frame is incomplete. */
int grpc_frame_finish(const struct grpc_frame *f, struct err *e) MUST_USE;
/* Write the frame header for a message of `len` bytes. */
void grpc_frame_head(unsigned char head[GRPC_FRAME_HEAD], uint32_t len);
