/* watch_fuzz.c - fuzz the parser of the Watch/Watch response. Rows must follow
 * the start revision without a gap, and the result must not depend on the chunk
 * sizes. The first byte selects the start revision. */
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "db/etcd/watch_stream.h"
#include "util/base/crc32c.h"
#include "util/net/grpc_frame.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

struct outcome {
	struct revision last;
	uint64_t from, rows, wholes, begins;
	uint32_t sum;                   /* checksum of the delivered data */
	struct err err;
	int rc;
};

static void require(bool fact)
{
	if (!fact)
		abort();
}

static int on_begin(void *arg, uint64_t, uint64_t revision, struct err *)
{
	struct outcome *o = arg;

	require(++o->begins == 1 && o->rows == 0);
	if (o->from == 0)
		o->from = revision + 1;
	return 0;
}

static int on_row(void *arg, const struct revision *r, const void *value,
                  size_t len, struct err *)
{
	struct outcome *o = arg;

	require(o->begins == 1 && len > 0);
	if (o->rows == 0)
		require(r->main == o->from && r->sub == 0);
	else if (r->main == o->last.main)
		require(r->sub == o->last.sub + 1);
	else
		require(r->main == o->last.main + 1 && r->sub == 0);
	o->last = *r;
	o->rows++;
	o->sum = crc32c_update(o->sum, value, len);
	return 0;
}

static int on_whole(void *arg, struct err *)
{
	struct outcome *o = arg;

	require(o->rows > 0);
	o->wholes++;
	return 0;
}

static void receive(struct outcome *o, const uint8_t *data, size_t size,
                    unsigned seed)
{
	const struct watch_stream_sink sink = { on_begin, on_row, on_whole, o };
	struct watch_stream s;
	const struct grpc_frame_sink frames = {
		.begin = watch_stream_begin, .bytes = watch_stream_bytes,
		.end = watch_stream_end, .arg = &s,
	};
	struct grpc_frame f;

	*o = (struct outcome){ .err = ERR_INIT, .from = data[0] };
	watch_stream_init(&s, &sink, data[0]);
	grpc_frame_init(&f, &frames, WATCH_STREAM_MESSAGE_MAX);
	for (size_t at = 1, n; o->rc == 0 && at < size; at += n) {
		n = seed == 0 ? size : 1 + (seed >> 4) % 61;
		n = n < size - at ? n : size - at;
		seed = seed == 0 ? 0 : seed * 1103515245 + 12345;
		o->rc = grpc_frame_feed(&f, data + at, n, &o->err);
	}
	require(o->rc == 0 || o->err.text[0] != '\0');
	require(!s.sink_failed);
	watch_stream_clear(&s);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct outcome a, b;

	if (size == 0)
		return 0;
	receive(&a, data, size, 0);
	receive(&b, data, size, (unsigned)size * 2654435761u + 1);
	require(a.rc == b.rc &&
	        strcmp(ERR_TEXT(&a.err), ERR_TEXT(&b.err)) == 0);
	require(a.rows == b.rows && a.wholes == b.wholes && a.sum == b.sum);
	return 0;
}
