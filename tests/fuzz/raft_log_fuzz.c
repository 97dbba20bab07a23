/* raft_log_fuzz.c - fuzz the reader of whole WALs, and the replay of requests.
 * They must not crash or leak. Few inputs have valid checksums, so each input
 * is also applied directly as a request. */
#include <stdlib.h>

#include "db/mvcc/request.h"
#include "db/mvcc/state_machine.h"
#include "db/raft/raft_log.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void apply(struct state_machine *m, const void *request, size_t len)
{
	const struct protobuf_field body = request_body(request, len);
	struct protobuf_field key;
	const char *undecided;
	struct err e = ERR_INIT;
	uint64_t expected;

	if (request_guard(&body, &key, &expected) && key.len > len)
		abort();
	if (state_machine_apply(m, request, len, &undecided, &e) < 0)
		abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct mem_bucket leases = MEM_BUCKET_INIT, alarms = MEM_BUCKET_INIT;
	const struct mem_bucket none = MEM_BUCKET_INIT;
	struct spill_arena values = SPILL_ARENA_INIT;
	struct row_store store = ROW_STORE_INIT;
	struct state_machine m = {
		.store = &store, .values = &values, .revision = 1,
		.leases = &leases, .alarms = &alarms,
		.auth = &none, .users = &none,
	};
	struct raft_log log = RAFT_LOG_INIT;
	struct tempfile file = TEMPFILE_INIT;
	struct err e = ERR_INIT;

	if (tempfile_open(&file, "/tmp", &e) < 0 ||
	    tempfile_write(&file, 0, data, size, &e) < 0 ||
	    raft_log_read_segment(&log, file.fd, &e) < 0 ||
	    row_store_open(&store, &e) < 0)
		abort();
	for (size_t i = 0; i < log.count; i++) {
		if (raft_log_find(&log, log.entries[i].index) !=
		    &log.entries[i])
			abort();
		apply(&m, log.entries[i].request, log.entries[i].len);
	}
	if (raft_log_compare(&log, &log) == RAFT_LOG_CONFLICTING)
		abort();
	apply(&m, data, size);
	apply(&m, data, size);
	row_store_truncate(&store, 0);
	state_machine_close(&m);
	row_store_close(&store);
	spill_arena_close(&values);
	mem_bucket_close(&leases);
	mem_bucket_close(&alarms);
	raft_log_close(&log);
	tempfile_close(&file);
	return 0;
}
