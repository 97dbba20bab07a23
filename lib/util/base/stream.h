/* stream.h - callbacks that produce and consume a stream of bytes. */
#pragma once

#include "util/base/err.h"

/* `read` fills up to `size` bytes, and reports a length of 0 at the end. */
struct stream_source {
	int (*read)(void *arg, void *to, size_t size, size_t *out_len,
	            struct err *e);
	void *arg;
};

struct stream_sink {
	int (*write)(void *arg, const void *data, size_t len, struct err *e);
	void *arg;
};
