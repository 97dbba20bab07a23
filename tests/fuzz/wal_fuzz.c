/* wal_fuzz.c - fuzz the parsers of WAL segments and Raft requests. They must
 * not crash or leak, and their work must be bounded. Few inputs have valid
 * checksums, so each input is also parsed directly as a request. */
#include <stdint.h>
#include <stdlib.h>

#include "db/mvcc/request.h"
#include "db/raft/wal_tail.h"
#include "util/files/tempfile.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void evaluate(const void *request, size_t len)
{
	const struct keyspace no_keys = KEYSPACE_INIT;

	if (request_changes_data(request, len, &no_keys) &&
	    !request_changes_data(request, len, NULL))
		abort();
}

static int on_entry(void *, const struct wal_tail_entry *entry, struct err *)
{
	evaluate(entry->request, entry->len);
	return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct wal_tail tail = { .entry = on_entry };
	struct tempfile file = TEMPFILE_INIT;
	struct err e = ERR_INIT;

	evaluate(data, size);
	if (tempfile_open(&file, "/tmp", &e) < 0 ||
	    tempfile_write(&file, 0, data, size, &e) < 0 ||
	    wal_tail_read_segment(&tail, file.fd, &e) < 0)
		abort();
	tempfile_close(&file);
	return 0;
}
