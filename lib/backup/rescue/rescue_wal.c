/* rescue_wal.c - chooses the WAL to replay, and counts the intact ones. */

#include "backup/rescue/rescue_run.h"
#include "util/base/str.h"

const struct raft_log *rescue_wal_newest(const struct rescue *r,
                                         const struct raft_log *log)
{
	const struct raft_log *newest = NULL;

	for (size_t i = 0; i < r->log_count; i++) {
		const struct raft_log *other = &r->logs[i].log;

		if (!r->logs[i].is_copy && other->member_id == log->member_id &&
		    (newest == NULL || raft_log_is_newer(other, newest)))
			newest = other;
	}
	return newest;
}

/* Raft elects the member with the newest log.  A log that lacks entries that
 * are known to be committed was truncated, so any other is preferred. */
static bool is_better(const struct rescue *r, const struct raft_log *a,
                      const struct raft_log *b)
{
	const bool a_whole = a->last_index >= r->committed;

	if (a_whole != (b->last_index >= r->committed))
		return a_whole;
	return raft_log_is_newer(a, b);
}

/* A source that has applied an entry of a later term shows that a new leader
 * may have replaced the uncommitted entries.  Those that it kept are in that
 * source. */
static void drop_replaced(struct rescue *r, struct raft_log *log)
{
	r->log_committed = log->commit_index;
	for (size_t i = 0; i < r->source_count; i++) {
		const struct rescue_source *s = r->sources[i];

		if (rescue_is_member(s) && s->origin == log->member_id &&
		    s->origin != 0 && s->state.term <= log->last_term &&
		    s->own_index > r->log_committed &&
		    s->own_index <= log->last_index)
			r->log_committed = s->own_index;
	}
	for (size_t i = 0; i < r->source_count; i++)
		if (r->sources[i]->state.term > log->last_term &&
		    r->sources[i]->own_index > r->log_committed)
			log->count =
				raft_log_position(log, r->log_committed + 1);
}

/* r->joined has its own list of entries, and borrows their requests. */
static int join(struct rescue *r, struct err *e)
{
	const struct raft_log *own = &r->newest->log;
	const size_t size = own->count * sizeof(*own->entries);
	struct raft_log *log = &r->joined.log;
	size_t filled;

	*log = *own;
	log->segments = NULL;
	log->segment_count = log->segment_capacity = 0;
	log->capacity = own->count;
	log->entries = malloc(size + sizeof(*own->entries));
	if (log->entries == NULL)
		return err_nomem(e);
	if (size > 0)
		(void)memcpy(log->entries, own->entries, size);
	for (size_t i = 0; i < r->log_count; i++)
		if (&r->logs[i] != r->newest &&
		    raft_log_fill(log, &r->logs[i].log, e) < 0)
			return -1;
	filled = log->count;
	drop_replaced(r, log);
	/* The unchanged WAL may have been indexed already. */
	if (filled == own->count && log->count == own->count) {
		raft_log_close(log);
		r->wal = r->newest;
	}
	return 0;
}

int rescue_wal_choose(struct rescue *r, struct err *e)
{
	for (size_t i = 0; i < r->log_count; i++) {
		const struct raft_log *log = &r->logs[i].log;

		if (log->known_index > r->committed)
			r->committed = log->known_index;
		if (!log->may_be_restored && raft_log_find(log, 1) != NULL)
			r->from_start = true;
	}
	for (size_t i = 0; i < r->log_count; i++)
		if (i == 0 || is_better(r, &r->logs[i].log, &r->newest->log)) {
			r->newest = &r->logs[i];
			r->log_input = &r->inputs[r->newest->input];
		}
	r->wal = &r->joined;
	if (r->newest != NULL && join(r, e) < 0)
		return -1;
	r->log = &r->wal->log;
	return 0;
}

/* ---- the voters ---- */

/* etcd acknowledges a write once a quorum has it in their WALs, so the WALs of
 * any quorum have all of them.  Without those, the end is unknown. */

/* A removed member is treated like a learner, which has no vote either. */
static enum raft_role role_of(const struct rescue *r,
                              const struct mem_bucket_item *member)
{
	static const char learner[] = "\"isLearner\":true";
	char text[17];
	uint64_t id;

	str_copy_upto(text, sizeof(text), member->key, member->key_len);
	id = strtoull(text, NULL, 16);
	if (memmem(member->value, member->value_len, learner,
	           strlen(learner)) != NULL)
		return raft_roles_find(&r->roles, r->log, id,
		                       r->database_index);
	return raft_roles_is_removed(&r->roles, r->log, id, r->database_index)
	       ? RAFT_ROLE_LEARNER : RAFT_ROLE_VOTER;
}

static bool is_voter(const struct rescue *r, uint64_t member_id)
{
	const struct mem_bucket_item *member =
		rescue_find_member(&r->members, member_id);

	return member != NULL && role_of(r, member) == RAFT_ROLE_VOTER;
}

/* Returns 0 if the number is unknown. */
static unsigned count_voters(const struct rescue *r)
{
	unsigned voters = 0;

	for (size_t i = raft_log_position(r->log, r->database_index + 1);
	     i < r->log->count; i++)
		if (r->log->entries[i].changes_members)
			return 0;
	for (size_t i = 0; i < r->members.n; i++) {
		const enum raft_role role = role_of(r, &r->members.items[i]);

		if (role == RAFT_ROLE_UNKNOWN)
			return 0;
		voters += role == RAFT_ROLE_VOTER;
	}
	return voters;
}

/* Count the members of a cluster that has kept those that it began with, or
 * return 0.  This needs no database. */
static unsigned count_founders(const struct rescue *r)
{
	unsigned count = 0;

	if (!raft_log_is_whole(r->log, 1, r->log->last_index))
		return 0;
	for (size_t i = 0; i < r->log->count; i++) {
		const struct raft_log_entry *entry = &r->log->entries[i];

		if (entry->changes_members &&
		    entry->term > RAFT_LOG_INITIAL_TERM)
			return 0;
		count += entry->changes_members;
	}
	return count;
}

/* ---- their WALs ---- */

static bool may_belong_to(const struct rescue_log *l,
                          const struct rescue_source *s)
{
	return s->origin == l->log.member_id ||
	       (l->is_unmatched && s->origin == 0);
}

/* Of several copies of a member's WAL, the newest counts.  None counts if one
 * has a damaged end, because that one may have been the newest. */
static bool represents_member(const struct rescue *r, size_t n)
{
	const struct raft_log *log = &r->logs[n].log;

	for (size_t i = 0; i < r->log_count; i++)
		if (!r->logs[i].is_copy && r->logs[i].log.damaged_end &&
		    r->logs[i].log.member_id == log->member_id)
			return false;
	return rescue_wal_newest(r, log) == log;
}

static bool is_intact_log(const struct rescue *r, size_t n)
{
	const struct raft_log *log = &r->logs[n].log;

	if (!represents_member(r, n))
		return false;
	/* A member that starts with an empty data directory gets its old IDs
	 * again, but has forgotten the writes that it acknowledged. */
	if (log->last_term <= RAFT_LOG_INITIAL_TERM &&
	    r->log->last_term > RAFT_LOG_INITIAL_TERM)
		return false;
	/* A log that ends before its own database has been truncated. */
	for (size_t i = 0; i < r->source_count; i++)
		if (may_belong_to(&r->logs[n], r->sources[i]) &&
		    r->sources[i]->own_index > log->last_index)
			return false;
	return log->known_index <= log->last_index;
}

void rescue_wal_count(struct rescue *r)
{
	struct rescue_report *out = &r->report;
	const unsigned founders = count_founders(r);
	unsigned behind = 0;

	out->voters = founders > 0 ? founders : count_voters(r);
	for (size_t i = 0; i < r->log_count; i++) {
		const struct raft_log *log = &r->logs[i].log;

		/* A WAL that has lost its member ID may be a second copy. */
		if (!is_intact_log(r, i) ||
		    (log->member_id == 0 && founders != 1) ||
		    (founders == 0 && out->voters > 0 &&
		     !is_voter(r, log->member_id)))
			continue;
		out->intact_logs++;
		behind += log->last_index < rescue_known_index(r);
	}
	/* A quorum has each committed entry, so these are old copies. */
	if (out->voters > 0 && behind + out->voters / 2 >= out->voters)
		out->intact_logs -= behind;
}
