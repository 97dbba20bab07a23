/* rescue_match.c - searches any WAL for the entries that wrote given rows. */
#include "backup/rescue/rescue_match.h"

#include "backup/rescue/rescue_align.h"
#include "db/mvcc/request.h"
#include "db/mvcc/request_fields.h"

struct matcher {
	const struct row_store_row *row;        /* NULL: any */
	_Bool found;
};

static int match_write(void *arg, const struct protobuf_field *op,
                       unsigned depth, struct err *e)
{
	struct matcher *m = arg;
	const struct protobuf_field key = field_of(op, PUT_KEY);
	const struct protobuf_field value = field_of(op, PUT_VALUE);
	struct record r;

	(void)depth;
	(void)e;
	if (m->row == NULL) {
		m->found = 1;
		return 0;
	}
	r = row_store_record(m->row);
	m->found |= m->row->tombstone == (op->number == OP_DELETE) &&
	            page_key_cmp(key.data, key.len, r.key, r.key_len) == 0 &&
	            (m->row->tombstone ||
	             page_key_cmp(value.data, value.len, r.value,
	                          r.value_len) == 0);
	return 0;
}

_Bool rescue_match_writes(const struct raft_log_entry *entry,
                          const struct row_store_row *row)
{
	const struct protobuf_field body =
		request_body(entry->request, entry->len);
	struct matcher m = { .row = row };
	struct err unused = ERR_INIT;           /* the visitor cannot fail */

	return request_each_write(&body, match_write, &m, &unused) == 0 &&
	       m.found;
}

const struct raft_log_entry *rescue_match_first_write(
	const struct raft_log *log)
{
	for (size_t i = 0; i < log->count; i++)
		if (rescue_match_writes(&log->entries[i], NULL))
			return &log->entries[i];
	return NULL;
}

_Bool rescue_match_ends_in(const struct rescue_source *s,
                           const struct raft_log *log)
{
	const struct row_store_row *rows = s->rows.rows;
	size_t last = s->rows.count;

	while (last > 0 && rows[last - 1].tombstone)
		last--;
	for (size_t i = raft_log_position(log, s->state.index + 1);
	     last > 0 && i-- > 0;)
		if (rescue_match_writes(&log->entries[i], &rows[last - 1]))
			return 1;
	return 0;
}

int rescue_match_find_written(const struct raft_log *log,
                              const struct row_store_list *rows, size_t *at,
                              struct err *e)
{
	struct rescue index = { .log = log };
	const int rc = rescue_align_index(&index, e);
	uint64_t unused;

	while (rc == 0 && *at < rows->count &&
	       !rescue_align_entry(&index, &rows->rows[*at], &unused))
		++*at;
	rescue_align_close(&index);
	return rc;
}

int rescue_match_wrote_any(const struct raft_log *log,
                           const struct row_store_list *rows, _Bool *out,
                           struct err *e)
{
	size_t at = 0;
	const int rc = rescue_match_find_written(log, rows, &at, e);

	*out = rc == 0 && at < rows->count;
	return rc;
}
