/* rescue_match.c - searches any WAL for the entries that wrote given rows. */
#include "backup/rescue/rescue_match.h"

#include "backup/rescue/rescue_align.h"
#include "db/mvcc/request_fields.h"

/* Damage may explain fewer puts that a WAL lacks. */
enum { FOREIGN_PUTS_MIN = 3 };

static bool matches(const struct protobuf_field *op,
                    const struct row_store_row *row)
{
	const struct protobuf_field key = field_of(op, PUT_KEY);
	const struct protobuf_field value = field_of(op, PUT_VALUE);
	const struct record r = row_store_record(row);

	return row->tombstone == (op->number == OP_DELETE) &&
	       page_key_cmp(key.data, key.len, r.key, r.key_len) == 0 &&
	       (row->tombstone ||
	        page_key_cmp(value.data, value.len, r.value, r.value_len) == 0);
}

bool rescue_match_writes(const struct raft_log_entry *entry,
                         const struct row_store_row *row)
{
	struct request_writes w;

	for (rescue_writes(&w, entry); request_writes_next(&w);)
		if (row == NULL || matches(&w.op, row))
			return true;
	return false;
}

const struct raft_log_entry *rescue_match_first_write(
	const struct raft_log *log)
{
	for (size_t i = 0; i < log->count; i++)
		if (rescue_match_writes(&log->entries[i], NULL))
			return &log->entries[i];
	return NULL;
}

/* Return whether `log` has one of the last `count` puts of `s`, at or before
 * its index.  `*out_tried` is the number of puts that were searched for. */
static bool has_last_put(const struct rescue_source *s,
                         const struct raft_log *log, size_t count,
                         size_t *out_tried)
{
	const size_t end = raft_log_position(log, s->state.index + 1);

	*out_tried = 0;
	for (size_t at = s->rows.count; at-- > 0 && *out_tried < count;) {
		const struct row_store_row *row = &s->rows.rows[at];

		if (row->tombstone)
			continue;
		++*out_tried;
		for (size_t i = end; i-- > 0;)
			if (rescue_match_writes(&log->entries[i], row))
				return true;
	}
	return false;
}

bool rescue_match_ends_in(const struct rescue_source *s,
                          const struct raft_log *log)
{
	size_t tried;

	return has_last_put(s, log, 1, &tried);
}

bool rescue_match_ends_elsewhere(const struct rescue_source *s,
                                 const struct raft_log *log)
{
	size_t tried;

	return !has_last_put(s, log, FOREIGN_PUTS_MIN, &tried) &&
	       tried == FOREIGN_PUTS_MIN;
}

uint64_t rescue_match_compaction(const struct raft_log *log, uint64_t revision,
                                 size_t first, size_t end)
{
	for (size_t i = end; revision > 0 && i-- > first;) {
		const struct raft_log_entry *entry = &log->entries[i];
		const struct protobuf_field body = rescue_body(entry);

		if (body.number == REQUEST_COMPACT &&
		    field_of(&body, COMPACT_REVISION).varint == revision)
			return entry->index;
	}
	return UINT64_MAX;
}

int rescue_match_find_written(struct rescue_log *wal,
                              const struct row_store_list *rows, size_t *at,
                              struct err *e)
{
	uint64_t unused;

	if (rescue_align_index(wal, e) < 0)
		return -1;
	while (*at < rows->count &&
	       !rescue_align_entry(wal, &rows->rows[*at], &unused))
		++*at;
	return 0;
}

int rescue_match_wrote_any(struct rescue_log *wal,
                           const struct row_store_list *rows, bool *out,
                           struct err *e)
{
	size_t at = 0;
	const int rc = rescue_match_find_written(wal, rows, &at, e);

	*out = rc == 0 && at < rows->count;
	return rc;
}
