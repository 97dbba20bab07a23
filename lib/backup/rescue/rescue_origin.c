/* rescue_origin.c - finds the snapshot from which a member was restored.
 *
 * A restore starts a new WAL, which never has the restored data.  The snapshot
 * that was restored is the state before that WAL's first request, although it
 * has the Raft index, the members and often the cluster ID of the old cluster.
 * A restore may also have raised the revision, which the WAL does not record.
 */
#include "backup/rescue/rescue_run.h"
#include "db/mvcc/request.h"
#include "db/mvcc/request_fields.h"
#include "util/base/interrupt.h"

enum { BUMPS_MAX = 8 };                 /* that are tried */

/* ---- the revision bump ---- */

struct bumps {
	uint64_t list[BUMPS_MAX];
	size_t count;
};

/* A client that expects a key at a later revision than the one that the replay
 * gave it may have read it from an etcd whose revision was raised. */
static void note_bump(const struct state_machine *m, uint64_t start,
                      const struct raft_log_entry *entry, struct bumps *out)
{
	const struct protobuf_field body =
		request_body(entry->request, entry->len);
	const struct row_store_row *row;
	struct protobuf_field key;
	uint64_t expected;

	if (out->count == BUMPS_MAX || !request_guard(&body, &key, &expected))
		return;
	row = row_store_find(m->store, key.data, key.len);
	if (row != NULL && row->main > start && expected > row->main &&
	    expected < INT64_MAX / 2)
		out->list[out->count++] = expected - row->main;
}

/* Count the revisions that the WAL writes if `s` was restored with `bump`. */
static int count_writes(const struct rescue_source *s,
                        const struct raft_log *log, struct row_store *store,
                        uint64_t bump, struct bumps *seen, uint64_t *out,
                        struct err *e)
{
	const uint64_t start = s->state.revision + bump;
	struct spill_arena values = SPILL_ARENA_INIT;
	struct mem_bucket leases = MEM_BUCKET_INIT, alarms = MEM_BUCKET_INIT;
	struct state_machine m = {
		.store = store, .values = &values, .leases = &leases,
		.alarms = &alarms, .auth = &s->state.buckets[RESCUE_AUTH],
		.users = &s->state.buckets[RESCUE_USERS], .revision = start,
	};
	const char *undecided = NULL;
	int rc = rescue_copy_bucket(&leases, &s->state.buckets[RESCUE_LEASE],
	                            e);

	for (size_t i = 0; rc == 0 && undecided == NULL && i < log->count;
	     i++) {
		const struct raft_log_entry *entry = &log->entries[i];

		if (bump == 0)
			note_bump(&m, start, entry, seen);
		if (interrupt_check(e) < 0 ||
		    state_machine_apply(&m, entry->request, entry->len,
		                        &undecided, e) < 0)
			rc = -1;
	}
	*out = m.revision - start;
	row_store_truncate(store, s->rows.count);
	state_machine_close(&m);
	mem_bucket_close(&leases);
	mem_bucket_close(&alarms);
	spill_arena_close(&values);
	return rc;
}

/* With any other bump than the real one, guarded transactions fail. */
static int find_bump(const struct rescue_source *s, const struct raft_log *log,
                     uint64_t *out, struct err *e)
{
	struct row_store store = ROW_STORE_INIT;
	struct bumps bumps = { .count = 1 };
	uint64_t most = 0, writes = 0;
	int rc = row_store_open(&store, e);

	for (size_t i = 0; rc == 0 && i < s->rows.count; i++)
		rc = row_store_add(&store, &s->rows.rows[i], e);
	for (size_t i = 0; rc == 0 && i < bumps.count; i++) {
		rc = count_writes(s, log, &store, bumps.list[i], &bumps,
		                  &writes, e);
		if (writes > most) {
			most = writes;
			*out = bumps.list[i];
		}
	}
	row_store_close(&store);
	return rc;
}

/* ---- the snapshot ---- */

/* A snapshot of the restored cluster itself ends with a row from the WAL. */
static _Bool was_taken_later(const struct rescue_source *s,
                             const struct raft_log *log)
{
	const struct row_store_row *rows = s->rows.rows;
	size_t last = s->rows.count;

	while (last > 0 && rows[last - 1].tombstone)
		last--;
	for (size_t i = raft_log_position(log, s->state.index + 1);
	     last > 0 && i-- > 0;)
		if (rescue_align_writes(&log->entries[i], &rows[last - 1]))
			return 1;
	return 0;
}

/* Return whether the database `member` continues `s` with the WAL's first
 * write. */
static _Bool is_confirmed(const struct rescue_source *s,
                          const struct rescue_source *member,
                          const struct raft_log *log)
{
	const struct raft_log_entry *first = rescue_align_first_write(log);
	const size_t at = row_store_position(
		&member->rows, revision_set_at(s->state.revision + 1));

	return first != NULL && at < member->rows.count &&
	       member->rows.rows[at].main == s->state.revision + 1 &&
	       rescue_align_writes(first, &member->rows.rows[at]) &&
	       rescue_compare_share_newest(s, member);
}

static _Bool is_only_state(const struct rescue *r,
                           const struct rescue_source *s)
{
	for (size_t i = 0; i < r->source_count; i++)
		if (r->sources[i] != s && r->sources[i]->has_state)
			return 0;
	return 1;
}

/* Make `s` the state of the restored cluster before its first request. */
static int adopt(struct rescue *r, struct rescue_source *s,
                 const struct rescue_input *member, uint64_t bump,
                 struct err *e)
{
	struct rescue_input *in = &r->inputs[s->input];
	const uint64_t end = s->state.revision + 1;

	in->cluster_id = member->cluster_id;
	in->timeline = (struct timeline_id){ .series = 0 };
	s->is_origin = 1;
	s->state.index = s->own_index = member->log->restored_index;
	s->state.term = RAFT_LOG_INITIAL_TERM;
	s->state.revision += bump;
	mem_bucket_close(&s->state.buckets[RESCUE_MEMBERS]);
	mem_bucket_close(&s->state.buckets[RESCUE_REMOVED]);
	rescue_describe(r, s->name, "used as the snapshot from which %s was "
	                "restored", member->name);
	return revision_set_add(&s->covered, revision_set_at(end),
	                        revision_set_at(end + bump), e);
}

static int try_member(struct rescue *r, struct rescue_source *s,
                      const struct rescue_input *member, struct err *e)
{
	const struct raft_log *log = member->log;
	uint64_t bump = 0;

	if (log == NULL || log->restored_index == 0)
		return 0;
	if (member->source != NULL && is_confirmed(s, member->source, log))
		return adopt(r, s, member, 0, e);
	if (!is_only_state(r, s) || was_taken_later(s, log))
		return 0;
	for (size_t i = 0; i < r->input_count; i++)
		if (r->inputs[i].log != NULL &&
		    raft_log_is_newer(r->inputs[i].log, log))
			return 0;
	r->assumed_origin = s;
	if (find_bump(s, log, &bump, e) < 0)
		return -1;
	return adopt(r, s, member, bump, e);
}

int rescue_origin(struct rescue *r, struct err *e)
{
	for (size_t i = 0; i < r->source_count; i++) {
		struct rescue_source *s = r->sources[i];

		if (s->kind != RESCUE_SNAPSHOT || !s->has_state || !s->has_end)
			continue;
		for (size_t k = 0; !s->is_origin && k < r->input_count; k++)
			if (try_member(r, s, &r->inputs[k], e) < 0)
				return -1;
	}
	return 0;
}
