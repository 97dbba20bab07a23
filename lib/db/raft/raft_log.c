/* raft_log.c - indexes the entries of a WAL, and fills gaps from other logs. */
#include "db/raft/raft_log.h"

#include <sys/mman.h>

#include "db/raft/raft_files.h"
#include "db/raft/wal.h"
#include "util/base/array.h"
#include "util/base/search.h"
#include "util/formats/protobuf.h"

/* ---- lookups ---- */

static bool has_lower_index(const void *entry, const void *index)
{
	return ((const struct raft_log_entry *)entry)->index <
	       *(const uint64_t *)index;
}

size_t raft_log_position(const struct raft_log *log, uint64_t index)
{
	return search_lower_bound(log->entries, log->count,
	                          sizeof(*log->entries), &index,
	                          has_lower_index);
}

const struct raft_log_entry *raft_log_find(const struct raft_log *log,
                                           uint64_t index)
{
	size_t at = raft_log_position(log, index);

	if (at == log->count || log->entries[at].index != index)
		return NULL;
	return &log->entries[at];
}

bool raft_log_is_whole(const struct raft_log *log, uint64_t first,
                       uint64_t last)
{
	return raft_log_position(log, last + 1) -
	       raft_log_position(log, first) == last + 1 - first;
}

size_t raft_log_run_start(const struct raft_log *log, size_t end)
{
	size_t first = end > 0 ? end - 1 : 0;

	while (first > 0 &&
	       log->entries[first - 1].index + 1 == log->entries[first].index)
		first--;
	return first;
}

/* ---- reading ---- */

static void drop_uncommitted(struct raft_log *log)
{
	log->count = raft_log_position(log, log->commit_index + 1);
}

static void note_fault(struct raft_log *log)
{
	log->faults++;
	log->damaged_end = true;
	/* The record that marks a restore may be among the lost ones. */
	if (log->last_term <= RAFT_LOG_INITIAL_TERM)
		log->may_be_restored = true;
}

static int add_entry(struct raft_log *log, const struct wal_record *r,
                     struct err *e)
{
	const struct protobuf_field data =
		protobuf_find(r->data, r->len, WAL_ENTRY_DATA);
	struct raft_log_entry entry = {
		.index = wal_number(r, WAL_ENTRY_INDEX),
		.term = wal_number(r, WAL_ENTRY_TERM), .request = r->data,
		.changes_members = wal_number(r, WAL_ENTRY_TYPE) != 0,
	};

	if (entry.index == 0 || entry.index > INT64_MAX) {
		note_fault(log);
		return 0;
	}
	if (data.len > 0)
		entry.request = data.data;
	if (entry.changes_members)
		entry.change_len =
			data.len < UINT16_MAX ? (uint16_t)data.len : UINT16_MAX;
	else
		entry.len = (uint32_t)data.len;
	/* If the leader changed within the lost records, they may have
	 * overwritten any uncommitted entry. */
	if (entry.term != log->last_term &&
	    (log->damaged_end || entry.index > log->last_index + 1))
		drop_uncommitted(log);
	if (entry.index <= log->last_index) {
		log->count = raft_log_position(log, entry.index);
		log->has_discarded = true;
	}
	if (ARRAY_RESERVE(log->entries, log->count, log->capacity, e) < 0)
		return -1;
	log->entries[log->count++] = entry;
	log->last_index = entry.index;
	log->last_term = entry.term;
	log->damaged_end = false;
	return 0;
}

static void note_commit(struct raft_log *log, uint64_t index)
{
	if (index > INT64_MAX)
		return;
	if (index > log->known_index)
		log->known_index = index;
	/* After a fault, the index may refer to entries that were lost. */
	if (!log->damaged_end && index > log->commit_index)
		log->commit_index = index;
}

/* A snapshot from the leader replaces a log that does not lead up to it. */
static void note_snapshot(struct raft_log *log, uint64_t index, uint64_t term)
{
	const struct raft_log_entry *entry = raft_log_find(log, index);

	if (index > 0 && term <= RAFT_LOG_INITIAL_TERM) {
		log->may_be_restored = true;
		log->restored_index = index;
	}
	if ((index <= log->commit_index && index <= log->last_index) ||
	    index > INT64_MAX)
		return;
	if (entry != NULL ? entry->term != term : index > log->last_index) {
		drop_uncommitted(log);
		log->last_index = index;
		log->last_term = term;
	}
	note_commit(log, index);
}

static int add_record(struct raft_log *log, const struct wal_record *r,
                      struct err *e)
{
	if (r->type == WAL_ENTRY)
		return add_entry(log, r, e);
	if (r->type == WAL_STATE)
		note_commit(log, wal_number(r, WAL_STATE_COMMIT));
	if (r->type == WAL_SNAPSHOT)
		note_snapshot(log, wal_number(r, WAL_SNAPSHOT_INDEX),
		              wal_number(r, WAL_SNAPSHOT_TERM));
	if (r->type == WAL_METADATA && log->cluster_id == 0) {
		log->member_id = wal_number(r, WAL_METADATA_MEMBER);
		log->cluster_id = wal_number(r, WAL_METADATA_CLUSTER);
	}
	return 0;
}

/* Entries refer to the mapping of the current segment. */
static int on_record(void *arg, const struct wal_record *r, struct err *e)
{
	struct raft_log *log = arg;
	const struct raft_log_segment *segment =
		&log->segments[log->segment_count - 1];
	struct wal_record mapped;

	if (r == NULL) {
		note_fault(log);
		return 0;
	}
	if (r->data_offset + r->len > segment->size)
		return err_set(e, ERR_REFUSED, "the file grew while it was "
		               "being read");
	mapped = *r;
	mapped.data = (const unsigned char *)segment->map + r->data_offset;
	return add_record(log, &mapped, e);
}

int raft_log_read_segment(void *arg, int fd, struct err *e)
{
	struct raft_log *log = arg;
	struct raft_log_segment segment;
	struct stat st;

	if (fstat(fd, &st) < 0)
		return err_sys(e, "cannot stat the WAL segment");
	log->modified_ms = (int64_t)st.st_mtime * 1000;
	if (st.st_size == 0) {
		note_fault(log);
		return 0;
	}
	if (ARRAY_RESERVE(log->segments, log->segment_count,
	                  log->segment_capacity, e) < 0)
		return -1;
	segment.size = (size_t)st.st_size;
	segment.map = mmap(NULL, segment.size, PROT_READ, MAP_SHARED, fd, 0);
	if (segment.map == MAP_FAILED)
		return err_sys(e, "cannot map the WAL segment");
	log->segments[log->segment_count++] = segment;
	return wal_each_intact(fd, on_record, log, e);
}

int raft_log_read(struct raft_log *log, const char *wal_dir, const char *suffix,
                  struct err *e)
{
	AUTO_FREE struct raft_file *list = NULL;
	size_t count;

	if (raft_files_list(wal_dir, suffix, &list, &count, e) < 0)
		return -1;
	for (size_t i = 0; i < count; i++) {
		if (i > 0 && (list[i].sequence != list[i - 1].sequence + 1 ||
		              (list[i].index > log->last_index + 1 &&
		               !log->damaged_end)))
			note_fault(log);
		if (raft_files_read(wal_dir, &list[i], suffix,
		                    raft_log_read_segment, log, e) < 0)
			return -1;
	}
	return 0;
}

/* ---- comparing and combining logs ---- */

bool raft_log_is_newer(const struct raft_log *a, const struct raft_log *b)
{
	if (a->last_term != b->last_term)
		return a->last_term > b->last_term;
	return a->last_index > b->last_index;
}

/* The terms of committed entries never fall. */
static bool has_later_term(const struct raft_log *a, const struct raft_log *b)
{
	const size_t end = raft_log_position(a, a->commit_index + 1);
	size_t next;

	if (end == 0)
		return false;
	next = raft_log_position(b, a->entries[end - 1].index);
	return next < b->count && b->entries[next].index <= b->commit_index &&
	       b->entries[next].term < a->entries[end - 1].term;
}

/* --force-new-cluster discards the entries that are not recorded as committed,
 * and puts changes of the members in their place, without a new term. */
static bool is_forced(const struct raft_log *log,
                      const struct raft_log_entry *entry,
                      const struct raft_log *other)
{
	return entry->changes_members && entry->index <= log->commit_index &&
	       entry->index > other->commit_index;
}

/* A leader writes only one entry for each index, so entries of the same term
 * must be equal even if they are not committed. */
enum raft_log_relation raft_log_compare(const struct raft_log *a,
                                        const struct raft_log *b)
{
	enum raft_log_relation found = RAFT_LOG_APART;

	if (has_later_term(a, b) || has_later_term(b, a))
		return RAFT_LOG_CONFLICTING;
	for (size_t i = 0; i < a->count; i++) {
		const struct raft_log_entry *x = &a->entries[i];
		const struct raft_log_entry *y = raft_log_find(b, x->index);

		if (y == NULL || (x->term != y->term &&
		                  (x->index > a->commit_index ||
		                   x->index > b->commit_index)))
			continue;
		if (x->changes_members != y->changes_members &&
		    (is_forced(a, x, b) || is_forced(b, y, a)))
			return found == RAFT_LOG_APART ? found
			                               : RAFT_LOG_FORCED;
		if (x->term != y->term || x->len != y->len ||
		    x->changes_members != y->changes_members ||
		    memcmp(x->request, y->request, x->len) != 0)
			return RAFT_LOG_CONFLICTING;
		if (x->len > 0)
			found = RAFT_LOG_OVERLAPPING;
	}
	return found;
}

/* Return how many entries of `other` may fill `log`.  Logs that only adjoin can
 * be from two clusters that reuse indexes and terms, so a gap is left. */
static size_t usable_count(const struct raft_log *log,
                           const struct raft_log *other)
{
	const size_t count = raft_log_position(other, log->last_index + 1);

	if (count > 0 && count == other->count &&
	    raft_log_find(log, other->entries[count - 1].index + 1) != NULL &&
	    raft_log_compare(log, other) == RAFT_LOG_APART)
		return count - 1;
	return count;
}

/* Two logs that share an entry are equal up to it, and so are two logs of one
 * leader.  The logs are therefore merged from the end. */
int raft_log_fill(struct raft_log *log, const struct raft_log *other,
                  struct err *e)
{
	const size_t capacity = log->count + other->count + 1;
	struct raft_log_entry *list = malloc(capacity * sizeof(*list));
	size_t own = log->count, at = capacity;
	size_t theirs = usable_count(log, other);
	uint64_t next_term = log->last_term;
	bool matched = false;

	if (list == NULL)
		return err_nomem(e);
	while (own > 0 || theirs > 0) {
		const uint64_t a = own > 0 ? log->entries[own - 1].index : 0;
		const uint64_t b = theirs > 0 ? other->entries[theirs - 1].index
		                              : 0;
		const uint64_t term =
			b >= a ? other->entries[--theirs].term : 0;

		if (a >= b) {
			list[--at] = log->entries[--own];
			matched = matched || (a == b && list[at].term == term);
		} else if (term == next_term ||
		           (term < next_term &&
		            (matched || b <= other->commit_index))) {
			list[--at] = other->entries[theirs];
		} else {
			continue;
		}
		next_term = list[at].term;
	}
	free(log->entries);
	log->count = capacity - at;
	log->capacity = capacity;
	log->entries = memmove(list, list + at, log->count * sizeof(*list));
	return 0;
}

void raft_log_close(struct raft_log *log)
{
	for (size_t i = 0; i < log->segment_count; i++)
		(void)munmap(log->segments[i].map, log->segments[i].size);
	free(log->segments);
	free(log->entries);
	*log = (struct raft_log)RAFT_LOG_INIT;
}
