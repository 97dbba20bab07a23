/* timeline_stamp.c - decide whether a new snapshot continues the timeline. */
#include "snapshotd/repository/timeline_stamp.h"

#include "backup/catalog/lineage.h"
#include "backup/changelog/changelog_index.h"
#include "util/base/clock.h"

static uint64_t reached(const struct timeline_stamp *s)
{
	uint64_t revision = s->state.position.revision;

	return s->logged->revision > revision ? s->logged->revision : revision;
}

uint64_t timeline_stamp_prepare(struct timeline_stamp *s, struct store *store)
{
	struct changelog_index l = CHANGELOG_INDEX_INIT;

	if (timeline_state_read(s->dir, &s->state, &s->failure) < 0 ||
	    !timeline_is_set(s->state.id))
		return 0;
	if (changelog_index_read(&l, store, &s->failure) == 0)
		for (size_t i = 0; i < l.count; i++) {
			const struct changelog_index_chain *c = &l.chains[i];
			const struct timeline_id id = s->state.id;
			const uint32_t age = id.number - c->timeline.number;

			if (!timeline_is_set(c->timeline) ||
			    c->timeline.series != id.series ||
			    age >= TIMELINE_STAMP_LOGS ||
			    c->last <= s->logged[age].revision)
				continue;
			s->logged[age].revision = c->last;
			s->logged[age].crc = c->last_crc;
		}
	changelog_index_clear(&l);
	return reached(s);
}

/* Return 0 if the snapshot lacks the revision or has compacted it. */
static uint32_t revision_crc(const struct take_facts *f,
                             const struct manifest *m, uint64_t revision)
{
	if ((int64_t)revision <= m->hash_compact_revision)
		return 0;
	return row_index_revision_crc(f->rows, revision);
}

static bool rows_differ(const struct take_facts *f, const struct manifest *m,
                        uint64_t revision, uint32_t expected)
{
	uint32_t crc = revision_crc(f, m, revision);

	return expected != 0 && crc != 0 && crc != expected;
}

static bool rows_match(const struct take_facts *f, const struct manifest *m,
                       uint64_t revision, uint32_t expected)
{
	return expected != 0 && revision_crc(f, m, revision) == expected;
}

static struct timeline_position position(const struct manifest *m)
{
	return (struct timeline_position){ m->revision, m->raft_index };
}

static bool is_new_timeline(const struct timeline_stamp *s,
                            const struct take_facts *f,
                            const struct manifest *m)
{
	const struct timeline_state *old = &s->state;

	if (!timeline_is_set(old->id) || old->cluster_id != m->cluster_id ||
	    f->confirmed_revision < reached(s) ||
	    timeline_contradicts(old->position, position(m)) ||
	    rows_differ(f, m, old->position.revision, old->revision_crc) ||
	    rows_differ(f, m, s->logged->revision, s->logged->crc))
		return true;
	return timeline_state_has_returned(old, reached(s), position(m)) &&
	       !rows_differ(f, m, old->earlier.revision, old->earlier_crc) &&
	       !rows_match(f, m, old->position.revision, old->revision_crc) &&
	       !rows_match(f, m, s->logged->revision, s->logged->crc);
}

/* Return true if the snapshot has a row or the Kubernetes UID of an earlier
 * one. Ignore those of an etcd that had restarted empty. */
static bool has_earlier_data(const struct timeline_stamp *s,
                             const struct timeline_state *state,
                             const struct take_facts *f,
                             const struct manifest *m)
{
	for (size_t i = 0; i < s->snapshots->count; i++) {
		const struct catalog_entry *en = &s->snapshots->entries[i];

		if (en->origin != TIMELINE_RESET &&
		    (rows_match(f, m, en->revision, en->revision_crc) ||
		     (m->kube_uid_crc != 0 &&
		      m->kube_uid_crc == en->kube_uid_crc)))
			return true;
	}
	return rows_match(f, m, state->earlier.revision, state->earlier_crc);
}

/* The rollback of a restore lowers the revision as much as a loss does, but it
 * keeps the keys, and the tree puts the snapshot on an earlier timeline. */
static bool is_rollback(const struct timeline_stamp *s,
                        const struct timeline_state *state,
                        const struct manifest *m)
{
	const int64_t now_ms = clock_wall_ns() / CLOCK_MS;
	const struct timelines_item item = {
		.name = "", .node = "", .usable = true, .id = state->id,
		.cluster_id = m->cluster_id, .kube_uid_crc = m->kube_uid_crc,
		.first = m->revision, .last = m->revision,
		.raft_index = m->raft_index, .differs = state->differs,
		.keys = m->live_keys, .from_ms = now_ms, .until_ms = now_ms,
	};
	AUTO(timelines_clear) struct timelines t = TIMELINES_INIT;
	struct err ignored = ERR_INIT;  /* in doubt, a loss is reported */
	const struct timelines_one *one;

	if (2 * m->live_keys < state->earlier_keys ||
	    catalog_add_timelines(s->snapshots, &t, &ignored) < 0 ||
	    timelines_add(&t, &item, &ignored) < 0 ||
	    lineage_build(&t, now_ms, &ignored) < 0)
		return false;
	one = t.items[t.item_count - 1].timeline;
	return one != NULL && timeline_precedes(one->id, state->id);
}

/* Return the set of earlier timelines whose rows the snapshot contradicts.  The
 * directory of a job has no earlier snapshots, but its record knows one. */
static uint32_t find_differing(const struct timeline_stamp *s,
                               const struct timeline_state *state,
                               const struct take_facts *f,
                               const struct manifest *m)
{
	const struct timeline_id id = state->id;
	const struct timeline_id earlier = { id.series, state->earlier_number };
	uint32_t set = 0;

	if (rows_differ(f, m, state->earlier.revision, state->earlier_crc))
		set = timeline_differs_bit(earlier, id);
	for (size_t i = 0; i < s->snapshots->count; i++) {
		const struct catalog_entry *en = &s->snapshots->entries[i];
		const uint32_t bit = timeline_differs_bit(en->timeline, id);

		if ((bit & ~set) != 0 && catalog_is_usable(en) &&
		    rows_differ(f, m, en->revision, en->revision_crc))
			set |= bit;
	}
	return set;
}

/* Return the set of earlier timelines whose change logs etcd does not continue.
 * The snapshot records this for the commands that read no logs. */
static uint32_t find_abandoned(const struct timeline_stamp *s,
                               struct timeline_id id,
                               const struct take_facts *f,
                               const struct manifest *m)
{
	struct timeline_id earlier = s->state.id;
	uint32_t set = 0;

	for (size_t i = 0; i < TIMELINE_STAMP_LOGS && earlier.number > 0;
	     i++, earlier.number--)
		if (f->confirmed_revision < s->logged[i].revision ||
		    rows_differ(f, m, s->logged[i].revision, s->logged[i].crc))
			set |= timeline_differs_bit(earlier, id);
	return set;
}

static enum timeline_origin find_origin(const struct timeline_stamp *s,
                                        const struct timeline_state *state,
                                        const struct take_facts *f,
                                        const struct manifest *m)
{
	if (state->id.number == 1)
		return TIMELINE_UNKNOWN;
	if (m->fork.start != 0 || timeline_is_seeded(position(m)) ||
	    has_earlier_data(s, state, f, m) || is_rollback(s, state, m))
		return TIMELINE_RESTORE;
	if (timeline_is_reset(state->position.revision, m->live_keys,
	                      state->earlier_revision, state->earlier_keys))
		return TIMELINE_RESET;
	return TIMELINE_UNKNOWN;
}

static void advance(const struct timeline_stamp *s,
                    struct timeline_state *state, const struct take_facts *f,
                    const struct manifest *m)
{
	if (!state->has_snapshot) {
		state->differs = find_differing(s, state, f, m);
		state->origin = find_origin(s, state, f, m);
		/* A return to an older copy of the data is still a rollback. */
		state->differs |= find_abandoned(s, state->id, f, m);
	}
	if (s->accept_reset && state->origin != TIMELINE_RESTORE)
		state->origin = TIMELINE_ACCEPTED;
	if (m->revision < state->position.revision)
		return;
	state->has_snapshot = true;
	state->position = position(m);
	state->revision_crc = m->revision_crc;
	state->keys = m->live_keys;
}

static int decide(const struct timeline_stamp *s, const struct take_facts *f,
                  const struct manifest *m, struct timeline_state *out,
                  struct err *e)
{
	struct timeline_state next = s->state;
	struct timeline_id seen = s->state.id;
	bool is_new = is_new_timeline(s, f, m);
	int rc;

	if (is_new && timeline_state_begin(&next, reached(s), m->cluster_id,
	                                   position(m), e) < 0)
		return -1;
	advance(s, &next, f, m);
	*out = next;
	rc = timeline_state_replace(s->dir, seen, &next, e);
	/* If the snapshot continues the old timeline and another process has
	 * begun a new one meanwhile, the snapshot predates it and keeps the old
	 * ID. */
	if (rc <= 0 || !is_new)
		return rc < 0 ? -1 : 0;
	/* The change log writer has noticed the same new timeline first. */
	seen = next.id;
	if (next.cluster_id == m->cluster_id) {
		advance(s, &next, f, m);
		*out = next;
		rc = timeline_state_replace(s->dir, seen, &next, e);
	}
	if (rc <= 0)
		return rc;
	return err_set(e, ERR_REFUSED, "etcd changed its history while the "
	               "snapshot was being taken");
}

static int fail(const struct timeline_stamp *s, struct manifest *m,
                struct err *e)
{
	if (s->failure.kind == ERR_SYS) {
		*e = s->failure;
		return err_wrap(e, "timeline record");
	}
	manifest_warn(m, "the snapshot has no timeline: %s",
	              ERR_TEXT(&s->failure));
	return 0;
}

int timeline_stamp_apply(struct timeline_stamp *s, const struct take_facts *f,
                         struct manifest *m, struct err *e)
{
	struct timeline_state state;

	/* The data of a diverged member is on no timeline of the cluster. */
	if (m->verdict == VERDICT_DIVERGED)
		return 0;
	m->revision_crc = revision_crc(f, m, m->revision);
	if (f->confirmed_revision == 0 && s->failure.kind == ERR_NONE)
		(void)err_set(&s->failure, ERR_REMOTE, "the member is behind "
		              "revision %" PRIu64 ", and no quorum confirms "
		              "whether it is only lagging", reached(s));
	if (s->failure.kind != ERR_NONE ||
	    decide(s, f, m, &state, &s->failure) < 0)
		return fail(s, m, e);
	m->timeline = state.id;
	m->origin = state.origin;
	m->timeline_differs = state.differs;
	if (state.origin == TIMELINE_RESET)
		manifest_warn(m, "etcd lost its data: it restarted empty after "
		              "revision %" PRIu64 "; run 'lifeboat doctor', or "
		              "confirm the reset with 'lifeboat snapshot save "
		              "--accept-reset'",
		              state.earlier_revision);
	else if (state.origin == TIMELINE_UNKNOWN && state.id.number > 1 &&
	         !(s->state.has_snapshot &&
	           timeline_is_same(s->state.id, state.id)))
		manifest_warn(m, "etcd's history has changed since revision %"
		              PRIu64 ", without a sign of a restore; if it "
		              "restarted empty, 'lifeboat snapshot list' shows "
		              "the earlier timeline", state.earlier_revision);
	return 0;
}
