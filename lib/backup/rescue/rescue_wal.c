/* rescue_wal.c - chooses the WAL to replay. */
#include <stdlib.h>
#include <string.h>

#include "backup/rescue/rescue_run.h"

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
