/* rescue_report.c - collects the findings, and derives the verdict. */

#include "backup/rescue/rescue_run.h"
#include "db/mvcc/request_fields.h"
#include "util/base/bytes.h"

/* ---- findings and the verdict ---- */

void rescue_report_loss(struct rescue *r, enum rescue_finding kind,
                        uint64_t from, uint64_t to, const char *fmt, ...)
{
	struct err nomem = ERR_INIT;
	char text[BUF_MAX_LINE];

	STR_FORMAT_ARGS(text, fmt);
	r->findings[kind]++;
	buf_printf(&r->report.losses, "%s\n", text);
	if (revision_set_add(&r->report.lost, revision_set_at(from),
	                     revision_set_at(to), &nomem) < 0)
		r->report.losses.failed = true;
}

/* Return whether nothing is known to be wrong up to the result's revision. */
static bool is_exact(const struct rescue *r)
{
	return r->findings[RESCUE_LOST_KEYS] + r->findings[RESCUE_DOUBT] == 0;
}

/* Nothing else sets these fields; see the rules in rescue.h. */
static void derive_verdict(const struct rescue *r, struct rescue_report *out)
{
	const uint64_t *found = r->findings;

	if (found[RESCUE_DOUBT] > 0 || found[RESCUE_LOST_END] > 0)
		out->verdict = RESCUE_UNCERTAIN;
	else if (found[RESCUE_LOST_KEYS] > 0)
		out->verdict = RESCUE_KEYS_MISSING;
	else if (found[RESCUE_UNCONFIRMED] > 0)
		out->verdict = RESCUE_COMPLETE;
	else
		out->verdict = RESCUE_CONFIRMED;
	out->lost_only_end = found[RESCUE_LOST_END] > 0 && is_exact(r);

	if (r->log_count == 0)
		out->unknown_end = "no WAL was read";
	else if (!rescue_has_quorum(out))
		out->unknown_end = "no quorum of intact WALs was read";
	else if (r->data.beyond_log)
		out->unknown_end = "a backup has later changes than the WALs";
	else if (rescue_has_lost_end(out))
		out->unknown_end = "the last changes are lost or unconfirmed";
}

/* ---- losses ---- */

static int report_ranges(struct rescue *r, struct err *e)
{
	const struct rescue_data *d = &r->data;
	const struct revision floor = revision_set_at(d->floor + 1);

	if (rescue_copy_ranges(&r->report.lost, &d->lost, e) < 0)
		return -1;
	if (revision_set_overlaps(&d->lost, revision_set_at(0), floor))
		rescue_report_loss(r, RESCUE_LOST_KEYS, 0, 0, "some rows up to "
		                   "the compaction at revision %" PRIu64
		                   " have no intact copy", d->compacted);
	if (revision_set_overlaps(&d->lost, floor,
	                          revision_set_at(REVISION_SET_END)))
		rescue_report_loss(r, RESCUE_DOUBT, 0, 0, "some changes have "
		                   "no intact copy, and the WAL cannot rebuild "
		                   "them");
	if (d->doubt != NULL)
		rescue_report_loss(r, RESCUE_DOUBT, d->doubt_from,
		                   REVISION_SET_END, "%s", d->doubt);
	return 0;
}

static void report_end(struct rescue *r)
{
	const struct rescue_data *d = &r->data;
	const uint64_t from = d->state.revision + 1, next = d->state.index + 1;
	uint64_t last = r->committed;
	bool damaged = false;

	if (r->log->last_term >= d->state.term && r->log->last_index > last)
		last = r->log->last_index;
	for (size_t i = 0; i < r->log_count; i++)
		damaged = damaged || r->logs[i].log.damaged_end;
	if (d->undecided != NULL)
		rescue_report_loss(r, RESCUE_LOST_END, from, REVISION_SET_END,
		                   "the replay stopped at WAL entry %" PRIu64
		                   " of %" PRIu64 ", which is %s", next, last,
		                   d->undecided);
	else if (d->state.index < last)
		rescue_report_loss(r, RESCUE_LOST_END, from, REVISION_SET_END,
		                   "the WAL entries %" PRIu64 " to %" PRIu64
		                   " could not be replayed%s", next, last,
		                   raft_log_find(r->log, next) != NULL ? ""
		                   : ", because the first of them is missing");
	else if (damaged && !rescue_has_quorum(&r->report))
		rescue_report_loss(r, RESCUE_LOST_END, from, REVISION_SET_END,
		                   "the end of a WAL is damaged, and may have "
		                   "had later writes");
}

/* Damage in the middle of the result shows as lost rows. */
static void report_change_logs(struct rescue *r)
{
	const uint64_t from = r->data.state.revision + 1;

	for (size_t i = 0; i < r->source_count; i++) {
		const struct rescue_source *s = r->sources[i];

		if (s->damaged_until < from ||
		    (s->damaged_until == REVISION_SET_END &&
		     rescue_has_quorum(&r->report)))
			continue;
		rescue_report_loss(r, RESCUE_LOST_END, from, REVISION_SET_END,
		                   "%s is damaged after revision %" PRIu64
		                   ", and may have had later writes", s->name,
		                   s->state.revision);
	}
}

static void report_buckets(struct rescue *r)
{
	for (enum rescue_bucket b = 0; b <= RESCUE_USERS; b++)
		if ((r->data.state.damaged & 1u << b) != 0)
			rescue_report_loss(r, RESCUE_DOUBT, 0, 0, "entries of "
			                   "the bucket '%s' are lost or "
			                   "disputed; check etcd's users, "
			                   "roles and alarms",
			                   rescue_bucket_name(b));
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

	if (row->len == 0 || row->suspect ||
	    ((link == 0 || row->tombstone) && row->main <= d->compacted))
		return true;
	if (link == 0 || s->list.rows[link - 1].tombstone)
		return r.version == 1 && r.create_revision == r.mod_revision;
	previous = row_store_record(&s->list.rows[link - 1]);
	return row->tombstone ||
	       (r.version == previous.version + 1 &&
	        r.create_revision == previous.create_revision);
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
static void report_stale(struct rescue *r, uint64_t count, const char *what,
                         uint64_t last)
{
	if (count > 0)
		rescue_report_loss(r, RESCUE_DOUBT, 2, last + 1, "a page is "
		                   "stale or damaged; %s: %" PRIu64, what,
		                   count);
}

static void inspect_rows(struct rescue *r)
{
	const struct rescue_data *d = &r->data;
	const struct row_store *s = &d->store;
	struct rescue_report *out = &r->report;
	uint64_t broken = 0, escaped = 0, last_broken = 0;

	for (size_t i = 0; i < s->list.count; i++) {
		r->findings[RESCUE_UNCONFIRMED] += !s->list.rows[i].confirmed;
		escaped += escaped_compaction(d, i);
		if (!is_exact(r) || continues(d, i))
			continue;
		broken++;
		last_broken = s->list.rows[i].main;
	}
	report_stale(r, out->wrong_keys, "keys that the WAL contradicts, and "
	             "that were taken from it", out->revision);
	report_stale(r, escaped, "rows that a compaction has deleted",
	             d->compacted);
	report_stale(r, broken, "rows whose versions are not consecutive",
	             last_broken);
	out->wrong_keys += escaped + broken;
}

/* ---- the TTLs of the leases ---- */

enum { GUESSED_TTL_S = 3600 };

static int find_ttl(struct rescue *r, uint64_t id, struct err *e)
{
	struct mem_bucket *leases = &r->data.state.buckets[RESCUE_LEASE];
	const struct mem_bucket_item *it = state_machine_find_lease(leases, id);

	if (id == 0 || (it != NULL && it->value_len > 0))
		return 0;
	for (size_t i = 0; i < r->source_count; i++) {
		it = state_machine_find_lease(
			&r->sources[i]->state.buckets[RESCUE_LEASE], id);
		if (it != NULL)
			return mem_bucket_put(leases, it->key, it->key_len,
			                      it->value, it->value_len, e);
	}
	r->data.guessed_leases++;
	return state_machine_put_lease(leases, (int64_t)id, GUESSED_TTL_S, e);
}

/* Give every lease of the result and of its keys an entry with a TTL. */
static int set_ttls(struct rescue *r, struct err *e)
{
	const struct mem_bucket *leases = &r->data.state.buckets[RESCUE_LEASE];
	const struct row_store *s = &r->data.store;

	for (size_t i = 0; i < leases->n; i++)
		if (find_ttl(r, bytes_be64(leases->items[i].key), e) < 0)
			return -1;
	for (size_t i = 0; i < s->list.count; i++) {
		const struct row_store_row *row = &s->list.rows[i];

		if (row_store_is_live(s, i) &&
		    find_ttl(r, (uint64_t)row_store_record(row).lease, e) < 0)
			return -1;
	}
	return 0;
}

/* ---- keys of etcd's v2 API, which no snapshot can hold ---- */

/* The v2 store has the clients' keys here, and the members below "/0". */
#define V2_KEYS "/1/"

enum { V2_METHOD = 2, V2_PATH = 3 };    /* fields of etcdserverpb.Request */

static bool starts_with(struct protobuf_field f, const char *text)
{
	return f.len >= strlen(text) && memcmp(f.data, text, strlen(text)) == 0;
}

static bool writes_v2_key(const void *request, size_t len)
{
	const struct protobuf_field method =
		protobuf_find(request, len, V2_METHOD);

	return (starts_with(method, "PUT") || starts_with(method, "POST")) &&
	       starts_with(protobuf_find(request, len, V2_PATH), V2_KEYS);
}

static bool has_v2_keys(const struct rescue *r)
{
	static const char node[] = "\"Path\":\"" V2_KEYS;
	const struct snapfile *store = &r->roles.snapshot;

	for (size_t i = raft_log_position(r->log, store->index + 1);
	     i < r->log->count; i++) {
		const struct raft_log_entry *entry = &r->log->entries[i];
		const struct protobuf_field body = rescue_body(entry);

		/* The request may be wrapped in an InternalRaftRequest. */
		if (body.number == REQUEST_V2 &&
		    (writes_v2_key(entry->request, entry->len) ||
		     writes_v2_key(body.data, body.len)))
			return true;
	}
	return store->data_len > 0 &&
	       memmem(store->data, store->data_len, node, strlen(node)) != NULL;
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

	if (has_v2_keys(r))
		buf_puts(out, "clients wrote keys with the v2 API, which are "
		         "not rescued; keep the data directories if you need "
		         "them\n");
	for (size_t i = 0; i < r->source_count; i++) {
		const struct rescue_source *s = r->sources[i];

		r->report.has_dispute |= s->tally->differed > 0;
		if ((s->tally->outvoted > 0 || s->tally->has_lost_block) &&
		    s->kind != RESCUE_UNREACHED)
			buf_printf(&r->report.outvoted, "%s\n", s->name);
		if (s->tally->outvoted > 0 && s->kind != RESCUE_UNREACHED)
			buf_printf(out, "%s differs from the other sources, "
			           "which outvoted it in %" PRIu64 " row%s\n",
			           s->name, s->tally->outvoted,
			           s->tally->outvoted == 1 ? "" : "s");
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
	if (r->data.state.buckets[RESCUE_ALARM].n > 0 &&
	    !r->options->clears_alarms)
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

	out->revision = r->data.state.revision;
	out->index = index;
	out->replayed = index > applied ? index - applied : 0;
	out->uncommitted = index > committed ? index - committed : 0;
	rescue_wal_count(r);
	if (report_ranges(r, e) < 0)
		return -1;
	report_end(r);
	report_change_logs(r);
	report_buckets(r);
	inspect_rows(r);
	if ((out->lost.count > 0 && rescue_affected(r, e) < 0) ||
	    set_ttls(r, e) < 0)
		return -1;
	derive_verdict(r, out);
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
