/* raft_log_test.c - tests where a WAL without entries ends. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "db/raft/raft_log.h"
#include "db/raft/wal.h"
#include "tests/unit/support/dbfile.h"
#include "util/formats/protobuf.h"

enum { INDEX = 82, TERM = 2 };

/* Read a segment that has only a commit index and then a Raft snapshot. */
static void read_log(struct raft_log *log, uint64_t commit)
{
	struct buf bytes = BUF_INIT(BUF_MAX_LINE), b = BUF_INIT(BUF_MAX_LINE);
	struct err e = ERR_INIT;
	const int fd = dbfile_new();
	struct wal_out w;

	wal_begin(&w, &bytes, 0);
	protobuf_put_u64(&b, WAL_STATE_COMMIT, commit);
	wal_put(&w, WAL_STATE, b.data, b.len);
	buf_clear(&b);
	protobuf_put_u64(&b, WAL_SNAPSHOT_INDEX, INDEX);
	protobuf_put_u64(&b, WAL_SNAPSHOT_TERM, TERM);
	wal_put(&w, WAL_SNAPSHOT, b.data, b.len);
	wal_end(&w);
	assert_int_equal(write(fd, bytes.data, bytes.len), bytes.len);
	assert_int_equal(raft_log_read_segment(log, fd, &e), 0);
	assert_int_equal(close(fd), 0);
	buf_close(&bytes);
	buf_close(&b);
}

static void it_ends_at_its_snapshot_whatever_is_committed(void **)
{
	for (uint64_t commit = INDEX - 1; commit <= INDEX + 1; commit++) {
		struct raft_log log = RAFT_LOG_INIT;

		read_log(&log, commit);
		assert_int_equal(log.last_index, INDEX);
		assert_int_equal(log.last_term, TERM);
		/* Committed entries after the snapshot are still missed. */
		assert_int_equal(log.known_index > INDEX, commit > INDEX);
		raft_log_close(&log);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(it_ends_at_its_snapshot_whatever_is_committed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
