/* deletion_log.c - read the backups that show deletions and their facts. */
#include "restore/deletions/deletion_log.h"

#include "backup/query/change_summary.h"
#include "restore/conf/print_notice.h"
#include "restore/deletions/deletion_steps.h"
#include "util/base/search.h"

enum { KEY_MAX = 1024 };

bool deletion_log_parse(const struct record *r, struct resource_key *n)
{
	const size_t len = strlen("/registry/leases/");

	/* Most rows are rejected without being parsed. */
	if (r->key_len > len &&
	    (memcmp(r->key, "/registry/leases/", len) == 0 ||
	     memcmp(r->key, "/registry/events/", len) == 0))
		return false;
	return r->key_len < KEY_MAX &&
	       resource_key_parse(n, r->key, r->key_len) &&
	       !change_summary_is_routine(n) &&
	       (resource_key_has_default_prefix(r->key, r->key_len) ||
	        resource_key_has_known_layout(r->key, r->key_len));
}

struct row_visit {
	const struct keyspace_filter *filter;
	struct etcd_prefix *prefix;
	deletion_log_row_fn take;
	void *arg;
};

static enum keyspace_keep keep_object(const void *arg, const struct record *r)
{
	const struct keyspace_filter *f = arg;
	struct resource_key n;

	if (!deletion_log_parse(r, &n))
		return KEYSPACE_DROP;
	return f != NULL ? f->keep(f->arg, r) : KEYSPACE_ROW;
}

static int visit_row(void *arg, const struct changelog_reader_item *it,
                     struct err *e)
{
	struct deletion_log_row row = { .item = it };
	const struct row_visit *v = arg;
	struct record *r = &row.record;

	if (!record_parse(r, it->value, it->len))
		return 0;
	if (etcd_prefix_scan_row(v->prefix, r, e) < 0)
		return -1;
	if (keep_object(v->filter, r) != KEYSPACE_ROW ||
	    !(etcd_prefix_is_ambiguous(v->prefix) ||
	      etcd_prefix_has(v->prefix, r)))
		return 0;
	(void)deletion_log_parse(r, &row.names);
	return v->take(v->arg, &row, e);
}

int deletion_log_each_row(const struct backups_log *l, uint64_t after,
                          const struct keyspace_filter *filter,
                          deletion_log_row_fn take, void *arg, struct err *e)
{
	const struct keyspace_filter objects = { keep_object, filter };
	struct row_visit v = { filter, l->backups->prefix, take, arg };

	return backups_log_forward(l, after, objects, visit_row, &v, e);
}

/* Turn the error into a warning, because the newer backups may suffice. */
static int tolerate(struct deletion_log *l, struct err *e)
{
	if (e->kind == ERR_STOPPED || e->kind == ERR_USAGE)
		return -1;
	notice_send(print_notice, "warning: cannot search the backups before "
	            "revision %" PRIu64 ": %s", l->after + 1, ERR_TEXT(e));
	*e = (struct err)ERR_INIT;
	l->is_incomplete = true;
	return 0;
}

/* ---- snapshots ---- */

struct state_filter {
	const struct deletion_log *log;
	uint64_t revision;
	const struct keyspace *later;   /* or NULL */
};

/* Only deleted objects need their values. */
static enum keyspace_keep keep_deleted(const void *arg, const struct record *r)
{
	const struct state_filter *f = arg;
	const struct deletion *all;

	if (deletion_steps_keep(f->log, r) == KEYSPACE_DROP)
		return KEYSPACE_DROP;
	if (etcd_prefix_is_marker(r) ||
	    deletion_log_find(f->log, r, &all) > 0 ||
	    (f->later != NULL &&
	     !deletion_steps_survives(f->later, r, f->revision)))
		return KEYSPACE_ROW;
	return KEYSPACE_KEY;
}

/* Make `s` the state `l->later`, and add the gap after it if `compares`. */
static int read_state(struct deletion_log *l, struct backups_state s,
                      bool compares, struct err *e)
{
	struct database *d = &l->states[l->later == &l->states[0]];
	const struct state_filter f = {
		l, s.revision, compares ? &l->later->view : NULL,
	};
	struct backups b = *l->backups;

	b.filter = (struct keyspace_filter){ keep_deleted, &f };
	b.newest = NULL;                /* it keeps its snapshot for later */
	if (compares && s.name != NULL)
		notice_send(print_notice, "searching snapshot %s",
		            SHOWN_NAME(s.name));
	if (backups_open_state(&b, s, d, e) < 0 ||
	    (compares ? deletion_steps_add_gap(l, &d->view, s.time_ms, e)
	              : deletion_steps_add_versions(l, &d->view, e)) < 0)
		return -1;
	database_close(l->later);
	l->later = d;
	return 0;
}

/* Return the oldest snapshot from `l->after` on. */
static struct backups_state next_snapshot(const struct deletion_log *l)
{
	struct backups_state next = { .revision = UINT64_MAX };

	for (;;) {
		const struct backups_state s =
			backups_snapshot_before(l->backups, next.revision);

		if (s.name == NULL || s.revision < l->after)
			return next;
		next = s;
	}
}

/* Is the object one that the command may restore? */
static bool is_kept(const struct deletion_log *l, const struct deletion *d)
{
	const struct keyspace_filter *f = &l->backups->filter;
	struct resource_key n;
	const struct record r = deletion_facts_key(d, &n);

	return f->keep(f->arg, &r) == KEYSPACE_ROW;
}

/* Other objects matter only if they may share an application with those. */
static bool lacks_facts(const struct deletion_log *l, uint64_t after)
{
	const struct deletion *end = l->list + l->count;
	struct accident shared = { .first = 0 };

	for (const struct deletion *d = l->list; d < end; d++)
		if ((d->facts.application != 0 ||
		     d->cause == ACCIDENT_APPLICATION) &&
		    !d->facts.is_routine && is_kept(l, d))
			accidents_include(&shared, d);
	for (const struct deletion *d = l->list; d < end; d++)
		if (d->facts.created == 0 && d->first > after &&
		    (is_kept(l, d) ||
		     (d->last_ms >= shared.first_ms - ACCIDENTS_DOUBT_MS &&
		      d->first_ms <= shared.last_ms + ACCIDENTS_DOUBT_MS)))
			return true;
	return false;
}

/* The newest state still has the selected rows of its own snapshot. */
static int read_facts(struct deletion_log *l, struct err *e)
{
	const struct database *newest = l->backups->newest;
	const struct backups_state s = next_snapshot(l);
	AUTO(keyspace_close) struct keyspace v = KEYSPACE_INIT;

	if (newest != NULL && newest->loan.has_rows &&
	    (keyspace_open_rows(&v, &newest->loan.rows,
	                        &(struct keyspace_options){}, e) < 0 ||
	     deletion_steps_add_versions(l, &v, e) < 0))
		return -1;
	if (l->skips_snapshots || s.name == NULL)
		return 0;
	if (s.time_ms > l->since_ms)
		l->since_ms = s.time_ms;
	if (lacks_facts(l, s.revision) && read_state(l, s, false, e) < 0)
		return tolerate(l, e);
	return 0;
}

static int compare_states(struct deletion_log *l, struct err *e)
{
	const struct backups_state later = next_snapshot(l);
	const struct backups_state earlier =
		backups_state_before(l->backups, l->after);

	if (earlier.revision == 0 || later.name == NULL)
		return 0;
	if (!l->skips_snapshots &&
	    ((l->later->view.revision != later.revision &&
	      read_state(l, later, false, e) < 0) ||
	     read_state(l, earlier, true, e) < 0) && tolerate(l, e) < 0)
		return -1;
	l->after = earlier.revision;
	l->since_ms = earlier.time_ms;
	return 1;
}

/* ---- the change log ---- */

static bool is_logged(const struct deletion_log *l)
{
	return !l->changes.exhausted && l->after <= l->changes.after;
}

static int read_file(struct deletion_log *l, struct err *e)
{
	struct backups_log *c = &l->changes;
	const size_t n_steps = l->n_steps;
	const int rc = backups_log_previous(c, deletion_steps_add_row, l, e);

	if (rc > 0) {
		l->after = c->after;
		l->since_ms = c->since_ms;
		return 0;
	}
	if (rc < 0 && (c->after == c->newest || tolerate(l, e) < 0))
		return -1;
	l->n_steps = n_steps;
	return backups_log_skip_gap(c, rc < 0, e);
}

int deletion_log_extend(struct deletion_log *l, int64_t since_ms,
                        bool crosses_gaps, struct err *e)
{
	const uint64_t last = l->after;
	uint64_t base;
	int rc = 0;

	if (backups_reach(l->backups, since_ms, last - 1, e) < 0)
		return -1;
	base = backups_log_base(l->backups, last, since_ms);
	while (rc == 0 && is_logged(l) && l->after > base)
		rc = read_file(l, e);
	/* Its threads use the selection, which the caller may change. */
	changelog_scan_close(&l->changes.scan);
	if (rc < 0)
		return -1;
	if (l->after == last)
		return crosses_gaps ? compare_states(l, e) : 0;
	if (deletion_steps_list(l, e) < 0 || read_facts(l, e) < 0)
		return -1;
	return 1;
}

int deletion_log_open(struct deletion_log *l, struct err *e)
{
	struct backups *b = l->backups;

	l->after = b->newest != NULL
	           ? b->newest->view.revision
	           : backups_state_before(b, UINT64_MAX).revision;
	backups_log_open(&l->changes, b, l->after,
	                 (struct keyspace_filter){ deletion_steps_keep, l });
	l->since_ms = l->changes.since_ms;
	l->states[0] = l->states[1] = (struct database)DATABASE_INIT;
	l->later = &l->states[0];
	return deletion_steps_open(l, e);
}

/* ---- lookups ---- */

static int compare(const struct deletion *d, const struct record *r)
{
	return page_key_cmp((const unsigned char *)d->key, d->key_len, r->key,
	                    r->key_len);
}

static bool is_before(const void *d, const void *r)
{
	return compare(d, r) < 0;
}

size_t deletion_log_find(const struct deletion_log *l, const struct record *r,
                         const struct deletion **out)
{
	const size_t low = search_lower_bound(l->list, l->count,
	                                      sizeof(*l->list), r, is_before);
	size_t high = low;

	while (high < l->count && compare(&l->list[high], r) == 0)
		high++;
	*out = l->list + low;
	return high - low;
}

const struct deletion *deletion_log_chosen(const struct deletion_log *l,
                                           const struct record *r)
{
	const struct deletion *all;

	for (size_t i = deletion_log_find(l, r, &all); i-- > 0; )
		if (all[i].is_chosen)
			return &all[i];
	return NULL;
}

void deletion_log_close(struct deletion_log *l)
{
	if (l->later == NULL)
		return;
	backups_log_close(&l->changes);
	database_close(&l->states[0]);
	database_close(&l->states[1]);
	spill_array_close(&l->steps);
	spill_array_close(&l->deletions);
	spill_arena_close(&l->texts);
	free(l->recent);
	*l = (struct deletion_log){ .backups = NULL };
}
