/* keys_history.c - collect the versions of keys from logs and snapshots. */
#include "restore/keys/keys_history.h"

#include "restore/objects/records.h"

enum { ROWS_MAX = 1 << 27 };

/* ---- rows ---- */

static int append(struct keys_history *h, const struct keys_history_row *row,
                  struct err *e)
{
	if (h->count == ROWS_MAX)
		return err_set(e, ERR_LIMIT, "the keys have too many versions; "
		               "select a longer prefix, or give --at");
	if (spill_array_grow(&h->bulk, (h->count + 1) * sizeof(*row), e) < 0)
		return -1;
	h->rows[h->count++] = *row;
	return 0;
}

static int add_row(void *arg, const struct changelog_reader_item *it,
                   struct err *e)
{
	struct keys_history *h = arg;
	struct keys_history_row row = {
		.len = (uint32_t)it->len, .time_ms = it->time_ms,
		.revision = it->revision.main, .sub = it->revision.sub,
		.is_late = it->earliest_ms != 0,
	};
	struct record r;

	if (!record_parse(&r, it->value, it->len))
		return err_set(e, ERR_CORRUPT, "a backup has an invalid row");
	if (!keys_args_selects(h->args, &r))
		return 0;
	if (spill_arena_copy(&h->copies, it->value, it->len, &row.record,
	                     e) < 0)
		return -1;
	row.key = row.record + (r.key - it->value);
	row.key_len = (uint32_t)r.key_len;
	row.has_lease = r.lease != 0;
	if (it->revision.tombstone)
		row.record = NULL;
	return append(h, &row, e);
}

static int add_state(struct keys_history *h, const struct keyspace *v,
                     struct err *e)
{
	for (size_t i = 0; i < v->count; i++) {
		const struct record r = records_at(v, i);

		if (add_row(h, &(struct changelog_reader_item){
			.revision.main = (uint64_t)r.mod_revision,
			.value = v->items[i].record, .len = v->items[i].len,
		}, e) < 0)
			return -1;
	}
	return 0;
}

static int compare_keys(const struct keys_history_row *a,
                        const struct keys_history_row *b)
{
	return page_key_cmp(a->key, a->key_len, b->key, b->key_len);
}

static int compare_rows(const void *x, const void *y)
{
	const struct keys_history_row *a = x, *b = y;
	const int order = compare_keys(a, b);

	if (order != 0)
		return order;
	if (a->revision != b->revision)
		return a->revision < b->revision ? -1 : 1;
	return (a->sub > b->sub) - (a->sub < b->sub);
}

static void sort(struct keys_history *h)
{
	qsort(h->rows, h->count, sizeof(*h->rows), compare_rows);
}

size_t keys_history_key_end(const struct keys_history *h, size_t i)
{
	size_t end = i + 1;

	while (end < h->count && compare_keys(&h->rows[i], &h->rows[end]) == 0)
		end++;
	return end;
}

/* ---- a period of the change log ---- */

static int take_logged(void *arg, const struct changelog_reader_item *it,
                       struct err *e)
{
	const struct keys_history *h = arg;

	return it->revision.main > h->after ? add_row(arg, it, e) : 0;
}

/* Returns 0 if no log and snapshot lead to `h->last`.  Damage that is found on
 * the way shortens the period, so the rows are then read again. */
static int add_log(struct keys_history *h, struct err *e)
{
	const uint64_t earliest = backups_earliest(&h->backups, h->last);
	int rc = 1;

	if (earliest >= h->last)
		return 0;
	h->after = earliest;
	if (h->boundary > earliest && h->boundary < h->last)
		h->after = h->boundary;
	for (h->log.after = h->last; rc > 0 && h->log.after > h->after; )
		rc = backups_log_previous(&h->log, take_logged, h, e);
	h->since_ms = h->log.since_ms;
	if (rc != 0)
		return rc;
	h->count = 0;
	if (backups_earliest(&h->backups, h->last) == earliest)
		return 0;
	return add_log(h, e);
}

/* ---- a period between two states ---- */

/* Open the last state before `h->last`, and set `h->after`. */
static int open_earlier(struct keys_history *h, struct database *d,
                        struct err *e)
{
	const struct backups_state s = backups_state_before(&h->backups,
	                                                    h->last);

	h->after = s.revision;
	if (h->after == 0)
		return 0;
	h->since_ms = s.time_ms;
	if (!h->log.exhausted && h->log.after >= h->last &&
	    backups_log_skip_gap(&h->log, false, e) < 0)
		return -1;
	return backups_open_state(&h->backups, s, d, e);
}

static int take_stored(void *arg, const struct keyspace_row *row, struct err *e)
{
	struct keys_history *h = arg;

	if (row->at.main <= h->after || row->at.main > h->last)
		return 0;
	return add_row(h, &(struct changelog_reader_item){
		.revision = row->at, .value = row->record, .len = row->len,
	}, e);
}

/* A compaction removes the rows of a deleted key, including the deletion. */
static int infer_deletions(struct keys_history *h, struct err *e)
{
	const struct keyspace *v = &h->state->view;
	const size_t count = h->count;

	for (size_t i = 0; i < count; i++) {
		struct keys_history_row row = h->rows[i];

		if (row.record == NULL ||
		    (i + 1 < count &&
		     compare_keys(&row, &h->rows[i + 1]) == 0) ||
		    keyspace_find(v, row.key, row.key_len) < v->count)
			continue;
		row.record = NULL;
		row.revision = h->last;
		row.is_inferred = true;
		if (append(h, &row, e) < 0)
			return -1;
	}
	sort(h);
	return 0;
}

/* ---- periods ---- */

int keys_history_previous(struct keys_history *h, struct err *e)
{
	struct database *earlier = &h->states[h->state == &h->states[0]];
	int rc;

	if (h->after == 0)
		return 0;
	spill_arena_close(&h->copies);
	h->count = 0;
	h->last = h->after;
	h->until_ms = h->since_ms;
	changelog_scan_close(&h->log.scan);
	if (backups_reach(&h->backups, 0, h->last - 1, e) < 0)
		return -1;
	rc = add_log(h, e);
	h->is_logged = rc > 0;
	if (rc > 0)
		rc = backups_open(&h->backups, NULL, h->after, earlier, e);
	else if (rc == 0 && open_earlier(h, earlier, e) < 0)
		rc = -1;
	else if (rc == 0)
		rc = database_each_row(h->state, take_stored, h, e);
	if (rc < 0 || (h->after != 0 && add_state(h, &earlier->view, e) < 0))
		return -1;
	sort(h);
	if (!h->is_logged && infer_deletions(h, e) < 0)
		return -1;
	h->oldest = h->after;
	if (!h->is_logged &&
	    h->state->view.compact_revision > (int64_t)h->after)
		h->oldest = (uint64_t)h->state->view.compact_revision;
	if (h->state != &h->newest)
		database_close(h->state);
	h->state = earlier;
	return 1;
}

uint64_t keys_history_cluster_id(const struct database *d)
{
	const struct catalog_entry *en =
		d->in.set != NULL ? backup_set_entry(d->in.set, &d->in.file)
		                  : NULL;

	return en != NULL && en->cluster_id != 0 ? en->cluster_id
	                                         : d->in.cluster_id;
}

int keys_history_open(struct keys_history *h, const struct keys_args *a,
                      struct err *e)
{
	*h = (struct keys_history){
		.args = a, .state = &h->newest, .newest = DATABASE_INIT,
		.backups = {
			.set = a->q.refs[0].set, .newest = &h->newest,
			.identity = a->q.s.backups.identity,
			.filter = keys_args_view(a, 0).filter,
		},
		.states = { DATABASE_INIT, DATABASE_INIT },
		.bulk = SPILL_ARRAY_INIT,
	};
	if (spill_array_open(&h->bulk, ROWS_MAX * sizeof(*h->rows), e) < 0 ||
	    backups_open_newest(&h->backups, h->state, e) < 0)
		return -1;
	h->rows = h->bulk.at;
	h->after = h->state->view.revision;
	backups_log_open(&h->log, &h->backups, h->after, h->backups.filter);
	h->since_ms = h->log.until_ms;
	h->cluster_id = keys_history_cluster_id(h->state);
	return 0;
}

void keys_history_close(struct keys_history *h)
{
	if (h->args == NULL)
		return;
	spill_arena_close(&h->copies);
	spill_array_close(&h->bulk);
	database_close(&h->states[0]);
	database_close(&h->states[1]);
	database_close(&h->newest);
	backups_log_close(&h->log);
	h->args = NULL;
}
