/* rescue_report.c - reaches the verdict of a rescue, and explains it. */
#include "backup/rescue/rescue_run.h"

/* ---- losses ---- */

static int lose_from(struct rescue *r, uint64_t revision, struct err *e)
{
	r->report.verdict = RESCUE_UNCERTAIN;
	return revision_set_add(&r->report.lost, revision_set_at(revision),
	                        revision_set_at(REVISION_SET_END), e);
}

static int report_ranges(struct rescue *r, struct err *e)
{
	const struct revision floor = revision_set_at(r->data.floor + 1);
	struct rescue_report *out = &r->report;

	for (size_t i = 0; i < r->data.lost.count; i++)
		if (revision_set_add(&out->lost, r->data.lost.ranges[i].from,
		                     r->data.lost.ranges[i].to, e) < 0)
			return -1;
	if (revision_set_overlaps(&out->lost, revision_set_at(0), floor)) {
		out->verdict = RESCUE_KEYS_MISSING;
		buf_printf(&out->losses, "some rows up to the compaction at "
		           "revision %" PRIu64 " have no intact copy\n",
		           r->data.compacted);
	}
	if (revision_set_overlaps(&out->lost, floor,
	                          revision_set_at(REVISION_SET_END))) {
		out->verdict = RESCUE_UNCERTAIN;
		buf_puts(&out->losses, "some changes have no intact copy, and "
		         "the WAL cannot rebuild them\n");
	}
	if (r->doubt_from != 0 && lose_from(r, r->doubt_from, e) < 0)
		return -1;
	if (r->data.doubt == NULL)
		return 0;
	buf_printf(&out->losses, "%s\n", r->data.doubt);
	return lose_from(r, r->data.doubt_from, e);
}

static int report_end(struct rescue *r, struct err *e)
{
	const struct rescue_data *d = &r->data;
	struct buf *losses = &r->report.losses;
	uint64_t last = r->committed;
	bool damaged = false;

	if (r->log->last_term >= d->state.term && r->log->last_index > last)
		last = r->log->last_index;
	for (size_t i = 0; i < r->log_count; i++)
		damaged = damaged || r->logs[i].log.damaged_end;
	if (d->undecided != NULL)
		buf_printf(losses, "the replay stopped at WAL entry %" PRIu64
		           " of %" PRIu64 ", which is %s\n", d->state.index + 1,
		           last, d->undecided);
	else if (d->state.index < last)
		buf_printf(losses,
		           "the WAL entries %" PRIu64 " to %" PRIu64
		           " could not be replayed%s\n",
		           d->state.index + 1, last,
		           raft_log_find(r->log, d->state.index + 1) == NULL
		                   ? ", because the first of them is missing"
		                   : "");
	else if (damaged && !rescue_has_quorum(&r->report))
		buf_puts(losses, "the end of a WAL is damaged, and may have "
		         "had later writes\n");
	else
		return 0;
	return lose_from(r, d->state.revision + 1, e);
}

/* Damage in the middle of the result shows as lost rows. */
static int report_change_logs(struct rescue *r, struct err *e)
{
	const uint64_t revision = r->data.state.revision;

	for (size_t i = 0; i < r->source_count; i++) {
		const struct rescue_source *s = r->sources[i];

		if (s->damaged_until <= revision ||
		    (s->damaged_until == REVISION_SET_END &&
		     rescue_has_quorum(&r->report)))
			continue;
		buf_printf(&r->report.losses, "%s is damaged after revision %"
		           PRIu64 ", and may have had later writes\n", s->name,
		           s->state.revision);
		if (lose_from(r, revision + 1, e) < 0)
			return -1;
	}
	return 0;
}

static void report_buckets(struct rescue *r)
{
	if (r->auth_unconfirmed && r->report.verdict == RESCUE_CONFIRMED)
		r->report.verdict = RESCUE_COMPLETE;
	for (enum rescue_bucket b = 0; b <= RESCUE_USERS; b++) {
		if ((r->data.state.damaged & 1u << b) == 0)
			continue;
		r->report.verdict = RESCUE_UNCERTAIN;
		r->report.lost_only_end = false;
		buf_printf(&r->report.losses, "entries of the bucket '%s' are "
		           "lost or disputed; check etcd's users, roles and "
		           "alarms\n", rescue_bucket_name(b));
	}
}

/* ---- rows that contradict each other ---- */

/* Without a loss, each row must continue the previous row of its key, and one
 * after the compaction must have that row unless it creates the key. */
static bool continues(const struct rescue_data *d, size_t i)
{
	const struct row_store *s = &d->store;
	const struct row_store_row *row = &s->list.rows[i];
	const uint32_t link = s->links[i].previous;
	const struct record r = row_store_record(row);
	struct record previous;

	if (row->tombstone || row->len == 0 || row->suspect ||
	    (link == 0 && row->main <= d->compacted))
		return true;
	if (link == 0 || s->list.rows[link - 1].tombstone)
		return r.version == 1 && r.create_revision == r.mod_revision;
	previous = row_store_record(&s->list.rows[link - 1]);
	return r.version == previous.version + 1 &&
	       r.create_revision == previous.create_revision;
}

/* A finished compaction leaves no earlier tombstone, and no superseded row. */
static bool escaped_compaction(const struct rescue_data *d, size_t i)
{
	const struct row_store_row *rows = d->store.list.rows;
	const uint32_t next = d->store.links[i].next;

	if (rows[i].len == 0 || rows[i].suspect)
		return false;
	return (rows[i].tombstone && rows[i].main < d->finished) ||
	       (next != 0 && !rows[next - 1].suspect &&
	        rows[next - 1].main <= d->finished);
}

/* Nothing shows which other rows such a page lacks, or should not have. */
static int report_stale(struct rescue *r, uint64_t count, const char *what,
                        uint64_t last, struct err *e)
{
	if (count == 0)
		return 0;
	r->report.verdict = RESCUE_UNCERTAIN;
	r->report.lost_only_end = false;
	buf_printf(&r->report.losses, "a page is stale or damaged; %s: %" PRIu64
	           "\n", what, count);
	return revision_set_add(&r->report.lost, revision_set_at(2),
	                        revision_set_at(last + 1), e);
}

static int inspect_rows(struct rescue *r, struct err *e)
{
	const struct rescue_data *d = &r->data;
	const struct row_store *s = &d->store;
	struct rescue_report *out = &r->report;
	const bool had_loss = rescue_has_loss(out);
	uint64_t broken = 0, escaped = 0, last_broken = 0;

	for (size_t i = 0; i < s->list.count; i++) {
		if (!s->list.rows[i].confirmed &&
		    out->verdict == RESCUE_CONFIRMED)
			out->verdict = RESCUE_COMPLETE;
		escaped += escaped_compaction(d, i);
		out->lost_only_end = out->lost_only_end && continues(d, i);
		if (had_loss || continues(d, i))
			continue;
		broken++;
		last_broken = s->list.rows[i].main;
	}
	if (report_stale(r, out->wrong_keys, "keys that the WAL contradicts, "
	                 "and that were taken from it", out->revision, e) < 0 ||
	    report_stale(r, escaped, "rows that a compaction has deleted",
	                 d->compacted, e) < 0 ||
	    report_stale(r, broken, "rows whose versions are not consecutive",
	                 last_broken, e) < 0)
		return -1;
	out->wrong_keys += escaped + broken;
	return 0;
}

/* ---- the report ---- */

static void count_keys(struct rescue *r)
{
	const struct row_store *s = &r->data.store;
	uint64_t approximate = 0;

	for (size_t i = 0; i < s->list.count; i++) {
		r->report.keys += row_store_is_live(s, i);
		approximate += row_store_is_live(s, i) &&
		               s->list.rows[i].approximate;
	}
	if (approximate > 0)
		buf_printf(&r->report.warnings, "keys whose version and "
		           "create_revision are guessed: %" PRIu64 "\n",
		           approximate);
}

static void add_warnings(struct rescue *r)
{
	struct buf *out = &r->report.warnings;

	for (size_t i = 0; i < r->source_count; i++) {
		const struct rescue_source *s = r->sources[i];

		r->report.has_dispute |= s->differed > 0;
		if ((s->outvoted > 0 || s->has_lost_block) &&
		    s->kind != RESCUE_UNREACHED)
			buf_printf(&r->report.outvoted, "%s\n", s->name);
		if (s->outvoted > 0 && s->kind != RESCUE_UNREACHED)
			buf_printf(out, "%s differs from the other sources, "
			           "which outvoted it in %" PRIu64 " row%s\n",
			           s->name, s->outvoted,
			           s->outvoted == 1 ? "" : "s");
		if (s->kind == RESCUE_SNAPSHOT && rescue_has_loss(&r->report) &&
		    s->state.revision < r->data.floor)
			buf_printf(out, "%s was not used, because no WAL or "
			           "change log continues it; restoring it "
			           "instead gives older, but complete data\n",
			           s->name);
	}
	if (r->report.wrong_values > 0)
		buf_printf(out, "damaged values that the WAL revealed: %" PRIu64
		           "\n", r->report.wrong_values);
	if (r->data.guessed_leases > 0)
		buf_printf(out, "leases that were recreated with a TTL of one "
		           "hour: %zu\n", r->data.guessed_leases);
	if (r->data.skipped)
		buf_printf(out,
		           "part of the WAL was not replayed, so users and "
		           "roles may be out of date\n");
	if (r->data.state.buckets[RESCUE_ALARM].n > 0)
		buf_puts(out, "an etcd alarm is active in the data; restore it "
		         "with --clear-alarms\n");
}

int rescue_report(struct rescue *r, const struct rescue_source *base,
                  struct err *e)
{
	struct rescue_report *out = &r->report;
	const uint64_t index = r->data.state.index;
	const uint64_t applied = r->database_index;
	const uint64_t committed = rescue_known_index(r);
	bool has_rows;

	out->revision = r->data.state.revision;
	out->index = index;
	out->replayed = index > applied ? index - applied : 0;
	out->uncommitted = index > committed ? index - committed : 0;
	rescue_end_count(r);
	if (report_ranges(r, e) < 0)
		return -1;
	has_rows = !rescue_has_loss(out);
	if (report_end(r, e) < 0 || report_change_logs(r, e) < 0)
		return -1;
	out->lost_only_end = has_rows && rescue_has_loss(out);
	report_buckets(r);
	if (inspect_rows(r, e) < 0 ||
	    (out->lost.count > 0 && rescue_affected(r, e) < 0) ||
	    rescue_ttls(r, &r->data, e) < 0)
		return -1;
	rescue_end_judge(r);
	count_keys(r);
	rescue_affected_zeros(r);
	add_warnings(r);
	if (out->wrong_values + out->wrong_keys > 0)
		buf_printf(&out->outvoted, "%s\n", base->name);
	if (buf_check(&out->sources, e) < 0 || buf_check(&out->losses, e) < 0 ||
	    buf_check(&out->warnings, e) < 0 ||
	    buf_check(&out->unconfirmed_keys, e) < 0 ||
	    buf_check(&out->doubtful_keys, e) < 0)
		return -1;
	return buf_check(&out->named_keys, e);
}
