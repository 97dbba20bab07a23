/* wal_tail.c - collects the last WAL entries and detects gaps and damage. */
#include "db/raft/wal_tail.h"

#include <sys/param.h>

#include "db/raft/raft_files.h"
#include "db/raft/wal.h"
#include "util/formats/protobuf.h"

enum { ENTRY_NORMAL = 0 };

static int take_entry(struct wal_tail *t, const struct wal_record *r,
                      struct err *e)
{
	struct wal_tail_entry entry = {
		.index = wal_number(r, WAL_ENTRY_INDEX),
		.request = r->data,
	};

	if (entry.index > MAX(t->last_index, t->after) + 1)
		t->has_gap = true;
	t->last_index = entry.index;
	t->damaged_end = false;
	if (entry.index <= t->after)
		return 0;
	if (wal_number(r, WAL_ENTRY_TYPE) == ENTRY_NORMAL) {
		struct protobuf_field data =
			protobuf_find(r->data, r->len, WAL_ENTRY_DATA);

		entry.request = data.data;
		entry.len = data.len;
	}
	return t->entry(t->arg, &entry, e);
}

static int take_record(void *arg, const struct wal_record *r, struct err *e)
{
	struct wal_tail *t = arg;

	if (r == NULL) {
		t->damaged_end = true;
		return 0;
	}
	if (r->type == WAL_ENTRY)
		return take_entry(t, r, e);
	if (r->type == WAL_STATE)
		t->commit_index = MAX(t->commit_index,
		                      wal_number(r, WAL_STATE_COMMIT));
	if (r->type == WAL_SNAPSHOT) {
		t->snapshot_index = MAX(t->snapshot_index,
		                        wal_number(r, WAL_SNAPSHOT_INDEX));
		t->last_index = MAX(t->last_index, t->snapshot_index);
	}
	return 0;
}

int wal_tail_read_segment(void *tail, int fd, struct err *e)
{
	struct wal_tail *t = tail;

	t->segments++;
	return wal_each_intact(fd, take_record, t, e);
}

int wal_tail_read(struct wal_tail *t, const char *wal_dir, struct err *e)
{
	AUTO_FREE struct raft_file *list = NULL;
	size_t count, first = 0;
	int rc = 0;

	if (raft_files_list(wal_dir, ".wal", &list, &count, e) < 0)
		return -1;
	for (size_t i = 0; i < count; i++)
		if (list[i].index <= t->after + 1)
			first = i;
	if (count > 0 && list[first].index > t->after + 1)
		t->has_gap = true;
	if (count > 0 && list[first].index > 0)
		t->last_index = list[first].index - 1;
	for (size_t i = first; rc == 0 && i < count; i++)
		rc = raft_files_read(wal_dir, &list[i], ".wal",
		                     wal_tail_read_segment, t, e);
	if (t->commit_index > MAX(t->last_index, t->after))
		t->has_gap = true;
	return rc;
}
