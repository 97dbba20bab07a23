/* serve_request.h - reads the request of cluster/hosts/agent_wire.h from
 * standard input. */
#ifndef AGENT_SERVE_REQUEST_H
#define AGENT_SERVE_REQUEST_H

#include <limits.h>

#include "agent/onhost/call_record.h"
#include "cluster/hosts/agent_cipher.h"
#include "util/base/buf.h"
#include "util/base/strvec.h"
#include "util/pack/memtar.h"

struct serve_request {
	struct call_record record;
	struct strvec argv;
	char directory[PATH_MAX], volumes_of[NAME_MAX], network_of[NAME_MAX];
	struct memtar files;
	int file_fd;                    /* receives /stage/file */
	uint64_t file_size;
};
#define SERVE_REQUEST_INIT \
	{ .record = CALL_RECORD_INIT, .files = MEMTAR_INIT, .file_fd = -1 }

/* Read the whole request, register the call, and agree on the keys of `cipher`.
 * Call serve_request_close() even on failure. */
int serve_request_read(struct serve_request *r, struct agent_cipher *cipher,
                       struct err *e) MUST_USE;
void serve_request_close(struct serve_request *r);

#endif
