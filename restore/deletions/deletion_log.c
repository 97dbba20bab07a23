/* deletion_log.c - collect the deletions of objects from the change log. */
#include "restore/deletions/deletion_log.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "backup/query/change_summary.h"
#include "restore/conf/print_notice.h"
#include "restore/deletions/teardown.h"
#include "restore/objects/deleted_objects.h"
#include "util/base/array.h"
#include "util/base/interrupt.h"
#include "util/base/str.h"

/* Sorting takes 32 bytes of memory for each step. */
enum { STEPS_MAX = 1 << 20, KEY_MAX = 1024 };

enum step_type { CREATED, BEGUN, REMOVED };

/* A row that starts or ends the life of an object. */
struct step {
	const char *key;
	uint64_t revision;
	int64_t time_ms;
	enum step_type type;
	bool routine, late;
};

/* ---- rows ---- */

/* A read of the revisions from `after` + 1 to `last` in one file. */
struct file_scan {
	uint64_t after, last;
	deletion_log_row_fn take;
	void *arg;
	struct changelog_format_head head;      /* a result */
	uint64_t reached;                       /* a result */
};

static bool parse_key(struct deletion_log_row *row)
{
	const struct record *r = &row->record;

	return r->key_len < KEY_MAX &&
	       resource_key_parse(&row->names, r->key, r->key_len) &&
	       !change_summary_is_routine(&row->names) &&
	       (resource_key_has_default_prefix(r->key, r->key_len) ||
	        resource_key_has_known_layout(r->key, r->key_len));
}

static int scan_row(struct etcd_prefix *prefix, const struct file_scan *s,
                    struct deletion_log_row *row, struct err *e)
{
	if (!record_parse(&row->record, row->item->value, row->item->len))
		return 0;
	if (etcd_prefix_scan_row(prefix, &row->record, e) < 0)
		return -1;
	/* list_deletions() selects a prefix once all of them are known. */
	if (!etcd_prefix_is_ambiguous(prefix) &&
	    !etcd_prefix_has(prefix, &row->record))
		return 0;
	return parse_key(row) ? s->take(s->arg, row, e) : 0;
}

static int scan_file(struct deletion_log *l, struct changelog_reader_input file,
                     struct file_scan *s, struct err *e)
{
	struct changelog_reader_item it;
	struct deletion_log_row row = { .item = &it };
	struct changelog_reader *in = NULL;
	int rc = interrupt_check(e);

	if (rc == 0)
		rc = changelog_reader_open(&in, file, &l->backups->set->keys,
		                           e);
	while (rc == 0 && (rc = changelog_reader_next(in, &it, e)) == 0 &&
	       it.type != 0) {
		if (it.type != CHANGELOG_FORMAT_ROW)
			continue;
		if (it.revision.main > s->last)
			break;
		s->reached = it.revision.main;
		if (it.revision.main > s->after)
			rc = scan_row(l->backups->prefix, s, &row, e);
	}
	if (rc == 0)
		s->head = *changelog_reader_head(in);
	changelog_reader_free(in);
	return rc;
}

int deletion_log_each_row(struct deletion_log *l, uint64_t after,
                          deletion_log_row_fn take, void *arg, struct err *e)
{
	struct file_scan s = { .after = after, .take = take, .arg = arg };
	struct changelog_reader_input file;

	for (size_t gap = l->n_gaps; s.after < l->newest; ) {
		int rc;

		if (gap > 0 && l->gaps[gap - 1].after <= s.after) {
			if (l->gaps[--gap].last > s.after)
				s.after = l->gaps[gap].last;
			continue;
		}
		s.last = backups_next_fork(l->backups, s.after + 1);
		if (s.last > l->newest)
			s.last = l->newest;
		rc = backups_find_file(l->backups, s.after + 1, &file, e);
		if (rc < 0 || (rc > 0 && scan_file(l, file, &s, e) < 0))
			return -1;
		if (s.reached <= s.after)
			return err_set(e, ERR_CORRUPT, "the change log lacks "
			               "revision %" PRIu64, s.after + 1);
		s.after = s.reached;
	}
	return 0;
}

/* ---- steps ---- */

static int add_step(struct deletion_log *l, const struct deletion_log_row *row,
                    enum step_type type, struct err *e)
{
	const struct record *r = &row->record;
	const unsigned char *copy;
	char key[KEY_MAX];

	if (l->n_steps == STEPS_MAX)
		return err_set(e, ERR_LIMIT, "the change log has too many "
		               "deletions to search");
	str_copy_upto(key, sizeof(key), r->key, r->key_len);
	if (spill_arena_copy(&l->keys, key, r->key_len + 1, &copy, e) < 0 ||
	    spill_array_grow(&l->steps, (l->n_steps + 1) * sizeof(struct step),
	                     e) < 0)
		return -1;
	((struct step *)l->steps.at)[l->n_steps++] = (struct step){
		.key = (const char *)copy, .type = type,
		.revision = row->item->revision.main,
		.time_ms = row->item->time_ms,
		.late = row->item->earliest_ms != 0,
		/* Only an uninstall changes a release before its removal. */
		.routine = teardown_is_routine(&row->names) &&
		           !(type == BEGUN && teardown_is_release(&row->names)),
	};
	return 0;
}

static int take_step(void *arg, const struct deletion_log_row *row,
                     struct err *e)
{
	const struct resource_key *n = &row->names;
	struct err unused = ERR_INIT;
	struct deletion_log *l = arg;
	struct object o;

	if (deleted_objects_is_generated(n) ||
	    (l->space != NULL && strcmp(l->space, n->space) != 0 &&
	     teardown_is_routine(n) && !teardown_is_release(n)))
		return 0;
	if (row->item->revision.tombstone)
		return add_step(l, row, REMOVED, e);
	if (row->record.version == 1)
		return add_step(l, row, CREATED, e);
	/* Without the key, the deletion seems to begin with the removal.  The
	 * object is then reported as unreadable when it is restored. */
	if (object_export_decrypt(l->reader, &row->record, &o, &unused) == 0 &&
	    teardown_has_begun(l->reader, &row->record, n, &o))
		return add_step(l, row, BEGUN, e);
	return 0;
}

static int by_key(const void *a, const void *b)
{
	const struct step *x = a, *y = b;
	const int order = strcmp(x->key, y->key);

	if (order != 0)
		return order;
	return (x->revision > y->revision) - (x->revision < y->revision);
}

/* Steps must be passed in the order of by_key(). */
static int apply_step(struct deletion_log *l, const struct step *s,
                      struct err *e)
{
	struct deletion *d = l->count > 0 ? &l->list[l->count - 1] : NULL;

	if (d != NULL && (d->recreated != 0 || strcmp(d->key, s->key) != 0))
		d = NULL;
	if (s->type == CREATED) {
		if (d != NULL)
			d->recreated = s->revision;
		return 0;
	}
	if (d != NULL && d->removed)    /* it was recreated in a gap */
		d->recreated = s->revision;
	if (d == NULL || d->removed) {
		if (spill_array_grow(&l->deletions,
		                     (l->count + 1) * sizeof(*d), e) < 0)
			return -1;
		d = &l->list[l->count++];
		*d = (struct deletion){
			.key = s->key, .routine = s->routine, .late = s->late,
			.first = s->revision, .first_ms = s->time_ms,
			.last = s->revision, .last_ms = s->time_ms,
		};
	}
	if (s->type == REMOVED) {
		d->last = s->revision;
		d->last_ms = s->time_ms;
		d->removed = true;
	}
	return 0;
}

static int list_deletions(struct deletion_log *l, struct err *e)
{
	struct step *steps = l->steps.at;

	if (etcd_prefix_select(l->backups->prefix, e) < 0)
		return -1;
	if (l->n_steps > 0)
		qsort(steps, l->n_steps, sizeof(*steps), by_key);
	l->count = 0;
	for (size_t i = 0; i < l->n_steps; i++) {
		const struct record r = {
			.key = (const unsigned char *)steps[i].key,
			.key_len = strlen(steps[i].key),
		};

		if (etcd_prefix_has(l->backups->prefix, &r) &&
		    apply_step(l, &steps[i], e) < 0)
			return -1;
	}
	return 0;
}

/* ---- reading backwards ---- */

/* Continue before the revisions that the log lacks.  At the start of the log,
 * they are a gap only if an older snapshot shows that backups were running. */
static int skip_gap(struct deletion_log *l, bool gives_up, struct err *e)
{
	const struct catalog *all = l->backups->set->points.snapshots;
	const struct backups_log_end end =
		backups_previous_log(l->backups, gives_up ? 0 : l->after);
	struct deletion_log_gap gap = {
		.last = l->after, .until_ms = l->since_ms,
		.after = end.last, .from_ms = end.until_ms,
	};

	if (end.stopped_ms <= gap.until_ms)
		gap.from_ms = end.stopped_ms;
	l->exhausted = end.last == 0;
	for (size_t i = 0; l->exhausted && i < all->count; i++) {
		const struct catalog_entry *en = &all->entries[i];

		if (backups_is_current(l->backups, en) &&
		    en->revision < gap.last && en->revision > gap.after) {
			gap.after = en->revision;
			gap.from_ms = en->taken * 1000;
		}
	}
	if (gap.after == 0)
		return 0;
	if (ARRAY_RESERVE(l->gaps, l->n_gaps, l->gaps_room, e) < 0)
		return -1;
	l->gaps[l->n_gaps++] = gap;
	if (!l->exhausted) {
		l->after = end.last;
		l->since_ms = end.until_ms;
	}
	return 0;
}

static int read_previous(struct deletion_log *l, struct err *e)
{
	struct file_scan s = { .last = l->after, .take = take_step, .arg = l };
	const size_t n_steps = l->n_steps;
	struct changelog_reader_input file;
	const int found = backups_find_file(l->backups, l->after, &file, e);

	if (found == 0)
		return skip_gap(l, false, e);
	if (found > 0 && scan_file(l, file, &s, e) == 0) {
		l->after = s.head.after;
		l->since_ms = s.head.time_ms;
		return 0;
	}
	if (l->after == l->newest || e->kind == ERR_STOPPED)
		return -1;
	notice_send(print_notice, "warning: cannot search the change log "
	            "before revision %" PRIu64 ": %s", l->after + 1,
	            ERR_TEXT(e));
	*e = (struct err)ERR_INIT;
	l->n_steps = n_steps;
	return skip_gap(l, true, e);
}

int deletion_log_extend(struct deletion_log *l, int64_t since_ms, struct err *e)
{
	do {
		if (read_previous(l, e) < 0)
			return -1;
	} while (!l->exhausted && l->since_ms > since_ms);
	return list_deletions(l, e);
}

int deletion_log_reach(struct deletion_log *l, uint64_t revision, struct err *e)
{
	while (!l->exhausted && l->after >= revision)
		if (read_previous(l, e) < 0)
			return -1;
	return list_deletions(l, e);
}

int deletion_log_open(struct deletion_log *l, uint64_t newest, struct err *e)
{
	const struct timelines_one *timeline = l->backups->timeline;

	if (newest == 0) {
		newest = backups_previous_log(l->backups, UINT64_MAX).last;
		/* If only an ancestor has a log, the rest is a gap. */
		if (newest != 0 && newest < timeline->last &&
		    backups_next_fork(l->backups, newest) != UINT64_MAX)
			newest = timeline->last;
	}
	l->after = l->newest = newest;
	l->since_ms = l->until_ms = timeline != NULL ? timeline->until_ms : 0;
	l->steps = l->deletions = (struct spill_array)SPILL_ARRAY_INIT;
	l->is_open = true;
	if (spill_array_open(&l->steps, STEPS_MAX * sizeof(struct step),
	                     e) < 0 ||
	    spill_array_open(&l->deletions, STEPS_MAX * sizeof(*l->list),
	                     e) < 0)
		return -1;
	l->list = l->deletions.at;
	return 0;
}

/* ---- lookups ---- */

static int compare(const struct deletion *d, const struct record *r)
{
	return page_key_cmp((const unsigned char *)d->key, strlen(d->key),
	                    r->key, r->key_len);
}

size_t deletion_log_find(const struct deletion_log *l, const struct record *r,
                         const struct deletion **out)
{
	size_t low = 0, high = l->count;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (compare(&l->list[middle], r) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	while (high < l->count && compare(&l->list[high], r) == 0)
		high++;
	*out = l->list + low;
	return high - low;
}

void deletion_log_names(const struct deletion *d, struct resource_key *out)
{
	(void)resource_key_parse(out, d->key, strlen(d->key));
}

void deletion_log_close(struct deletion_log *l)
{
	if (!l->is_open)
		return;
	spill_array_close(&l->steps);
	spill_array_close(&l->deletions);
	spill_arena_close(&l->keys);
	free(l->gaps);
	*l = (struct deletion_log){ .backups = NULL };
}
