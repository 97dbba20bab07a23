/* keys_deleted.c - choose the deleted keys that `undelete` restores. */
#include "restore/keys/keys_deleted.h"

#include "util/base/shown.h"
#include "util/base/str.h"

enum { DELETIONS_MAX = 1 << 24 };

/* ---- deletions ---- */

/* `record` is the key's last version. */
static int add(struct keys_deleted *s, struct deletion d, const void *record,
               size_t len, struct err *e)
{
	struct record r;

	if (s->count == DELETIONS_MAX)
		return err_set(e, ERR_LIMIT, "too many keys were deleted; "
		               "select a longer prefix, or give --at");
	if (spill_arena_copy(&s->records, record, len, &d.record, e) < 0 ||
	    spill_array_grow(&s->bulk, (s->count + 1) * sizeof(d), e) < 0)
		return -1;
	(void)record_parse(&r, d.record, len);  /* it was parsed before */
	d.record_len = (uint32_t)len;
	d.key = (const char *)r.key;
	d.key_len = r.key_len;
	d.last = d.first;
	d.space = 1;                    /* all keys form one series */
	d.facts.created = (uint64_t)r.create_revision;
	d.facts.is_routine = r.lease != 0;
	d.is_selected = true;
	d.is_subject = s->choice.q->undo.exact;
	if (d.recreated == 0 && d.first <= s->h->newest.view.revision)
		d.recreated = (uint64_t)keys_plan_find(&s->h->newest.view,
		                                       &r).create_revision;
	s->list[s->count++] = d;
	return 0;
}

static int add_unrecorded(struct keys_deleted *s, const struct keys_plan *p,
                          struct err *e)
{
	const struct keyspace *v = &s->h->newest.view;
	const struct deletion d = {
		.first = v->revision + 1, .gap = v->revision + 1,
		.first_ms = s->h->since_ms,
		.last_ms = clock_wall_ns() / CLOCK_MS,
		.is_inferred = true,
	};

	for (size_t i = 0; i < p->count; i++) {
		const struct record *r = &p->steps[i].wanted;
		const size_t at = keyspace_find(v, r->key, r->key_len);

		if (p->steps[i].action == KEYS_PLAN_CREATE &&
		    add(s, d, v->items[at].record, v->items[at].len, e) < 0)
			return -1;
	}
	return 0;
}

/* Add the deletions of the key whose rows are `first` to `end`. */
static int add_key(struct keys_deleted *s, size_t first, size_t end,
                   struct err *e)
{
	const struct keys_history *h = s->h;
	int64_t created_ms = h->rows[first].time_ms;

	for (size_t i = first + 1; i < end; i++) {
		const struct keys_history_row *row = &h->rows[i];
		struct deletion d = {
			.first = row->revision, .late = row->is_late,
			.first_ms = row->time_ms, .last_ms = row->time_ms,
			.recreated = i + 1 < end ? row[1].revision : 0,
			.is_inferred = row->is_inferred,
			.is_short_lived = created_ms != 0 && row->time_ms <
			                  created_ms + ACCIDENTS_LIFETIME_MS,
		};

		/* The oldest snapshot may have years of history. */
		if (!h->is_logged) {
			d.gap = h->after != 0 ? h->after + 1 : row->revision;
			d.first_ms = h->since_ms;
			d.last_ms = h->until_ms;
			d.late = true;
		}
		if (row[-1].record == NULL)
			created_ms = row->time_ms;
		else if (row->record == NULL &&
		         add(s, d, row[-1].record, row[-1].len, e) < 0)
			return -1;
	}
	return 0;
}

static int compare_keys(const struct deletion *x, const struct deletion *y)
{
	return page_key_cmp((const unsigned char *)x->key, x->key_len,
	                    (const unsigned char *)y->key, y->key_len);
}

static int by_key(const void *a, const void *b)
{
	const struct deletion *x = a, *y = b;
	const int order = compare_keys(x, y);

	return order != 0 ? order
	                  : (x->first > y->first) - (x->first < y->first);
}

static int group(struct keys_deleted *s, struct err *e)
{
	qsort(s->list, s->count, sizeof(*s->list), by_key);
	for (size_t i = 1; i < s->count; i++)
		if (compare_keys(&s->list[i - 1], &s->list[i]) == 0)
			s->list[i - 1].recreated = s->list[i].facts.created;
	return accidents_group(&s->choice.all, s->list, s->count, e);
}

/* Return the revision of the snapshot at which the search is likely to end. */
static uint64_t find_boundary(const struct keys_deleted *s, int64_t limit_ms)
{
	const struct backups *b = &s->h->backups;
	const char *at = s->choice.ids, *id;
	uint64_t first = s->h->after;
	size_t len;

	if (s->choice.q->undo.exact)
		return backups_snapshot_before(b, first).revision;
	while (at != NULL && str_list_next(&at, ",", &id, &len)) {
		if (strtoull(id, NULL, 10) < first)
			first = strtoull(id, NULL, 10);
		limit_ms = backups_snapshot_before(b, first).time_ms;
	}
	/* The margin shows which keys were short-lived. */
	return backups_log_base(b, first, limit_ms - ACCIDENTS_LIFETIME_MS);
}

/* An accident may straddle the start of a partial listing. */
static bool needs_older(struct keys_deleted *s, int64_t limit_ms)
{
	const struct accident *one = accident_choice_oldest(&s->choice);

	if (one == NULL)
		return s->h->since_ms > limit_ms ||
		       (s->choice.all.count == 0 &&
		        s->choice.all.since_ms == 0);
	return backup_set_is_partial(s->h->backups.set) && s->h->is_logged &&
	       one->first_ms - s->h->since_ms < ACCIDENTS_DOUBT_MS;
}

int keys_deleted_search(struct keys_deleted *s, struct keys_history *h,
                        const struct keys_plan *unrecorded, struct err *e)
{
	struct accident_choice *c = &s->choice;
	int64_t limit_ms;

	s->h = h;
	s->bulk = (struct spill_array)SPILL_ARRAY_INIT;
	if (accident_choice_open(c, &h->args->q, e) < 0 ||
	    spill_array_open(&s->bulk, DELETIONS_MAX * sizeof(*s->list), e) < 0)
		return -1;
	s->list = s->bulk.at;
	limit_ms = accident_choice_limit_ms(c, h->since_ms);
	h->boundary = find_boundary(s, limit_ms);
	if (add_unrecorded(s, unrecorded, e) < 0 || group(s, e) < 0)
		return -1;
	while (h->after != 0 && needs_older(s, limit_ms)) {
		if (keys_history_previous(h, e) < 0)
			return -1;
		if (h->after == 0 && c->all.count > 0 && c->ids == NULL)
			break;
		for (size_t i = 0, end; i < h->count; i = end) {
			end = keys_history_key_end(h, i);
			if (add_key(s, i, end, e) < 0)
				return -1;
		}
		if (group(s, e) < 0)
			return -1;
	}
	return 0;
}

/* ---- the choice ---- */

static bool have_same_value(const struct deletion *a, const struct deletion *b)
{
	struct record x, y;

	return record_parse(&x, a->record, a->record_len) &&
	       record_parse(&y, b->record, b->record_len) &&
	       keys_plan_is_same(&x, &y);
}

/* An application may have replaced a deleted key with a default value. */
static void warn_repeated(const struct keys_deleted *s)
{
	struct accident earlier = { .first = 0 };
	size_t count = 0;

	for (const struct deletion *d = s->list + 1; d < s->list + s->count;
	     d++)
		if (d->is_chosen && !d->facts.is_routine && d->recreated == 0 &&
		    d->is_short_lived && compare_keys(d - 1, d) == 0 &&
		    !have_same_value(d - 1, d)) {
			accidents_include(&earlier, d - 1);
			count++;
		}
	if (count > 0)
		notice_send(print_notice, "warning: keys that were recreated "
		            "with another value and deleted again (%zu) get "
		            "their last value; --revision %" PRIu64 " selects "
		            "the state before their first deletion", count,
		            earlier.first - 1);
}

static void report(const struct keys_deleted *s, size_t inferred)
{
	const struct accident *one = &s->choice.chosen;
	const uint64_t newest = s->h->newest.view.revision;

	if (one->last > newest)
		notice_send(print_notice, "warning: keys were deleted after "
		            "the newest backup, which ends at revision %" PRIu64
		            "; any later changes to them are not recorded, so "
		            "if the daemon runs, wait until it has stored them",
		            newest);
	else if (inferred > 0)
		notice_send(print_notice, "warning: %zu keys were deleted "
		            "before revision %" PRIu64 ", where the change log "
		            "has a gap; their values may be outdated", inferred,
		            one->last + 1);
	else
		notice_send(print_notice, "accident %s began at %s, in "
		            "revision %" PRIu64, s->choice.ids,
		            one->start->late ? "an unknown time"
		            : SHOWN_TIME_MS(one->first_ms), one->first);
	backups_warn_of_fork(&s->h->backups, one->first);
	warn_repeated(s);
	accident_choice_report(&s->choice);
}

int keys_deleted_choose(struct keys_deleted *s, struct keyspace *out,
                        struct err *e)
{
	const struct accident *one = &s->choice.chosen;
	const struct deletion *previous = NULL;
	size_t inferred = 0;

	if (accident_choice_make(&s->choice, e) < 0 ||
	    keyspace_create(out, s->count + 1, e) < 0)
		return -1;
	for (const struct deletion *d = s->list; d < s->list + s->count; d++) {
		if (!d->is_chosen)
			continue;
		if (previous != NULL && compare_keys(previous, d) == 0)
			out->count--;
		if (keyspace_append(out, &(struct keyspace_item){
			.record = d->record, .len = d->record_len,
		}, e) < 0)
			return -1;
		inferred += d->is_inferred;
		previous = d;
	}
	if (previous == NULL)
		return 0;
	out->revision = one->start->is_inferred ? one->start->gap - 1
	                                        : one->first - 1;
	report(s, inferred);
	return 0;
}

void keys_deleted_close(struct keys_deleted *s)
{
	if (s->h == NULL)
		return;
	accident_choice_close(&s->choice);
	spill_array_close(&s->bulk);
	spill_arena_close(&s->records);
}
