/* keys_deleted.c - choose the deleted keys that `undelete` restores. */
#include "restore/keys/keys_deleted.h"

#include <inttypes.h>
#include <stdio.h>

#include "restore/deletions/burst.h"
#include "restore/keys/keys_plan.h"

struct search {
	struct keys_history *h;
	struct burst burst;
	bool is_ongoing;
	/* Deletions of keys that are still missing, before the burst. */
	size_t earlier;
	uint64_t earlier_revision;      /* the last of them */
	size_t inferred;                /* deletions in the burst */
	/* Keys that were recreated with another value and deleted again. */
	size_t repeated;
	uint64_t repeated_revision;     /* the first of those deletions */
};

/* Is the row the deletion of a known value? */
static bool is_deletion(const struct keys_history *h, size_t i)
{
	const struct keys_history_row *row = &h->rows[i];

	return i > 0 && row->record == NULL && row[-1].record != NULL &&
	       page_key_cmp(row->key, row->key_len, row[-1].key,
	                    row[-1].key_len) == 0;
}

static bool is_deliberate(const struct keys_history *h, size_t i)
{
	return is_deletion(h, i) && !h->rows[i - 1].has_lease;
}

/* Without times, all deletions since the previous state form one burst.  The
 * oldest snapshot may have years of history, so only its last one counts. */
static bool is_connected(const struct keys_history *h, const struct burst *b,
                         const struct keys_history_row *row)
{
	if (!h->is_logged)
		return h->after != 0;
	return b->first_ms - row->time_ms <= BURST_PAUSE_MS &&
	       b->last_ms - row->time_ms <= BURST_LENGTH_MS;
}

static void find_burst(const struct keys_history *h, struct burst *b)
{
	struct burst next;

	*b = (struct burst){ .first = 0 };
	for (size_t i = 0; i < h->count; i++)
		if (is_deliberate(h, i) && h->rows[i].revision > b->last) {
			b->first = b->last = h->rows[i].revision;
			b->first_ms = b->last_ms = h->rows[i].time_ms;
		}
	for (next = *b; b->first != 0; *b = next) {
		for (size_t i = 0; i < h->count; i++) {
			const struct keys_history_row *row = &h->rows[i];

			if (!is_deliberate(h, i) ||
			    row->revision >= next.first ||
			    !is_connected(h, b, row))
				continue;
			next.first = row->revision;
			next.first_ms = row->time_ms;
		}
		if (next.first == b->first)
			return;
	}
}

static bool have_same_value(const struct keys_history_row *a,
                            const struct keys_history_row *b)
{
	struct record x, y;

	return record_parse(&x, a->record, a->len) &&
	       record_parse(&y, b->record, b->len) && keys_plan_is_same(&x, &y);
}

/* Note whether the key had another value before the deletion that precedes the
 * version `chosen`.  Its rows start at `first`. */
static void note_repetition(struct search *s, size_t first, size_t chosen)
{
	const struct keys_history_row *rows = s->h->rows;
	size_t i = chosen;

	while (i > first && !is_deliberate(s->h, i))
		i--;
	if (i == first || rows[chosen].has_lease ||
	    rows[i].revision < s->burst.first ||
	    have_same_value(&rows[i - 1], &rows[chosen]))
		return;
	if (s->repeated++ == 0 || rows[i].revision < s->repeated_revision)
		s->repeated_revision = rows[i].revision;
}

/* Add the version to restore of the key whose rows are `first` to `end`. */
static int add_key(struct search *s, size_t first, size_t end,
                   struct keyspace *out, struct err *e)
{
	const struct keys_history *h = s->h;
	const struct keys_history_row *newest = &h->rows[end - 1];
	const struct keys_history_row *chosen = s->is_ongoing ? newest : NULL;
	bool in_burst = false;

	for (size_t i = first; i < end; i++) {
		const struct keys_history_row *row = &h->rows[i];

		if (!is_deletion(h, i) || row->revision < s->burst.first ||
		    row->revision > s->burst.last)
			continue;
		in_burst = true;
		s->inferred += row->is_inferred && !row[-1].has_lease;
		if (!s->is_ongoing || newest->record == NULL)
			chosen = row - 1;
	}
	if (!in_burst && is_deliberate(h, end - 1)) {
		s->earlier++;
		if (newest->revision > s->earlier_revision)
			s->earlier_revision = newest->revision;
	}
	if (chosen == NULL || chosen->record == NULL)
		return 0;
	if (in_burst && newest->record == NULL)
		note_repetition(s, first, (size_t)(chosen - h->rows));
	return keyspace_append(out, &(struct keyspace_item){
		.record = chosen->record, .len = chosen->len,
		.marked = in_burst,
	}, e);
}

static void report(const struct search *s)
{
	const struct burst *b = &s->burst;
	char time[TIME_PARSE_TEXT] = "an unknown time";

	if (b->first_ms != 0)
		time_parse_format(b->first_ms, time);
	if (s->inferred > 0)
		notice_send(print_notice, "warning: %zu keys were deleted "
		            "between revisions %" PRIu64 " and %" PRIu64 ", "
		            "which no change log covers; their values may be "
		            "outdated", s->inferred, s->h->after, s->h->last);
	else if (b->first != 0)
		notice_send(print_notice, "the last deletions began at %s, in "
		            "revision %" PRIu64, time, b->first);
	backups_warn_of_fork(&s->h->backups, b->first);
	if (s->is_ongoing)
		notice_send(print_notice, "warning: keys were deleted after "
		            "the newest backup, which ends at revision %" PRIu64
		            "; any later changes to them are not recorded, so "
		            "if the daemon runs, wait until it has stored them",
		            s->h->newest);
	if (s->repeated > 0)
		notice_send(print_notice, "warning: keys that were recreated "
		            "with another value and deleted again (%zu) get "
		            "their last value; --revision %" PRIu64 " selects "
		            "the state before their first deletion",
		            s->repeated, s->repeated_revision - 1);
	if (s->earlier > 0)
		notice_send(print_notice, "note: earlier deletions are left "
		            "out (%zu); --revision %" PRIu64 " includes the "
		            "last one", s->earlier, s->earlier_revision - 1);
	if (s->h->is_logged &&
	    backups_previous_log(&s->h->backups, s->h->after).last != 0)
		notice_send(print_notice, "note: deletions up to revision %"
		            PRIu64 ", where the change log resumes after a "
		            "gap, are left out; --at or --revision selects "
		            "an earlier state", s->h->after);
}

/* Does the burst continue up to the deletions that are not recorded? */
static bool reaches_end(const struct keys_history *h, const struct burst *b)
{
	return h->is_logged && h->backups.timeline != NULL &&
	       h->backups.timeline->until_ms - b->last_ms <= BURST_PAUSE_MS;
}

/* Without a change log, the newest state is all that is known. */
static int copy_newest(const struct search *s, struct keyspace *out,
                       struct err *e)
{
	const struct keyspace *v = &s->h->state->view;

	if (keyspace_create(out, v->count + 1, e) < 0)
		return -1;
	for (size_t i = 0; i < v->count; i++)
		if (keyspace_append(out, &v->items[i], e) < 0)
			return -1;
	out->revision = v->revision;
	report(s);
	return 0;
}

int keys_deleted_find(struct keys_history *h, bool is_ongoing,
                      struct keyspace *out, struct err *e)
{
	struct search s = { .h = h, .is_ongoing = is_ongoing };
	int rc;

	if (is_ongoing && backups_earliest(&h->backups, h->newest) >= h->newest)
		return copy_newest(&s, out, e);
	while ((rc = keys_history_previous(h, e)) > 0) {
		find_burst(h, &s.burst);
		if (is_ongoing || s.burst.first != 0)
			break;
	}
	if (rc <= 0)
		return rc;
	if (is_ongoing && !reaches_end(h, &s.burst))
		s.burst = (struct burst){ .first = 0 };
	if (keyspace_create(out, h->count + 1, e) < 0)
		return -1;
	for (size_t i = 0, end; i < h->count; i = end) {
		end = keys_history_key_end(h, i);
		if (add_key(&s, i, end, out, e) < 0)
			return -1;
	}
	out->revision = s.inferred > 0 ? h->after : s.burst.first - 1;
	if (s.burst.first == 0)
		out->revision = h->newest;
	report(&s);
	return 0;
}
