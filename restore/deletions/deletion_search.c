/* deletion_search.c - find the last state before an object's deletion began. */
#include "restore/deletions/deletion_search.h"

#include "restore/conf/print_notice.h"
#include "restore/deletions/accidents.h"
#include "restore/deletions/teardown.h"
#include "restore/objects/backups_log.h"
#include "restore/objects/records.h"
#include "util/base/notice.h"
#include "util/base/shown.h"
#include "util/base/str.h"

enum phase { GONE, TERMINATING, LIVE };

/* ---- the object's rows ---- */

static enum keyspace_keep keep_name(const void *name, const struct record *r)
{
	const size_t len = strlen(name);

	return r->key_len >= len &&
	       memcmp(r->key + r->key_len - len, name, len) == 0
	       ? KEYSPACE_ROW : KEYSPACE_DROP;
}

/* Returns 1 if the key is that of the object. */
static int match(struct deletion_search *s, const struct record *r,
                 struct err *e)
{
	char key[sizeof(s->key)];
	struct resource_key n;

	if (r->key_len >= sizeof(key) ||
	    keep_name(s->subject->name, r) == KEYSPACE_DROP ||
	    !selector_has(s->subject, r, &n) ||
	    !etcd_prefix_has(s->reader->prefix, r))
		return 0;
	str_copy_upto(key, sizeof(key), r->key, r->key_len);
	if (s->key[0] != '\0' && strcmp(key, s->key) != 0) {
		(void)err_set(e, ERR_USAGE, "several objects match: %.150s and "
		              "%.150s", SHOWN_NAME(s->key), SHOWN_NAME(key));
		return err_hint(e, "give one kind, and the namespace with -n");
	}
	(void)memcpy(s->key, key, sizeof(key));
	s->names = n;
	return 1;
}

/* Without the key, a half-deleted namespace would pass for a complete one. */
static int read_state(struct deletion_search *s, const struct record *r,
                      enum phase *out, struct err *e)
{
	const int has_begun = teardown_has_begun(s->reader, r, &s->names, e);

	if (has_begun < 0) {
		secret_keys_hint(&s->reader->keys, e);
		return err_wrap(e, "cannot read %.100s", SHOWN_NAME(s->key));
	}
	*out = has_begun ? TERMINATING : LIVE;
	return 0;
}

static int look_up(struct deletion_search *s, const struct database *d,
                   enum phase *out, struct record *out_record, struct err *e)
{
	*out = GONE;
	for (size_t i = 0; i < d->view.count; i++) {
		const struct record r = records_at(&d->view, i);
		const int rc = match(s, &r, e);

		if (rc < 0 || (rc > 0 && read_state(s, &r, out, e) < 0))
			return -1;
		if (rc > 0)
			*out_record = r;
	}
	return 0;
}

/* Finds the first row of the last deletion up to the revision `until`. */
struct row_scan {
	struct deletion_search *s;
	uint64_t until;
	struct deletion_search_point first;
	bool saw_live;                  /* so `first` began the deletion */
	struct err unreadable;          /* of a row after the last live one */
};

/* Rows must be passed in the order of their revisions. */
static int add_row(void *arg, const struct changelog_reader_item *it,
                   struct err *e)
{
	struct row_scan *c = arg;
	struct err why = ERR_INIT;
	enum phase state = GONE;
	struct record r;
	int rc;

	if (it->revision.main > c->until ||
	    !record_parse(&r, it->value, it->len))
		return 0;
	rc = match(c->s, &r, e);
	if (rc <= 0)
		return rc;
	/* After a key rotation, a later live row makes this one irrelevant. */
	if (!it->revision.tombstone && read_state(c->s, &r, &state, &why) < 0) {
		c->unreadable = why;
		return 0;
	}
	if (state == LIVE) {
		c->first.changed = false;
		c->saw_live = true;
		c->unreadable.kind = ERR_NONE;
	} else if (!c->first.changed) {
		c->first = (struct deletion_search_point){
			.revision = it->revision.main, .time_ms = it->time_ms,
			.changed = true, .timed = it->earliest_ms == 0,
		};
	}
	return 0;
}

/* Call this after the last row. */
static int check_readable(const struct row_scan *c, struct err *e)
{
	if (c->unreadable.kind == ERR_NONE)
		return 0;
	return err_copy(e, &c->unreadable);
}

/* ---- the change log ---- */

/* Scan the file before `l->after`.  Returns 0 at a gap. */
static int scan_file(struct deletion_search *s, struct backups_log *l,
                     struct row_scan *c, struct err *e)
{
	int rc;

	*c = (struct row_scan){ .s = s, .until = l->after };
	rc = backups_log_previous(l, add_row, c, e);
	return rc > 0 && check_readable(c, e) < 0 ? -1 : rc;
}

/* Move `p` back to the deletion and return 1, or to a gap and return 0. */
static int search_log(struct deletion_search *s,
                      struct deletion_search_point *p, struct err *e)
{
	AUTO(backups_log_close) struct backups_log l = { .backups = NULL };
	const struct keyspace_filter filter = { keep_name, s->subject->name };
	struct row_scan c;
	int rc;

	backups_log_open(&l, s->backups, p->revision, filter);
	while ((rc = scan_file(s, &l, &c, e)) > 0 && !c.first.changed)
		*p = (struct deletion_search_point){
			.revision = l.after, .time_ms = l.since_ms,
		};
	if (rc > 0)
		*p = c.first;
	return rc;
}

/* Find the last deletion up to `revision`.  Its rows can span several files, so
 * go back until the object is live, or to a gap.  Unless `most_ms` is 0, give
 * up that long before the first file. */
static int search_earlier(struct deletion_search *s, uint64_t revision,
                          int64_t most_ms, struct err *e)
{
	AUTO(backups_log_close) struct backups_log l = { .backups = NULL };
	const struct keyspace_filter filter = { keep_name, s->subject->name };
	int64_t limit_ms = 0;
	struct row_scan c;
	int rc;

	backups_log_open(&l, s->backups, revision, filter);
	while ((rc = scan_file(s, &l, &c, e)) > 0) {
		if (limit_ms == 0 && most_ms != 0)
			limit_ms = l.since_ms - most_ms;
		if (c.first.changed)
			s->earlier = c.first;
		if (c.saw_live ||
		    (!s->earlier.changed && l.since_ms < limit_ms))
			return 0;
	}
	return rc;
}

/* ---- snapshots ---- */

static int open_state(struct deletion_search *s, const char *name,
                      uint64_t revision, struct database *d, struct err *e)
{
	if (revision == 0)
		(void)fprintf(stderr, "searching snapshot %s\n",
		              SHOWN_NAME(name));
	s->snapshot = name;
	s->state_ms = 0;
	return backups_open(s->backups, name, revision, d, e);
}

static int take_row(void *arg, const struct keyspace_row *row, struct err *e)
{
	return add_row(arg, &(struct changelog_reader_item){
		.revision = row->at, .value = row->record, .len = row->len,
	}, e);
}

static int scan_history(struct row_scan *c, struct database *d, struct err *e)
{
	if (database_each_row(d, take_row, c, e) < 0)
		return -1;
	return check_readable(c, e);
}

/* A snapshot has the changes since etcd's last compaction, so the first one
 * after a gap may have the deletion.  `open` is the last state opened. */
static int search_history(struct deletion_search *s, struct database *open,
                          struct database *d, struct err *e)
{
	const struct catalog *all = s->backups->set->points.snapshots;
	struct row_scan c = { .s = s, .until = s->gone.revision };
	const struct catalog_entry *first = NULL;

	for (size_t i = 0; i < all->count; i++) {
		const struct catalog_entry *en = &all->entries[i];

		if (backups_is_current(s->backups, en) &&
		    en->revision >= c.until &&
		    en->hash_compact_revision < (int64_t)c.until &&
		    (first == NULL || en->revision < first->revision))
			first = en;
	}
	if (first != NULL && first->revision < open->view.revision) {
		if (open_state(s, first->name, 0, d, e) < 0)
			return -1;
		open = d;
	}
	if (first != NULL && first->revision == open->view.revision)
		s->snapshot = first->name;
	if (scan_history(&c, open, e) < 0)
		return -1;
	if (c.first.changed)
		s->gone = (struct deletion_search_point){
			.revision = c.first.revision, .changed = true,
			.time_ms = s->gone.time_ms,
		};
	return 0;
}

/* Return the newest snapshot before `revision`, or NULL.  Those of other tools
 * have no known revision, and are taken in the order of their times. */
static const struct catalog_entry *previous_snapshot(struct deletion_search *s,
                                                     uint64_t revision)
{
	const struct catalog *all = s->backups->set->points.snapshots;
	const struct catalog_entry *best = NULL;

	while (s->backups->timeline == NULL && s->next_entry > 0)
		if (backups_is_current(s->backups,
		                       &all->entries[--s->next_entry]))
			return &all->entries[s->next_entry];
	for (size_t i = 0; s->backups->timeline != NULL && i < all->count;
	     i++) {
		const struct catalog_entry *en = &all->entries[i];

		if (backups_is_current(s->backups, en) &&
		    en->revision < revision &&
		    (best == NULL || en->revision > best->revision))
			best = en;
	}
	return best;
}

/* Open the last state before a gap.  Returns 0 if there is none. */
static int open_previous(struct deletion_search *s, struct database *d,
                         struct err *e)
{
	const uint64_t revision = s->gone.revision;
	const struct backups_log_end end =
		backups_previous_log(s->backups, revision);
	const struct catalog_entry *en;

	while ((en = previous_snapshot(s, revision)) != NULL &&
	       (end.last == 0 || en->revision > end.last)) {
		if (open_state(s, en->name, 0, d, e) < 0)
			return -1;
		s->state_ms = en->taken * 1000;
		if (d->view.revision < revision)
			return 1;
	}
	if (end.last == 0)
		return 0;
	if (open_state(s, NULL, end.last, d, e) == 0) {
		s->state_ms = end.until_ms;
		return 1;
	}
	/* If the attempt found damage, it has split the chain there. */
	if (e->kind == ERR_STOPPED ||
	    backups_previous_log(s->backups, revision).last == end.last)
		return -1;
	return open_previous(s, d, e);
}

/* ---- the search ---- */

/* Move s->gone back, and open the last recoverable state before it.  Returns 0
 * if there is none. */
static int step_back(struct deletion_search *s, struct database *open,
                     struct database *d, struct err *e)
{
	const int in_log = search_log(s, &s->gone, e);

	if (in_log < 0 || (in_log == 0 && search_history(s, open, d, e) < 0))
		return -1;
	if (s->gone.changed) {
		if (open_state(s, in_log ? NULL : s->snapshot,
		               s->gone.revision - 1, d, e) == 0)
			return 1;
		/* The revision is compacted, or outside the recovery window. */
		if (e->kind != ERR_REFUSED && e->kind != ERR_MISSING)
			return -1;
	}
	return open_previous(s, d, e);
}

/* Set `p` to the latest point at which an object that is now in `state` was not
 * live. */
static void start_at(struct deletion_search_point *p, enum phase state,
                     const struct record *r, uint64_t revision, int64_t time_ms)
{
	*p = (struct deletion_search_point){
		.revision = revision, .time_ms = time_ms,
		.changed = state == TERMINATING,
	};
	if (state == TERMINATING)
		p->revision = (uint64_t)r->mod_revision;
	else if (state == LIVE)
		p->revision = (uint64_t)r->create_revision - 1;
}

int deletion_search_start(struct deletion_search *s, struct database *newest,
                          struct err *e)
{
	struct record r;
	enum phase state;

	if (look_up(s, newest, &state, &r, e) < 0)
		return -1;
	s->exists = state == LIVE;
	return 0;
}

int deletion_search_earlier(struct deletion_search *s, uint64_t created,
                            struct err *e)
{
	if (created == 0 ||
	    search_earlier(s, created - 1, ACCIDENTS_DOUBT_MS, e) == 0)
		return 0;
	if (e->kind == ERR_STOPPED)
		return -1;
	/* The state that was found does not depend on an earlier deletion. */
	notice_send(print_notice, "warning: cannot search for an earlier "
	            "deletion: %s", ERR_TEXT(e));
	s->earlier.changed = false;
	return 0;
}

static int search_listed(struct deletion_search *s, struct database *newest,
                         struct database *d, struct err *e)
{
	const struct timelines_one *timeline = s->backups->timeline;
	struct record r = { .key = NULL };
	enum phase state;

	s->found = false;
	s->snapshot = NULL;
	s->state_ms = timeline != NULL ? timeline->until_ms : 0;
	s->next_entry = s->backups->set->points.snapshots->count;
	if (look_up(s, newest, &state, &r, e) < 0)
		return -1;
	s->exists = state == LIVE;
	for (struct database *open = newest; !s->found; open = d) {
		int rc;

		start_at(&s->gone, state, &r, open->view.revision, s->state_ms);
		rc = step_back(s, open, d, e);
		if (rc <= 0)
			return rc;
		if (look_up(s, d, &state, &r, e) < 0)
			return -1;
		s->found = state == LIVE;
	}
	return 0;
}

int deletion_search_run(struct deletion_search *s, struct database *newest,
                        struct database *d, struct err *e)
{
	enum { OLDEST_MS = 1 };
	int rc = 1;

	while (rc > 0) {
		if (search_listed(s, newest, d, e) < 0)
			return -1;
		rc = backups_extend(s->backups, s->found ? 0 : OLDEST_MS,
		                    d->view.revision, e);
	}
	return rc;
}

/* Search the change log up to `revision`, and then the one before a gap. */
static int search_up_to(struct deletion_search *s, uint64_t revision,
                        struct err *e)
{
	uint64_t last;

	if (search_earlier(s, revision, 0, e) < 0)
		return -1;
	last = backups_previous_log(s->backups, revision).last;
	if (s->key[0] != '\0' || last == 0)
		return 0;
	return search_earlier(s, last, 0, e);
}

int deletion_search_within(struct deletion_search *s, struct database *d,
                           struct err *e)
{
	struct row_scan c = { .s = s, .until = d->view.revision };

	if ((s->backups != NULL && search_up_to(s, c.until, e) < 0) ||
	    scan_history(&c, d, e) < 0)
		return -1;
	s->found = c.saw_live ? c.first.changed : s->earlier.changed;
	s->gone = c.saw_live || !s->found ? c.first : s->earlier;
	return 0;
}
