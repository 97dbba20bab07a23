/* diagnosis_log.c - reads a member's position, etcd's version and the removed
 * members from a WAL that may be damaged. */

#include "db/mvcc/request_fields.h"
#include "db/raft/raft_log.h"
#include "restore/doctor/diagnosis.h"
#include "util/base/str.h"

#define V2_VERSION_KEY "/0/version"

enum { VERSION_SET_VERSION = 1 };       /* a field of that request */
enum { REMOVE_MEMBER = 1 };             /* a type of raftpb.ConfChange */

unsigned diagnosis_log_minor(const void *version, size_t len)
{
	char text[16];

	str_copy_upto(text, sizeof(text), version, len);
	if (!str_has_prefix(text, "3.") || strspn(text + 2, "0123456789") > 2)
		return 0;
	return (unsigned)strtoul(text + 2, NULL, 10);
}

/* etcd sets the cluster version with a v2 request up to 3.5. */
static void note_version(struct diagnosis_member *m,
                         const struct raft_log_entry *entry)
{
	struct protobuf_field f =
		protobuf_find(entry->request, entry->len, REQUEST_VERSION_SET);

	if (f.len > 0) {
		f = protobuf_find(f.data, f.len, VERSION_SET_VERSION);
	} else {
		f = protobuf_find(entry->request, entry->len,
		                  DIAGNOSIS_V2_PATH);
		if (f.len != strlen(V2_VERSION_KEY) ||
		    memcmp(f.data, V2_VERSION_KEY, f.len) != 0)
			return;
		f = protobuf_find(entry->request, entry->len,
		                  DIAGNOSIS_V2_VALUE);
	}
	if (f.len > 0)
		m->minor_version = diagnosis_log_minor(f.data, f.len);
}

uint64_t diagnosis_log_removed(const struct raft_log_entry *entry)
{
	if (protobuf_find(entry->request, entry->change_len,
	                  DIAGNOSIS_CHANGE_TYPE).varint != REMOVE_MEMBER)
		return 0;
	return protobuf_find(entry->request, entry->change_len,
	                     DIAGNOSIS_CHANGE_MEMBER).varint;
}

int diagnosis_log(struct diagnosis *d, struct diagnosis_member *m,
                  const char *wal_dir, struct err *e)
{
	AUTO(raft_log_close) struct raft_log log = RAFT_LOG_INIT;
	size_t committed;

	if (raft_log_read(&log, wal_dir, ".wal", e) < 0)
		return -1;
	m->id = log.member_id;
	m->cluster_id = log.cluster_id;
	m->restored = log.may_be_restored;
	m->last_index = log.last_index;
	m->index = log.known_index > m->applied ? log.known_index
	                                        : m->applied;
	/* Entries that are not committed may be ahead of a healthy cluster. */
	committed = raft_log_position(&log, m->index + 1);
	for (size_t i = 0; i < committed; i++) {
		const struct raft_log_entry *entry = &log.entries[i];
		const struct diagnosis_removal removal = {
			.witness = m, .id = diagnosis_log_removed(entry),
			.index = entry->index,
		};

		if (diagnosis_history_add_removal(d, removal, e) < 0)
			return -1;
		m->pending += entry->len > 0 && entry->index > m->applied;
		if (entry->index > m->applied || m->minor_version == 0)
			note_version(m, entry);
	}
	return 0;
}
