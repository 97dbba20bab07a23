/* raft_roles.c - follows a member through the configuration changes. */
#include "db/raft/raft_roles.h"

#include <stdlib.h>

#include "db/raft/raft_files.h"
#include "util/files/file.h"
#include "util/formats/protobuf.h"

/* The fields and types of raftpb.ConfChange.  A promotion adds a voter. */
enum { CHANGE_TYPE = 2, CHANGE_MEMBER = 3 };
enum { ADD_VOTER = 0, ADD_LEARNER = 3 };

static void read_snapshot(struct raft_roles *r, const char *snap_dir,
                          const struct raft_file *file)
{
	struct buf text = BUF_INIT(BUF_MAX_STATE);
	struct err ignored = ERR_INIT;
	char path[PATH_MAX];

	if (raft_files_path(snap_dir, file, ".snap", path, &ignored) == 0 &&
	    file_read(path, &text, &ignored) == 0 && text.len > 0 &&
	    snapfile_read(&r->snapshot, text.data, text.len, &ignored) == 0) {
		buf_close(&r->file);
		r->file = text;
	} else {
		buf_close(&text);
	}
}

int raft_roles_read(struct raft_roles *r, const char *snap_dir, struct err *e)
{
	struct raft_file *list;
	size_t count;

	if (raft_files_list(snap_dir, ".snap", &list, &count, e) < 0)
		return -1;
	while (count-- > 0)
		if (list[count].index > r->snapshot.index)
			read_snapshot(r, snap_dir, &list[count]);
	free(list);
	return 0;
}

static uint64_t number_in(const struct raft_log_entry *entry, uint32_t field)
{
	return protobuf_find(entry->request, entry->change_len, field).varint;
}

enum raft_role raft_roles_find(const struct raft_roles *r,
                               const struct raft_log *log, uint64_t id,
                               uint64_t index)
{
	uint64_t no_voter_at = r->snapshot.index;

	/* A voter never becomes a learner again. */
	for (size_t i = 0; i < r->snapshot.n_voters; i++)
		if (r->snapshot.voters[i] == id)
			return RAFT_ROLE_VOTER;
	for (size_t i = raft_log_position(log, no_voter_at + 1);
	     i < log->count && log->entries[i].index <= index; i++) {
		const struct raft_log_entry *entry = &log->entries[i];

		if (entry->change_len == 0 ||
		    number_in(entry, CHANGE_MEMBER) != id)
			continue;
		if (number_in(entry, CHANGE_TYPE) == ADD_VOTER)
			return RAFT_ROLE_VOTER;
		if (number_in(entry, CHANGE_TYPE) == ADD_LEARNER)
			no_voter_at = entry->index;
	}
	if (no_voter_at >= index ||
	    raft_log_is_whole(log, no_voter_at + 1, index))
		return RAFT_ROLE_LEARNER;
	return RAFT_ROLE_UNKNOWN;
}

void raft_roles_close(struct raft_roles *r)
{
	buf_close(&r->file);
}
