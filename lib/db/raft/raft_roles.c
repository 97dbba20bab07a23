/* raft_roles.c - follows a member through the configuration changes. */
#include "db/raft/raft_roles.h"

#include "db/raft/raft_files.h"
#include "util/files/file.h"
#include "util/formats/protobuf.h"

/* The fields and types of raftpb.ConfChange.  A promotion adds a voter. */
enum { CHANGE_TYPE = 2, CHANGE_MEMBER = 3 };
enum { ADD_VOTER = 0, REMOVE = 1, ADD_LEARNER = 3 };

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
	AUTO_FREE struct raft_file *list = NULL;
	size_t count;

	if (raft_files_list(snap_dir, ".snap", &list, &count, e) < 0)
		return -1;
	while (count-- > 0)
		if (list[count].index > r->snapshot.index)
			read_snapshot(r, snap_dir, &list[count]);
	return 0;
}

static uint64_t number_in(const struct raft_log_entry *entry, uint32_t field)
{
	return protobuf_find(entry->request, entry->change_len, field).varint;
}

static bool is_snapshot_voter(const struct raft_roles *r, uint64_t id)
{
	for (size_t i = 0; i < r->snapshot.n_voters; i++)
		if (r->snapshot.voters[i] == id)
			return true;
	return false;
}

static bool is_change(const struct raft_log_entry *entry, uint64_t type,
                      uint64_t id)
{
	return entry->change_len > 0 && number_in(entry, CHANGE_MEMBER) == id &&
	       number_in(entry, CHANGE_TYPE) == type;
}

enum raft_role raft_roles_find(const struct raft_roles *r,
                               const struct raft_log *log, uint64_t id,
                               uint64_t index)
{
	uint64_t no_voter_at = r->snapshot.index;

	/* A voter never becomes a learner again. */
	if (is_snapshot_voter(r, id))
		return RAFT_ROLE_VOTER;
	for (size_t i = raft_log_position(log, no_voter_at + 1);
	     i < log->count && log->entries[i].index <= index; i++) {
		if (is_change(&log->entries[i], ADD_VOTER, id))
			return RAFT_ROLE_VOTER;
		if (is_change(&log->entries[i], ADD_LEARNER, id))
			no_voter_at = log->entries[i].index;
	}
	if (no_voter_at >= index ||
	    raft_log_is_whole(log, no_voter_at + 1, index))
		return RAFT_ROLE_LEARNER;
	return RAFT_ROLE_UNKNOWN;
}

uint64_t raft_roles_removal(const struct raft_log *log, uint64_t id)
{
	for (size_t i = 0; i < log->count; i++)
		if (is_change(&log->entries[i], REMOVE, id))
			return log->entries[i].index;
	return UINT64_MAX;
}

bool raft_roles_is_removed(const struct raft_roles *r,
                           const struct raft_log *log, uint64_t id,
                           uint64_t index)
{
	const uint64_t removal = raft_roles_removal(log, id);

	if (removal != UINT64_MAX && removal <= index)
		return true;
	return r->snapshot.index > 0 && r->snapshot.index <= index &&
	       raft_roles_find(r, log, id, index) == RAFT_ROLE_LEARNER;
}

size_t raft_roles_count(const struct raft_roles *r, const struct raft_log *log)
{
	const uint64_t next = r->snapshot.index + 1;

	if (log->damaged_end || log->last_index < next ||
	    !raft_log_is_whole(log, next, log->last_index))
		return 0;
	for (size_t i = raft_log_position(log, next); i < log->count; i++)
		if (log->entries[i].changes_members)
			return 0;
	return r->snapshot.n_voters;
}

void raft_roles_close(struct raft_roles *r)
{
	buf_close(&r->file);
}
