/* rescue_report.c - reaches the verdict of a rescue, and explains it. */
#include <stdio.h>
#include <stdlib.h>

#include "backup/rescue/rescue_run.h"
#include "db/mvcc/fingerprint.h"
#include "db/mvcc/fingerprint_set.h"
#include "db/mvcc/request.h"
#include "db/mvcc/request_fields.h"
#include "util/base/bytes.h"
#include "util/base/escape.h"
#include "util/base/str.h"
#include "util/formats/jsonout.h"

enum {
	NAME_BYTES_MAX = 250,           /* of one key */
	NAMED_BYTES_MAX = 128 << 10,    /* of all, to fit in a manifest */
	JSON_RANGES_MAX = 1000,
};

/* ---- the quorum ---- */

static enum raft_role role_of(const struct rescue *r,
                              const struct mem_bucket_item *member)
{
	static const char learner[] = "\"isLearner\":true";
	char id[17];

	if (memmem(member->value, member->value_len, learner,
	           strlen(learner)) == NULL)
		return RAFT_ROLE_VOTER;
	str_copy_upto(id, sizeof(id), member->key, member->key_len);
	return raft_roles_find(&r->roles, r->log, strtoull(id, NULL, 16),
	                       r->database_index);
}

static _Bool is_voter(const struct rescue *r, uint64_t member_id)
{
	const struct mem_bucket_item *member;
	char id[17];

	(void)snprintf(id, sizeof(id), "%" PRIx64, member_id);
	member = mem_bucket_find(&r->members, id, strlen(id));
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

/* Without a database, the members are known only if there has been one. */
static _Bool is_sole_member(const struct rescue *r)
{
	unsigned changes = 0;

	for (size_t i = 0; i < r->log->count; i++)
		changes += r->log->entries[i].changes_members;
	return r->from_start && changes == 1 &&
	       raft_log_is_whole(r->log, 1, r->log->last_index);
}

static _Bool may_belong_to(const struct rescue_log *l,
                           const struct rescue_source *s)
{
	return s->origin == l->log.member_id ||
	       (l->is_unmatched && s->origin == 0);
}

/* Of several copies of a member's WAL, the newest counts.  None counts if one
 * has a damaged end, because that one may have been the newest. */
static _Bool represents_member(const struct rescue *r, size_t n)
{
	const struct raft_log *log = &r->logs[n].log;

	for (size_t i = 0; i < r->log_count; i++) {
		const struct raft_log *other = &r->logs[i].log;

		if (r->logs[i].is_copy || other->member_id != log->member_id)
			continue;
		if (other->damaged_end || raft_log_is_newer(other, log) ||
		    (i < n && !raft_log_is_newer(log, other)))
			return 0;
	}
	return !r->logs[n].is_copy;
}

static _Bool is_intact_log(const struct rescue *r, size_t n)
{
	const struct raft_log *log = &r->logs[n].log;

	if (!represents_member(r, n))
		return 0;
	/* A member that starts with an empty data directory gets its old IDs
	 * again, but has forgotten the writes that it acknowledged. */
	if (log->last_term <= RAFT_LOG_INITIAL_TERM &&
	    r->log->last_term > RAFT_LOG_INITIAL_TERM)
		return 0;
	/* A log that ends before its own database has been truncated. */
	for (size_t i = 0; i < r->source_count; i++)
		if (may_belong_to(&r->logs[n], r->sources[i]) &&
		    r->sources[i]->own_index > log->last_index)
			return 0;
	return log->known_index <= log->last_index;
}

static void count_logs(struct rescue *r)
{
	struct rescue_report *out = &r->report;
	const _Bool sole = is_sole_member(r);

	out->voters = sole ? 1 : count_voters(r);
	for (size_t i = 0; i < r->log_count; i++)
		out->intact_logs += is_intact_log(r, i) &&
		                    (sole || out->voters == 0 ||
		                     is_voter(r, r->logs[i].log.member_id));
}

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

	out->lost = r->data.lost;
	r->data.lost = (struct revision_set)REVISION_SET_INIT;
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
	_Bool damaged = 0;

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
		buf_printf(&r->report.losses, "entries of the bucket '%s' are "
		           "lost or disputed; check etcd's users, roles and "
		           "alarms\n", rescue_bucket_name(b));
	}
}

/* Without a loss, each row must continue the previous row of its key. */
static _Bool continues(const struct row_store *s, size_t i)
{
	const struct row_store_row *row = &s->list.rows[i], *previous;

	if (s->links[i].previous == 0 || row->tombstone || row->len == 0)
		return 1;
	previous = &s->list.rows[s->links[i].previous - 1];
	return row_store_record(row).version - 1 ==
	       (previous->tombstone ? 0 : row_store_record(previous).version);
}

static int inspect_rows(struct rescue *r, struct err *e)
{
	const struct row_store *s = &r->data.store;
	struct rescue_report *out = &r->report;
	const _Bool had_loss = rescue_has_loss(out);
	uint64_t approximate = 0;

	for (size_t i = 0; i < s->list.count; i++) {
		const struct row_store_row *row = &s->list.rows[i];

		out->keys += row_store_is_live(s, i);
		approximate += row_store_is_live(s, i) && row->approximate;
		if (!row->confirmed && out->verdict == RESCUE_CONFIRMED)
			out->verdict = RESCUE_COMPLETE;
		if (had_loss || continues(s, i))
			continue;
		if (!rescue_has_loss(out))
			buf_puts(
				&out->losses,
				"the versions of a key are not "
				"consecutive, so one of its rows is damaged\n");
		out->verdict = RESCUE_UNCERTAIN;
		if (revision_set_add(&out->lost, revision_set_at(
			s->list.rows[s->links[i].previous - 1].main),
			revision_set_at(row->main + 1), e) < 0)
			return -1;
	}
	if (approximate > 0)
		buf_printf(&out->warnings, "keys whose version and "
		           "create_revision are guessed: %" PRIu64 "\n",
		           approximate);
	return 0;
}

static void add_warnings(struct rescue *r)
{
	struct buf *out = &r->report.warnings;

	for (size_t i = 0; i < r->source_count; i++) {
		const struct rescue_source *s = r->sources[i];

		r->report.has_dispute |= s->differed > 0;
		if (s->outvoted > 0 && s->kind != RESCUE_UNREACHED)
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

/* ---- naming lost keys ---- */

struct namer {
	struct rescue *r;
	struct fingerprint_set seen;
	size_t count;
};

/* Name a key unless the result has a row of it after `revision`. */
static void name_key(struct namer *x, const unsigned char *key, size_t len,
                     uint64_t revision)
{
	const struct row_store_row *row =
		row_store_find(&x->r->data.store, key, len);
	struct buf *out = &x->r->report.named_keys;
	char name[NAME_BYTES_MAX + 1], shown[ESCAPE_MAX];

	if (x->count == RESCUE_NAMED_MAX || out->len > NAMED_BYTES_MAX ||
	    len == 0 || (row != NULL && row->main >= revision) ||
	    !fingerprint_set_add(&x->seen,
	                         fingerprint_of(x->r->seed, key, len)))
		return;
	x->count++;
	(void)snprintf(name, sizeof(name), "%.*s",
	               (int)(len < sizeof(name) ? len : sizeof(name)),
	               (const char *)key);
	buf_printf(out, "%s\n", escape_name(name, shown));
}

/* A key that the WAL writes, and of which no row is left, is either lost or was
 * deleted before the compaction.  The entries are read backwards, so that a
 * later deletion excludes the key. */
static int name_step(void *arg, const struct protobuf_field *step,
                     unsigned depth, struct err *e)
{
	struct namer *x = arg;
	const struct protobuf_field key = field_of(step, PUT_KEY);
	unsigned char lease[8];

	(void)depth;
	(void)e;
	bytes_put_be64(lease, step->number == OP_PUT
	               ? field_of(step, PUT_LEASE).varint : 0);
	if (step->number == OP_PUT &&
	    (bytes_are_zero(lease, sizeof(lease)) ||
	     mem_bucket_find(&x->r->data.state.buckets[RESCUE_LEASE], lease,
	                     sizeof(lease)) != NULL))
		name_key(x, key.data, key.len, 0);
	(void)fingerprint_set_add(
		&x->seen, fingerprint_of(x->r->seed, key.data, key.len));
	return 0;
}

static int count_step(void *arg, const struct protobuf_field *step,
                      unsigned depth, struct err *e)
{
	(void)step;
	(void)depth;
	(void)e;
	++*(size_t *)arg;
	return 0;
}

static int each_write(const struct raft_log *log, request_write_fn visit,
                      void *arg, struct err *e)
{
	for (size_t i = log->count; i-- > 0;) {
		const struct protobuf_field body = request_body(
			log->entries[i].request, log->entries[i].len);

		if (request_each_write(&body, visit, arg, e) < 0)
			return -1;
	}
	return 0;
}

static int name_keys(struct rescue *r, struct err *e)
{
	const struct row_store_list *rejected = &r->data.rejected;
	struct namer x = { .r = r, .seen = FINGERPRINT_SET_INIT };
	size_t most = RESCUE_NAMED_MAX;
	int rc = each_write(r->log, count_step, &most, e);

	if (rc == 0)
		rc = fingerprint_set_open(&x.seen, most, e);
	for (size_t i = 0; rc == 0 && i < rejected->count; i++) {
		const struct record p = row_store_record(&rejected->rows[i]);

		name_key(&x, p.key, p.key_len, rejected->rows[i].main);
	}
	if (rc == 0)
		rc = each_write(r->log, name_step, &x, e);
	fingerprint_set_close(&x.seen);
	return rc;
}

int rescue_report(struct rescue *r, struct err *e)
{
	struct rescue_report *out = &r->report;
	const uint64_t index = r->data.state.index;
	const uint64_t applied = r->database_index;
	const uint64_t committed =
		r->committed > applied ? r->committed : applied;

	out->revision = r->data.state.revision;
	out->index = index;
	out->replayed = index > applied ? index - applied : 0;
	out->uncommitted = index > committed ? index - committed : 0;
	count_logs(r);
	if (report_ranges(r, e) < 0 || report_end(r, e) < 0 ||
	    report_change_logs(r, e) < 0)
		return -1;
	report_buckets(r);
	if (inspect_rows(r, e) < 0 ||
	    (out->lost.count > 0 && name_keys(r, e) < 0))
		return -1;
	add_warnings(r);
	if (buf_check(&out->sources, e) < 0 || buf_check(&out->losses, e) < 0 ||
	    buf_check(&out->warnings, e) < 0)
		return -1;
	return buf_check(&out->named_keys, e);
}

/* ---- formatting ---- */

static uint64_t last_of(const struct revision_set_range *range)
{
	return range->to.main - (range->to.sub == 0);
}

void rescue_report_ranges(const struct rescue_report *r, size_t max,
                          struct buf *out)
{
	for (size_t i = 0; i < r->lost.count; i++) {
		const struct revision_set_range *range = &r->lost.ranges[i];

		/* The last range matters most, so it is always shown. */
		if (i + 1 == max && i + 1 < r->lost.count)
			buf_printf(out, ", ... (%zu more)",
			           r->lost.count - max);
		if (i + 1 >= max && i + 1 < r->lost.count)
			continue;
		buf_printf(out, "%s%" PRIu64, i > 0 ? ", " : "",
		           range->from.main);
		if (range->to.main == REVISION_SET_END)
			buf_puts(out, " and later");
		else if (last_of(range) > range->from.main)
			buf_printf(out, "-%" PRIu64, last_of(range));
	}
}

static void list_lines(struct jsonout *out, const char *key,
                       const struct buf *lines)
{
	const char *at = lines->len > 0 ? lines->data : "", *end;

	jsonout_list(out, key);
	for (; (end = strchr(at, '\n')) != NULL; at = end + 1)
		jsonout_text(out, NULL, at, (size_t)(end - at));
	jsonout_end(out);
}

/* Beyond the limit, the last item spans all remaining ranges. */
static void list_ranges(struct jsonout *out, const struct revision_set *lost)
{
	jsonout_list(out, "lostRevisions");
	for (size_t i = 0; i < lost->count && i < JSON_RANGES_MAX; i++) {
		const struct revision_set_range *last =
			&lost->ranges[i + 1 < JSON_RANGES_MAX
		                              ? i
		                              : lost->count - 1];

		jsonout_object(out, NULL);
		jsonout_u64(out, "first", lost->ranges[i].from.main);
		if (last->to.main == REVISION_SET_END)
			jsonout_str(out, "last", NULL);
		else
			jsonout_u64(out, "last", last_of(last));
		jsonout_end(out);
	}
	jsonout_end(out);
}

void rescue_report_json(const struct rescue_report *r, struct jsonout *out)
{
	jsonout_str(out, "verdict", rescue_verdict_word(r->verdict));
	jsonout_bool(out, "lostData", rescue_has_loss(r));
	jsonout_u64(out, "revision", r->revision);
	jsonout_u64(out, "keys", r->keys);
	jsonout_u64(out, "raftIndex", r->index);
	jsonout_u64(out, "replayedEntries", r->replayed);
	jsonout_u64(out, "uncommittedEntries", r->uncommitted);
	jsonout_bool(out, "quorumOfLogs", rescue_has_quorum(r));
	list_ranges(out, &r->lost);
	list_lines(out, "lostKeys", &r->named_keys);
	list_lines(out, "losses", &r->losses);
	list_lines(out, "sources", &r->sources);
	list_lines(out, "warnings", &r->warnings);
}
